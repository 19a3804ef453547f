"""Real servers to import from and to export to: Debian's Redis 7.0, and at full length Redis 8 and Valkey 9."""

import functools
import re
import shutil
import subprocess
from pathlib import Path

import redis

from harness import workspace
from harness.aside import from_conda
from harness.case import FULL, Skip
from harness.processes import READY_TIMEOUT, Server
from harness.real_redis import debian_redis
from harness.resp import Connection
from harness.wait import eventually

# The program, which is also its package at conda-forge, and the major version.
NEWER = {"redis8": ("redis-server", 8), "valkey9": ("valkey-server", 9)}
# The version that Ringhold reports.
REPORTED = ("redis-server", "7.4")
# For @case(variants=…).
RELEASES = {name: name for name in ("redis7", *(NEWER if FULL else ()))}


@functools.cache
def program(release):
    """Debian has its redis-server as redis-check-rdb. The others are on the PATH, or are installed in build/aside and kept there."""
    if release == "redis7":
        if debian_redis() is None:
            raise Skip("there is no redis-server (package redis-tools)")
        link = workspace.new_folder("redis7") / "redis-server"
        link.symlink_to(Path(debian_redis()).resolve())
        return link
    name, major = REPORTED if release == "redis74" else NEWER[release]
    path = shutil.which(name)
    return path if path and is_release(path, name, major) else from_conda(release, f"{name}={major}") / name


def is_release(path, name, major):
    """Valkey's package has a redis-server, too."""
    said = subprocess.run([path, "--version"], capture_output=True, text=True, stdin=subprocess.DEVNULL, timeout=20).stdout
    return re.match(rf"{name.partition('-')[0]} server v={major}\.", said, re.IGNORECASE) is not None


class RealRedis(Server):
    """`with RealRedis("redis7", "--appendonly", "yes") as source:` in plaintext on loopback, with its files in `source.folder`.

    It can be killed and started again. `config`: a file, which Sentinel needs."""

    def __init__(self, release="redis7", *options, folder=None, port=None, password=None, config=None):
        folder = folder or workspace.new_folder(release)
        port = port or workspace.free_port()
        own = ["--bind", "127.0.0.1", "--port", port, "--dir", folder, "--logfile", folder / f"{release}.log"]
        if "--sentinel" not in options:
            own += ["--save", ""]
        if password:
            own += ["--requirepass", password]
        super().__init__(release, program(release), [*([config] if config else []), *own, *options], folder)
        self.port, self.password = port, password
        self.url = f"redis://127.0.0.1:{port}"

    def __enter__(self):
        return self.start()

    def __exit__(self, kind, *_):
        if kind is None and self.process is not None:
            self.kill()  # on SIGTERM it would wait for its replicas

    def wait_ready(self):
        def answers():
            with self.connect() as connection:
                return connection.command("PING") == "PONG"

        eventually(lambda: not self.alive() or answers(), f"{self.name} answers", 2 * READY_TIMEOUT)
        assert self.alive(), f"{self.name} has ended:\n{self.log()[-2000:]}"

    def connect(self, **options):
        connection = Connection(self.port, plain=True, **options)
        if self.password:
            connection.command("AUTH", self.password)
        return connection

    def redis(self, **options):
        options = {"socket_timeout": 15, "decode_responses": True, "password": self.password, **options}
        return redis.Redis(host="127.0.0.1", port=self.port, **options)

    def save(self):
        """The path of an RDB file with all that it has now."""
        with self.connect(timeout=120) as connection:
            assert connection.command("SAVE") == "OK"
        return self.folder / "dump.rdb"

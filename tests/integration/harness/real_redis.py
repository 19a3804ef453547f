"""A real Redis, for what is compared with it or copied from it."""

import contextlib
import os
import shutil
import subprocess
from pathlib import Path

import redis

from harness import workspace
from harness.case import Skip
from harness.wait import eventually


def debian_redis():
    """The path of the distribution's Redis, or None. One that was installed by hand, and may be of any version, comes last."""
    found = (shutil.which(name, path=path) for path in (os.defpath, None) for name in ("redis-check-rdb", "redis-server"))
    return next(filter(None, found), None)


@contextlib.contextmanager
def redis_server(*options):
    """The redis-server that comes with redis-cli: Debian has it as redis-check-rdb. Gives a client, and its folder."""
    program = debian_redis()
    if program is None:
        raise Skip("there is no redis-server (package redis-tools)")
    folder = workspace.new_folder("redis")
    (folder / "redis-server").symlink_to(Path(program).resolve())
    port = workspace.free_port()
    command = [folder / "redis-server", "--bind", "127.0.0.1", "--port", str(port), "--save", "", "--dir", folder, *options]
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL) as server:
        try:
            client = redis.Redis(port=port)
            eventually(lambda: is_up(client), "redis-server answers", 20)
            yield client, folder
        finally:
            server.terminate()


def is_up(client):
    try:
        return client.ping()
    except redis.ConnectionError:
        return False

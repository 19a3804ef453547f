"""The servers of a comparison, all under one clock: a Redis on a Unix socket, and Ringhold over TLS."""

import contextlib
import re
import socket
import subprocess
from pathlib import Path

from clock import Clock
from harness import cluster, redis_releases, workspace
from harness.case import Skip
from harness.wait import eventually
from session import Session
from side import Side
from versions import VERSIONS

# To data servers that jump ahead in time every command of a proxy looks late, and so does what they send themselves: SUBSCRIBE,
# a script's messages.
_PATIENCE = ("--deadline", "10000h")


class NoRedis(Exception):
    """There is no Redis here to compare with; the text says why."""


def find_redis(folder, release, given=None):
    """A redis-server of the right version, as a link in `folder`, which gives it its name."""
    try:
        path = given or redis_releases.program(release)
    except Skip as reason:
        raise NoRedis(str(reason)) from None
    program = Path(folder) / "redis-server"
    program.symlink_to(Path(path).resolve())
    try:
        said = subprocess.run([program, "--version"], capture_output=True, text=True, timeout=20, stdin=subprocess.DEVNULL)
    except OSError as error:
        raise NoRedis(f"{path} does not run: {error}") from None
    found = re.search(r"\bv=(\S+)", said.stdout)
    if not found or not found.group(1).startswith(VERSIONS[release].number):
        version = found.group(1) if found else said.stdout.strip() or said.stderr.strip()[:100]
        raise NoRedis(f"needs Redis {VERSIONS[release].number}x, {path} is {version}")
    return program


@contextlib.contextmanager
def redis_side(program, folder, clock):
    path = Path(folder) / "redis.sock"
    options = ["--port", "0", "--unixsocket", path, "--save", "", "--dir", folder]
    process = subprocess.Popen(
        [program, *options], env=clock.environment(), stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL
    )

    def connect(_who=None):
        connection = socket.socket(socket.AF_UNIX)
        connection.connect(str(path))
        return connection

    side = Side("redis", connect)
    try:
        eventually(lambda: connect().close() is None, "redis-server listens", 20)
        yield side
    finally:
        side.close()
        process.terminate()
        try:
            process.wait(10)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()


@contextlib.contextmanager
def direct(clock):
    server = cluster.dataserver("alone", *_PATIENCE, shard=False, env=clock.environment())
    server.start()
    yield Side("ringhold", lambda who="client": server.connect(who).socket, [server])
    server.stop()


@contextlib.contextmanager
def proxied(clock):
    whole = cluster.Cluster(2, *_PATIENCE, dataserver_flags=_PATIENCE)
    nodes = [*whole.servers.values(), whole.proxy]
    for node in nodes:
        node.env.update(clock.environment())
    with whole:
        yield Side("ringhold", lambda who="client": whole.proxy.connect(who).socket, nodes)


MODES = {"direct": direct, "proxy": proxied}


@contextlib.contextmanager
def session(mode, release, redis=None):
    """A Session, for as long as its servers live; `redis`: the path of a redis-server."""
    folder = workspace.new_folder("redis")
    program = find_redis(folder, release, redis)
    with contextlib.closing(Clock(folder)) as clock, redis_side(program, folder, clock) as theirs:
        with MODES[mode](clock) as ours:
            yield Session(ours, theirs, clock, tagged=mode == "proxy", release=release)
            ours.close()

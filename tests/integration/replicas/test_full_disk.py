"""A shard without room on a majority of its disks reads, deletes and restarts. It refuses writes, and says why."""

import contextlib
import os
from concurrent.futures import ThreadPoolExecutor

from harness import namespaces, workspace
from harness.case import case
from harness.cluster import standalone
from harness.replicas import ReplicatedCluster
from harness.resp import ReplyError
from harness.wait import eventually

LARGE = "x" * 500_000


@contextlib.contextmanager
def small_disks(*folders):
    with contextlib.ExitStack() as stack:
        for folder in folders:
            namespaces.small_disk(folder, 80)
            stack.callback(namespaces.unmount, folder)
        yield folders


@contextlib.contextmanager
def lone_server():
    with small_disks(workspace.new_folder("small") / "disk") as (disk,), standalone("--data-dir", disk / "data") as server:
        yield server, disk


def ask(node, *words):
    with node.connect("admin") as connection:
        return connection.command(*words)


def is_refused(reply):
    """Any other error fails the case."""
    assert not isinstance(reply, ReplyError) or str(reply).startswith("MISCONF the disk of this shard is full"), reply
    return isinstance(reply, ReplyError)


def until_refused(node, command):
    """Returns how many commands were executed."""
    with node.connect() as connection:
        for count in range(200):
            if is_refused(connection.command(*command(count))):
                return count
    raise AssertionError("nothing was refused")


def fill_with_keys(node):
    return until_refused(node, lambda number: ("SET", number, LARGE))


def expect_reads_and_deletions(node, keys):
    """Deletes the last key. Those that were refused must not exist."""
    assert ask(node, "DBSIZE") == keys
    assert ask(node, "GET", keys - 1) == LARGE.encode()
    assert ask(node, "DEL", keys - 1) == 1
    assert ask(node, "GET", keys - 1) is None


def expect_writes(node):
    eventually(lambda: not is_refused(ask(node, "SET", "again", 1)), "writes are taken again", 20, 0.1)


@case(timeout=90, variants={"deleting": False, "flushing": True})
def a_lone_server_makes_room_by(flushes):
    with lone_server() as (server, _):
        keys = fill_with_keys(server)
        assert is_refused(ask(server, "EVAL", "return redis.call('SET', KEYS[1], 1)", 1, "scripted"))
        expect_reads_and_deletions(server, keys)
        assert not is_refused(ask(server, "FLUSHALL") if flushes else ask(server, "DEL", *range(keys)))
        expect_writes(server)


@case(timeout=90)
def a_command_that_is_larger_than_the_free_space_is_refused():
    with lone_server() as (server, _):
        assert is_refused(ask(server, "SET", "large", bytes(90 << 20)))
        assert ask(server, "SET", "small", 1) == "OK" and ask(server, "DBSIZE") == 1


@case(timeout=90)
def reads_outlast_the_reserve_and_a_restart():
    with lone_server() as (server, disk):
        keys = fill_with_keys(server)
        namespaces.fill_disk(disk)
        assert until_refused(server, lambda _: ("DEL", LARGE)) > 10
        assert ask(server, "GET", 0) == LARGE.encode()
        server.kill()
        server.start()
        eventually(lambda: ask(server, "DBSIZE") == keys, "all keys can be read")
        assert is_refused(ask(server, "SET", "more", 1))


@case(timeout=90)
def a_start_without_any_reserve_says_why_it_waits():
    with lone_server() as (server, disk):
        assert ask(server, "SET", "key", 1) == "OK"
        server.kill()
        (disk / "data" / "raft" / "spare.wal").unlink(missing_ok=True)
        os.truncate(max(disk.glob("data/raft/log-*.wal")), 1 << 17)
        namespaces.fill_disk(disk)
        server.start(wait=False)
        server.wait_log("cannot stand in for another: its disk is full")
        (disk / "other").unlink()
        server.wait_ready()
        eventually(lambda: ask(server, "GET", "key") == b"1", "the key can be read")


@case(timeout=120, variants={"all": ("a1", "a2", "a3"), "two": ("a2", "a3")})
def another_program_fills_the_disks_of(names):
    cluster = ReplicatedCluster()
    with small_disks(*map(cluster.directory, names)) as disks, cluster:
        for number in range(2):
            assert ask(cluster.proxy, "SET", number, LARGE) == "OK"
        for disk in disks:
            namespaces.fill_disk(disk)
        keys = max(2, fill_with_keys(cluster.proxy))
        expect_reads_and_deletions(cluster.proxy, keys)
        leader = cluster.leader()
        leader.kill()
        eventually(lambda: ask(cluster.proxy, "EXISTS", 0) == 1, "another replica leads", 20)
        expect_reads_and_deletions(cluster.proxy, keys - 1)
        assert is_refused(ask(cluster.proxy, "SET", "more", 1))
        leader.start()
        cluster.wait_whole()
        for disk in disks:
            (disk / "other").unlink()
        expect_writes(cluster.proxy)


@case(timeout=120)
def a_crowd_fills_the_disks():
    """The writes in progress must not use up the reserve, and each reply must still be true after a restart of all."""
    def write(writer):
        with cluster.proxy.connect() as connection:
            for number in range(100):
                connection.send_command("SET", f"{writer}:{number}", LARGE[:100_000])
            return [f"{writer}:{number}" for number in range(100) if not is_refused(connection.reply())]

    cluster = ReplicatedCluster()
    with small_disks(*map(cluster.directory, cluster.servers)), cluster, ThreadPoolExecutor(8) as pool:
        keys = sum(pool.map(write, range(8)), [])
        assert 200 < len(keys) < 800
        for server in cluster.servers.values():
            server.kill()
        for server in cluster.servers.values():
            server.start()
        eventually(lambda: ask(cluster.proxy, "DBSIZE") == len(keys), "exactly the acknowledged keys are there", 30, 0.1)
        assert ask(cluster.proxy, "DEL", *keys) == len(keys)
        expect_writes(cluster.proxy)

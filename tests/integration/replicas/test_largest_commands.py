"""The largest values, commands and transactions, with default flags. They delay their shard, and cause no error and no election."""

import contextlib
import hashlib
import random

from harness import keyspace, preload, transfer, workspace
from harness.case import SANITIZED, case, expect_limit, note
from harness.cluster import durable_standalone, standalone
from harness.replicas import Counting, ReplicatedCluster
from harness.resp import encode
from harness.users import says
from harness.wait import eventually

MB = 1 << 20
LARGEST = 128 * MB
# Sanitizers make these several times slower and larger. Their sizes are still above those of release 0.4.0.
VALUE_BYTES = 20 * MB if SANITIZED else LARGEST
COMMANDS = 300_000 if SANITIZED else 1_000_000


def large_value():
    """It cannot be compressed."""
    return random.Random(1).randbytes(MB) * (VALUE_BYTES // MB)


def digest(reply):
    """A failed comparison must not print the value."""
    return hashlib.sha1(reply).hexdigest() if isinstance(reply, bytes) else reply


def terms(cluster):
    return [replica["term"] for replica in cluster.status()["shards"][0]["replicas"]]


@contextlib.contextmanager
def undisturbed(cluster, prefix="count"):
    """Yields a connection. Meanwhile other clients get no error, and the leader stays."""
    before = terms(cluster)
    with Counting(cluster.proxy, clients=2, prefix=prefix) as load, cluster.proxy.connect(timeout=120) as client:
        yield client
        eventually(lambda: load.flows(60) and load.writes > 100, "the others go on", 60)
        note(f"longest pause of the others: {load.slowest:.2f} s")
    load.check(cluster.proxy)
    assert terms(cluster) == before


@case(timeout=180, alone=True)
def the_largest_value_passes_slow_disks():
    """Writing it takes longer than --deadline."""
    value = large_value()
    slow = preload.environment("throttled_disk.c") | {"RINGHOLD_TEST_DISK_BYTES": str(VALUE_BYTES // 3)}
    with ReplicatedCluster(env=dict.fromkeys(("a1", "a2", "a3"), slow)) as cluster:
        with undisturbed(cluster) as client:
            assert client.command("RPUSH", "list", value) == 1
        for server in cluster.servers.values():
            server.kill()
            del server.env["LD_PRELOAD"]
            server.start(wait=False)
        for server in cluster.servers.values():
            server.wait_ready()
        cluster.wait_whole(60)
        with undisturbed(cluster, "later") as client:
            assert digest(client.command("LPOP", "list")) == digest(value)


@case(timeout=180, alone=True)
def the_largest_values_reach_a_new_replica_another_shard_and_a_backup():
    value = large_value()

    def expect_values(node):
        with node.connect(timeout=60) as client:
            assert digest(client.command("GET", "text")) == digest(value)
            assert digest(client.command("HGET", "hash", "field")) == digest(value)

    with ReplicatedCluster(1, spare=1, spare_shards=1) as cluster:
        with cluster.proxy.connect("admin", timeout=60) as client:
            assert client.command("SET", "text", value[:MB]) == "OK" and client.command("APPEND", "text", value[MB:]) == len(value)
            assert client.command("HSET", "hash", "field", value) == 1
        with cluster["a1"].connect("admin", timeout=60) as admin:
            eventually(lambda: admin.command("SAVE") == "OK", "a snapshot is taken", 60)
        for cluster.listed in (["a1", "a2"], ["a2"]):
            cluster.write(cluster.entries(*cluster.listed))
            cluster.wait_whole(60)
        cluster.write(cluster.entries("b1"))
        cluster.wait_shards({"b"})
        expect_values(cluster.proxy)
        transfer.done(cluster.proxy, "backup", archive := workspace.new_folder("archive"))
    with durable_standalone() as target:
        transfer.done(target, "restore", archive)
        expect_values(target)


@case(timeout=180, alone=True)
def a_million_commands_in_a_transaction_and_four_million_arguments():
    names = [b"$8\r\nk%07d\r\n" % number for number in range(4 * COMMANDS)]
    commands = b"".join(b"*4\r\n$4\r\nHSET\r\n%s$1\r\nf\r\n$1\r\nv\r\n" % name for name in names[:COMMANDS])
    with ReplicatedCluster() as cluster:
        with undisturbed(cluster) as client:
            client.send(encode("MULTI") + commands + encode("EXEC"))
            replies = b"+OK\r\n" + b"+QUEUED\r\n" * COMMANDS + b"*%d\r\n" % COMMANDS + b":1\r\n" * COMMANDS
            assert digest(client.take(len(replies))) == digest(replies)
        cluster.leader().kill()
        cluster.leader()
        with cluster.proxy.connect(timeout=60) as client:
            client.send(b"*%d\r\n$3\r\nDEL\r\n" % (len(names) + 1) + b"".join(names))
            assert client.reply() == COMMANDS


@case(timeout=180, variants={"cache": standalone, "durable": durable_standalone}, alone=True)
def a_lone_server_takes_and_returns_the_largest_value(start):
    value = large_value()
    with start() as server, server.connect(timeout=60) as client:
        keyspace.select(client, 1)
        before = server.rss()
        assert client.command("SET", "text", value) == "OK"
        expect_limit(SANITIZED or server.peak_rss() - before < 6 * len(value), server.peak_rss())
        assert client.command("RESTORE", "copy", 0, client.command("DUMP", "text")) == "OK"
        for words in (("MULTI",), ("GETDEL", "copy"), ("SETBIT", "bits", 8 * LARGEST - 1, 1)):
            client.command(*words)
        assert [digest(reply) for reply in client.command("EXEC")] == [digest(value), 0]


@case(timeout=120)
def what_is_larger_is_refused_whole():
    """It does not enter the log, and the connection stays open."""
    with durable_standalone() as server, server.connect(timeout=60) as client:
        assert says(client.command("SET", "text", bytes(LARGEST + 1)), "a value on a shard with --data-dir is limited to 128 MB")
        for words in (("MULTI",), ("INCR", "n"), *[("RPUSH", "list", bytes(54 * MB))] * 3):
            client.command(*words)
        assert says(client.command("EXEC"), "a command to a shard with --data-dir is limited to 160 MB")
        assert client.command("DBSIZE") == 0


@case()
def a_small_server_says_how_to_raise_its_limits():
    with standalone("--buffer-memory", "8mb") as server:
        for request in (b"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$%d\r\n" % (20 * MB), b"*1000000\r\n"):
            with server.connect() as client:
                client.send(request)
                assert says(client.reply(), "a larger --buffer-memory")
        with server.connect() as client:
            replies = [client.command(*words) for words in (("MULTI",), *[("SET", "k", bytes(MB // 2))] * 9)]
            assert says(replies[-1], "raise --buffer-memory"), replies

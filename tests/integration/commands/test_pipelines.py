"""Pipelines that a client writes as a whole before it reads the first reply, as redis-py, redis-rb and phpredis do."""

import time

from harness.case import SANITIZED, case, expect_limit, note
from harness.cluster import Cluster, standalone
from harness.http import connect, request_bytes
from harness.resp import encode

MIB = 1 << 20
BOTH = {"dataserver": lambda: standalone(), "proxy": lambda: Cluster(2)}
LARGE = 8 * MIB
SMALL_COMMANDS = 100_000 if SANITIZED else 1_000_000


def node_of(place):
    return getattr(place, "proxy", place)


def exchange(connection, commands):
    """Writes all, then reads all. What is never taken ends in a TimeoutError."""
    connection.send(b"".join(encode(*command) for command in commands))
    return [connection.reply() for _ in commands]


@case(timeout=60, variants=BOTH, slow=True)
def large_replies_before_large_requests(place):
    """GET, LRANGE and HGETALL of 8 MB, each with a SET of 8 MB behind it, in both protocols."""
    value, items = b"x" * LARGE, [b"%07d" % i * 100 for i in range(LARGE // 700)]
    with place() as server, node_of(server).connect(timeout=10) as connection:
        connection.command("SET", "string", value)
        for at in range(0, len(items), 1000):
            connection.command("RPUSH", "list", *items[at : at + 1000])
            connection.command("HSET", "hash", *(part for item in items[at : at + 1000] for part in (item[:7], item)))
        for version in ("2", "3"):
            connection.command("HELLO", version)
            pipeline = []
            for read in (("GET", "string"), ("LRANGE", "list", "0", "-1"), ("HGETALL", "hash")):
                pipeline += [read, ("SET", "out-" + read[0], value), ("STRLEN", "out-" + read[0])]
            replies = exchange(connection, pipeline)
            assert replies[0] == value and replies[3] == items and len(replies[6]) == len(items) * (1 if version == "3" else 2)
            assert replies[1::3] == ["OK"] * 3 and replies[2::3] == [LARGE] * 3, replies[1::3]


@case(timeout=90, variants=BOTH, alone=True)
def many_small_commands(place):
    """A million commands in one write; other clients are served meanwhile, and memory stays below what was sent and answered."""
    with place() as server, node_of(server).connect(timeout=30) as connection, node_of(server).connect() as other:
        node = node_of(server)
        before = node.rss()
        node.reset_peak()
        connection.send(encode("INCR", "n") * SMALL_COMMANDS)
        started = time.monotonic()
        assert other.command("PING") == "PONG"
        waited = time.monotonic() - started
        received, expected = 0, sum(len(":%d\r\n" % n) for n in range(1, SMALL_COMMANDS + 1))
        last = b""
        while received < expected:
            last = connection.socket.recv(MIB)
            received += len(last)
        assert received == expected and last.endswith(b":%d\r\n" % SMALL_COMMANDS), last[-50:]
        grown = node.peak_rss() - before
        note(f"{grown // MIB} MiB at most; another client waited for {waited * 1000:.0f} ms")
        expect_limit(SANITIZED or grown < 160 * MIB, f"{grown // MIB} MiB")
        expect_limit(waited < (5 if SANITIZED else 1), waited)


@case(timeout=60, variants=BOTH, slow=True)
def values_of_a_kilobyte(place):
    """80,000 GETs: 80 MB of replies, and then 100 MB of SETs behind them."""
    count = 8000 if SANITIZED else 80_000
    with place() as server, node_of(server).connect(timeout=20) as connection:
        value = b"v" * 1000
        connection.command("SET", "k", value)
        reply = b"$1000\r\n" + value + b"\r\n"
        connection.send(encode("GET", "k") * count + encode("SET", "k", value) * count + encode("ECHO", "end"))
        expected = len(reply) * count + len("+OK\r\n") * count
        received = 0
        while received < expected:
            received += len(connection.socket.recv(min(MIB, expected - received)))
        assert connection.reply() == b"end"


@case(timeout=30, variants=BOTH)
def http_requests(place):
    """GET and PUT of 8 MB, sent ahead."""
    value, other = b"x" * LARGE, b"y" * LARGE
    with place() as server, connect(node_of(server), timeout=10) as connection:
        assert connection.request("PUT", "/key/k", value).status == 201
        connection.send(request_bytes("GET", "/key/k") + request_bytes("PUT", "/key/k", other) + request_bytes("GET", "/key/k"))
        answers = [connection.answer() for _ in range(3)]
        assert [answer.status for answer in answers] == [200, 200, 200], answers
        assert answers[0].body == value and answers[2].body == other

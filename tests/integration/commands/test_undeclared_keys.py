"""A script is rolled back when it meets a key of another shard. That must be cheap, whatever it has changed."""

import time

from harness.case import case, expect_limit
from harness.keyspace import pipelined
from harness.replicas import ReplicatedCluster

LONG_LIST = [("RPUSH", "{a}large", *[b"x" * 1000] * 9000)]


def stream_with(consumers):
    group = ("XGROUP", "CREATE", "{a}large", "group", "$", "MKSTREAM")
    return [group, *(("XGROUP", "CREATECONSUMER", "{a}large", "group", number) for number in range(consumers))]


# The commands that make a value which is costly to save, a call that changes it, and the command and reply for its size afterwards.
VALUES = {
    "string": ([("SET", "{a}large", b"x" * 9_000_000)], "'SET', KEYS[1], 'new'", "STRLEN", 3),
    "list": (LONG_LIST, "'RPUSH', KEYS[1], 'x'", "LLEN", 9001),
    "stream": (stream_with(300), "'XADD', KEYS[1], '*', 'f', 'v'", "XLEN", 1),
}


def expect_no_reload(cluster):
    assert not [name for name, server in cluster.servers.items() if "rebuilding the keys" in server.log()]


@case(variants=VALUES, slow=True)
def a_script_that_has_changed_a_large_value_needs_no_reload(value):
    setup, change, measure, size = value
    with ReplicatedCluster(1, 2) as cluster, cluster.proxy.connect() as client:
        pipelined(client, setup)
        assert client.command("EVAL", f"redis.call({change}) return redis.call('INCR', 'other')", 1, "{a}large") == 1
        assert client.command(measure, "{a}large") == size
        expect_no_reload(cluster)


@case(slow=True)
def a_large_value_earlier_in_the_batch_causes_no_reload():
    script = "redis.call('INCR', KEYS[1]) return redis.call('INCR', 'other') -- "
    with ReplicatedCluster(1, 2) as cluster, cluster.proxy.connect() as client:
        pipelined(client, LONG_LIST)
        for number in range(1, 6):
            replies = pipelined(client, [("RPUSH", "{a}large", "x"), ("EVAL", f"{script}{number}", 1, "{a}small")])
            assert replies == [9000 + number, number]
        assert client.command("GET", "{a}small") == b"5"
        expect_no_reload(cluster)


@case(alone=True)
def a_script_that_stays_in_its_slot_does_not_keep_saving_a_costly_value():
    def seconds_of_calls(key):
        began = time.monotonic()
        for _ in range(100):
            assert isinstance(client.command("EVAL", "return redis.call('XADD', KEYS[1], '*', 'f', 'v')", 1, key), bytes)
        return time.monotonic() - began

    with ReplicatedCluster(1, 2) as cluster, cluster.proxy.connect() as client:
        pipelined(client, stream_with(50_000))
        seconds_of_calls("{a}large")
        large, small = seconds_of_calls("{a}large"), seconds_of_calls("{a}small")
        expect_limit(large < 3 * small + 0.2, (large, small))

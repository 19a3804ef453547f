"""A limit that Redis lacks refuses a whole transaction or script, and leaves none of its writes."""

import contextlib

from harness import keyspace
from harness.case import case
from harness.cluster import Cluster, keys_of, standalone
from harness.replicas import ReplicatedCluster
from harness.resp import encode
from harness.users import ask, says
from harness.wait import eventually

MB = 1 << 20
JOB = b"j" * 1_000_000
# Replies may have 17 MB, and the ceiling is at 50 MB.
FLAGS = ("--max-memory", "32mb", "--eviction", "none", "--buffer-memory", "32mb", "--script-memory", "8mb")
KINDS = {
    "cache": lambda shards, *flags: Cluster(shards, *flags, dataserver_flags=FLAGS),
    "durable": lambda shards, *flags: ReplicatedCluster(1, shards, *flags, flags=FLAGS),
}
WRITES = """
    redis.call('INCR', 'number') redis.call('SET', 'new', 1) redis.call('PERSIST', 'expiring') redis.call('DEL', 'large set')
    redis.call('SETBIT', 'bits', 7, 1) redis.call('APPEND', 'bits', 'x') redis.call('SETRANGE', 'bits', 0, 'abc')
    redis.call('SETRANGE', 'long text', 5000000, 'x') redis.call('APPEND', 'long text', 'y')
    redis.call('EXPIRE', 'dense log', 999) redis.call('SETRANGE', 'dense log', 20, 'patched') redis.call('DEL', 'dense log')
    redis.call('LPOP', 'large list', 100) redis.call('RENAME', 'large list', 'list') redis.call('HSET', 'large hash', 'a', 'b')
    redis.call('ZPOPMIN', 'large zset') redis.call('XREADGROUP', 'GROUP', 'readers', 'carol', 'STREAMS', 'stream', '>')
    for i = 1, 100 do redis.call('SET', 'many' .. i % 40, i) end
    redis.call('PUBLISH', 'news', 'half')
"""
LIMITS = {
    "OOM": "while true do redis.pcall('SETRANGE', 'fill' .. redis.call('INCR', 'i'), 3000000, 'x') end",
    "reply is too large": "redis.pcall('SRANDMEMBER', 'set', -4000000)",
    "published too much": "local text = string.rep('x', 1e6) for i = 1, 20 do redis.pcall('PUBLISH', 'void', text) end",
    "not enough memory": "pcall(string.rep, 'x', 2e7)",
    "pattern is too long": "redis.pcall('HSCAN', 'hash', 0, 'MATCH', string.rep('x', 70000))",
    "ask for less": "local t, text = {}, string.rep('x', 1e6) for i = 1, 20 do t[i] = text end return t",
}


def transaction(client, *commands):
    client.send(b"".join(encode(*words) for words in (("MULTI",), *commands, ("EXEC",))))
    return [client.reply() for _ in range(len(commands) + 2)][-1]


def is_refused(reply, why):
    return says(reply, "EXECABORT") and says(reply, why)


def held_by(node):
    return keyspace.contents(node, (1,), functions=False)


@contextlib.contextmanager
def connected(node):
    with node.connect(timeout=30) as client:
        keyspace.select(client, 1)
        yield client


@case(timeout=60, variants=KINDS)
def a_script_that_reaches_a_limit_leaves_no_trace(start):
    with start(1) as cluster, connected(cluster.proxy) as client, connected(cluster.proxy) as watcher, cluster.proxy.connect() as listener:
        keyspace.pipelined(client, keyspace.every_type(large=600))
        expected = held_by(cluster.proxy)
        assert ask(cluster.proxy, "CONFIG SET notify-keyspace-events EA") == "OK"
        assert listener.command("PSUBSCRIBE", "__keyevent@1__:*")[2] == 1 and listener.command("SUBSCRIBE", "news")[2] == 2
        assert watcher.command("WATCH", "number", "large set", "new") == "OK"
        for error, text in LIMITS.items():
            reply = client.command("EVAL", WRITES + text, 0)
            assert says(reply, error) and says(reply, "no effect"), (error, str(reply)[:200])
        keyspace.expect_same(held_by(cluster.proxy), expected)
        assert transaction(watcher, ("SET", "last", 1)) == ["OK"]
        assert listener.reply()[-2:] == [b"__keyevent@1__:set", b"last"]
        # A script's own mistake keeps its writes, as in Redis.
        assert says(client.command("EVAL", "redis.call('SET', 'new', 1) return redis.error_reply('OOM of mine')", 0), "OOM of mine")
        assert transaction(client, ("INCR", "new"), ("INCR", "text"), ("GET", "new"))[::2] == [2, b"2"]


@case(timeout=60, variants=KINDS)
def a_transaction_that_reaches_a_limit_is_rolled_back(start):
    with start(1) as cluster, connected(cluster.proxy) as client:
        keyspace.pipelined(client, [("RPUSH", "jobs", JOB)] * 28)
        drain = (("RENAME", "jobs", "taken"), ("LRANGE", "taken", 0, -1), ("DEL", "taken"))
        assert is_refused(transaction(client, ("INCR", "n"), *drain), "reply is too large")
        assert is_refused(transaction(client, ("LPOP", "jobs", 10), ("LPOP", "jobs", 10)), "reply is too large")
        assert is_refused(transaction(client, ("INCR", "n"), ("COPY", "jobs", "copy"), ("DEL", "jobs")), "OOM")
        assert client.command("KEYS", "*") == [b"jobs"] and client.command("LLEN", "jobs") == 28
        assert not any("rebuilding" in server.log() for server in cluster.servers.values())
        # A transaction that has begun is not stopped at --max-memory.
        assert transaction(client, ("SET", "large", b"x" * (8 * MB)), ("EVAL", "return redis.call('INCR', 'n')", 0)) == ["OK", 1]


@case(timeout=60, variants=KINDS)
def a_transaction_across_shards_is_refused_before_its_commit(start):
    with start(2) as cluster, cluster.proxy.connect(timeout=30) as client:
        owners = cluster.owners()
        (jobs, near), (far, _) = (keys_of(owners, server, 2) for server in sorted(set(owners)))
        keyspace.pipelined(client, [("RPUSH", jobs, JOB)] * 20)
        for counter in (near, far):
            assert is_refused(transaction(client, ("INCR", counter), ("LRANGE", jobs, 0, -1), ("DEL", jobs)), "reply is too large")
            assert is_refused(transaction(client, ("INCR", counter), ("LPOP", jobs, 20)), "reply is too large")
            assert is_refused(transaction(client, ("RPUSH", counter, b"x" * MB), *[("LRANGE", counter, 0, -1)] * 30, ("DEL", jobs)), "too large")
            assert client.command("EXISTS", counter) == 0 and client.command("LLEN", jobs) == 20
        # What counts is the size of the reply, not that of the key.
        assert transaction(client, ("INCR", far), ("LRANGE", jobs, 0, 0), ("LTRIM", jobs, 1, -1)) == [1, [JOB], "OK"]


@case(timeout=60)
def the_size_of_a_durable_value_refuses_a_whole_transaction():
    with ReplicatedCluster(1, 2) as cluster, cluster.proxy.connect(timeout=30) as client:
        owners = cluster.owners()
        text, far = (keys_of(owners, server, 1)[0] for server in sorted(set(owners)))
        assert client.command("SETRANGE", text, 128 * MB - 100, "x") == 128 * MB - 99
        for counter in (f"{{{text}}}n", far):
            assert is_refused(transaction(client, ("INCR", counter), *[("APPEND", text, "x" * 60)] * 2), "exceeds maximum")
            assert is_refused(transaction(client, ("INCR", counter), ("SETBIT", f"{{{text}}}bits", 1 << 30, 1)), "out of range")
            assert client.command("EXISTS", counter) == 0 and client.command("STRLEN", text) == 128 * MB - 99


@case(timeout=60)
def a_cache_rolls_back_a_flush():
    with standalone(*FLAGS) as server, connected(server) as client:
        keyspace.pipelined(client, [*keyspace.every_type(large=600), *(("SET", number, number) for number in range(1000))])
        expected = held_by(server)
        assert is_refused(transaction(client, ("FLUSHDB",), ("SET", "text", 1), ("SETRANGE", "large", 100 * MB, "x")), "OOM")
        keyspace.expect_same(held_by(server), expected)
        assert transaction(client, ("FLUSHDB",), ("SET", "text", 1), ("KEYS", "*")) == ["OK", "OK", [b"text"]]


@case(timeout=60)
def a_cache_runs_to_the_end_after_a_large_flush():
    with standalone(*FLAGS) as server, connected(server) as client:
        assert client.command("EVAL", "for i = 1, 11000 do redis.call('SET', i, i) end", 0) is None
        reply = transaction(client, ("FLUSHDB",), ("SADD", "set", 1), ("SRANDMEMBER", "set", -4000000), ("SETRANGE", "large", 60 * MB, "x"))
        assert says(reply[2], "too large") and reply[:2] + reply[3:] == ["OK", 1, 60 * MB + 1], reply
        assert client.command("DBSIZE") == 2


@case(timeout=60)
def a_full_savepoint_refuses_nothing():
    with standalone("--max-memory", "64mb", "--buffer-memory", "32mb") as server, connected(server) as client:
        keyspace.pipelined(client, [("SETRANGE", number, 100_000, "x") for number in range(500)])
        expire = [("EXPIRE", number, 999) for number in range(500)]
        # An expiry time is saved without its value, so this can still be rolled back.
        assert is_refused(transaction(client, *expire, ("SETRANGE", "large", 100 * MB, "x")), "OOM")
        assert client.command("TTL", 0) == -1 and client.command("STRLEN", 0) == 100_001
        assert transaction(client, *expire) == [1] * 500
        assert client.command("EVAL", "for i = 0, 499 do redis.call('RENAME', i, 'new' .. i) end return #redis.call('KEYS', 'new*')", 0) == 500


@case(timeout=60, slow=True)
def a_flush_that_is_rolled_back_leaves_a_group_reader_waiting():
    with ReplicatedCluster(1) as cluster, connected(cluster.proxy) as client, connected(cluster.proxy) as reader:
        assert client.command("XGROUP", "CREATE", "stream", "group", "$", "MKSTREAM") == "OK"
        reader.send_command("XREADGROUP", "GROUP", "group", "reader", "BLOCK", 0, "STREAMS", "stream", ">")
        eventually(lambda: b"blocked_clients:1\r\n" in client.command("INFO", "clients"), "the reader waits")
        assert is_refused(transaction(client, ("FLUSHDB",), ("SETRANGE", "large", 128 * MB, "x")), "exceeds maximum")
        assert client.command("XADD", "stream", "1-1", "f", "v") == b"1-1"
        assert reader.reply() == [[b"stream", [[b"1-1", [b"f", b"v"]]]]]


@case(timeout=60)
def a_cache_shuts_down_in_a_script_that_has_saved_a_large_value():
    with standalone() as server, server.connect() as client, server.connect("admin") as admin:
        assert admin.command("CONFIG", "SET", "busy-reply-threshold", 100) == "OK"
        assert client.command("RPUSH", "list", *range(10_000)) == 10_000
        client.send_command("EVAL", "redis.call('DEL', 'list') while true do end", 0)
        eventually(lambda: says(admin.command("GET", "k"), "BUSY"), "the script takes long")
        admin.send_command("SHUTDOWN", "NOSAVE")
        assert server.wait_end() == 0

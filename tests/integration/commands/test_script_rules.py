"""A script or a transaction acts as in Redis: time stands still in it, waiting clients are served right after it, and its messages keep
their place and report their subscribers. tests/sim/cases/script_rules_test.cpp has the cases that need late shards or wrong clocks."""

import contextlib

from harness.case import case
from harness.cluster import Cluster, standalone
from harness.replicas import ReplicatedCluster
from harness.resp import encode
from harness.wait import eventually

LIBRARY = """#!lua name=rules
redis.register_function('call', function(keys, args) return redis.call(unpack(args)) end)"""
CALL = "return redis.call(unpack(ARGV))"


@contextlib.contextmanager
def lone_cache():
    with standalone() as server:
        yield server


@contextlib.contextmanager
def proxy_of_caches():
    with Cluster(3) as cluster:
        yield cluster.proxy


@contextlib.contextmanager
def proxy_of_durable_shards():
    with ReplicatedCluster(1, 3) as cluster:
        yield cluster.proxy


@contextlib.contextmanager
def durable_server():
    with ReplicatedCluster(1, 1) as cluster:
        yield cluster.leader()


@contextlib.contextmanager
def server_among_shards():
    with Cluster(3) as cluster:
        with cluster.proxy.connect() as connection:
            connection.command("FUNCTION", "LOAD", LIBRARY)  # a data server loads it only into its own shard
        yield cluster["b"]


PLACES = {place.__name__: place for place in (lone_cache, proxy_of_caches, proxy_of_durable_shards, durable_server)}
WAYS = {
    "script": lambda key, *words: [("EVAL", CALL, 1, key, *words)],
    "function": lambda key, *words: [("FCALL", "call", 1, key, *words)],
    "transaction": lambda key, *words: [("MULTI",), ("EXISTS", key), words, ("EXEC",)],
    "script in a transaction": lambda key, *words: [("MULTI",), ("EVAL", CALL, 1, key, *words), ("EXEC",)],
}


def pipelined(connection, commands):
    connection.send(b"".join(encode(*words) for words in commands))
    return [connection.reply() for _ in commands]


def innermost(reply):
    return reply[-1] if isinstance(reply, list) else reply


@case(variants={**PLACES, "server_among_shards": server_among_shards})
def messages_count_their_subscribers_and_keep_their_place(place):
    with place() as node, node.connect() as speaker, node.connect() as listener, node.connect() as by_pattern:
        speaker.command("FUNCTION", "LOAD", "REPLACE", LIBRARY)
        by_pattern.command("PSUBSCRIBE", "*:all")
        for database in (0, 1):
            speaker.command("SELECT", database), listener.command("SELECT", database)
            for number, way in enumerate(WAYS.values()):
                key = f"orders{number}"
                for prefix, suffix, subscribers in (("", "", 1), ("S", "", 1), ("", ":all", 2)):
                    channel = (f"{{{key}}}" if database == 0 else f"news{number}") + suffix
                    publish = prefix + "PUBLISH"
                    listener.command(prefix + "SUBSCRIBE", channel)
                    replies = pipelined(speaker, [(publish, channel, 1), *way(key, publish, channel, 2), (publish, channel, 3)])
                    assert innermost(replies[-2]) == subscribers, (database, channel, replies)
                    assert [listener.reply()[-1] for _ in range(3)] == [b"1", b"2", b"3"]
                    listener.command(prefix + "UNSUBSCRIBE")
                    assert innermost(pipelined(speaker, way(key, publish, channel, 4))[-1]) == subscribers - 1


@case(variants=PLACES)
def a_waiting_client_is_served_before_the_next_command(place):
    kinds = (
        (lambda key: ("BLPOP", key, 0), lambda key: ("LPUSH", key, "job"), "LPOP", None),
        (lambda key: ("BZPOPMIN", key, 0), lambda key: ("ZADD", key, 1, "job"), "ZPOPMIN", []),
        (lambda key: ("XREAD", "BLOCK", 0, "STREAMS", key, "$"), lambda key: ("XADD", key, "*", "job", 1), "DEL", 1),
    )
    with place() as node, node.redis() as client, node.connect() as pusher, node.connect() as waiter:
        pusher.command("FUNCTION", "LOAD", LIBRARY)
        for name, way in WAYS.items():
            for wait, push, take, left in kinds:
                if name == "transaction" and take == "DEL":
                    continue  # XREAD is woken behind a plain XADD only when the entry is committed
                key = f"{name}:{take}"
                waiter.command("DEL", key)  # opens the way to the shard
                waiter.send(encode(*wait(key)))
                eventually(lambda: client.info("clients")["blocked_clients"] == 1, "the client waits")
                pusher.command("DEL", key)  # by now, the shard has the waiting command
                assert pipelined(pusher, [*way(key, *push(key)), (take, key)])[-1] == left, key
                assert "job" in repr(waiter.reply())


@case(variants=PLACES)
def all_waiting_clients_are_served_when_a_whole_value_arrives(place):
    lists, sorted_sets = ("RPUSH", "{t}from", 1, 2, 3), ("ZADD", "{t}from", 1, "a", 2, "b", 3, "c")
    kinds = (
        (lists, ("RENAME", "{t}from", "{t}jobs"), "LPOP", None),
        (lists, ("COPY", "{t}from", "{t}jobs"), "LPOP", None),
        (lists, ("SORT", "{t}from", "STORE", "{t}jobs"), "LPOP", None),
        (sorted_sets, ("ZUNIONSTORE", "{t}jobs", 1, "{t}from"), "ZPOPMIN", []),
    )
    with place() as node, node.redis() as client, contextlib.ExitStack() as stack:
        pusher, *waiters = (stack.enter_context(node.connect()) for _ in range(4))
        for fill, store, take, left in kinds:
            for waiter in waiters:
                waiter.command("DEL", "{t}from")  # opens the way to the shard
                waiter.send(encode("B" + take, "{t}jobs", 0))
            eventually(lambda: client.info("clients")["blocked_clients"] == len(waiters), "the clients wait")
            pusher.command(*fill)  # by now, the shard has the waiting commands
            assert pipelined(pusher, [store, (take, "{t}jobs")])[-1] == left, store
            assert len({waiter.reply()[1] for waiter in waiters}) == len(waiters)


@case(variants=PLACES)
def a_waiting_client_is_served_although_an_earlier_command_pushed_nothing(place):
    jobs = "{t}jobs"
    pushes_nothing = (
        [("MULTI",), ("RPUSH", jobs, "a"), ("LPOP", jobs), ("EXEC",)],
        [("WATCH", "{t}w"), ("SET", "{t}w", 1), ("MULTI",), ("RPUSH", jobs, "a"), ("EXEC",)],
        [("SET", "{t}w", 1), ("LMOVE", "{t}empty", jobs, "LEFT", "LEFT")],
    )
    with place() as node, node.redis() as client, node.connect() as pusher, node.connect() as waiter:
        for first in pushes_nothing:
            waiter.command("DEL", jobs)  # opens the way to the shard
            waiter.send(encode("BLPOP", jobs, 0))
            eventually(lambda: client.info("clients")["blocked_clients"] == 1, "the client waits")
            pusher.command("SET", "{t}w", 0)  # by now, the shard has the waiting command
            assert pipelined(pusher, [*first, ("EVAL", CALL, 1, jobs, "RPUSH", jobs, "job"), ("LPOP", jobs)])[-1] is None, first
            assert waiter.reply() == [jobs.encode(), b"job"]


@case(variants=PLACES)
def time_stands_still_in_a_script(place):
    script = """redis.call('SET', KEYS[1], 1, 'PX', 5)
        local before, began = redis.call('TIME'), os.clock()
        while os.clock() - began < 0.03 do end
        local after = redis.call('TIME')
        return {(after[1] - before[1]) * 1e6 + after[2] - before[2], redis.call('PTTL', KEYS[1])}"""
    polling = "local began = redis.call('TIME')[2] while redis.call('TIME')[2] == began do end return 1"
    with place() as node, node.connect() as connection:
        assert connection.command("EVAL", script, 1, "a") == [0, 5]
        assert connection.command("EVAL", script, 2, "a", "b") == [0, 5]
        assert connection.command("EVAL", polling, 0) == 1


@case(variants=PLACES)
def each_one_has_its_own_microsecond(place):
    """A sliding window of requests names each of them by TIME."""
    ways = {
        "alone": [("TIME",)],
        "script": [("EVAL", CALL, 1, "window", "TIME")],
        "script on two slots": [("EVAL", CALL, 2, "window", "other", "TIME")],
        "transaction": [("MULTI",), ("INCR", "window"), ("TIME",), ("EXEC",)],
    }
    with place() as node, node.connect() as client:
        for name, commands in ways.items():
            replies = pipelined(client, commands * 100)[len(commands) - 1::len(commands)]
            times = [tuple(map(int, reply[-1] if name == "transaction" else reply)) for reply in replies]
            assert times == sorted(times), name
            # A proxy reads its clock for each command, and may need less than a microsecond for one.
            assert len(set(times)) >= (20 if name == "alone" else 100), name
        twice = client.command("EVAL", "return {redis.call('TIME'), redis.call('TIME')}", 0)
        assert twice[0] == twice[1]
        first, _, second = pipelined(client, [("MULTI",), ("TIME",), ("INFO",), ("TIME",), ("EXEC",)])[-1]
        assert first == second
        earlier, later = pipelined(client, [("EVAL", CALL, 1, "window", "TIME"), ("TIME",)])
        assert list(map(int, earlier)) <= list(map(int, later))

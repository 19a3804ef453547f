"""heavy.*: commands that cost more than GET and SET, on caches, beside one Redis. Most use keys of several shards, and come in two sizes."""

import contextlib
import functools
import hashlib
import os
import select
import threading

import wire
from replay import Traffic
from rows import BEFORE, OURS, Group, Row
from systems import DIRECT
from systems_cluster import CACHES, SingleCache, SingleCacheBefore

VALUE = b"x" * 64
KEYS = 10_000
SUBSCRIBERS = 100
PUBLISHERS = 10
SECONDS = 0.6
TWO_KEYS = "return {redis.call('GET', KEYS[1]), redis.call('SET', KEYS[2], ARGV[1])}"
UNDECLARED = "return redis.call('SET', ARGV[1], redis.call('GET', KEYS[1]))"
PLACES = {
    "proxied": ("proxy + 3 caches", CACHES),
    "single": ("one cache and its proxy in one process", {**CACHES, OURS: SingleCache, BEFORE: SingleCacheBefore}),
    "direct": ("one data server", DIRECT),
}


def keys(number, count):
    return [f"key:{(number * count + offset) % KEYS}" for offset in range(count)]


def sha(script):
    return hashlib.sha1(script.encode()).hexdigest()


def mset(number, count):
    return ("MSET", *(word for key in keys(number, count) for word in (key, VALUE)))


# name: the pipeline with a number.
PIPELINES = {
    "scan": lambda _: [("SCAN", 0, "COUNT", 100)],
    "zrevrange": lambda _: [("ZREVRANGE", "board", 0, 99, "WITHSCORES")],
    "script": lambda number: [("EVALSHA", sha(TWO_KEYS), 2, *keys(number, 2), VALUE)],
    "undeclared": lambda number: [("EVALSHA", sha(UNDECLARED), 1, *keys(number, 2))],
    "mget10": lambda number: [("MGET", *keys(number, 10))],
    "mget1000": lambda number: [("MGET", *keys(number, 1000))],
    "mset10": lambda number: [mset(number, 10)],
    "mset1000": lambda number: [mset(number, 1000)],
    "four_sets": lambda number: [("SET", key, VALUE) for key in keys(number, 4)],
    "dbsize": lambda _: [("DBSIZE",)],
    "keys": lambda _: [("KEYS", "key:1*")],
    "sort_by": lambda _: [("SORT", "numbers", "BY", "key:*", "ALPHA")],
}


def groups():
    made = []
    for place, (where, kinds) in PLACES.items():
        rows = [Row(f"heavy.{place}.{name}", f"{name}, {where}", functools.partial(measure, name=name)) for name in PIPELINES]
        rows.append(Row(f"heavy.{place}.publish", f"PUBLISH by {PUBLISHERS} clients to {SUBSCRIBERS} subscribers, {where}", publish))
        made.append(Group((OURS, BEFORE, "redis"), functools.partial(open_filled, kinds=kinds), rows, rounds_max=3))
    return made


@contextlib.contextmanager
def open_filled(bench, name, kinds):
    commands = [("SET", key, VALUE) for key in keys(0, KEYS)]
    commands += [("ZADD", "board", number * 1.5, f"player:{number}") for number in range(1000)]
    commands.append(("RPUSH", "numbers", *range(100)))
    with kinds[name](bench) as system:
        with system.filled(commands) as connection:
            for script in (TWO_KEYS, UNDECLARED):
                wire.ask(connection, wire.encode("SCRIPT", "LOAD", script))
        yield system


@functools.cache
def traffic_of(name):
    return Traffic(map(PIPELINES[name], range(1000)))


def measure(bench, system, name):
    return system.replay.measure(traffic_of(name), bench.connections, 0.1 if bench.quick else SECONDS)


def publish(bench, system):
    with contextlib.ExitStack() as stack:
        listeners = [stack.enter_context(system.connect()) for _ in range(SUBSCRIBERS)]
        for listener in listeners:
            wire.ask(listener, wire.encode("SUBSCRIBE", "news"))
        has_ended = threading.Event()
        reader = threading.Thread(target=discard_input, args=(listeners, has_ended))
        reader.start()
        stack.callback(reader.join)
        stack.callback(has_ended.set)
        return system.replay.measure(Traffic([[("PUBLISH", "news", VALUE)]]), PUBLISHERS, 0.1 if bench.quick else SECONDS)


def discard_input(listeners, has_ended):
    """The bytes are not decrypted, so that the subscribers leave the load generator its core."""
    while not has_ended.wait(0.02):
        for listener in select.select(listeners, [], [], 0)[0]:
            os.read(listener.fileno(), 1 << 20)

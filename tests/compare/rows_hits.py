"""Hit ratios of a full cache, beside those of an exact LRU list with as many keys. Each measurement has a server of its own."""

import collections
import functools
import itertools
import random
import statistics
import time

import wire
from processes import Failed
from rows import BEFORE, Group, Row
from rows_memory import factory, used_memory
from systems import DIRECT

KEYS = 20_000  # that fit into the cache
REQUESTS = 8 * KEYS
WARM_UP = 3 * KEYS
# Redis counts idle time in seconds. At this rate, a key that is not used again stays for several seconds.
REQUESTS_PER_SECOND = 20_000
PIPELINE = 100
READS_PER_NEW_KEY = 4
VALUE = b"x" * 200

Request = collections.namedtuple("Request", "database key is_counted")


def key(prefix, number):
    """All keys have the same size, so that a memory bound is a number of keys."""
    return b"%s:%012d" % (prefix, number)


def zipf(keys):
    weights = [rank**-0.99 for rank in range(1, 10 * keys + 1)]
    chance = random.Random(1)
    while True:
        yield from (Request(0, key(b"key", number), True) for number in chance.choices(range(len(weights)), weights, k=keys))


def working_set(keys, databases, prefix):
    """Reads half as many keys as fit, again and again, between keys that are written once. Only the reads count."""
    numbers = itertools.cycle(range(keys // 2))
    for new in itertools.count():
        yield from (Request(databases[0], key(prefix, next(numbers)), True) for _ in range(READS_PER_NEW_KEY))
        yield Request(databases[1], key(b"new", new), False)


TRACES = {
    "zipf": ("Zipf 0.99 over ten times as many keys as fit", zipf),
    "databases": ("a working set in one database, write-once keys in another", functools.partial(working_set, databases=(1, 2), prefix=b"use")),
    "tag": ("a working set with one hash tag, beside write-once keys", functools.partial(working_set, databases=(0, 0), prefix=b"{u}")),
}


def groups():
    rows = [Row(f"hits.{name}", f"hit ratio: {what}", functools.partial(hit_ratios, trace=trace)) for name, (what, trace) in TRACES.items()]
    return [Group(("ringhold", BEFORE, "redis"), functools.partial(factory, kinds=DIRECT), rows, rounds_max=3)]


def hit_ratios(bench, kind, trace):
    shrink = 10 if bench.quick else 1
    requests = list(itertools.islice(trace(KEYS // shrink), REQUESTS // shrink))
    warm_up = WARM_UP // shrink
    with kind(bench) as system, wire.connect(system.port, bench.certs.context("admin")) as connection:
        bound_memory(connection, requests, KEYS // shrink)
        hits, sizes = [], []
        started = time.monotonic()
        for first in range(0, len(requests), PIPELINE):
            time.sleep(max(0, started + first / REQUESTS_PER_SECOND - time.monotonic()))
            hits += read_through(connection, requests[first : first + PIPELINE])
            if first >= warm_up and first % (10 * PIPELINE) == 0:
                sizes.append(count_keys(connection))
    keys = round(statistics.mean(sizes))
    counted = [number for number, request in enumerate(requests) if number >= warm_up and request.is_counted]
    shares = [100 * sum(found[number] for number in counted) / len(counted) for found in (hits, exact_hits(requests, keys))]
    return {"hit_share": shares[0], "exact_hit_share": shares[1], "keys_held": keys}


def bound_memory(connection, requests, keys):
    """Fills the server with keys that the trace never uses, and makes the memory that they take its bound."""
    filling = [Request(request.database, key(b"old", number), False) for number, request in enumerate(requests[:keys])]
    for first in range(0, keys, PIPELINE):
        read_through(connection, filling[first : first + PIPELINE])
    settings = (("maxmemory-policy", "allkeys-lru"), ("maxmemory", used_memory(connection)))
    wire.fill(connection, (wire.encode("CONFIG", "SET", *setting) for setting in settings))


def read_through(connection, requests):
    """Whether each key was there. SET with NX uses a key that exists and adds one that is missing, in one step."""
    commands = (wire.encode("SELECT", request.database) + wire.encode("SET", request.key, VALUE, "NX") for request in requests)
    connection.sendall(b"".join(commands))
    replies = b""
    while replies.count(b"\n") < 2 * len(requests):
        piece = connection.recv(65536)
        if not piece:
            raise Failed("the connection was closed in the middle of a trace")
        replies += piece
    lines = replies.splitlines()
    if unexpected := set(lines) - {b"+OK", b"$-1"}:
        raise Failed(f"a request was refused: {min(unexpected).decode(errors='replace')}")
    return [line == b"$-1" for line in lines[1::2]]


def count_keys(connection):
    databases = [figures for name, figures in wire.info(connection).items() if name.startswith("db") and name[2:].isdigit()]
    return sum(int(figures.split(",")[0].removeprefix("keys=")) for figures in databases)


def exact_hits(requests, keys):
    """Whether an exact LRU list of that many keys has the key of each request."""
    cache, hits = collections.OrderedDict(), []
    for database, name, _ in requests:
        hits.append(cache.pop((database, name), False))
        cache[database, name] = True
        if len(cache) > keys:
            cache.popitem(last=False)
    return hits

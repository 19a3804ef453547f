"""DUMP and RESTORE carry values from Redis 7.0 to Ringhold and back, whatever form Redis keeps them in."""

import random

from harness.case import case
from harness.cluster import Cluster, standalone
from harness.real_redis import redis_server

LONG = b"every word of it, again and again, " * 300  # Redis packs it
NUMBERS = [-(2**63), -(2**31), -40000, -4097, -4096, -129, -1, 0, 12, 13, 127, 128, 4095, 4096, 40000, 2**23, 2**31, 2**40, 2**63 - 1]


def fill(client):
    """Values of all types but streams, small and large."""
    noise = random.Random(1).randbytes(20000)
    for name, text in {"empty": b"", "long": LONG, "noise": noise, "text": b"0123", **{f"n{n}": b"%d" % n for n in NUMBERS}}.items():
        client.set(name, text)
    items = [*NUMBERS, b"", b"a", b"b" * 60, b"c" * 200, b"d" * 5000, b"007", b"1.0"]
    for name, some in {"small": items[:6], "texts": items, "large": [*items, *range(3000)], "huge": [*items, LONG, noise]}.items():
        client.rpush("list:" + name, *some)
        client.sadd("set:" + name, *some)
        client.hset("hash:" + name, mapping={item: some[-place] for place, item in enumerate(some)})
        client.zadd("zset:" + name, {item: place / 3 for place, item in enumerate(some)})
    for name, integers in {"16": [1, 2], "32": [1, 70000], "64": [1, 2**40]}.items():
        client.sadd("integers:" + name, *integers)
    client.zadd("infinite", {"a": "inf", "b": "-inf", "c": 1e300, "d": 5})


def contents(client, key):
    kind = client.type(key)
    if kind == b"string":
        return client.get(key)
    if kind == b"list":
        return client.lrange(key, 0, -1)
    if kind == b"hash":
        return client.hgetall(key)
    return client.smembers(key) if kind == b"set" else client.zrange(key, 0, -1, withscores=True)


def carry(source, target, same_encodings):
    keys = source.keys()
    for key in keys:
        payload = source.dump(key)
        assert target.restore(key, 0, payload), key
        assert contents(target, key) == contents(source, key), key
        # Redis 7.0 has no listpacks for lists and sets.
        if same_encodings and source.type(key) not in (b"list", b"set"):
            assert target.object("encoding", key) == source.object("encoding", key), key
    assert len(keys) > 30


@case(variants={"dataserver": standalone, "proxy": lambda: Cluster(2)})
def values_go_to_and_fro(place):
    with redis_server() as (redis, _), place() as node, getattr(node, "proxy", node).redis(decode_responses=False) as here:
        fill(redis)
        # Debian 13 has Redis 8, which names some encodings differently.
        same_encodings = redis.info("server")["redis_version"].startswith("7.0.")
        carry(redis, here, same_encodings)
        redis.flushall()
        carry(here, redis, same_encodings)


@case()
def a_restored_hash_is_a_table_only_beyond_the_limit():
    with standalone() as server, server.redis(decode_responses=False) as client:
        (limit,) = map(int, client.config_get("hash-max-listpack-entries").values())
        for count, encoding in ((limit, b"listpack"), (limit + 1, b"hashtable")):
            fields = {b"f%d" % number: b"%d" % number for number in range(count)}
            client.hset("hash", mapping=fields)
            client.restore("copy", 600_000, client.dump("hash"), replace=True)
            assert client.hgetall("copy") == fields and client.object("encoding", "copy") == encoding and client.ttl("copy") > 0

"""The keys on which tests/compare/commands runs: two of each type, which have half of their elements in common."""

import json
import random
from dataclasses import dataclass

from command_kinds import SCRIPT

READING_SCRIPT = "return redis.call('GET', KEYS[1])"
LIBRARY = "#!lua name=library\nredis.register_function{function_name='get', callback=function(k) return redis.call('GET', k[1]) end, flags={'no-writes'}}"


@dataclass(frozen=True)
class Size:
    elements: int
    bytes: int  # of a string
    counted: int  # elements of a HyperLogLog
    keys: int  # beside those that the commands name


SIZES = {"small": Size(10, 64, 100, 40), "large": Size(1_000, 100_000, 20_000, 5_000)}


def key(name):
    """All are in one slot."""
    return "{t}" + name


def flat(items):
    return [word for item in items for word in item]


def values(size, suffix):
    shift = 1 if suffix else 0
    numbers = range(shift * size.elements // 2, shift * size.elements // 2 + size.elements)
    members = [f"m{number}" for number in numbers]
    data = random.Random(shift).randbytes(size.bytes // 2).hex()
    document = {"array": [{"id": number, "name": f"m{number}"} for number in numbers], "number": 1, "string": "text", "flag": True}
    commands = [
        ("SET", "string", data, "EX", 100_000),
        ("SET", "text", data[:300]),
        ("SET", "number", 1),
        ("SETBIT", "zeros", 8 * size.bytes - 1, 1),
        ("RPUSH", "list", *members),
        ("SADD", "set", *members),
        ("SADD", "integers", *numbers[:500]),
        ("HSET", "hash", *flat(zip(members, numbers))),
        ("HSETEX", "timed", "EX", 100_000, "FIELDS", len(members), *flat(zip(members, numbers))),
        ("ZADD", "zset", *flat(zip(numbers, members))),
        ("ZADD", "words", *flat((0, member) for member in members)),
        ("GEOADD", "geo", *flat((13 + number % 32 / 100, 52 + number // 32 / 100, f"m{number}") for number in numbers)),
        ("PFADD", "hyperloglog", *range(shift * size.counted // 2, shift * size.counted // 2 + size.counted)),
        ("JSON.SET", "json", "$", json.dumps(document)),
        *(("XADD", "stream", f"{number}-1", "field", "value") for number in numbers),
    ]
    yield from ((command, key(name + suffix), *rest) for command, name, *rest in commands)
    yield "XGROUP", "CREATE", key("stream" + suffix), "group", 0
    yield "XREADGROUP", "GROUP", "group", "consumer", "COUNT", 8, "STREAMS", key("stream" + suffix), ">"


def all_keys(size):
    """The commands that bring a server to this state."""
    return [("FLUSHALL",), *values(size, ""), *values(size, "2"), *(("SET", f"key:{number}", "value") for number in range(size.keys))]


SCRIPTS = [("SCRIPT", "LOAD", SCRIPT), ("SCRIPT", "LOAD", READING_SCRIPT), ("FUNCTION", "LOAD", "REPLACE", LIBRARY)]

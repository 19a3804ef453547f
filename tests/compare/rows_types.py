"""CPU per operation of the other types' common commands, and of reads mixed with writes, in pipelines."""

import contextlib

from rows import BEFORE, Group
from rows_speed import Load, row_of
from systems import DIRECT

DEPTHS = (16, 64)
VALUE = b"x" * 64
FIELDS = 8
MEMBERS = 16

# name: (what it is, how it is sent). redis-benchmark's own tests each use one key, with as many members as there are keys elsewhere.
KINDS = {
    "hget": (f"HGET from many hashes of {FIELDS} fields", {"sent": ("HGET", "hash:__rand_int__", "field:5")}),
    "lpush_lpop": ("LPUSH to one list, then as many LPOP", {"sent": ("-t", "lpush,lpop"), "commands": 2}),
    "zadd": ("ZADD of a new score to one large sorted set", {}),
    "zrange": (f"ZRANGE of 10 from many sorted sets of {MEMBERS} members", {"sent": ("ZRANGE", "board:__rand_int__", 0, 9)}),
    "sadd": ("SADD to one large set", {}),
    "incr": ("INCR of many counters", {}),
    "mix": ("80% GET and 20% SET in each pipeline", {"ours": True}),
}


def groups():
    rows = [
        row_of(f"types.{name}.d{depth}", f"{what}, depth {depth}, direct", Load(name, depth, len(VALUE), **how))
        for name, (what, how) in KINDS.items()
        for depth in DEPTHS
    ]
    return [Group(("ringhold", BEFORE, "valkey", "redis"), open_filled, rows)]


def keys_of_all_types(count):
    fields = [word for field in range(FIELDS) for word in (f"field:{field}", f"value:{field:06}")]
    members = [word for member in range(MEMBERS) for word in (member * 7, f"player:{member:04}")]
    for number in range(count):
        yield "SET", b"key:%012d" % number, VALUE
        yield "HSET", b"hash:%012d" % number, *fields
        yield "ZADD", b"board:%012d" % number, *members


@contextlib.contextmanager
def open_filled(bench, name):
    with DIRECT[name](bench) as system:
        with system.filled(keys_of_all_types(bench.counts.keys)):
            pass
        yield system

"""Random commands and options that Redis 7.0 lacks, among a few older ones that prepare and show their keys."""

from random_fields import FieldCommands
from random_streams import CONSUMERS, GROUPS
from random_strings import case, maybe, random_time

# Each value with its DIGEST.
_VALUES = {b"1": b"65cd25028f98f158", b"": b"2d06800538d394c2", b"0": b"1982E3A7BB241055"}
_REFERENCES = [b"KEEPREF", b"DELREF", b"ACKED", b"ACKED"]


def comparison(rng):
    if rng.random() < 0.5:
        return [case(rng, rng.choice([b"IFEQ", b"IFNE"])), rng.choice([*_VALUES, b"ex", b"ifne"])]
    return [case(rng, rng.choice([b"IFDEQ", b"IFDNE"])), rng.choice([*_VALUES.values(), b"z" * 16])]


def conditional_command(rng, keys):
    key, value = rng.choice(keys), rng.choice([*_VALUES, b"x" * 300])
    mistake = rng.choice([[b"IFDEQ", b"1"], [b"IFDNE", b""], [b"IFNE"], [b"IF", b"1"], comparison(rng) + comparison(rng)])
    deadline = rng.choice([[], [b"EX", b"5"], [b"KEEPTTL"], [b"PX", b"0"]])
    return rng.choice(
        [
            *[[b"SET", key, value, *maybe(rng, 0.05, b"NX"), *comparison(rng), *maybe(rng, 0.3, b"GET"), *deadline]] * 4,
            *[[b"DELEX", key, *comparison(rng)]] * 2,
            [*rng.choice([[b"SET", key, value], [b"DELEX", key]]), *mistake],
            *[[name, key] for name in (b"DELEX", b"DIGEST", b"GET", b"PTTL")],
            [rng.choice([b"SET", b"APPEND", b"RPUSH"]), key, value],
        ]
    )


def bit_operation(rng, keys):
    key = rng.choice(keys)
    operator = case(rng, rng.choice([b"DIFF", b"DIFF1", b"ANDOR", b"ONE"]))
    return rng.choice(
        [
            *[[b"BITOP", operator, key, *rng.choices(keys, k=rng.choice([1, 2, 2, 3, 5, 20]))]] * 2,
            *[[b"SET", key, rng.randbytes(rng.choice([0, 1, 7, 8, 9, 70, 4096, 4097, 9000]))]] * 2,
            *[[b"GET", key]] * 3,
            [b"DEL", key] if rng.random() < 0.7 else [b"RPUSH", key, b"1"],
        ]
    )


class ReferenceCommands:
    """Streams whose groups lag behind. They stay within one of Redis's nodes, at whose end its trimming stops."""
    # Exempt by docs/redis-compatibility.md: "With DELREF or ACKED, entries are removed one by one"

    def __init__(self, keys):
        self.keys = keys[:3]
        self.added = dict.fromkeys(self.keys, 0)

    def command(self, rng):
        key, group = rng.choice(self.keys), rng.choice(GROUPS)
        recent = lambda: b"%d" % max(0, self.added[key] + 1 - rng.randrange(8)) if rng.random() < 0.99 else b"x"
        references = maybe(rng, 0.8, rng.choice(_REFERENCES)) * rng.choice([1] * 30 + [2])
        trim = rng.choice([[b"MAXLEN", b"%d" % rng.randrange(10)], [b"MINID", b"=", recent()]])
        trim = rng.choice([references + trim, trim + references])
        if rng.random() < 0.3:
            self.added[key] += 1
            return [b"XADD", key, *trim * (rng.random() < 0.2), b"%d" % self.added[key], b"acked", b"1"]
        ids = [recent() for _ in range(rng.randrange(1, 5))]
        ids = [b"IDS", b"%d" % (len(ids) + rng.choice([0] * 30 + [-1, 1])), *ids]
        ids = rng.choice([references + ids, ids + references])
        return rng.choice(
            [
                [b"XGROUP", b"CREATE", key, group, b"0"] if rng.random() < 0.9 else [b"XGROUP", b"DESTROY", key, group],
                *[[b"XREADGROUP", b"GROUP", group, rng.choice(CONSUMERS), b"COUNT", b"5", b"STREAMS", key, b">"]] * 3,
                [b"XACK", key, group, recent(), recent(), recent()],
                [b"XACKDEL", key, group, *ids],
                [b"XDELEX", key, *ids],
                [b"XTRIM", key, *trim],
                [b"XREAD", *maybe(rng, 0.3, b"COUNT", b"2"), b"STREAMS", key, rng.choice(self.keys), b"+", rng.choice([b"+", b"$", b"0"])],
                [b"XRANGE", key, b"-", b"+"],
                [b"XPENDING", key, group, b"-", b"+", b"100"],
            ]
        )


_INTEGERS = [b"0", b"1", b"-1", b"5", b"-7", b"10", b"9223372036854775807", b"-9223372036854775808"]
_FLOATS = [b"0.5", b"-2.25", b"1e10", b"3", b"inf", b"-inf"]


def bounded_counter(rng, keys):
    """Of two mistakes in the syntax, Ringhold may name the other. newer_scripts has each alone."""
    # Exempt by docs/redis-compatibility.md: "If a command has two mistakes, the error may name either of them."
    key, is_float = rng.choice(keys), rng.random() < 0.3
    number = lambda: rng.choice(_FLOATS if is_float else _INTEGERS)
    unit = rng.choice([b"EX", b"PX", b"EXAT"])
    time = random_time(rng) if rng.random() < 0.3 else b"50"
    options = [
        maybe(rng, 1 if is_float else 0.7, b"BYFLOAT" if is_float else b"BYINT", number),
        *(maybe(rng, 0.3, bound, number) for bound in (b"LBOUND", b"UBOUND")),
        maybe(rng, 0.4, b"SATURATE"),
        rng.choice([[], [], [b"PERSIST"], [unit, time], [unit, time, b"ENX"]]),
    ]
    rng.shuffle(options)
    others = [[b"GET", key], [b"PTTL", key], [b"DEL", key], [b"SET", key, number()], [b"SET", key, b"1", b"EX", b"100"], [b"LPUSH", key, b"1"]]
    return [b"INCREX", key, *sum(options, [])] if rng.random() < 0.6 else rng.choice(others)


def counted_members(rng, keys):
    key, sources = rng.choice(keys), rng.choices(keys, k=rng.randrange(1, 4))
    weights = maybe(rng, 0.5, b"WEIGHTS", *(rng.choice([b"2", b"-1", b"0"]) for _ in sources))
    counted = [b"%d" % len(sources), *sources, *weights, b"AGGREGATE", case(rng, b"COUNT")]
    return rng.choice(
        [
            *[[b"ZADD", key, rng.choice([b"1", b"0", b"-5", b"inf"]), b"%d" % rng.randrange(6)]] * 3,
            [b"SADD", key, b"%d" % rng.randrange(6)],
            [rng.choice([b"ZUNION", b"ZINTER"]), *counted, b"WITHSCORES"],
            [rng.choice([b"ZUNIONSTORE", b"ZINTERSTORE"]), key, *counted],
            [b"ZRANGE", key, b"0", b"-1", b"WITHSCORES"],
            [b"DEL", key],
        ]
    )


class ClaimCommands:
    """Entries that are released and claimed. Each gets its time alone: those of one millisecond are claimed by ID here."""
    # Exempt by docs/redis-compatibility.md: "in the same millisecond are claimed in the order of their IDs"

    def __init__(self, keys):
        self.keys, self.added, self.next = keys[:2], 0, []

    def command(self, rng):
        if not self.next:
            self.next = [self.draw(rng), [b"@advance", rng.choice([b"1", b"1", b"101"])]]
        return self.next.pop(0)

    def draw(self, rng):
        key, group, consumer = rng.choice(self.keys), rng.choice(GROUPS), rng.choice(CONSUMERS)
        recent, idle = b"%d" % max(1, self.added - rng.randrange(8)), rng.choice([b"0", b"150", b"100000"])
        if rng.random() < 0.15:
            self.added += 1
            return [b"XADD", key, b"%d" % self.added, b"f", b"v"]
        mode = case(rng, rng.choice([b"SILENT", b"FAIL", b"FATAL"]))
        read = [b"XREADGROUP", b"GROUP", group, consumer, b"COUNT", b"1"]
        return rng.choice(
            [
                [b"XGROUP", b"CREATE", key, group, b"0"],
                *[[*read, *maybe(rng, 0.7, b"CLAIM", idle), *maybe(rng, 0.1, b"NOACK"), b"STREAMS", key, rng.choice([b">"] * 5 + [b"0"])]] * 4,
                *[[b"XNACK", key, group, mode, b"IDS", b"1", recent, *maybe(rng, 0.2, b"RETRYCOUNT", b"7"), *maybe(rng, 0.2, b"FORCE")]] * 3,
                [b"XCLAIM", key, group, consumer, idle, recent],
                [b"XAUTOCLAIM", key, group, consumer, idle, recent, b"COUNT", b"1"],
                rng.choice([[b"XACK", key, group, recent], [b"XDEL", key, recent], [b"XGROUP", b"DELCONSUMER", key, group, consumer]]),
                [b"XPENDING", key, group, *maybe(rng, 0.3, b"IDLE", idle), b"-", b"+", b"100"],
                [b"XPENDING", key, group],
            ]
        )


def idempotent_entry(rng, keys):
    """Redis forgets by age only now and then, so nothing gets old here."""
    key, producer, name = rng.choice(keys[:2]), rng.choice([b"p", b"q"]), b"%d" % rng.randrange(6)
    names = rng.choice([[case(rng, b"IDMP"), producer, name], [case(rng, b"IDMPAUTO"), producer]])
    fields = rng.choice([[b"a", name, b"b", b"2"], [b"b", b"2", b"a", name]])
    return rng.choice(
        [
            *[[b"XADD", key, *maybe(rng, 0.2, b"MAXLEN", b"3"), *names, rng.choice([b"*"] * 20 + [b"1", b"1-*"]), *fields]] * 8,
            [b"XCFGSET", key, b"IDMP-MAXSIZE", rng.choice([b"3", b"3", b"5", b"0"]), *maybe(rng, 0.9, b"IDMP-DURATION", b"86400")],
            [b"XRANGE", key, b"-", b"+"] if rng.random() < 0.9 else [b"DEL", key],
        ]
    )


def valkey_option(rng, keys):
    key = rng.choice(keys)
    place = lambda: [b"%.3f" % rng.uniform(-20, 40), b"%.3f" % rng.uniform(30, 60)]
    corners = [place() for _ in range(rng.choice([2, 3, 3, 4, 7]))]
    conditions = maybe(rng, 0.8, rng.choice([b"NX", b"XX"])) + maybe(rng, 0.3, rng.choice([b"FNX", b"FXX"]))
    return rng.choice(
        [
            *[[b"GEOADD", keys[0], *place(), b"%d" % rng.randrange(100)]] * 3,
            [b"GEOSEARCH", keys[0], b"BYPOLYGON", b"%d" % len(corners), *sum(corners, []), *rng.choice([[], [b"ASC"], [b"COUNT", b"3", b"ANY"]])],
            [b"ZSCAN", keys[0], b"0", b"MATCH", b"1*", case(rng, b"NOSCORES")],
            *[[b"HSETEX", key, *conditions, b"FIELDS", b"1", rng.choice([b"a", b"nx"]), b"%d" % rng.randrange(9)]] * 2,
            [b"HMGET", key, b"a", b"nx"],
            [b"DEL", rng.choice(keys[1:])],
        ]
    )


# For each type of sequence: makes the function that draws its commands, for these keys.
NEWER_COMMANDS = {
    "conditions": lambda keys, _rng: lambda rng: conditional_command(rng, keys),
    "bit_operations": lambda keys, _rng: lambda rng: bit_operation(rng, keys),
    "references": lambda keys, _rng: ReferenceCommands(keys).command,
    "fields": lambda keys, rng: FieldCommands(keys, rng).command,
    "counters": lambda keys, _rng: lambda rng: bounded_counter(rng, keys),
    "counted_members": lambda keys, _rng: lambda rng: counted_members(rng, keys),
    "claims": lambda keys, _rng: ClaimCommands(keys).command,
    "idempotence": lambda keys, _rng: lambda rng: idempotent_entry(rng, keys),
    "valkey": lambda keys, _rng: lambda rng: valkey_option(rng, keys),
}
VALKEY_TYPES = ("valkey",)

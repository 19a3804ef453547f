"""Random commands and options that Redis 7.0 lacks, among a few older ones that prepare and show their keys."""

from random_fields import FieldCommands
from random_streams import CONSUMERS, GROUPS
from random_strings import case, maybe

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


# For each type of sequence: makes the function that draws its commands, for these keys.
NEWER_COMMANDS = {
    "conditions": lambda keys, _rng: lambda rng: conditional_command(rng, keys),
    "bit_operations": lambda keys, _rng: lambda rng: bit_operation(rng, keys),
    "references": lambda keys, _rng: ReferenceCommands(keys).command,
    "fields": lambda keys, rng: FieldCommands(keys, rng).command,
}

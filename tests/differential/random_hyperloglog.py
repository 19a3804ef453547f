"""Random commands on HyperLogLogs, whose bytes must be Redis's; but for the last count, which only Redis keeps in them."""

# Exempt by docs/redis-compatibility.md: "does not cache its result in the key"
HEAD = b"HYLL\x01\0\0\0" + b"\0" * 7 + b"\x80"
# Rows of runs that Redis refuses at once or accepts. Not too short or too long by a little: Redis changes some registers
# before it refuses, or reads beyond the end.
# Exempt by docs/redis-compatibility.md: "Ringhold and Redis may give different errors."
SPARSE = [b"\x7f\xff", b"\x80\x7f\xfe", b"", b"\xff" * 4096]


class HyperLogLogCommands:
    def __init__(self, keys):
        self.keys = keys

    def elements(self, rng):
        """A few of a few, or many: a sparse one becomes dense with some thousand."""
        if rng.random() < 0.7:
            return [b"%d" % rng.randrange(50) for _ in range(rng.randrange(5))]
        return [b"%d" % rng.randrange(100_000) for _ in range(rng.choice([20, 200, 900]))]

    def command(self, rng):
        key = lambda: rng.choice(self.keys)
        several = lambda: [key() for _ in range(rng.randrange(4))]
        choices = [
            lambda: [b"PFADD", key(), *self.elements(rng)],
            lambda: [b"PFADD", key(), *self.elements(rng)],
            lambda: [b"PFADD", key(), *self.elements(rng)],
            lambda: [b"PFCOUNT", key()],
            lambda: [b"PFCOUNT", key(), *several()],
            lambda: [b"PFMERGE", key(), *several()],
            lambda: [b"GETRANGE", key(), b"16", b"-1"],
            lambda: [b"GETRANGE", key(), b"0", b"7"],
            lambda: [b"STRLEN", key()],
            lambda: [b"DEL", key()] if rng.random() < 0.5 else [b"COPY", key(), key(), b"REPLACE"],
            lambda: self.spoil(rng, key()) if rng.random() < 0.2 else [b"EXISTS", key()],
        ]
        return rng.choice(choices)()

    def spoil(self, rng, key):
        return rng.choice(
            [
                [b"SET", key, HEAD + rng.choice(SPARSE)],
                [b"SET", key, rng.choice([b"", b"HYLL", b"x" * 16, b"HYLL\x02" + b"\0" * 11, b"HYLL" + b"\0" * 12])],
                [b"LPUSH", key, b"x"],
            ]
        )

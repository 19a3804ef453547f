"""Random commands on streams and their consumer groups: few IDs, so that they meet."""

GROUPS = [b"g", b"h"]
CONSUMERS = [b"alice", b"bob", b"carol"]


class StreamCommands:
    def __init__(self, keys):
        self.keys = keys

    def command(self, rng):
        key = lambda: rng.choice(self.keys)
        maybe = lambda part, *args: [*args] if rng.random() < part else []
        group = lambda: rng.choice(GROUPS)
        consumer = lambda: rng.choice(CONSUMERS)
        count = lambda: maybe(0.4, b"COUNT", rng.choice([b"1", b"2", b"10", b"0", b"-1"]))
        ids = lambda most=4: [identity(rng) for _ in range(rng.randrange(1, most))]
        idle = lambda: rng.choice([b"0", b"0", b"1", b"2000", b"100000", b"-5"])
        streams = lambda draw: both_halves([(key(), draw()) for _ in range(rng.choice([1, 1, 2, 3]))])
        news = lambda: b">" if rng.random() < 0.7 else identity(rng)
        start = lambda: rng.choice([b"0", b"$", identity(rng)])
        read = lambda: rng.choice([b"3", b"-1", b"-2", b"0"])
        choices = [
            *[lambda: [b"XADD", key(), *self.trim(rng, 0.15), new_identity(rng), *fields(rng)]] * 8,
            lambda: [b"XADD", key(), b"NOMKSTREAM", new_identity(rng), *fields(rng)],
            lambda: [b"XTRIM", key(), *(self.trim(rng, 1))],
            lambda: [b"XDEL", key(), *ids()],
            lambda: [b"XLEN", key()],
            lambda: [b"XRANGE", key(), bound(rng), bound(rng), *count()],
            lambda: [b"XRANGE", key(), b"-", b"+"],
            lambda: [b"XREVRANGE", key(), bound(rng), bound(rng), *count()],
            lambda: [b"XSETID", key(), identity(rng), *maybe(0.3, b"ENTRIESADDED", b"%d" % rng.randrange(20), b"MAXDELETEDID", identity(rng))],
            lambda: [b"XREAD", *count(), b"STREAMS", *streams(lambda: rng.choice([b"0", b"$", identity(rng)]))],
            *[lambda: [b"XREADGROUP", b"GROUP", group(), consumer(), *count(), *maybe(0.2, b"NOACK"), b"STREAMS", *streams(news)]] * 5,
            *[lambda: [b"XGROUP", b"CREATE", key(), group(), start(), *maybe(0.7, b"MKSTREAM"), *maybe(0.2, b"ENTRIESREAD", read())]] * 3,
            lambda: [b"XGROUP", b"SETID", key(), group(), start(), *maybe(0.2, b"ENTRIESREAD", b"2")],
            lambda: [b"XGROUP", rng.choice([b"CREATECONSUMER", b"DELCONSUMER"]), key(), group(), consumer()],
            lambda: [b"XGROUP", b"DESTROY", key(), group()] if rng.random() < 0.3 else [b"XLEN", key()],
            *[lambda: [b"XACK", key(), group(), *ids()]] * 2,
            lambda: [b"XPENDING", key(), group()],
            lambda: [b"XPENDING", key(), group(), *maybe(0.3, b"IDLE", idle()), bound(rng), bound(rng), b"10", *maybe(0.3, consumer())],
            lambda: [b"XPENDING", key(), group(), b"-", b"+", b"10"],
            *[lambda: [b"XCLAIM", key(), group(), consumer(), idle(), *ids(), *self.claim_options(rng)]] * 2,
            *[lambda: [b"XAUTOCLAIM", key(), group(), consumer(), idle(), bound(rng), *count(), *maybe(0.2, b"JUSTID")]] * 2,
            lambda: [b"XINFO", b"STREAM", key(), *maybe(0.5, b"FULL", *maybe(0.5, b"COUNT", rng.choice([b"2", b"0", b"-1"])))],
            lambda: [b"XINFO", b"GROUPS", key()],
            lambda: [b"XINFO", b"CONSUMERS", key(), group()],
            lambda: [b"COPY", key(), key(), b"REPLACE"],
            lambda: [b"DEL", key()] if rng.random() < 0.3 else [b"TYPE", key()],
            lambda: [b"OBJECT", b"ENCODING", key()],
        ]
        return rng.choice(choices)()

    def claim_options(self, rng):
        number = b"%d" % rng.randrange(5000)
        options = [[b"FORCE"], [b"JUSTID"], [b"IDLE", number], [b"TIME", number], [b"RETRYCOUNT", number], [b"LASTID", identity(rng)]]
        return [word for option in options if rng.random() < 0.15 for word in option]

    def trim(self, rng, part):
        if rng.random() >= part:
            return []
        how = rng.choice([[], [b"="], [b"~"]])
        threshold = [b"MAXLEN", *how, b"%d" % rng.randrange(12)] if rng.random() < 0.6 else [b"MINID", *how, identity(rng)]
        return threshold + ([b"LIMIT", b"%d" % rng.randrange(5)] if rng.random() < 0.1 else [])


def both_halves(pairs):
    return [key for key, _ in pairs] + [identity for _, identity in pairs]


def identity(rng):
    if rng.random() < 0.03:
        return rng.choice([b"x", b"", b"-", b"+", b"1-", b"-1", b"1-2-3", b"18446744073709551615-18446744073709551615", b"99999999999999999999", b"007-01"])
    return b"%d-%d" % (rng.randrange(8), rng.randrange(3)) if rng.random() < 0.8 else b"%d" % rng.randrange(8)


def new_identity(rng):
    choice = rng.random()
    return b"*" if choice < 0.3 else b"%d-*" % rng.randrange(8) if choice < 0.5 else identity(rng)


def bound(rng):
    choice = rng.random()
    return b"-" if choice < 0.25 else b"+" if choice < 0.5 else b"(" + identity(rng) if choice < 0.65 else identity(rng)


def fields(rng):
    pairs = [b"%s" % word for _ in range(rng.randrange(1, 4)) for word in (rng.choice([b"a", b"b"]), rng.choice([b"1", b"", b"text", b"x" * 70]))]
    return pairs[:-1] if rng.random() < 0.03 else pairs


class CappedStreamCommands:
    """Streams of many nodes, with entries of all sizes, which are only ever trimmed with ~."""
    # Exempt by docs/redis-compatibility.md: "After XDEL or exact trimming, the nodes may end at other entries than in Redis."

    def __init__(self, keys, rng):
        self.keys = keys[:2]
        self.value_bytes_max = rng.choice([3, 30, 100, 700, 5000])
        self.ms = 0

    def command(self, rng):
        key = rng.choice(self.keys)
        self.ms += rng.choice([1, 1, 1, 100, 10**5])
        trim = [b"MAXLEN", b"~", b"%d" % rng.choice([1, 10, 120])] if rng.random() < 0.8 else [b"MINID", b"~", b"%d" % rng.randrange(self.ms)]
        trim += [b"LIMIT", b"%d" % rng.choice([0, 5, 150])] * (rng.random() < 0.1)
        if rng.random() < 0.15:
            return [b"XLEN", key] if rng.random() < 0.8 else [b"XTRIM", key, *trim]
        names = [b"kind", b"data"] if rng.random() < 0.9 else rng.choices([b"kind", b"7", b"n" * 70], k=rng.randrange(1, 4))
        identity = b"%d-%d" % (self.ms, rng.choice([0, 0, 5, 300]))
        return [b"XADD", key, *trim * (rng.random() < 0.5), identity, *(word for name in names for word in (name, self.value(rng)))]

    def value(self, rng):
        if rng.random() < 0.3:
            return b"%d" % (rng.randrange(-(2**63), 2**63) >> rng.randrange(64))
        return b"v" * rng.randrange(self.value_bytes_max)

"""Random commands on places.

Which of several places at one distance COUNT takes is left open by Redis, unless it takes ANY: same_reply.py."""

from random_strings import case, maybe

UNITS = [b"m", b"km", b"KM", b"ft", b"mi"]
LENGTHS = [b"0", b"1", b"100", b"5000", b"1000000", b"20000000", b"0.5", b"33333.3"]
ODD_NUMBERS = [b"", b"x", b"nan", b"-1", b"inf", b"1e400", b" 1", b"181", b"85.1", b"90"]
EDGES = [(b"180", b"85.05112878"), (b"-180", b"-85.05112878"), (b"0", b"0"), (b"180", b"0"), (b"-180", b"0"), (b"0", b"85")]


class GeoCommands:
    def __init__(self, keys, rng):
        self.keys = keys
        # All over the world, or close together.
        self.spread = rng.choice([1, 1, 0.01, 0.00001])
        self.center = rng.uniform(-179, 179), rng.uniform(-84, 84)

    def place(self, rng):
        kind = rng.random()
        if kind < 0.02:
            return [rng.choice(ODD_NUMBERS), rng.choice(ODD_NUMBERS + [b"1"])]
        if kind < 0.04:
            return list(rng.choice(EDGES))
        within = lambda middle, most: max(-most, min(most, middle + rng.uniform(-most, most) * self.spread))
        return [b"%.9f" % within(self.center[0], 180), b"%.9f" % within(self.center[1], 85)]

    def member(self, rng):
        return b"m%d" % rng.randrange(60)

    def length(self, rng):
        if rng.random() < 0.04:
            return rng.choice(ODD_NUMBERS)
        return rng.choice(LENGTHS) if rng.random() < 0.2 else b"%.3f" % (10 ** rng.uniform(0, 7.5) * min(1, self.spread * 30))

    def unit(self, rng):
        return b"yd" if rng.random() < 0.02 else rng.choice(UNITS) if rng.random() < 0.3 else b"m"

    def options(self, rng, store=None):
        count = lambda: rng.choice([b"1", b"2", b"5", b"100", b"0", b"x"])
        options = maybe(rng, 0.4, case(rng, rng.choice([b"ASC", b"DESC"]))) + maybe(rng, 0.03, b"FOO")
        if store is not None:
            return options + maybe(rng, 0.3, b"COUNT", count, b"ANY") + store
        options += maybe(rng, 0.3, b"COUNT", count) + maybe(rng, 0.1, b"ANY")
        for word in (b"WITHDIST", b"WITHHASH", b"WITHCOORD"):
            options += maybe(rng, 0.3, case(rng, word))
        return options

    def area(self, rng):
        area = rng.choice([[b"FROMLONLAT", *self.place(rng)], [b"FROMMEMBER", self.member(rng)]])
        area += rng.choice(
            [
                [b"BYRADIUS", self.length(rng), self.unit(rng)],
                [b"BYBOX", self.length(rng), self.length(rng), self.unit(rng)],
            ]
        )
        return area[:-1] if rng.random() < 0.02 else area

    def command(self, rng):
        key = lambda: rng.choice(self.keys)
        places = lambda: [word for _ in range(rng.choice([1, 1, 3, 20])) for word in (*self.place(rng), self.member(rng))]
        members = lambda: [self.member(rng) for _ in range(rng.randrange(4))]
        flags = lambda: maybe(rng, 0.2, case(rng, rng.choice([b"NX", b"XX"]))) + maybe(rng, 0.2, b"CH")
        circle = lambda: [self.length(rng), self.unit(rng)]
        distances = self.keys[0] + b":distances"  # see same_reply.py
        stored = lambda: maybe(rng, 0.3, *rng.choice([(b"STORE", key), (b"STOREDIST", distances)]))
        choices = [
            lambda: [b"GEOADD", key(), *flags(), *places()],
            lambda: [b"GEOADD", key(), *flags(), *places()],
            lambda: [b"GEOADD", key(), *flags(), *places()],
            lambda: [b"GEODIST", key(), self.member(rng), self.member(rng), *maybe(rng, 0.4, self.unit(rng))],
            lambda: [b"GEOHASH", key(), *members()],
            lambda: [b"GEOPOS", key(), *members()],
            lambda: [b"GEOSEARCH", key(), *self.area(rng), *self.options(rng)],
            lambda: [b"GEOSEARCH", key(), *self.area(rng), *self.options(rng)],
            lambda: [b"GEOSEARCHSTORE", key(), key(), *self.area(rng), *self.options(rng, [])],
            lambda: [b"GEOSEARCHSTORE", distances, key(), *self.area(rng), *self.options(rng, [b"STOREDIST"])],
            lambda: [b"GEORADIUS", key(), *self.place(rng), *circle(), *self.options(rng, stored() or None)],
            lambda: [b"GEORADIUS_RO", key(), *self.place(rng), *circle(), *self.options(rng)],
            lambda: [b"GEORADIUSBYMEMBER", key(), self.member(rng), *circle(), *self.options(rng, stored() or None)],
            lambda: [b"GEORADIUSBYMEMBER_RO", key(), self.member(rng), *circle(), *self.options(rng)],
            lambda: [b"ZRANGE", rng.choice([key(), distances]), b"0", b"-1", b"WITHSCORES"],
            lambda: [b"ZREM", key(), self.member(rng)] if rng.random() < 0.8 else [b"DEL", key()],
        ]
        return rng.choice(choices)()

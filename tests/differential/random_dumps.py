"""Random commands on what goes from server to server: DUMP and RESTORE of values, and libraries of functions.

Redis packs what it dumps, so payloads differ (same_reply.py); what they make of a key does not."""

from random_strings import case, maybe

# What a Redis 7.0 has dumped: an integer, a text, a long one; a list, two sets, a hash and a sorted set, in its compact forms.
PAYLOADS = [
    b"\x00\xc2\x90\xee\xfe\xff\n\x00(u\xde{\x13\xeb(\x00",
    b"\x00\x03a\x00b\n\x00W\xe5#\x83.\xd1\xd7\xd8",
    b"\x00\xc3\r@d\x05word w\xe0S\x04\x01d \n\x001\xb1\x15\xed\x82\xcc\n_",
    b"\x12\x01\x02\xc3\x1b3\x133\x00\x00\x00\x04\x00\x01\x01\x83two\x04\x833.5\x04\x9ex\xe0\x14\x00\x01\x1f\xff\n\x00W\xfa\x9c_\x0e'nh",
    b"\x0b\x14\x04\x00\x00\x00\x03\x00\x00\x00\x01\x00\x00\x00\x02\x00\x00\x00p\x11\x01\x00\n\x00\x85\xd5\xc1\x06[\x1d\xd0U",
    b"\x02\x03\xc0\x03\x01a\x01b\n\x00+\x05I\xa6\x9a\x91\x1e\xf6",
    b"\x10\x13\x13\x00\x00\x00\x04\x00\x81f\x02\x81v\x02\x81g\x02\xc1,\x02\xff\n\x00\xbbI\xad\xb6\xb3z\x1d\xea",
    b"\x11\x1d\x1d\x00\x00\x00\x06\x00\x81b\x02\xdf\xfe\x02\x81a\x02\x831.5\x04\x81c\x02\x83inf\x04\xff\n\x00sV\xadl\xc2HJ\xd0",
    # A stream with a deleted entry and a group.
    bytes.fromhex(
        "130110000000000000000100000000000000013e3e00000018000201010101018166020001020100010001817602040103010101dfff0281"
        "7702040100010201dfff020201816702050181680206010801ff0203000101020003010167010181ffffffffffffffff00000a00766ca89d"
        "f0a76c9f"
    ),
]
HEAD = b"#!lua name=lib\n"
READ = b"redis.register_function{function_name='read', callback=function(k, a) return redis.call(a[1], k[1]) end, flags={'no-writes'}}\n"
LIBRARIES = [
    HEAD + READ + b"redis.register_function('write', function(k, a) return redis.call('set', k[1], a[1]) end)",
    HEAD + READ + b"local n = 0\nredis.register_function('write', function(k, a) n = n + 1 return redis.call('append', k[1], n) end)",
    HEAD + READ,
    HEAD,
    HEAD + b"redis.register_function('write')",
    READ,
]
LIBRARY_DUMP = b"\xf5@I#!lua name=a\nredis.register_function('f1', function(k,a) return a[1] end)\n\x00=\xfe\xa9\xc5\x16\xec\xc9."


class DumpCommands:
    def __init__(self, keys):
        self.keys = keys

    def restored(self, rng):
        payload = rng.choice(PAYLOADS)
        if rng.random() < 0.05:
            place = rng.randrange(len(payload))
            payload = payload[:place] + payload[place + 1 :]
        time = rng.choice([b"0", b"0", b"100000", b"-1", b"x"] if rng.random() < 0.3 else [b"0"])
        return [time, payload, *maybe(rng, 0.8, b"REPLACE"), *maybe(rng, 0.05, b"ABSTTL"), *maybe(rng, 0.05, b"FREQ", b"7")]

    def command(self, rng):
        key = rng.choice(self.keys)
        if rng.random() < 0.6:
            return [b"DUMP", key] if rng.random() < 0.3 else [b"RESTORE", key, *self.restored(rng)]
        name = case(rng, rng.choice([b"read", b"write", b"write", b"f1"]))
        called = [name, b"1", key, rng.choice([b"get", b"type", b"llen", b"hgetall", b"del"])]
        choices = [
            [b"FCALL", *called],
            [b"FCALL", *called],
            [b"FCALL_RO", *called],
            [b"FUNCTION", b"LOAD", *maybe(rng, 0.7, b"REPLACE"), rng.choice(LIBRARIES)],
            [b"FUNCTION", b"LIST", *maybe(rng, 0.5, b"WITHCODE")],
            [b"FUNCTION", rng.choice([b"DUMP", b"STATS", b"FLUSH"])],
            [b"FUNCTION", b"DELETE", rng.choice([b"lib", b"a"])],
            [b"FUNCTION", b"RESTORE", LIBRARY_DUMP, b"FLUSH"],
        ]
        return rng.choice(choices)

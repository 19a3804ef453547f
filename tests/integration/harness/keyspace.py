"""All that a server holds, read with Redis's commands alone, so that Ringhold and Redis can be compared key by key.

A `server` is anything with connect(): a proxy, its second door, a data server, a RealRedis."""

import random

from harness.resp import ReplyError, encode
from harness.wait import eventually

ALL_DATABASES = range(16)
FAR_DEADLINE = 4_102_444_800_000
PIPELINE = 500
LIBRARY = "#!lua name=drills\nredis.register_function('echo_first', function(keys, args) return args[1] end)"
READS = {
    "string": lambda key: ("GET", key),
    "list": lambda key: ("LRANGE", key, 0, -1),
    "set": lambda key: ("SMEMBERS", key),
    "hash": lambda key: ("HGETALL", key),
    "zset": lambda key: ("ZRANGE", key, 0, -1, "WITHSCORES"),
    "ReJSON-RL": lambda key: ("JSON.GET", key),
    "stream": lambda key: ("XINFO", "STREAM", key, "FULL", "COUNT", 0),
}


def pipelined(connection, commands):
    """The replies, none of which may be an error."""
    commands, replies = list(commands), []
    for start in range(0, len(commands), PIPELINE):
        batch = commands[start : start + PIPELINE]
        connection.send(b"".join(encode(*words) for words in batch))
        for words in batch:
            replies.append(connection.reply())
            assert not isinstance(replies[-1], ReplyError), f"{repr(words)[:200]}: {replies[-1]}"
    return replies


def select(connection, database):
    """A new cluster needs a moment to give databases 1 to 15 their places."""
    if database != 0:
        eventually(lambda: pipelined(connection, [("SELECT", database), ("EXISTS", "key")]), f"database {database} can be used", 20)


def send(server, *commands, database=0):
    with server.connect(timeout=60) as connection:
        select(connection, database)
        return pipelined(connection, commands)


def ask(server, *words, database=0):
    """The reply to one command; an error is a value."""
    with server.connect(timeout=60) as connection:
        if database != 0:
            pipelined(connection, [("SELECT", database)])
        return connection.command(*words)


# --- Filling ---


def every_type(prefix="", large=3000):
    """Commands that make each type in each of Redis's encodings. `large`: the elements of the large values."""
    numbers = range(large)
    commands = [
        ("SET", "text", b"\x00\xff binary \r\n"),
        ("SET", "", "the key is only the prefix"),
        ("SET", "empty", ""),
        ("SET", "number", -42),
        ("SET", "wide number", 2**63 - 1),
        ("SET", "no number", "007"),
        ("SET", "expiring", "late", "PXAT", FAR_DEADLINE + 123),
        ("SET", "long text", b"compressible " * 10 * large),
        ("SETBIT", "bits", 100_000, 1),
        ("PFADD", "sparse log", "a", "b", "c"),
        ("PFADD", "dense log", *range(5000)),
        ("GEOADD", "places", 13.361389, 38.115556, "Palermo", 15.087269, 37.502669, "Catania"),
        ("RPUSH", "list", 0, -1, 4096, 2**40, "", b"\x00", "last"),
        ("RPUSH", "large list", *(f"item {i:0100}" for i in numbers)),
        ("PEXPIREAT", "large list", FAR_DEADLINE),
        ("HSET", "hash", "field", "value", "", "empty", "n", 7),
        ("HSET", "large hash", *(word for i in numbers for word in (f"field {i:0100}", i))),
        ("SADD", "integers", *range(-100, 100), 2**40),
        ("SADD", "set", "a", "b", "", "12"),
        ("SADD", "large set", *(f"member {i:0100}" for i in numbers)),
        ("ZADD", "zset", 1.5, "a", "-inf", "b", 1.5, "c", 1e300, "d", "inf", "e", 3, "7"),
        ("ZADD", "large zset", *(word for i in numbers for word in (i / 7, f"member {i:0100}"))),
        *(("XADD", "stream", f"{i + 1}-{i % 3}", "n", i, *(["other", "x" * 100] if i % 5 else [])) for i in range(max(large // 10, 20))),
        ("XDEL", "stream", "12-2"),
    ]
    named = [(words[0], prefix + words[1], *words[2:]) for words in commands]
    stream = prefix + "stream"
    return named + [
        ("XGROUP", "CREATE", stream, "readers", 0),
        ("XGROUP", "CREATE", stream, "late", "$"),
        ("XGROUP", "CREATECONSUMER", stream, "readers", "idle"),
        ("XREADGROUP", "GROUP", "readers", "alice", "COUNT", 5, "STREAMS", stream, ">"),
        ("XREADGROUP", "GROUP", "readers", "bob", "COUNT", 3, "STREAMS", stream, ">"),
        ("XACK", stream, "readers", "2-1"),
        ("XCLAIM", stream, "readers", "bob", 0, "3-2", "RETRYCOUNT", 9),
        ("XGROUP", "CREATE", prefix + "empty stream", "waiting", "5-0", "MKSTREAM"),
    ]


def plain_keys(count, prefix="key:", size=20):
    """Commands that make so many strings; each third has a deadline."""
    return [("SET", f"{prefix}{i}", f"{i:0{size}}", *(["PXAT", FAR_DEADLINE + i] if i % 3 == 0 else [])) for i in range(count)]


def ballast(megabytes, prefix="ballast:"):
    """Commands that make strings of 50 KB which no compression makes smaller."""
    chosen = random.Random(prefix)
    return [("SET", f"{prefix}{i}", chosen.randbytes(50_000)) for i in range(megabytes * 20)]


def fill(server, databases=(0, 3), keys=300, large=3000, library=LIBRARY):
    """Every type in each database, large in the first, and a library of functions."""
    for database in databases:
        send(server, *every_type(large=large if database == databases[0] else 10), *plain_keys(keys, f"key:{database}:"), database=database)
    if library:
        send(server, ("FUNCTION", "LOAD", "REPLACE", library))


# --- Reading ---


def contents(server, databases=ALL_DATABASES, functions=True, stream_times=True):
    """(database, key) → (type, deadline, value), and ("library", name) → code. Deadlines of fields follow the value.

    Without `stream_times`, streams lack what depends on when and where their commands ran."""
    found = {}
    with server.connect(timeout=60) as connection:
        for database in databases:
            if len(databases) > 1 or database != 0:
                pipelined(connection, [("SELECT", database)])
            keys = scan(connection)
            assert connection.command("DBSIZE") == len(keys), f"database {database} counts other keys than the {len(keys)} that it lists"
            kinds = pipelined(connection, (("TYPE", key) for key in keys))
            deadlines = pipelined(connection, (("PEXPIRETIME", key) for key in keys))
            values = pipelined(connection, (READS[kind](key) for kind, key in zip(kinds, keys)))
            for key, kind, deadline, value in zip(keys, kinds, deadlines, values):
                found[database, key] = (kind, deadline, comparable(kind, value, stream_times))
            hashes = {key: value[::2] for key, kind, value in zip(keys, kinds, values) if kind == "hash"}
            for key, deadlines in field_deadlines(connection, hashes):
                found[database, key] += (deadlines,)
        if functions:
            for library in map(fields, *pipelined(connection, [("FUNCTION", "LIST", "WITHCODE")])):
                found["library", library[b"library_name"]] = library[b"library_code"]
    return found


def field_deadlines(connection, hashes):
    """Yields those of `hashes`, key → names of fields, that have any. Older servers lack the command."""
    if not hashes or isinstance(connection.command("HPEXPIRETIME", next(iter(hashes)), "FIELDS", 1, ""), ReplyError):
        return
    parts = [(key, names[start : start + PIPELINE]) for key, names in hashes.items() for start in range(0, len(names), PIPELINE)]
    found = {}
    for (key, names), times in zip(parts, pipelined(connection, (("HPEXPIRETIME", key, "FIELDS", len(names), *names) for key, names in parts))):
        found.setdefault(key, []).extend((name, time) for name, time in zip(names, times) if time >= 0)
    yield from ((key, sorted(deadlines)) for key, deadlines in found.items() if deadlines)


def scan(connection):
    keys, cursor = set(), None
    while cursor != b"0":
        [(cursor, more)] = pipelined(connection, [("SCAN", cursor or 0, "COUNT", 5000)])
        keys.update(more)
    return sorted(keys)


def fields(reply):
    return {name.encode() if isinstance(name, str) else name: value for name, value in zip(reply[::2], reply[1::2])}


def comparable(kind, value, stream_times):
    if kind == "set":
        return sorted(value)
    if kind == "hash":
        return sorted(zip(value[::2], value[1::2]))
    if kind == "zset":
        return [(member, float(score)) for member, score in zip(value[::2], value[1::2])]
    return comparable_stream(fields(value), stream_times) if kind == "stream" else value


def comparable_stream(stream, with_times):
    groups = {}
    for group in map(fields, stream[b"groups"]):
        pending = [(entry, owner, count, *([delivered] if with_times else [])) for entry, owner, delivered, count in group[b"pending"]]
        consumers = {consumer[b"name"]: consumer[b"seen-time"] if with_times else None for consumer in map(fields, group[b"consumers"])}
        groups[group[b"name"]] = (group[b"last-delivered-id"], group[b"entries-read"] if with_times else None, pending, consumers)
    return (groups, stream[b"last-generated-id"], stream[b"max-deleted-entry-id"], stream[b"entries-added"], stream[b"entries"])


def key_count(found):
    return sum(place != "library" for place, _ in found)


def expect_same(found, expected):
    """Of two results of contents(); names the first keys that differ."""
    differing = sorted((key for key in found.keys() | expected.keys() if found.get(key) != expected.get(key)), key=repr)
    lines = [f"{key}:\n  found    {repr(found.get(key))[:600]}\n  expected {repr(expected.get(key))[:600]}" for key in differing[:5]]
    assert not differing, f"{len(differing)} of {len(expected)} keys differ:\n" + "\n".join(lines)


def compare(target, source, **options):
    """Both servers hold the same, and not nothing; returns the number of keys."""
    expected = contents(source, **options)
    assert expected, "the source is empty"
    expect_same(contents(target, **options), expected)
    return key_count(expected)


def expect_untouched(server, action):
    """Returns what `action` does, which must leave the server as it is."""
    before = contents(server)
    result = action()
    expect_same(contents(server), before)
    return result

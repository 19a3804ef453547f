"""The kinds of commands that the sweep pairs, the keys that they need, and pipelines of two kinds.

A step is what a client sends to use a kind once. Its keys share a hash tag: a string, a list and a stream. No step gets an error or a
nil, however many clients send it at once.
"""

import binascii
import hashlib
import itertools
import random

import wire

SLOTS = 16384
TAG_COUNT = 1024
HOT_TAGS = 4
VALUE = b"x" * 64
SCRIPT = "local old = redis.call('GET', KEYS[1]) redis.call('SET', KEYS[1], ARGV[1]) return old"
SCRIPT_SHA = hashlib.sha1(SCRIPT.encode()).hexdigest()
WHOLE_DATABASE = 1


def tags_in_different_slots():
    by_slot = {binascii.crc_hqx(b"t%d" % number, 0) % SLOTS: f"{{t{number}}}" for number in range(2 * TAG_COUNT)}
    return list(by_slot.values())[:TAG_COUNT]


TAGS = tags_in_different_slots()


def string(tag):
    return tag + "string"


def read(tag, _more, partner):
    """Of the key that its partner writes."""
    return [{"waiting": ("LLEN", tag + "list"), "stream": ("XLEN", tag + "stream")}.get(partner, ("GET", string(tag)))]


def stream(tag, _more, _partner):
    key = tag + "stream"
    return [("XADD", key, "MAXLEN", "~", 200, "*", "field", VALUE), ("XREADGROUP", "GROUP", "group", "reader", "COUNT", 1, "NOACK", "STREAMS", key, ">")]


# Each makes a step from its tag, an iterator over further tags, and the name of the other kind.
KINDS = {
    "read": read,
    "write": lambda tag, *_: [("SET", string(tag), VALUE)],
    "mget": lambda tag, more, _: [("MGET", *map(string, (tag, next(more), next(more))))],
    "mset": lambda tag, more, _: [("MSET", string(tag), VALUE, string(next(more)), VALUE, string(next(more)), VALUE)],
    "script": lambda tag, *_: [("EVALSHA", SCRIPT_SHA, 1, string(tag), VALUE)],
    "transaction": lambda tag, *_: [("MULTI",), ("GET", string(tag)), ("SET", string(tag), VALUE), ("EXEC",)],
    "message": lambda tag, *_: [("PUBLISH", string(tag), VALUE)],
    "waiting": lambda tag, *_: [("RPUSH", tag + "list", VALUE), ("BLPOP", tag + "list", 10)],
    "stream": stream,
}


def prepare(system):
    """Writes the keys of all tags, in database 0 and in a whole one, and loads the script."""
    keys = [words for tag in TAGS for words in (("SET", string(tag), VALUE), ("XGROUP", "CREATE", tag + "stream", "group", "$", "MKSTREAM"))]
    with system.filled([*keys, ("SELECT", WHOLE_DATABASE), *keys]) as connection:
        loaded = wire.ask(connection, wire.encode("SCRIPT", "LOAD", SCRIPT))
        assert SCRIPT_SHA.encode() in loaded, f"SCRIPT LOAD answers {loaded!r}"


def pipelines(first, second, same_keys, depth, count):
    """Steps of both kinds in turn, until a pipeline has `depth` commands. `same_keys`: both steps of a pair have one tag, out of a
    few that all pipelines share. Otherwise no two steps of a pipeline have a slot in common."""
    choose = random.Random(0).choice
    tags = (choose(TAGS[:HOT_TAGS]) for _ in itertools.count()) if same_keys else itertools.cycle(TAGS)
    for _ in range(count):
        pipeline = []
        while len(pipeline) < depth:
            tag = next(tags)
            pipeline += KINDS[first](tag, tags, second)
            pipeline += KINDS[second](tag if same_keys else next(tags), tags, first)
        yield pipeline

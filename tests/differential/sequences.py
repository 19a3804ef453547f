"""Random sequences of commands: of one type each, among commands on all keys, or of all types together."""

import functools
import random
import re

from random_bits import BitCommands
from random_dumps import DumpCommands
from random_geo import GeoCommands
from random_hyperloglog import HyperLogLogCommands
from random_lists import ListCommands
from random_members import HashCommands, SetCommands
from random_mistakes import mistaken
from random_newer import NEWER_COMMANDS, VALKEY_TYPES
from random_scripts import ScriptCommands
from random_sorts import SortCommands
from random_streams import CappedStreamCommands, StreamCommands
from random_strings import ADVANCES, StringCommands
from random_zsets import ZsetCommands

LENGTH = 500
TYPES = ("string", "list", "hash", "set", "zset", "geo", "sort", "bitmap", "hyperloglog", "stream", "dumps", "mixed", "mistakes", "transactions", "scripts")
TYPES += ("capped",)
# By the release that they are compared with.
TYPES_OF = {
    "redis7": TYPES,
    "redis74": (*TYPES, "fields"),
    "redis8": tuple(name for name in NEWER_COMMANDS if name not in VALKEY_TYPES),
    "valkey9": VALKEY_TYPES,
}
MANY_TYPES = ("mixed", "mistakes")

_NAMES = [b"a", b"b", b"c", b"d", b"{t}1", b"{t}2", b"", b"ab-]\xe0"]
# Of slot 0, like the empty key, which can then take part.
_TAG_OF_SLOT_0 = b"{06S}"
# A random pick repeats members without end if it is told so by a negative count.
_PICKS = (b"SRANDMEMBER", b"HRANDFIELD", b"ZRANDMEMBER")
# Exempt by docs/redis-compatibility.md: "A count below -4,194,304 is out of range."
_PICKED_MAX = 10_000
# The offset of a bit that makes a string of many megabytes, which is slow and tells nothing.
_BITS_MAX = 1_000_000
# Whose replies have no order, or are each server's own.
# Exempt by docs/redis-compatibility.md: "These commands apply to all shards, and are not allowed inside MULTI."
_NOT_IN_TRANSACTIONS = (b"KEYS", b"SCAN", b"RANDOMKEY", b"DBSIZE", b"OBJECT", b"MEMORY", b"FLUSHALL", b"SCRIPT", b"FUNCTION")
# How often one begins, in the types that have some.
_TRANSACTIONS = {"transactions": 0.2, "scripts": 0.05}
_ALL_BITS = 1 << 32
# Exempt by docs/redis-compatibility.md: "Option names do not end at a NUL byte."
_OPTION_AND_NUL = re.compile(rb"(xx|nx|ex|px)\0", re.IGNORECASE)
# Exempt by docs/redis-compatibility.md: "with a value below -4611686018427387904 gives the field's smallest value"
_SATURATES_WRONG = -(1 << 62)


def sequence(seed, of_type, number, tagged, version):
    """The lines of one sequence; the same arguments give the same one. `tagged`: for a cluster; three of four have one hash tag in all keys."""
    rng = random.Random(f"{seed} {of_type} {number} {tagged}")
    tag = b"" if not tagged else _TAG_OF_SLOT_0 if number % 8 == 0 else b"{%d}" % rng.randrange(10**6)
    if tagged and number % 4 == 3:
        tag = b"untagged:"
    keys = [name if tag == _TAG_OF_SLOT_0 and not name else tag + name for name in _NAMES]
    draw = commands_of(rng, of_type, keys, tag, version, calm=number % 3 > 0)
    lines = [[b"@resp", b"3"]] if number % 2 else []
    while len(lines) < LENGTH:
        if rng.random() < 0.04:
            lines.append([b"@advance", b"%d" % rng.choice(ADVANCES)])
        elif rng.random() < 0.005:
            lines.append([b"@resp", rng.choice([b"2", b"3"])])
        elif of_type in _TRANSACTIONS and rng.random() < _TRANSACTIONS[of_type]:
            lines += transaction(rng, keys, draw)
        elif is_comparable(args := draw()):
            lines.append(args)
    # For more followers than there are, Redis would wait until this clock is moved.
    return lines + [[b"WAIT", b"0", b"0"]] * (of_type == "string")


def transaction(rng, keys, draw):
    """MULTI to EXEC, often behind a WATCH, now and then with a mistake."""
    lines = []
    if rng.random() < 0.5:
        lines.append([b"WATCH", *rng.choices(keys, k=rng.randrange(1, 4))])
        lines += [args for args in (draw() for _ in range(rng.randrange(3))) if is_comparable(args)]
    lines.append([b"MULTI"])
    for _ in range(rng.randrange(6)):
        args = draw()
        if is_comparable(args) and not args[0].startswith(b"@") and args[0].upper() not in _NOT_IN_TRANSACTIONS:
            lines.append(args)
    # They do not wait here.
    lines += [waiting(rng, keys) for _ in range(rng.randrange(3))]
    if rng.random() < 0.1:
        lines.append(rng.choice([[b"MULTI"], [b"WATCH", keys[0]], [b"GET"], [b"NONSENSE"], [b"PING"], [b"UNWATCH"]]))
    return [*lines, [rng.choice([b"EXEC"] * 7 + [b"DISCARD"])]]


def waiting(rng, keys):
    key, other = rng.choice(keys), rng.choice(keys)
    end = rng.choice([b"LEFT", b"RIGHT"])
    return rng.choice(
        [
            [rng.choice([b"BLPOP", b"BRPOP", b"BZPOPMIN", b"BZPOPMAX"]), key, other, b"0"],
            [b"BLMOVE", key, other, end, end, b"0"],
            [b"BRPOPLPUSH", key, other, b"0"],
            [b"BLMPOP", b"0", b"2", key, other, end],
            [b"BZMPOP", b"0", b"1", key, b"MIN"],
        ]
    )


def commands_of(rng, of_type, keys, tag, version, calm):
    """A function that draws a command: three in four of the type, the others those of all keys and of strings.

    `calm`: most keys have one type, so that values grow old; otherwise they change it all the time.
    """
    if of_type in NEWER_COMMANDS:
        return functools.partial(NEWER_COMMANDS[of_type](keys, rng), rng)
    if of_type == "capped":
        return functools.partial(CappedStreamCommands(keys, rng).command, rng)
    own = {kind: [tag + kind.encode() + b"%d" % i for i in range(3)] * calm for kind in TYPES}
    keys_of = lambda kind: own[kind] * 6 + keys
    everything = [key for of_kind in own.values() for key in of_kind] + keys
    general = StringCommands(keys_of("string"), everything if of_type in MANY_TYPES else keys_of(of_type), tag)
    kinds = {
        "string": general.command,
        "list": ListCommands(keys_of("list")).command,
        "hash": HashCommands(keys_of("hash"), rng).command,
        "set": SetCommands(keys_of("set"), rng).command,
        "zset": ZsetCommands(keys_of("zset"), rng, scripts_add=of_type == "scripts").command,
        "sort": SortCommands(tag, patterns=not tag or tag.startswith(b"{")).command,
        "bitmap": BitCommands(keys_of("bitmap")).command,
        "stream": StreamCommands(keys_of("stream")).command,
    }
    several = list(kinds.values())
    in_scripts = [kinds[kind] for kind in ("string", "list", "hash", "set", "zset", "bitmap")]
    kinds["dumps"] = DumpCommands(keys_of("dumps")).command
    kinds["geo"] = GeoCommands(keys_of("geo"), rng).command
    kinds["hyperloglog"] = HyperLogLogCommands(keys_of("hyperloglog")).command
    kinds["scripts"] = ScriptCommands(everything, own, lambda: comparable(rng, in_scripts, version)).command
    # Random picks and members without order could not be told from mistakes.
    if of_type == "transactions":
        several = [kinds[kind] for kind in ("string", "list", "bitmap")]

    def draw():
        # Exempt by docs/redis-compatibility.md: "does not cache its result in the key"
        if rng.random() < 0.25 and of_type != "hyperloglog":
            return general.command(rng)
        if of_type in kinds:
            return kinds[of_type](rng)
        args = rng.choice(several)(rng)
        return mistaken(rng, args, keys) if of_type == "mistakes" and rng.random() < 0.6 else args

    return draw


def comparable(rng, kinds, version):
    while not is_comparable(args := rng.choice(kinds)(rng)) or not version.has_alike(args):
        pass
    return args


def is_comparable(args):
    """Not one of those that Ringhold alone knows, or answers otherwise on purpose, or that only cost time."""
    name = args[0].upper()
    if is_short_form(name, args) or any(map(_OPTION_AND_NUL.match, args)):
        return False
    if name in _PICKS and len(args) > 2:
        return number_of(args[2]) > -_PICKED_MAX or number_of(args[2]) < -(1 << 63)
    if name in (b"SETBIT", b"SETRANGE", b"BITFIELD"):
        numbers = list(map(number_of, args[2:]))
        saturates = any(arg.upper() == b"SAT" for arg in args)
        return not any(_BITS_MAX < n < _ALL_BITS or saturates and n < _SATURATES_WRONG for n in numbers)
    # Exempt by docs/redis-compatibility.md: "Refused unless it names the selected database"
    if name == b"COPY":
        return not any(word.upper() == b"DB" and 0 < number_of(after) < 16 for word, after in zip(args[3:], args[4:]))
    return True


def is_short_form(name, args):
    # Exempt by docs/commands.md: "From a later version of Redis or Valkey, or Ringhold's own."
    if name == b"SET":
        return len(args) == 4 and re.fullmatch(rb"-?\d+", args[3])
    return (name, len(args)) in ((b"KEYS", 1), (b"TTL", 3), (b"LREM", 3))


def number_of(arg):
    try:
        return int(arg)
    except ValueError:
        return 0

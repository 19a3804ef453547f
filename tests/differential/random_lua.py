"""Random pieces of Lua, as scripts have them: what can be returned, and calls of the libraries.

Nothing here depends on addresses, the time, or the order in which Redis lists the members of its tables.
"""

import re

TEXTS = [b"", b"a", b"ab c", b"1", b"-7", b"3.5", b"1e3", b"0x10", b"\r\n", b"a\x00b", b"\xff", b"\xc3\xa9", b"ERR no", b"-MY x", b"'\"\\", b"x" * 70]
NUMBERS = "0 1 -1 2 7 -128 255 65536 3.99 -3.99 0.1 1/3 -2.5 1e3 2^31 2^32+5 2^53 -2^53 1e15 1e17 1e100 1/0".split()
PATTERNS = ["a", ".", "%d+", "(%w)(%w)", "()", "[^a]*", "%s*$", "^a", "(", "[a", "%"]
FORMATS = ["%s", "%d", "%5.1f", "%x", "%q", "%-5s|", "%05d", "%g", "%c", "%i%%", "%y", "%s %s"]
# Of the library struct; s needs a text, the others a number.
PACKED = ["b", "B", "h", ">H", "<i", ">I3", "l", "!8 bd", "f", "d", "s", "c2", "c0", "x", "i33", "z", ">!4 bi"]
BITS = "band bor bxor lshift rshift arshift rol ror".split()

_PLAIN = re.compile(rb"-?[1-9]\d{0,14}|0")


def quoted(text):
    """A Lua string of these bytes."""
    return "'" + "".join(chr(b) if 0x20 <= b < 0x7F and b not in b"'\\" else f"\\{b:03d}" for b in text) + "'"


def argument(rng, arg, keys):
    """An argument of redis.call: the key by its number or by its name, numbers now and then as numbers."""
    if arg in keys and rng.random() < 0.7:
        return f"KEYS[{keys.index(arg) + 1}]"
    return arg.decode() if _PLAIN.fullmatch(arg) and rng.random() < 0.5 else quoted(arg)


def call(rng, args, keys, by=None):
    """redis.call or redis.pcall with a command."""
    by = by or rng.choice(["redis.call", "redis.pcall", "redis.pcall"])
    return f"{by}({quoted(args[0])}{''.join(',' + argument(rng, arg, keys) for arg in args[1:])})"


def text(rng):
    return quoted(rng.choice(TEXTS))


def number(rng):
    return rng.choice(NUMBERS)


def atom(rng):
    kind = rng.randrange(12)
    if kind < 4:
        return number(rng)
    if kind < 8:
        return text(rng)
    return rng.choice(["true", "false", "nil", "KEYS", "ARGV", "ARGV[1]", "ARGV[9]", "#ARGV", "cjson.null", "type"])


def value(rng, depth=3):
    """Anything that can be returned, and what only looks so."""
    if depth == 0 or rng.random() < 0.45:
        return atom(rng)
    inner = lambda: value(rng, depth - 1)
    # Exempt by docs/redis-compatibility.md: "may visit table keys of 32 bytes or more in a different order"
    # Redis's Lua hashes all of a text, Lua 5.1 only some characters from 32 on: tables with such names have another order.
    named = lambda: quoted(rng.choice([text for text in TEXTS if len(text) < 32]))
    name = lambda: rng.choice(["a", "b", "x1", f"[{named()}]", f"[{rng.choice(['1', '2', '-1', '1.5', 'true'])}]"])
    odd = rng.random() < 0.1
    choices = [
        lambda: "{" + ",".join(inner() for _ in range(rng.randrange(5))) + "}",
        lambda: "{" + ",".join(inner() for _ in range(rng.randrange(5))) + "}",
        lambda: "{ok=" + (inner() if odd else text(rng)) + "}",
        lambda: "{err=" + (inner() if odd else text(rng)) + "}",
        lambda: "{double=" + (inner() if odd else number(rng)) + "}",
        lambda: "{big_number=" + (inner() if odd else quoted(b"%d" % rng.randrange(-(10**30), 10**30))) + "}",
        lambda: "{verbatim_string={format='" + rng.choice(["txt", "mkd", "x", "long"]) + "',string=" + text(rng) + "}}",
        lambda: "{map={" + ",".join(f"{name()}={inner()}" for _ in range(rng.randrange(4))) + "}}",
        lambda: "{set={" + ",".join(f"{name()}={rng.choice(['true', inner()])}" for _ in range(rng.randrange(4))) + "}}",
        lambda: f"redis.{rng.choice(['error', 'status'])}_reply({rng.choice([text(rng), text(rng), inner()])})",
    ]
    return rng.choice(choices)()


def data(rng, depth=3):
    """What JSON and MessagePack can carry; tables are lists, or have one name, so that there is one order only."""
    kind = rng.random()
    if depth == 0 or kind < 0.5:
        return rng.choice([number(rng), text(rng), "true", "false", "cjson.null", "nil", "-0.5"])
    if kind < 0.8:
        return "{" + ",".join(data(rng, depth - 1) for _ in range(rng.randrange(6))) + "}"
    return "{[" + rng.choice([text(rng), text(rng), "2", "50", "1.5", "-1"]) + "]=" + data(rng, depth - 1) + "}"


def library(rng):
    """A call of a library; many give several values, some an error."""
    bits = lambda: rng.choice(["0", "1", "-1", "31", "32", "255", "0x12345678", "2^31", "1.5", "'7'", "'x'"])
    json = [b"[1,2.5,{}]", b'{"a":[null,true]}', b'"\\u00e9\\n"', b"1e3", b"[1,]", b"", b"{", b"tru", b'{"a" 1}', b"[1] 2", b"nan"]
    packed = rng.choice(PACKED)
    into = text(rng) if packed in ("s", "c2", "c0") or rng.random() < 0.05 else number(rng)
    choices = [
        lambda: f"cjson.encode({data(rng)})",
        lambda: f"cjson.decode({quoted(rng.choice(json))})",
        lambda: f"cjson.decode(cjson.encode({data(rng)}))",
        lambda: f"cmsgpack.pack({','.join(data(rng) for _ in range(rng.randrange(1, 4)))})",
        lambda: f"cmsgpack.unpack(cmsgpack.pack({data(rng)},{data(rng)}))",
        lambda: f"cmsgpack.unpack({text(rng)})",
        lambda: f"cmsgpack.unpack_one(cmsgpack.pack(1,{data(rng)}),{rng.choice(['0', '1', '2', '9', '-1'])})",
        lambda: f"struct.pack('{packed}',{into},{number(rng)})",
        lambda: f"struct.unpack('{packed}',{text(rng)})",
        lambda: f"struct.unpack('{packed}',struct.pack('{packed}',{into},{number(rng)}))",
        lambda: f"struct.size('{packed}')",
        lambda: f"bit.{rng.choice(BITS)}({bits()},{bits()})",
        lambda: f"bit.{rng.choice(['tobit', 'tohex', 'bnot', 'bswap'])}({bits()})",
        lambda: f"bit.tohex({bits()},{rng.choice(['4', '-4', '0', '9'])})",
        lambda: f"redis.sha1hex({text(rng)})",
        lambda: f"string.format('{rng.choice(FORMATS)}',{atom(rng)})",
        lambda: f"string.{rng.choice(['find', 'match', 'gsub'])}({text(rng)},'{rng.choice(PATTERNS)}','%0')",
        lambda: f"string.{rng.choice(['upper', 'lower', 'reverse', 'len', 'byte'])}({text(rng)})",
        lambda: f"string.{rng.choice(['sub', 'byte', 'rep'])}({text(rng)},{rng.choice(['1', '2', '-2', '0', '99'])})",
        lambda: f"table.concat({{{text(rng)},{number(rng)},{text(rng)}}},{text(rng)})",
        lambda: f"math.{rng.choice(['floor', 'ceil', 'abs', 'sqrt', 'modf', 'frexp'])}({number(rng)})",
        lambda: f"math.{rng.choice(['max', 'min', 'fmod', 'pow'])}({number(rng)},{number(rng)})",
        lambda: f"math.random({rng.choice(['', '10', '-5,5', '0', '1,1000000', '2,1'])})*1e6",
        lambda: f"tostring({rng.choice([number(rng), text(rng), 'nil', 'true'])})",
        lambda: f"tonumber({text(rng)}{rng.choice(['', '', ',16', ',2', ',99'])})",
        lambda: f"unpack({{{atom(rng)},{atom(rng)}}},{rng.choice(['1', '2', '3'])})",
        lambda: f"select({rng.choice(['1', '2', '-1', '0'])},{atom(rng)},{atom(rng)})",
    ]
    return rng.choice(choices)()

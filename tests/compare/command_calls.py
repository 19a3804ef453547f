"""A call for each row of the command table, derived from the required arguments that COMMAND DOCS shows. A new row needs no entry here,
unless that call fails or does no work.

In a call, `@name` is a key of command_values.py (`@new` is absent), `%name` is a text of `texts`, and ` ; ` separates commands that are timed together.
"""

import fnmatch
import hashlib
from dataclasses import dataclass

from command_kinds import SCRIPT, SCRIPT_SHA
from command_values import LIBRARY, READING_SCRIPT

KEY_OF_GROUP = {"sorted-set": "zset", **{group: group for group in ("list", "set", "hash", "geo", "hyperloglog", "stream", "json")}}

# By the name of the argument. Any other is 1.
ARGUMENTS = {
    "destination destkey dst newkey": "@new",
    "member member1 element pivot field": "m5",
    "member2": "m6",
    "seconds milliseconds": "1000000",
    "unix-time-seconds": "4000000000",
    "unix-time-milliseconds": "4000000000000",
    "start min cursor timeout numreplicas numlocal min-idle-time": "0",
    "stop end max": "99",
    "longitude": "13",
    "latitude": "52",
    "radius": "5000",
    "group": "group",
    "consumer": "consumer",
    "id stream-id": "5-1",
    "path": "$.array",
    "message": "%value",
    "username": "default",
}

# Rows → their arguments, or a tuple of several variants. After a leading `;` come whole commands.
CALLS = {
    "incr decr increx": "@number",
    "incrby decrby incrbyfloat": "@number 2",
    "set getset append mset": "@string %value",
    "setnx msetnx": "@new %value",
    "setex psetex": "@string 1000000 %value",
    "getex": "@string EX 1000000",
    "hgetex": "@hash EX 1000000 FIELDS 1 m5",
    "setbit": "@string 0 1",
    "ltrim": "@list 1 99",
    "zrangestore": "@new @zset 0 99",
    "xgroup|createconsumer": "@stream group new",
    "lcs": "@text @text2",
    "copy": tuple(f"@{name} @new" for name in ("string", "list", "hash", "zset", "stream")),
    "del unlink dump memory|usage": ("@string", "@list", "@hash", "@zset", "@stream"),
    "restore restore-asking": "@new 0 %dump",
    "sort sort_ro": ("@list ALPHA", "@integers"),
    "keys": "key:1*",
    "bitop": "XOR @new @string @string2",
    "bitpos": "@zeros 1",
    "bitfield": "@string INCRBY u8 8 1",
    "bitfield_ro": "@string GET u8 8",
    "pfadd": "@hyperloglog a b c d e",
    "pfcount": ("@hyperloglog", "@hyperloglog @hyperloglog2"),
    "pfmerge": ("@new @hyperloglog @hyperloglog2", "@hyperloglog @hyperloglog2"),
    "hset hsetnx hmset": "@hash new value",
    "httl hpttl hexpiretime hpexpiretime hpersist": "@timed FIELDS 1 m5",
    "hrandfield": ("@hash", "@hash 3", "@hash -100"),
    "zrandmember": ("@zset", "@zset 3", "@zset -100"),
    "srandmember": ("@set", "@set 3", "@set -100", "@integers"),
    "spop": ("@set", "@set 3", "@integers"),
    "sadd": "@set new",
    "sdiff sinter sunion": ("@set @set2", "@integers @integers2"),
    "sdiffstore sinterstore sunionstore": ("@new @set @set2", "@new @integers @integers2"),
    "sintercard": "2 @set @set2",
    "zdiff zinter zunion zintercard": "2 @zset @zset2",
    "zdiffstore zinterstore zunionstore": "@new 2 @zset @zset2",
    "zlexcount zrangebylex zremrangebylex": "@words [m1 [m2",
    "zrevrangebylex": "@words [m2 [m1",
    "geohash geopos": "@geo m5",
    "geosearch": "@geo FROMMEMBER m5 BYRADIUS 5 KM",
    "geosearchstore": "@new @geo FROMMEMBER m5 BYRADIUS 5 KM",
    "xadd": "@stream * field value",
    "xread": "COUNT 100 STREAMS @stream 0",
    "xreadgroup": "GROUP group consumer COUNT 100 STREAMS @stream >",
    "xgroup|create": "@stream new 0",
    "xsetid": "@stream 9999-1",
    "xcfgset": "@stream IDMP-MAXSIZE 10",
    "json.numincrby json.nummultby json.set": "@json $.number 2",
    "json.arrlen json.arrpop": "@json $.array",
    "json.strappend": '@json $.string "more"',
    "json.strlen": "@json $.string",
    "json.toggle": "@json $.flag",
    "eval": "%script 1 @string value",
    "evalsha": "%sha 1 @string value",
    "eval_ro": "%reading 1 @string",
    "evalsha_ro": "%reading_sha 1 @string",
    "fcall fcall_ro": "get 1 @string",
    "script|load": "%script",
    "script|exists": "%sha",
    "function|load": "REPLACE %library",
    "function|delete": "library ; FUNCTION LOAD %library",
    "function|restore": "%functions REPLACE",
    "multi exec": "; MULTI ; INCR @number ; EXEC",
    "discard": "; MULTI ; DISCARD",
    "watch": "@string ; UNWATCH",
    "subscribe": "channel ; UNSUBSCRIBE",
    "psubscribe": "channel* ; PUNSUBSCRIBE",
    "ssubscribe": "channel ; SUNSUBSCRIBE",
    "select": "0",
    "auth": "default password",
    "info": ("", "memory"),
    "client|caching": "; CLIENT TRACKING ON OPTIN ; CLIENT CACHING YES ; CLIENT TRACKING OFF",
    "client|tracking": "ON ; CLIENT TRACKING OFF",
    "client|no-evict client|no-touch": "OFF",
    "client|kill": "ID 999999",
    "config|get": "maxmemory",
    "config|set": "slowlog-max-len 128",
    "command|getkeys command|getkeysandflags": "GET key",
    "command|docs command|info latency|histogram": "get",
    "acl|dryrun": "default GET key",
    "acl|setuser acl|deluser": "user",
}

# Rows that are never sent, and why.
LEFT_OUT = {
    "quit shutdown monitor client|pause": "ends or holds up the connection",
    "save bgsave": "measured by the rows backup.* of tests/compare/run",
    "lastsave config|rewrite acl|load acl|save": "needs a file",
    "script|kill function|kill": "needs a script that is running",
    "object|freq": "needs another eviction policy",
    "cluster|* asking readonly readwrite": "a single Redis refuses it",
    "debug|*": "for tests only",
}


@dataclass(frozen=True)
class Call:
    row: str
    text: str
    writes: bool  # so each call needs its own copies of the keys
    is_compared: bool  # Redis has the row

    @property
    def keys(self):
        return list(dict.fromkeys(word[1:] for word in self.text.split() if word.startswith("@")))

    @property
    def has_size(self):
        return bool(self.keys) or "%value" in self.text or self.row in ("keys", "scan", "randomkey", "dbsize")


def texts(size):
    reading_sha = hashlib.sha1(READING_SCRIPT.encode()).hexdigest()
    return {"value": "x" * size.bytes, "script": SCRIPT, "sha": SCRIPT_SHA, "reading": READING_SCRIPT, "reading_sha": reading_sha, "library": LIBRARY}


def entry_for(name, table):
    return next((entry for patterns, entry in table.items() if any(fnmatch.fnmatchcase(name, pattern) for pattern in patterns.split())), None)


def as_dict(reply):
    return {name.decode(): value.decode() if isinstance(value, bytes) else value for name, value in zip(reply[::2], reply[1::2])}


def rows_of(connection):
    """Name → its documentation, with subcommands in the place of their command."""
    rows = {}
    for name, reply in as_dict(connection.command("COMMAND", "DOCS")).items():
        subcommands = as_dict(as_dict(reply).get("subcommands", []))
        if not subcommands or info_of(connection, name)[1] == -1:
            rows[name] = as_dict(reply)
        rows.update({subcommand: as_dict(docs) for subcommand, docs in subcommands.items()})
    return rows


def info_of(connection, row):
    return connection.command("COMMAND", "INFO", row)[0]


def required_words(arguments, key):
    for argument in map(as_dict, arguments):
        if "optional" in argument.get("flags", ()):
            continue
        if "token" in argument:
            yield argument["token"]
        if "arguments" in argument:
            yield from required_words(argument["arguments"][: 1 if argument["type"] == "oneof" else None], key)
        elif argument["type"] != "pure-token":
            yield entry_for(argument["name"], ARGUMENTS) or (key if argument["type"] == "key" else "1")


def texts_of_calls(row, docs):
    given = entry_for(row, CALLS)
    if given is None:
        given = " ".join(required_words(docs.get("arguments", ()), "@" + KEY_OF_GROUP.get(docs["group"], "string")))
    for arguments in [given] if isinstance(given, str) else given:
        yield arguments[2:] if arguments.startswith("; ") else f"{row.upper().replace('|', ' ')} {arguments}".strip()


def all_calls(ours, theirs):
    """The calls, and for each row without one the reason."""
    calls, left_out, shared = [], {}, rows_of(theirs)
    for row, docs in sorted(rows_of(ours).items()):
        _, _, flags, first_key, *_ = info_of(ours, row)
        if reason := entry_for(row, LEFT_OUT):
            left_out[row] = reason
        elif row not in shared and not first_key:
            left_out[row] = "Redis lacks it, and it has no key"
        else:
            calls += [Call(row, text, "readonly" not in flags, row in shared) for text in texts_of_calls(row, docs)]
    return calls, left_out

"""What a comparison allows for each version of Redis. Ringhold answers as 7.4, and has commands of 8.8."""

import re

from harness.cluster import key_slot
from replies import is_error


class Version:
    """One that differs in nothing."""

    def __init__(self, number):
        self.number = number

    def has_alike(self, _args):
        """Whether the command is sent at all."""
        return True

    def preparations(self, _args):
        """Commands that go to both sides before it."""
        return []

    def as_compared(self, _args, reply):
        return reply

    def excuses(self, _args, _ours, _theirs):
        return False

    def has_diverged(self, _ours):
        """Whether this reply, which differs, leaves the two sides with different keys."""
        return False


def group_read(args):
    """The group, the consumer and the keys of an XREADGROUP; no keys for any other command."""
    words = [word.upper() for word in args]
    if words[0] != b"XREADGROUP" or b"GROUP" not in words[:-2] or b"STREAMS" not in words:
        return [], []
    names, streams = (args[words.index(word) + 1 :] for word in (b"GROUP", b"STREAMS"))
    return names[:2], streams[: len(streams) // 2]


def has_huge_index(args):
    # Exempt by docs/redis-compatibility.md: "Redis cuts the index to 32 bits"
    return args[0].upper() == b"LSET" and len(args) > 2 and re.match(rb"-?\d{10}", args[2]) is not None


class Redis70(Version):
    """What Redis has changed since is compared with 7.4."""

    # Exempt by docs/redis-compatibility.md: "answers as Redis 7.4"
    _PROGRESS = re.compile(rb"(\nentries-read|\nlag|\nidle|\nseen-time)\r\n[^\r]+")
    _WITH_SCORES = (b"Z", b"BZ", b"EVAL", b"FCALL", b"EXEC")
    _NUMBER = re.compile(rb"(?:^|(?<=\r\n))(\$\d+\r\n|,)(-?(?:\d+\.\d+(?:e[-+]\d+)?|\d+e[-+]\d+|\d{17,}|nan))(?=\r\n)")
    _CONSUMER = re.compile(
        rb"[*%]\d+\r\n(\$4\r\nname\r\n\$\d+\r\n[^\r]*\r\n)(\$7\r\npending\r\n:\d+\r\n)?(\$\d+\r\n(?:idle|seen-time)\r\n:\d+\r\n)"
        rb"(?:\$\d+\r\n(?:inactive|active-time)\r\n:-?\d+\r\n)?"
    )
    # Sets and lists had no listpacks.
    _ENCODING = re.compile(rb"\$\d\r\n(?:listpack|intset|quicklist|hashtable)\r\n")
    _REWORDED = {
        b"-ERR Unbalanced XREAD list": b"-ERR Unbalanced 'xread",
        b"-ERR Invalid stream ID": b"-ERR The + ID is meaningless",
        b"-ERR wrong number of arguments for 'zrank'": b"-ERR syntax error",
        b"-ERR wrong number of arguments for 'zrevrank'": b"-ERR syntax error",
        b"-ERR Invalid debug level": b"-ERR Invalid log level",
        b"-ERR redis.set_repl() requires two": b"-ERR redis.set_repl() requires one",
        b"-NOGROUP the consumer group this client was blocked on": b"-NOGROUP No such key",
        b"-UNBLOCKED the stream key": (b"-NOGROUP No such key", b"-WRONGTYPE"),
    }
    # What later versions check earlier, or more strictly: the position of these arguments, and their form in both.
    _CHECKED = {
        b"SCAN": (slice(1, 2), rb"\d*[a-z\d]"),
        **dict.fromkeys((b"HSCAN", b"SSCAN", b"ZSCAN"), (slice(2, 3), rb"\d*[a-z\d]")),
        **dict.fromkeys((b"LREM", b"LPOS"), (slice(2, None), rb"(?s)(?!.*-9223372036854775808).*")),
        b"BITCOUNT": (slice(2, None), rb"N N( bit| byte)?"),
        b"BITPOS": (slice(3, None), rb"N( N( bit| byte)?)?"),
    }

    def has_alike(self, args):
        # A ZADD with more than 128 pairs did not make a skiplist of a set that stayed small.
        if args[0].upper() == b"ZADD" and len(args) > 259 and (b"XX" in map(bytes.upper, args[2:6]) or len(set(args[-1:1:-2])) <= 130):
            return False
        # XREAD could not ask for the last entry.
        if args[0].upper() == b"XREAD" and b"+" in args:
            return False
        where, form = self._CHECKED.get(args[0].upper(), (slice(0), b""))
        return not args[where] or re.fullmatch(form.replace(b"N", rb"(0|-?[1-9]\d{0,17})"), b" ".join(args[where]).lower()) is not None

    def preparations(self, args):
        """A read or claim that found nothing created no consumer."""
        if args[0].upper() in (b"XCLAIM", b"XAUTOCLAIM") and len(args) > 3:
            return [[b"XGROUP", b"CREATECONSUMER", *args[1:4]]]
        names, keys = group_read(args)
        return [[b"XGROUP", b"CREATECONSUMER", key, *names] for key in keys]

    def as_compared(self, args, reply):
        name = args[0].upper()
        if name == b"XINFO":
            reply = self._CONSUMER.sub(lambda found: (b"*6\r\n" if found[2] else b"*8\r\n") + b"".join(found.groups(b"")), reply)
            return self._PROGRESS.sub(rb"\1\r\n_", reply)
        return self._NUMBER.sub(self._shortest, reply) if name.startswith(self._WITH_SCORES) else reply

    @staticmethod
    def _shortest(found):
        text = repr(float(found[2])).encode()
        return b"," + text if found[1] == b"," else b"$%d\r\n%b" % (len(text), text)

    def excuses(self, args, ours, theirs):
        if is_error(ours):
            return any(theirs.startswith(old) and ours.startswith(new) for old, new in self._REWORDED.items())
        if self._ENCODING.sub(b"?", ours) == self._ENCODING.sub(b"?", theirs):
            return True
        return args[0].upper() == b"EVAL" and (ours, theirs) == (b"$1\r\n0\r\n", b"$2\r\n-0\r\n")

    def has_diverged(self, ours):
        return ours.startswith(b"-ERR The ID specified in XSETID is smaller than current max_deleted_entry_id")


class Redis74(Version):
    def has_alike(self, args):
        name = args[0].upper()
        if name == b"EVAL":
            # Redis 7.4.7 breaks the protocol if a script raises an error with a line break.
            return not re.search(rb"^error\(.*\\r\\n", b" ".join(args[1:]))
        # Exempt by docs/redis-compatibility.md: "it also has the newer commands of Redis 8.8 and Valkey 9.1"
        if name in (b"HSETEX", b"HGETEX", b"HGETDEL"):
            return False
        # Exempt by docs/redis-compatibility.md: "Options may come in any order."
        if re.fullmatch(rb"HP?EXPIRE(AT)?", name):
            return not {b"NX", b"XX", b"GT", b"LT"} & {word.upper() for word in args[4:]}
        return not has_huge_index(args)

    def preparations(self, args):
        names, keys = group_read(args)
        # Exempt by docs/redis-compatibility.md: "still resets its consumer's idle in the other streams"
        return [[b"XCLAIM", key, *names, b"0", b"0-0"] for key in keys if len(set(map(key_slot, keys))) > 1]


class Redis8(Version):
    def excuses(self, args, ours, theirs):
        # Exempt by docs/redis-compatibility.md: "answers as Redis 7.4"
        of_fields = (b"-ERR Mandatory argument FIELDS", b"-ERR The `numfields` parameter", b"-ERR Parameter `numFields`")
        return re.fullmatch(rb"HP?EXPIRE(AT)?", args[0].upper()) is not None and ours.startswith(of_fields) and theirs.startswith(b"-ERR ")


VERSIONS = {"redis7": Redis70("7.0."), "redis74": Redis74("7.4."), "redis8": Redis8("8."), "valkey9": Version("9.")}

"""Whether two replies that differ are as good as each other: the order of tables, random picks, what Redis leaves open.

Everything else is a difference. What depends on the version of Redis is in versions.py.
"""

import math
from dataclasses import dataclass

from replies import is_error, parse

_PICKS = (b"HRANDFIELD", b"SRANDMEMBER", b"ZRANDMEMBER")


@dataclass
class Exchange:
    """A command and the replies of both sides."""

    args: list
    ours: bytes
    theirs: bytes


def same_reply(exchange, before, after):
    """`before` and `after`: the exchanges around this one, among them its witnesses."""
    name = exchange.args[0].upper()
    ours, theirs = exchange.ours, exchange.theirs
    if is_error(ours) or is_error(theirs):
        return False
    if name.startswith(b"Z") and without_minus_zero(ours) == without_minus_zero(theirs):
        return True
    # Exempt by docs/redis-compatibility.md: "has the encoding listpackex only while one of its fields has an expiry time"
    # Exempt by docs/redis-compatibility.md: "A list that has shrunk may become a listpack earlier than in Redis."
    if name == b"OBJECT":
        return parse(ours) == b"listpack" and parse(theirs) in (b"listpackex", b"quicklist")
    # Exempt by docs/redis-compatibility.md: "Where Redis does not specify the order of a reply or the value of a cursor"
    if name == b"KEYS":
        return same_elements(ours, theirs)
    if name == b"RANDOMKEY":
        return parse(ours) in parse(before.ours) and parse(theirs) in parse(before.theirs)
    # Exempt by docs/redis-compatibility.md: "Expired keys count until they are removed"
    if name == b"DBSIZE":
        return all(int(e[1:]) >= len(parse(known)) for e, known in ((ours, before.ours), (theirs, before.theirs)))
    # These, and the functions below that ignore an order:
    # Exempt by docs/redis-compatibility.md: "Where Redis does not specify the order of a reply or the value of a cursor"
    if name in (b"HGETALL", b"HKEYS", b"HVALS", b"SMEMBERS"):
        return is_table(exchange, before, after) and same_elements(ours, theirs, 2 if name == b"HGETALL" else 1)
    if name in (b"SINTER", b"SUNION", b"SDIFF"):
        return same_elements(ours, theirs)
    if name == b"SCAN":  # a page; whole iterations are the business of @scan
        return all(set(parse(e)[1]) <= set(parse(known)) for e, known in ((ours, before.ours), (theirs, before.theirs)))
    if name == b"ZSCAN":
        return same_scan(exchange, 2)
    if name in (b"HSCAN", b"SSCAN"):
        return is_table(exchange, before, after) and same_scan(exchange, 2 if name == b"HSCAN" else 1)
    if name in (b"SORT", b"SORT_RO"):
        return same_sort(exchange)
    if name == b"DUMP" or (name == b"FUNCTION" and exchange.args[1].upper() == b"DUMP"):
        # Exempt by docs/redis-compatibility.md: "DUMP writes the payload format of Redis 7.0, with other bytes"
        return all(reply[:1] == b"$" and reply[:2] != b"$-" for reply in (ours, theirs))
    if name == b"FUNCTION" and exchange.args[1].upper() == b"LIST":
        return sorted_within(parse(ours)) == sorted_within(parse(theirs))
    if name.startswith(b"GEO"):
        return same_places(exchange, after)
    if name == b"ZRANGE" and exchange.args[1].endswith(b":distances"):
        return same_distances(ours, theirs)
    if name in _PICKS:
        return good_picks(exchange, before)
    if name == b"SPOP":
        return good_pops(exchange, before, after)
    return False


def without_minus_zero(reply):
    # Exempt by docs/redis-compatibility.md: "the sign of a zero may differ in a set that is a skiplist for another reason"
    return reply.replace(b"$2\r\n-0\r\n", b"$1\r\n0\r\n").replace(b",-0\r\n", b",0\r\n")


def sorted_within(reply):
    """Libraries, and the functions of one, are listed in any order."""
    return sorted(map(sorted_within, reply), key=repr) if isinstance(reply, list) else reply


def same_places(exchange, witness):
    # Exempt by docs/redis-compatibility.md: "If several members are at the same distance, COUNT may pick different members than Redis."
    words = [word.upper() for word in exchange.args]
    mine, other = parse(exchange.ours), parse(exchange.theirs)
    if b"COUNT" not in words or b"ANY" in words or not isinstance(mine, list) or not isinstance(other, list):
        return False
    if b"WITHDIST" in words:
        theirs = {place[0]: place for place in other}
        return [place[1] for place in mine] == [place[1] for place in other] and all(theirs.get(place[0], place) == place for place in mine)
    without_distance = lambda place: [place[0], *place[2:]] if place[2:] else place[0]
    return mine == list(map(without_distance, parse(witness.ours)))


def same_distances(ours, theirs):
    # Exempt by docs/redis-compatibility.md: "STOREDIST may differ in the last digits."
    mine, other = (dict(picks(reply, 2)) for reply in (ours, theirs))
    return same_shape(ours, theirs) and mine.keys() == other.keys() and all(math.isclose(float(mine[m]), float(other[m]), rel_tol=1e-13) for m in mine)


def is_table(exchange, *witnesses):
    """Whether one of them is the OBJECT ENCODING of the same key, and says so. A set of strings counts as one."""
    asked = [b"OBJECT", b"ENCODING", exchange.args[1]]
    unordered = {b"hashtable", b"listpack"} if exchange.args[0].upper().startswith(b"S") else {b"hashtable"}
    return any(w and w.args == asked and any(parse(reply) in unordered for reply in (w.ours, w.theirs)) for w in witnesses)


def grouped(elements, size):
    return sorted(zip(*[iter(elements)] * size))


def same_elements(ours, theirs, size=1):
    """Aggregates of one type with the same elements, or groups of `size` of them, in any order."""
    mine, other = parse(ours), parse(theirs)
    if ours[:1] != theirs[:1] or not isinstance(mine, list) or not isinstance(other, list):
        return False
    return len(mine) == len(other) and grouped(mine, size) == grouped(other, size)


def same_scan(exchange, size):
    """The same elements, unless the page is not the only one: where a page begins and ends is each one's own."""
    mine, other = (parse(without_minus_zero(reply)) for reply in (exchange.ours, exchange.theirs))
    if exchange.args[2] != b"0" or mine[0] != b"0" or other[0] != b"0":
        return True
    return len(mine[1]) == len(other[1]) and grouped(mine[1], size) == grouped(other[1], size)


def same_sort(exchange):
    """Sets that are not sorted, or whose elements compare as equal, come in any order; random_sorts.py names such keys so."""
    of_set = exchange.args[1].endswith((b"s:set", b"s:words", b"s:zset"))
    by = any(arg.upper() == b"BY" for arg in exchange.args)
    return of_set and by and same_elements(exchange.ours, exchange.theirs)


def picks(reply, size):
    """Random picks as a list; pairs where a value (size 2) comes with each, as pairs of their own or one after the other."""
    value = parse(reply)
    if not isinstance(value, list):
        return [value]
    if size == 1:
        return value
    pairs = value if value and isinstance(value[0], list) else zip(value[::2], value[1::2])
    return [(name, number.removeprefix(b",")) for name, number in pairs]


def same_shape(ours, theirs):
    mine, other = parse(ours), parse(theirs)
    if not isinstance(mine, list) or not isinstance(other, list):
        return isinstance(mine, list) == isinstance(other, list) and ours[:1] == theirs[:1]
    nested = lambda value: bool(value) and isinstance(value[0], list)
    return ours[:1] == theirs[:1] and len(mine) == len(other) and nested(mine) == nested(other)


def good_picks(exchange, listing):
    """As many as Redis gives, all of them members, and each once unless the count is negative."""
    args = exchange.args
    size = 2 if len(args) > 3 else 1
    mine = picks(exchange.ours, size)
    # A listing of the key: members, or pairs of them with their values, flat or (sorted sets in RESP3) nested.
    with_values = args[0].upper() != b"SRANDMEMBER"
    content = picks(listing.ours, 2 if with_values else 1)
    known = set(content) if size == 2 or not with_values else {name for name, _ in content}
    repeated = len(args) > 2 and args[2].startswith(b"-")
    return same_shape(exchange.ours, exchange.theirs) and set(mine) <= known and (repeated or len(set(mine)) == len(mine))


def good_pops(exchange, before, after):
    """As many as Redis gives, each a member, and gone afterwards."""
    mine, had, left = (picks(e.ours, 1) for e in (exchange, before, after))
    return same_shape(exchange.ours, exchange.theirs) and len(set(mine)) == len(mine) and sorted(had) == sorted(left + mine)

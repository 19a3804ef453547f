"""documents.*: what a JSON document costs, beside a string with the same text."""

import contextlib
import functools
import json

from rows import BEFORE, OURS, Group, Row
from rows_memory import bytes_per_key, factory, key
from rows_speed import Load, measure_load, warm_up
from systems import DIRECT

DEPTH = 16
SMALL, LARGE = 1000, 100_000


def document(size):
    """An order with items. Its counter stands in the middle of the text."""
    item = lambda number: {"id": 1000 + number, "name": f"article number {number}", "price": 19.99, "tags": ["new", "sale"], "gift": False}
    half = [item(number) for number in range(size // 190)]
    order = {"customer": "a customer", "items": half, "views": 1_000_000, "returns": half, "note": ""}
    text = lambda: json.dumps(order, separators=(",", ":"))
    while len(text()) > size:
        half.pop()
    order["note"] = "x" * (size - len(text()))
    return text()


def groups():
    def load(size, *words):
        return Load(words[0].lower(), DEPTH, size, sent=words, divisor=20 if size == LARGE else 4)

    count = ("JSON.NUMINCRBY", "doc:__rand_int__", "$.views", 1)
    incr = load(SMALL, "INCR", "counter:__rand_int__")
    small = [
        pair("get", "JSON.GET of 1 KB, beside GET", load(SMALL, "JSON.GET", "doc:__rand_int__"), load(SMALL, "GET", "key:__rand_int__")),
        pair("set", "JSON.SET of 1 KB, beside SET", load(SMALL, "JSON.SET", "doc:__rand_int__", "$", document(SMALL)),
             load(SMALL, "SET", "key:__rand_int__", document(SMALL))),
        pair("count.1k", "JSON.NUMINCRBY in 1 KB, beside INCR", load(SMALL, *count), incr),
    ]  # fmt: skip
    large = [pair("count.100k", "JSON.NUMINCRBY in 100 KB, beside INCR", load(LARGE, *count), incr)]
    systems = (OURS, BEFORE, "kvrocks")
    memory = Row("documents.memory", "bytes per key: documents of 1 KB, beside strings with their text", memory_beside_strings)
    return [
        Group(systems, functools.partial(open_filled, load=load(SMALL, "JSON.GET")), small),
        Group(systems, functools.partial(open_filled, load=load(LARGE, "JSON.GET")), large),
        Group((OURS,), functools.partial(factory, kinds=DIRECT), [memory], rounds_max=1),
    ]


def pair(name, what, load, plain):
    def measure(bench, system):
        own, other = (measure_load(bench, system, one)["cpu_us"] for one in (load, plain))
        return {"cpu_us": own, "cpu_ratio": own / other}

    return Row(f"documents.{name}", what, measure, lambda bench, system: [warm_up(bench, system, one) for one in (load, plain)])


@contextlib.contextmanager
def open_filled(bench, name, load):
    text = document(load.size)
    commands = (words for n in range(load.keys(bench)) for words in (("JSON.SET", b"doc:%012d" % n, "$", text), ("SET", key(n), text)))
    with DIRECT[name](bench) as system, system.filled(commands):
        yield system


def memory_beside_strings(bench, kind):
    text = document(SMALL)
    own = bytes_per_key(bench, kind, lambda number: ("JSON.SET", key(number), "$", text))
    other = bytes_per_key(bench, kind, lambda number: ("SET", key(number), text))
    return {**own, "rss_ratio": own["rss_per_key"] / other["rss_per_key"]}

"""Random edits of JSON documents, beside a model of what they must do."""

import json
import random

from harness.keyspace import pipelined

NAMES = ["a", "b", "é", 'quote"d', "a b", ""]
SCALARS = [0, -7, 2**63 - 1, 2**64 - 1, 0.5, 1.0, True, False, None, "", "text", "\x00\n\\ 😀"]


def text_of(value):
    return json.dumps(value, separators=(",", ":"), ensure_ascii=False)


def draw_value(rng, names, depth=2):
    kind = rng.randrange(4 if depth else 1)
    if kind == 2:
        return [draw_value(rng, names, depth - 1) for _ in range(rng.randrange(4))]
    if kind == 3:
        return {name: draw_value(rng, names, depth - 1) for name in rng.sample(names, rng.randrange(4))}
    return rng.choice(SCALARS)


def places_in(parent, path):
    """Yields (path, parent, name or index) for all values below `parent`."""
    for step in list(parent) if isinstance(parent, dict) else range(len(parent)) if isinstance(parent, list) else ():
        own = f"{path}[{text_of(step)}]"
        yield own, parent, step
        yield from places_in(parent[step], own)


def merged(value, patch):
    if not isinstance(patch, dict):
        return patch
    result = dict(value) if isinstance(value, dict) else {}
    for name, part in patch.items():
        if part is None:
            result.pop(name, None)
        else:
            result[name] = merged(result.get(name), part)
    return result


class DocumentModel:
    """Each document counts its edits in several places, so an edit that is lost, repeated or half applied shows."""

    def __init__(self, count, large=0, seed=1, names=NAMES):
        self.rng, self.names = random.Random(seed), names
        pad = lambda number: "." * 200_000 * (number < large)
        self.documents = {f"doc:{number}": {"n": 0, "v": {}, "pad": pad(number), "tail": {"n": 0}} for number in range(count)}

    def creation(self):
        return "JSON.MSET", *(word for key, value in self.documents.items() for word in (key, "$", json.dumps(value)))

    def edits(self, count, scripts=True):
        """Commands, whose effect the model has from now on."""
        commands = []
        for _ in range(count):
            keys = self.rng.sample(list(self.documents), 2)
            own = [words for key in keys for words in (self.draw_edit(key), self.count_edit(key))]
            way = self.rng.randrange(8)
            if way == 0 and scripts:
                own = [("EVAL", "return redis.call(unpack(ARGV))", 1, words[1], *words) for words in own]
            commands += [("MULTI",), *own, ("EXEC",)] if way == 1 else own
        return commands

    def check(self, connection):
        [texts] = pipelined(connection, [("JSON.MGET", *self.documents, ".")])
        for (key, value), text in zip(self.documents.items(), texts, strict=True):
            assert text == text_of(value).encode(), f"{key}:\n{(text or b'').replace(b'..', b'')}\n{text_of({**value, 'pad': ''})}"

    def count_edit(self, key):
        document = self.documents[key]
        document["n"] += 1
        document["tail"]["n"] += 1
        return "JSON.NUMINCRBY", key, "$..n", 1

    def draw_edit(self, key):
        rng, document = self.rng, self.documents[key]
        path, parent, step = rng.choice([("$.v", document, "v"), *places_in(document["v"], "$.v")])
        old, new = parent[step], draw_value(rng, self.names)
        if rng.random() < 0.15 and parent is not document:
            del parent[step]
            return "JSON.DEL", key, path
        if isinstance(old, list) and rng.random() < 0.8:
            return self.edit_array(key, path, old, new)
        if isinstance(old, dict) and rng.random() < 0.8:
            name = rng.choice(self.names)
            if rng.random() < 0.5:
                old[name] = new
                return "JSON.SET", key, f"{path}[{json.dumps(name)}]", json.dumps(new)
            parent[step] = merged(old, {name: new})
            return "JSON.MERGE", key, path, json.dumps({name: new})
        if isinstance(old, bool) and rng.random() < 0.5:
            parent[step] = not old
            return "JSON.TOGGLE", key, path
        if isinstance(old, str) and rng.random() < 0.5:
            parent[step] += 'é"'
            return "JSON.STRAPPEND", key, path, json.dumps('é"')
        parent[step] = new
        return "JSON.SET", key, path, json.dumps(new, indent=1)

    def edit_array(self, key, path, array, new):
        index, kind = self.rng.randrange(len(array) + 1), self.rng.randrange(5)
        if kind == 0 and index < len(array):
            del array[index]
            return "JSON.ARRPOP", key, path, index
        if kind == 1:
            array[:] = array[1 : index + 1]
            return "JSON.ARRTRIM", key, path, 1, index
        array.insert(index, new)
        return ("JSON.ARRAPPEND", key, path, json.dumps(new)) if index == len(array) - 1 else ("JSON.ARRINSERT", key, path, index, json.dumps(new))

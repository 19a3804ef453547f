"""No accepted option is silently ignored: each one of the command table changes an outcome, or the manual says that it does not.

The examples are in option_effects.txt. An outcome is the replies, and all keys afterwards. The server's clock stands still."""

import contextlib
import re
from pathlib import Path

from clock import Clock
from harness import reference_tables as reference
from harness import workspace
from harness.keyspace import fields
from replies import is_error, parse, split
from script import parse_line
from servers import direct
from side import Side

_CHOICE = re.compile(r"\[([^\[\]]*\|[^\[\]]*)\]")
_OF_TRANSFERS = ("ARCHIVE", "LOAD")  # only ringhold-transfer sends them
_ALL_KEYS = b"""local all = redis.call('KEYS', '*') table.sort(all)
for i, key in ipairs(all) do all[i] = {key, redis.call('DUMP', key), redis.call('PTTL', key)} end return all"""


def check_options():
    """Returns how many there are."""
    parts = Path(__file__).with_suffix(".txt").read_text().split("\n## ")[1:]
    setup, examples, elsewhere = ([line for line in part.splitlines()[1:] if line] for part in parts)
    with contextlib.closing(Clock(workspace.new_folder("clock"))) as clock, direct(clock) as other:
        admin = Side("ringhold", lambda: other.connect("admin"))
        table = options_in(parse(admin.ask(b"COMMAND", b"DOCS")))
        trials = Trials(admin, other, setup)
        shown = {option for line in examples for option in trials.options_shown_by(line)}
    shown |= {option for line in elsewhere for option in options_tested_by(line)}
    listed = options_without_effect()
    faults = {
        "examples that show no effect": trials.faults,
        "options with neither an example nor a line in the manual": table - shown - listed,
        "the manual lists options that have an effect, or do not exist": listed - (table - shown),
    }
    assert not any(faults.values()), "\n".join(f"{title}: {one}" for title, found in faults.items() for one in sorted(found))
    return len(table)


def options_in(docs):
    """(command, word) for each word of COMMAND DOCS that may be left out or replaced."""

    def words(arguments, is_choice):
        for one in map(fields, arguments):
            is_free = is_choice or b"+optional" in one.get(b"flags", [])
            if is_free and one.get(b"token", b"...") != b"...":
                yield one[b"token"].decode()
            yield from words(one.get(b"arguments", []), is_free or one[b"type"] == b"oneof")

    found = set()
    for name, entry in fields(docs).items():
        if name.decode().upper() in _OF_TRANSFERS:
            continue
        found |= {(name.decode().upper().replace("|", " "), word) for word in words(fields(entry).get(b"arguments", []), False)}
        found |= options_in(fields(entry).get(b"subcommands", []))
    return found


def options_without_effect():
    text = reference.section_names(reference.COMPATIBILITY)["Options without effect"]
    rows = [[re.findall(r"`([^`]+)`", cell) for cell in line.split(" | ")[:2]] for line in text.splitlines() if line.startswith("| `")]
    return {(command, option) for commands, options in rows for command in commands for option in options}


def options_tested_by(line):
    command, options, path = line.split(": ")
    test = (workspace.ROOT / path).read_text().upper()
    return {(command, option) for option in options.split() if re.search(rf"\b{option}\b", test)}


class Trials:
    def __init__(self, admin, other, setup):
        self.admin, self.other, self.setup = admin, other, list(map(parse_line, setup))
        self.faults = []
        admin.ask(b"SET", b"k", b"dumped")
        self.values = {b"$VALUE": parse(admin.ask(b"DUMP", b"k"))}
        admin.ask(b"FUNCTION", b"LOAD", self.library(b"a", b"1"))
        self.values |= {b"$LIBRARIES": parse(admin.ask(b"FUNCTION", b"DUMP")), b"$A": self.library(b"a", b"2"), b"$B": self.library(b"b", b"3")}

    @staticmethod
    def library(name, result):
        return b"#!lua name=%b\nredis.register_function('%b', function() return %b end)" % (name, name, result)

    def options_shown_by(self, line):
        names, text = line.split(": ", 1)
        for name in names.split(", "):
            parts = _CHOICE.split(text.replace("@", name) if "@" in text else f"{name} {text}")
            usual = [part.split("|")[0] if at % 2 else part for at, part in enumerate(parts)]
            for at in range(1, len(parts), 2):
                choices = parts[at].split("|")
                scripts = ["".join([*usual[:at], choice, *usual[at + 1 :]]) for choice in choices]
                outcomes = list(map(self.outcome, scripts))
                if len(set(outcomes)) < len(outcomes) or self.outcome(scripts[0]) != outcomes[0]:
                    self.faults.append(f"{scripts}: two outcomes are equal, or the first cannot be repeated")
                words = [set(choice.split()) for choice in choices]
                yield from ((name, word) for word in set.union(*words) - set.intersection(*words))

    def outcome(self, script):
        if "CLIENT KILL" in script or "CLIENT LIST" in script:
            self.admin.ask(b"CLIENT", b"KILL", b"SKIPME", b"yes")
            self.other.close()
            self.other.ask(b"PING")
        commands = [[self.values.get(word, word) for word in parse_line(one)] for one in script.split(";")]
        self.admin.send([*self.setup, [b"ECHO", b"set up"], *commands, [b"EVAL", _ALL_KEYS, b"0"]])
        before, _, outcome = self.admin.receive().partition(b"$6\r\nset up\r\n")
        assert not any(map(is_error, split(before, len(self.setup)))), before
        # An option that is refused differs, too.
        if wrong := re.search(rb"^-(?!BUSYKEY|PRECONDITION|ERR Library .* already|ERR The XGROUP|WRONGPASS)[A-Z]+ .*", outcome, re.MULTILINE):
            self.faults.append(f"{script}: {wrong[0]}")
        return re.sub(rb"(\$\d+\r\n)?id=\d+ .*(lib-name=)", rb"\2", outcome)

"""Runs sequences of one type in one mode until something differs, and tells what as a script."""

import os
import re
from pathlib import Path

from replies import parse
from script import fixed_cases, format_script, golden_cases, parse_script
from sequences import sequence
from shrink import shrink
from versions import VERSIONS

SEED = 1
ROOT = Path(__file__).resolve().parents[2]
REPLAY = "tests/differential/run"


class Differs(AssertionError):
    """The text has the shrunk script."""


def compare_sequences(session, mode, of_type, commands, seed=SEED):
    """At least so many commands. Every second sequence is in RESP3."""
    number = 0
    limit = session.seen.commands + commands
    while session.seen.commands < limit:
        lines = sequence(seed, of_type, number, session.tagged, VERSIONS[session.release])
        check(session, lines, mode, f"{of_type}-{number}", f"seed {seed}, {of_type}, sequence {number}")
        number += 1


def compare_golden_scripts(session, mode):
    for title, lines in golden_cases(ROOT / "tests" / "golden" / "commands"):
        check(session, lines, mode, file_name(title), title)


def compare_fixed_scripts(session, mode, folder="scripts"):
    """Each in RESP2, then in RESP3."""
    for title, lines in fixed_cases(ROOT / "tests" / "differential" / folder):
        for resp in (b"2", b"3"):
            name = f"{title}, RESP{resp.decode()}"
            check(session, [[b"@resp", resp], *lines], mode, file_name(name), name)


def compare_several_clients(session, mode):
    """Each in RESP2, then in RESP3. They are not shrunk: without one of its lines, such a script waits for what never comes."""
    differences = []
    for title, lines in fixed_cases(ROOT / "tests" / "differential" / "several_clients"):
        for resp in (b"2", b"3"):
            script = [[b"@resp", resp], *lines]
            if (found := session.run(script)) is not None:
                path = saved(f"{mode}-{file_name(title)}.txt", script)
                differences.append(f"{title}, line {found.at + 1}: {found}\nreplay: {REPLAY} --modes {mode} --replay {path}")
                break
    if differences:
        raise Differs("\n".join(differences))


def file_name(title):
    return re.sub(r"[^\w.-]+", "-", title)


def replay(session, path):
    if (found := session.run(parse_script(path.read_text()))) is not None:
        raise Differs(str(found))


def check(session, lines, mode, name, title):
    if (found := session.run(lines)) is None:
        return
    whole = saved(f"{mode}-{name}.whole.txt", lines)
    short, again = shrink(lines, session.run)
    if again is None:
        raise Differs(f"{title}, differs once and not again: {found}\nthe whole script: {whole}")
    path = saved(f"{mode}-{name}.txt", short)
    script = format_script(short)
    replay_it = f"replay: {REPLAY} --release {session.release} --modes {mode} --replay {path} (before it was shrunk: {whole})"
    raise Differs(f"{title}, line {len(short)} of this script:\n{script}\n{again}\n{replay_it}")


def saved(name, lines):
    folder = Path(os.environ.get("RINGHOLD_TEST_BIN", ROOT / "build" / "bin")).parent / "differential"
    folder.mkdir(parents=True, exist_ok=True)
    path = folder / name
    path.write_text(format_script(lines))
    return os.path.relpath(path)


# Seconds of the machine's own, references that others count, the wording of help, and what has no other reply than an error.
# Exempt by docs/redis-compatibility.md: "HELP describes the subcommands in Ringhold's words."
_HELP_TEXTS = {"function|help", "object|help", "script|help", "xgroup|help", "xinfo|help"}
# Exempt by docs/redis-compatibility.md: "After COPY, Redis answers 1 for such an integer"
NOT_COMPARED = {"function|kill", "object|freq", "object|idletime", "object|refcount", "script|debug", "script|kill", *_HELP_TEXTS}


def store_commands(session):
    """The names of the commands on keys and values that both sides have, subcommands included."""
    ours, theirs = (names_of(side) for side in session.sides)
    return (ours & theirs) - NOT_COMPARED


def names_of(side):
    groups = {b"string", b"list", b"hash", b"set", b"sorted-set", b"sorted_set", b"bitmap", b"hyperloglog", b"geo", b"stream", b"generic", b"scripting"}
    docs = parse(side.ask(b"COMMAND", b"DOCS"))
    names = set()

    def add(documents):
        for name, document in zip(documents[::2], documents[1::2]):
            facts = dict(zip(document[::2], document[1::2]))
            if facts[b"group"] in groups:
                subcommands = facts.get(b"subcommands", [])
                names.update([] if subcommands else [name.decode()])
                add(subcommands)

    add(docs)
    return names

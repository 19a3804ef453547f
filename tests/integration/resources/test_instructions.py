"""The main path gets no longer unnoticed: instructions per command, beside those of instructions.json.

`PYTHONPATH=tests/integration /usr/bin/python3 tests/integration/resources/test_instructions.py --rewrite`, with RINGHOLD_TEST_BIN=FOLDER, counts them anew.
They hold for a whole build: an edited source leaves its batch, which can cost 3%. `rm build/whole-build` and `tests/run` undo that.
"""

import json
import re
import subprocess
import sys
from pathlib import Path

from harness import workspace
from harness.case import SANITIZED, Skip, case, expect_limit, note
from harness.cluster import Cluster, dataserver
from harness.instructions import VALGRIND, Counted, instructions_per_command

FIGURES = Path(__file__).with_name("instructions.json")
MORE_AT_MOST = 1.05
# Proxies and replicas also work while they are idle, which must remain a small share.
BATCHES_BESIDE_TIMERS = 1000
VALUE = "x" * 64
FILLED = [("SET", f"key:{number}", VALUE) for number in range(100)]
COMMANDS = {
    "GET": (lambda i: ("GET", f"key:{i % 100}"), FILLED),
    "SET": (lambda i: ("SET", f"key:{i % 100}", VALUE), FILLED),
    "INCR": (lambda i: ("INCR", f"counter:{i % 100}"), ()),
    "HSET": (lambda i: ("HSET", "hash", f"field:{i % 10}", i), ()),
    "LPUSH and LPOP": (lambda i: ("LPOP", "list") if i % 2 else ("LPUSH", "list", VALUE), ()),
    "MGET of 10": (lambda i: ("MGET", *(f"key:{(i + j) % 100}" for j in range(10))), FILLED),
}


def compiler():
    """Which one has made the program: others make other instructions."""
    comment = subprocess.run(["readelf", "-p", ".comment", workspace.DATASERVER], capture_output=True, text=True, timeout=60).stdout
    found = re.search(r"(GCC: .*|clang version \S+)", comment)
    return f"{found.group(1)}, {subprocess.run(['uname', '-m'], capture_output=True, text=True, timeout=60).stdout.strip()}" if found else "?"


def count_direct():
    counted = Counted(dataserver("counted", shard=False))
    server = counted.server.start()
    figures = {name: instructions_per_command(server, [counted], *command)[0] for name, command in COMMANDS.items()}
    server.stop()
    return figures


def count_proxied():
    """One link: under valgrind on a busy machine, ten handshakes at once all miss their time-out, again and again."""
    cluster = Cluster(1, "--threads", 1, "--conns", 1, "--deadline", "60s")
    counted = {"proxy": Counted(cluster.proxy), "data server": Counted(cluster["a"])}
    figures = {}
    with cluster:
        for name in ("GET", "SET"):
            numbers = instructions_per_command(cluster.proxy, counted.values(), *COMMANDS[name], batches=BATCHES_BESIDE_TIMERS)
            figures |= {f"{name} through a proxy: {process}": number for process, number in zip(counted, numbers)}
    return figures


def count_durable():
    """The leader has no followers: the number of messages to them would depend on their speed. Nor has it a proxy, whose
    handshakes can time out again and again on a busy machine."""
    counted = Counted(dataserver("alone", "--data-dir", workspace.new_folder("data"), shard=False))
    server = counted.server.start()
    [number] = instructions_per_command(server, [counted], *COMMANDS["SET"], batches=BATCHES_BESIDE_TIMERS)
    server.stop()
    return {"SET on a durable leader": number}


PATHS = {"direct": count_direct, "proxied": count_proxied, "durable": count_durable}


@case(timeout=300, variants=PATHS, alone=True)
def commands_take_no_more_instructions(count):
    known = json.loads(FIGURES.read_text())
    if VALGRIND is None:
        raise Skip("needs valgrind")
    if SANITIZED:
        raise Skip("figures under a sanitizer say nothing")
    if compiler() != known["compiler"]:
        raise Skip(f"instructions.json is of {known['compiler']}, this is {compiler()}")
    counted = count()
    note(", ".join(f"{name} {number}" for name, number in counted.items()))
    more = {name: number for name, number in counted.items() if number > known["instructions"][name] * MORE_AT_MOST}
    # Timers add instructions while a busy machine keeps a server waiting.
    expect_limit(not more, f"more than {known['instructions']}: {more}; if that is worth it, see the head of {Path(__file__).name}")


if __name__ == "__main__":
    if sys.argv[1:] != ["--rewrite"]:
        sys.exit(__doc__)
    try:
        counted = {name: number for count in PATHS.values() for name, number in count().items()}
        FIGURES.write_text(json.dumps({"compiler": compiler(), "instructions": counted}, indent=2) + "\n")
    finally:
        workspace.remove()

"""The doctest programs: build/bin/unit-* and build/bin/golden-*. Each of their test cases counts as one."""

import os
import xml.etree.ElementTree as xml
from concurrent.futures import ThreadPoolExecutor

from process import CORES, run

TIMEOUT_SECONDS = 300 * int(os.environ.get("RINGHOLD_TEST_SLOWDOWN", 1))  # see tests/unit/slowdown.h
# These start first, so that no core waits for one of them at the end.
LONGEST_PROGRAMS = ("unit-net", "unit-store", "unit-sim")
# The one that `tests/run sanitize` runs under ThreadSanitizer.
THREADED_PROGRAM = "unit-net"
# These repeat the code of shorter cases for statistics or for every bit, and take minutes under AddressSanitizer.
# `tests/run sanitize` leaves them out, and `tests/run all unit --preset asan-ubsan` has them.
LONG_WHEN_SANITIZED = (
    "log store: a crash after each event of a run",
    "log store: crash after crash*",
    "damage: every bit of *",
    "random histories of a correct key are accepted",
    "raft? random: *",
    "busy moves: a queue of large jobs moves",
    "entry table: short and long keys are ordered by their whole hash",
    "everything: each row of the command table is drawn*",
    "memory: bytes per key of *",
    "eviction: hit ratio *",
    "lists: deleting from the middle leaves no trail of small chunks",
    "score tree: whatever the order of insertion*",
    "edits: every table meets the quotas*",
    "effects: a log of the declared level *",
    "founding: acknowledged writes *",
    "one shard: pipelines on keys of several slots *",
    "one shard: a command whose reply is lost *",
    "all shards: a flush keeps its place *",
)
# `tests/run quick` leaves these to `tests/run slow`: each takes seconds of processor time, or waits as long for a real timer.
SLOW_CASES = (
    *LONG_WHEN_SANITIZED,
    "memory: no command takes more than *",
    "effects: a handler changes*",
    "pops: what is too much for one reply *",
    "SORT: patterns that lead to the same large value *",
    "reads: the same large value again and again *",
    "SORT: more elements than there may be *",
    "safe functions: the same answers and errors *",
    "string patterns: the same as Lua's own*",
    "busy moves: *",
    "listener: the handshakes of many clients *",
    "tls: certificates that are refused*",
    "regression: a close waits for as long as *",
    "regression: a stream that was high *",
    "stream: the peer's end waits until *",
    "tls: a resumed session does not outlive *",
    "watch: the directory may go and come back",
)
UNIT_FILTERS = {
    "quick": [f"--test-case-exclude={','.join(SLOW_CASES)}"],
    "slow": [f"--test-case={','.join(SLOW_CASES)}"],
    "sanitize": [f"--test-case-exclude={','.join(LONG_WHEN_SANITIZED)}"],
}


def run_unit(plan, report):
    run_programs(plan, report, "unit")


def run_golden(plan, report):
    if plan.includes(is_slow=False):
        run_programs(plan, report, "golden")


def parts(kind, plan):
    return [f"{kind}.{program.name.removeprefix(kind + '-')}.*" for program in sorted(plan.bin.glob(kind + "-*"))] or [f"{kind}.programs"]


def run_programs(plan, report, kind):
    is_for_threads = plan.length == "sanitize" and plan.preset == "tsan"
    programs = sorted(plan.bin.glob(THREADED_PROGRAM if is_for_threads else kind + "-*"))
    # A suite that lost its programs must not look like one that passed.
    if not programs:
        report.failed(f"{kind}.programs", 0, f"there is no {kind}-* program in {plan.bin}")
    wanted = [program for program in programs if report.wants_any_of(f"{kind}.{program.name.removeprefix(kind + '-')}.")]
    wanted.sort(key=lambda program: program.name not in LONGEST_PROGRAMS)
    with ThreadPoolExecutor(CORES + 1) as pool:  # some wait for real timers
        list(pool.map(lambda program: run_program(plan, report, program, kind), wanted))


def run_program(plan, report, program, kind):
    prefix = f"{kind}.{program.name.removeprefix(kind + '-')}"
    filters = UNIT_FILTERS.get(plan.length, []) if kind == "unit" else []
    outcome = run(
        [program, "--reporters=xml", "--duration=true", *filters],
        TIMEOUT_SECONDS * (4 if plan.sanitized else 1),
        cwd=plan.root,
        separate=True,
    )
    cases = parse_cases(outcome.output)
    for case in cases:
        name = f"{prefix}.{case.get('name')}"
        result = case.find("OverallResultsAsserts")
        seconds = float(result.get("duration", 0))
        if result.get("test_case_success") == "true":
            report.passed(name, seconds)
        else:
            report.failed(name, seconds, describe(case) + outcome.errors)
    # A crash, a sanitizer's finding or a time-out leaves the document unfinished, or the exit status unexplained.
    explained = any(case.find("OverallResultsAsserts").get("test_case_success") != "true" for case in cases)
    if (not cases and plan.length != "slow") or (not outcome.ok and not explained):
        last = f"after '{cases[-1].get('name')}'\n" if cases else ""
        report.broke(f"{prefix}.(program)", outcome.seconds, last + outcome.describe())


def parse_cases(document):
    """The test cases that the document tells the result of; it may break off anywhere, and other output may stand in it."""
    cases = []
    start = document.find("<?xml")
    parser = xml.XMLPullParser(("end",))
    try:
        parser.feed(document[start:] if start >= 0 else "")
        for _, element in parser.read_events():
            if element.tag == "TestCase" and element.find("OverallResultsAsserts") is not None:
                cases.append(element)
    except xml.ParseError:
        pass
    return cases


def describe(case):
    lines = []
    for element in case.iter():
        text = " ".join((element.text or "").split())
        if element.tag == "SubCase":
            lines.append(f"in subcase '{element.get('name')}'")
        elif element.tag == "Expression" and element.get("success") != "true":
            lines.append(f"{element.get('filename')}:{element.get('line')}: {element.get('type')} failed")
        elif element.tag == "Text" and text:
            lines.append((element.text or "").strip("\n"))
        elif element.tag in ("Original", "Expanded", "Info", "Exception") and text:
            lines.append(f"  {element.tag.lower()}: {text}")
        elif element.tag == "Message":
            lines.append(f"{element.get('filename')}:{element.get('line')}: {element.get('type')}")
    return "\n".join(lines) + "\n"

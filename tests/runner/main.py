"""Runs the suites that tests/run has built; see tests/run --help."""

import argparse
import os
import signal
import sys
import tempfile
import time
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

import canaries
import differential
import fuzz
import integration
import kubernetes
import native
import rehearsal
import rotation
import sim
import style
from report import Report, read_allowed_skips
from turns import Turn

# For each suite, the function that runs it and the one that lists its parts (see rotation.py).
SUITES = {
    "style": (style.run_suite, style.parts),
    "unit": (native.run_unit, partial(native.parts, "unit")),
    "golden": (native.run_golden, partial(native.parts, "golden")),
    "sim": (sim.run_suite, sim.parts),
    "fuzz": (fuzz.run_suite, fuzz.parts),
    "integration": (integration.run_suite, integration.parts),
    "differential": (differential.run_suite, differential.parts),
    "kubernetes": (kubernetes.run_suite, kubernetes.parts),
    "rehearsal": (rehearsal.run_suite, rehearsal.parts),
    "analyzer": (style.run_analyzer, style.analyzer_parts),
}
LENGTHS = ("quick", "slow", "standard", "all", "sanitize")
FIND_SEEDS_MINUTES = 10


@dataclass(frozen=True)
class Plan:
    root: Path  # the checkout
    build: Path  # the build tree of the preset
    preset: str
    length: str  # one of LENGTHS
    background: bool = False  # the suite runs beside another, which goes first
    scale: float = 1  # of the rehearsal
    turn: Turn = Turn()
    has_canaries: bool = True

    @property
    def full(self):
        return self.length == "all"

    def includes(self, is_slow):
        """The lengths quick and slow share out the cases of the length standard. Every other length has both kinds."""
        return self.length != ("quick" if is_slow else "slow")

    @property
    def bin(self):
        return self.build / "bin"

    @property
    def sanitized(self):
        return self.preset in ("asan-ubsan", "tsan")


def run_integration_and_sim(plan, report):
    """Integration cases leave a fifth of the processor idle while they wait, and no delay changes a simulator's result."""

    def simulate():
        with report.timing("sim, beside integration"):
            sim.run_suite(replace(plan, background=True), report)

    integration.run_suite(plan, report, meanwhile=simulate)


def run_suites(plan, report, names):
    suites = {name: run for name, (run, _) in SUITES.items() if name in names and report.wants_any_of(name + ".")}
    if {"sim", "integration"} <= suites.keys():
        del suites["sim"]
        suites["integration"] = run_integration_and_sim
    for name, run_suite in suites.items():
        with report.timing(name):
            run_suite(plan, report)


def run_for(plan, report, names, minutes):
    suites = {name: (parts(plan), partial(run, plan, report)) for name, (run, parts) in SUITES.items() if name in names}
    rotation.run_oldest_first(suites, report, plan.build / "last-run.json", minutes * 60)


def parse_arguments():
    parser = argparse.ArgumentParser()
    parser.add_argument("--length", choices=LENGTHS, required=True)
    parser.add_argument("--build", type=Path, required=True)
    parser.add_argument("--preset", required=True)
    parser.add_argument("--only", action="append", default=[])
    parser.add_argument("--minutes", type=float)
    parser.add_argument("--scale", type=float, default=1)
    parser.add_argument("--turn", type=Turn.parse, default=Turn())
    parser.add_argument("--no-canaries", action="store_true")
    parser.add_argument("--find-seeds", action="store_true")
    parser.add_argument("--allowed-skips", type=Path)
    parser.add_argument("--sums", type=Path)
    parser.add_argument("--took", nargs=2, action="append", default=[], metavar=("STEP", "SECONDS"))
    parser.add_argument("suites", nargs="+", choices=SUITES)
    return parser.parse_args()


def main():
    arguments = parse_arguments()
    plan = Plan(
        Path(__file__).resolve().parents[2],
        arguments.build.resolve(),
        arguments.preset,
        arguments.length,
        scale=arguments.scale,
        turn=arguments.turn,
        has_canaries=not arguments.no_canaries,
    )
    report = Report(
        arguments.only,
        allowed_skips=arguments.allowed_skips and read_allowed_skips(arguments.allowed_skips),
        label=f" [{plan.preset}]" if plan.sanitized else "",
    )
    report.sums.steps += [(step, float(seconds)) for step, seconds in arguments.took]
    preparation = sum(seconds for _, seconds in report.sums.steps)
    started = time.monotonic()
    # A sanitizer's finding ends the program; nothing else may hide it.
    os.environ.setdefault("UBSAN_OPTIONS", "print_stacktrace=1")
    # In test code, undefined behaviour is a trap. Looking for uses of a returned frame doubles the time, so only `all` does it.
    os.environ.setdefault("ASAN_OPTIONS", f"handle_sigill=1:detect_stack_use_after_return={int(arguments.length == 'all')}")
    os.environ.setdefault("TSAN_OPTIONS", "halt_on_error=1")
    # Asked to end, we end what we have started too.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    with tempfile.TemporaryDirectory(prefix="ringhold-test-shared-") as shared:
        os.environ["RINGHOLD_TEST_SHARED"] = shared  # what processes of tests need not make each for itself
        if arguments.find_seeds:
            canaries.find_seeds(plan, report, (arguments.minutes or FIND_SEEDS_MINUTES) * 60)
        elif arguments.minutes:
            run_for(plan, report, arguments.suites, arguments.minutes)
        else:
            run_suites(plan, report, arguments.suites)
    report.sums.steps.append(("all suites", time.monotonic() - started))
    report.sums.seconds = preparation + time.monotonic() - started
    report.save_times(plan.build / "times" / f"{plan.length}.tsv")
    if arguments.sums:
        report.sums.save(arguments.sums)
    else:
        report.sums.show()
    return report.sums.status


if __name__ == "__main__":
    sys.exit(main())

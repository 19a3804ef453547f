"""The known bugs that the simulator must find, and the search for their seeds (tests/sim/canaries.txt).

A seed counts for a bug only if it fails with that bug and passes without it."""

import contextlib
import re
import time
from dataclasses import dataclass

from process import CORES, run, run_side_by_side

# A change of the programs may move a bug a little: it must show at its recorded seed, or at one of so many after it.
SEEDS_AFTER = 20
# The search tries the seeds from 1 to this one, so many in each process.
SEARCHED_SEEDS = 2000
SEEDS_AT_ONCE = 10
NO_SEED = 0
TIMEOUT_SECONDS = 900
HINT = "`tests/run --find-seeds` looks for another seed"


@dataclass(frozen=True)
class Canary:
    bug: str
    seed: int
    scenario: str

    @property
    def case(self):
        return f"sim.canary.{self.bug}"


def list_path(plan):
    return plan.root / "tests" / "sim" / "canaries.txt"


def recorded(plan):
    rows = (line.split("#")[0].split() for line in list_path(plan).read_text().splitlines())
    return [Canary(words[0], int(words[1]), words[2]) for words in rows if words]


def record_seed(plan, bug, seed):
    path = list_path(plan)
    path.write_text(re.sub(rf"^({re.escape(bug)}\s+)\d+", rf"\g<1>{seed}", path.read_text(), flags=re.MULTILINE))


def program(plan):
    return plan.bin / "ringhold-sim-broken"


def with_bug(plan, canary, first, last):
    return [program(plan), "--scenario", canary.scenario, "--break", canary.bug, "--seeds", f"{first}..{last}"]


def without_bug(plan, scenario, seed):
    return [program(plan), "--scenario", scenario, "--seeds", f"{seed}..{seed}"]


def simulate(plan, commands):
    return run_side_by_side(commands, TIMEOUT_SECONDS, cwd=plan.root, background=plan.background)


def failed_seed(outcome):
    """The seed at which the simulator reported a failure, or None."""
    found = re.search(r"^seed (\d+): FAILED", outcome.output, re.MULTILINE)
    return int(found.group(1)) if found and outcome.status == 1 and not outcome.timed_out else None


def wanted_canaries(plan, report):
    """Also checks that canaries.txt has exactly the bugs that the program knows."""
    if not program(plan).exists():
        report.broke("sim.canary.list", 0, f"{program(plan)} was not built")
        return []
    listed = run([program(plan), "--break", "list"], timeout=30, cwd=plan.root)
    bugs = {line.split()[0] for line in listed.output.splitlines() if line.strip()}
    canaries = recorded(plan)
    differing = sorted(bugs ^ {canary.bug for canary in canaries})
    if not listed.ok or not bugs:
        report.broke("sim.canary.list", listed.seconds, listed.describe())
    elif differing:
        report.failed("sim.canary.list", listed.seconds, f"only one of known_bugs.h and canaries.txt has {differing}")
    return [canary for canary in canaries if canary.bug in bugs and report.wants(canary.case)]


def judge(plan, canaries, seeds_after):
    """Yields each canary, the seconds that it took, and why it does not count (None: it counts)."""
    yield from ((canary, 0, "it has no seed yet") for canary in canaries if canary.seed == NO_SEED)
    seeded = [canary for canary in canaries if canary.seed != NO_SEED]
    outcomes = list(simulate(plan, [with_bug(plan, canary, canary.seed, canary.seed + seeds_after) for canary in seeded]))
    runs = [(canary.scenario, failed_seed(outcome)) for canary, outcome in zip(seeded, outcomes)]
    distinct = sorted({one for one in runs if one[1] is not None})
    controls = dict(zip(distinct, simulate(plan, [without_bug(plan, *one) for one in distinct])))
    for canary, outcome, one in zip(seeded, outcomes, runs):
        if one not in controls:
            yield canary, outcome.seconds, f"the simulator did not find this bug: it {outcome.describe()}"
        elif not controls[one].ok:
            yield canary, outcome.seconds, f"seed {one[1]} also fails without this bug: it {controls[one].describe()}"
        else:
            yield canary, outcome.seconds, None


def parts(plan):
    return ["sim.canary.list", *(canary.case for canary in recorded(plan))]


def run_cases(plan, report):
    for canary, seconds, problem in judge(plan, wanted_canaries(plan, report), SEEDS_AFTER):
        if problem is None:
            report.passed(canary.case, seconds)
        else:
            report.failed(canary.case, seconds, f"{problem.rstrip()}\n{HINT}")


def find_seeds(plan, report, seconds):
    """Gives each canary whose seed does not count the least seed that does, and writes it into canaries.txt at once."""
    started = time.monotonic()
    lost = []
    for canary, took, problem in judge(plan, wanted_canaries(plan, report), seeds_after=0):
        if problem is None:
            report.passed(canary.case, took)
        else:
            lost.append(canary)
    first = 1
    # All lost canaries advance together, so that one that cannot be found does not use up the time of the others.
    while lost and first <= SEARCHED_SEEDS and time.monotonic() < started + seconds:
        end = min(SEARCHED_SEEDS + 1, first + SEEDS_AT_ONCE * max(1, 4 * CORES // len(lost)))
        for canary, seed in search(plan, report, lost, range(first, end, SEEDS_AT_ONCE), started + seconds):
            record_seed(plan, canary.bug, seed)
            report.passed(canary.case, time.monotonic() - started, [f"has the seed {seed} now"])
            lost.remove(canary)
        first = end
    for canary in lost:
        report.failed(canary.case, time.monotonic() - started, f"no seed found; the search ended before seed {first} of {canary.scenario}")


def search(plan, report, canaries, firsts, deadline):
    """Yields each canary that one of the ranges beginning at `firsts` finds, with its seed."""
    missing = set(canaries)
    ranges = [(canary, first) for first in firsts for canary in canaries]
    commands = [with_bug(plan, canary, first, first + SEEDS_AT_ONCE - 1) for canary, first in ranges]
    with contextlib.closing(simulate(plan, commands)) as outcomes:
        for (canary, _), outcome in zip(ranges, outcomes):
            seed = failed_seed(outcome)
            if seed is not None and canary in missing and passes(plan, report, canary.scenario, seed):
                missing.remove(canary)
                yield canary, seed
            if not missing or time.monotonic() >= deadline:
                return


def passes(plan, report, scenario, seed):
    """Whether the seed passes without any bug. If it does not, the search has met a real one, and reports it once."""
    name = f"sim.{scenario}.{seed}"
    if name + report.label in report.sums.failures:
        return False
    outcome = run(without_bug(plan, scenario, seed), TIMEOUT_SECONDS, cwd=plan.root)
    if not outcome.ok:
        report.broke(name, outcome.seconds, f"this seed fails without any known bug: it {outcome.describe()}")
    return outcome.ok

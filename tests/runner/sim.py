"""The simulator: ranges of seeds, the same trace on every run of a seed, and the known bugs that it must find."""

from process import run, run_side_by_side

SEEDS_PER_CASE = 100
QUICK_CASES = 4
FULL_CASES = 50
# Proxies and replicas: a seed takes three times as long.
REPLICAS_QUICK_CASES = 1
REPLICAS_FULL_CASES = 15
# Clients at the replicas themselves, replicas that come and go while their shard is in trouble, and shards that are founded by
# hand: three times as long again.
HASTY_SEEDS_PER_CASE = 40
HASTY_QUICK_CASES = 1
HASTY_FULL_CASES = 8
# Clients of several databases, in line and subscribed: a seed takes 0.4 s.
APPLICATIONS_SEEDS_PER_CASE = 25
APPLICATIONS_FULL_CASES = 12
# The replicas of a shard by themselves: a seed takes a tenth of the time.
RAFT_SEEDS_PER_CASE = 500
RAFT_QUICK_CASES = 3
RAFT_FULL_CASES = 50
# A known bug must show itself at its recorded seed or one of so many behind it; at full length, within so many from 1 on, which
# the recorded seed usually proves without a search.
CANARY_SEEDS_BEHIND = 20
CANARY_SEEDS = 2000
REPLAYED_SEEDS = (1, 7, 42)
# Edits of large clusters: a few seconds, and a few minutes with 6 GB of memory.
LARGE_QUICK_SHARDS = 20
LARGE_FULL_SHARDS = 1000


def run_suite(plan, report):
    program = plan.bin / "ringhold-sim"
    broken = plan.bin / "ringhold-sim-broken"
    for needed in (program, broken):
        if not needed.exists():
            report.failed(f"sim.{needed.name}", 0, f"{needed} was not built")
            return
    run_ranges(plan, report, program)
    run_replays(plan, report, program)
    if plan.full:
        run_large(plan, report, program)
    run_canaries(plan, report, broken)


def simulate(plan, commands, timeout):
    return run_side_by_side(commands, timeout, cwd=plan.root, background=plan.background)


def run_ranges(plan, report, program):
    """All scenarios in one pool, the slowest first, so that no core waits at the end of each."""
    hasty = (HASTY_FULL_CASES if plan.full else HASTY_QUICK_CASES, HASTY_SEEDS_PER_CASE)
    plain = (FULL_CASES if plan.full else QUICK_CASES, SEEDS_PER_CASE)
    scenarios = {  # name -> (cases, seeds in each)
        "replicas": (REPLICAS_FULL_CASES if plan.full else REPLICAS_QUICK_CASES, SEEDS_PER_CASE),
        "cluster": plain,
        **dict.fromkeys(("upgrades", "clocks", "edits", "resize", "direct", "founding"), hasty),
        "applications": (APPLICATIONS_FULL_CASES if plan.full else 1, APPLICATIONS_SEEDS_PER_CASE),
        "raft": (RAFT_FULL_CASES if plan.full else RAFT_QUICK_CASES, RAFT_SEEDS_PER_CASE),
        "store": plain,
    }
    ranges = {}  # name -> command
    for scenario, (cases, seeds) in scenarios.items():
        for first in range(1, cases * seeds + 1, seeds):
            last = first + seeds - 1
            if report.wants(name := f"sim.{scenario}.{first}-{last}"):
                ranges[name] = [program, "--scenario", scenario, "--seeds", f"{first}..{last}"]
    for name, outcome in zip(ranges, simulate(plan, list(ranges.values()), timeout=600)):
        if outcome.ok:
            report.passed(name, outcome.seconds)
        else:
            report.failed(name, outcome.seconds, outcome.describe())


def large_command(program, shards):
    return [program, "--scenario", "large", "--shards", str(shards), "--seed", "1"]


def run_large(plan, report, program):
    name = f"sim.large.{LARGE_FULL_SHARDS}"
    if not report.wants(name):
        return
    (outcome,) = simulate(plan, [large_command(program, LARGE_FULL_SHARDS)], timeout=900)
    if outcome.ok:
        report.passed(name, outcome.seconds)
    else:
        report.failed(name, outcome.seconds, outcome.describe())


def run_replays(plan, report, program):
    replays = {f"sim.replay.{seed}": [program, "--seed", str(seed)] for seed in REPLAYED_SEEDS}
    replays["sim.replay.large"] = large_command(program, LARGE_QUICK_SHARDS)
    replays = {name: command for name, command in replays.items() if report.wants(name)}
    outcomes = simulate(plan, [command for command in replays.values() for _ in range(2)], timeout=240)
    for name in replays:
        first, second = next(outcomes), next(outcomes)
        seconds = first.seconds + second.seconds
        if not first.ok or trace_hash(first.output) is None:
            report.failed(name, seconds, first.describe())
        elif trace_hash(first.output) != trace_hash(second.output):
            report.failed(name, seconds, f"two runs of one seed differ:\n{first.output}\n{second.output}")
        else:
            report.passed(name, seconds)


def trace_hash(output):
    """The word after "trace" (as in "trace=1f3a…" or "trace hash 1f3a…") of the last line that has one; None without."""
    for line in reversed(output.splitlines()):
        words = line.replace("=", " ").replace(":", " ").split()
        for index, word in enumerate(words[:-1]):
            if word == "trace":
                return words[index + 2] if words[index + 1] == "hash" else words[index + 1]
    return None


def recorded_canaries(plan):
    """Of each known bug, a seed that finds it and the scenario in which it does."""
    recorded = {}
    for line in (plan.root / "tests" / "sim" / "canaries.txt").read_text().splitlines():
        words = line.split("#")[0].split()
        if words:
            recorded[words[0]] = (int(words[1]), words[2])
    return recorded


def run_canaries(plan, report, broken):
    listed = run([broken, "--break", "list"], timeout=30, cwd=plan.root)
    names = [line.split()[0] for line in listed.output.splitlines() if line.strip()]
    recorded = recorded_canaries(plan)
    if not listed.ok or not names or sorted(names) != sorted(recorded):
        report.failed("sim.canary.list", listed.seconds, f"canaries.txt has {sorted(recorded)}\n{listed.describe()}")

    def search(bugs, seeds_of):
        commands = [[broken, "--scenario", recorded[bug][1], "--break", bug, "--seeds", seeds_of(recorded[bug][0])] for bug in bugs]
        return dict(zip(bugs, simulate(plan, commands, timeout=900)))

    def is_found(outcome):
        return outcome.status == 1 and not outcome.timed_out

    wanted = [bug for bug in names if bug in recorded and report.wants(f"sim.canary.{bug}")]
    if plan.full:
        outcomes = search([bug for bug in wanted if recorded[bug][0] <= CANARY_SEEDS], lambda seed: f"{seed}..{seed}")
        outcomes |= search([bug for bug in wanted if bug not in outcomes or not is_found(outcomes[bug])], lambda _: f"1..{CANARY_SEEDS}")
    else:
        outcomes = search(wanted, lambda seed: f"{seed}..{seed + CANARY_SEEDS_BEHIND}")
    for bug, outcome in outcomes.items():
        if is_found(outcome):
            report.passed(f"sim.canary.{bug}", outcome.seconds)
        else:
            report.failed(f"sim.canary.{bug}", outcome.seconds, f"the simulator did not find this bug: it {outcome.describe()}")

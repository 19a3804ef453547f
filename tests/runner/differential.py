"""Random commands to a real Redis and to Ringhold, whose replies must be the same: the cases of tests/differential."""

import contextlib
from concurrent.futures import ThreadPoolExecutor

from integration import Lane

# Every case has one of them in its name.
MODES = ("direct", "proxy")


def parts(_plan):
    return [f"differential.*{mode}*" for mode in MODES]


def run_suite(plan, report):
    """The modes side by side: each is one long conversation, in which one speaks while the other listens."""
    path = plan.root / "tests" / "differential" / "cases.py"
    shares = [report.only] if report.only else [[part] for part in parts(plan)]
    with ThreadPoolExecutor(len(shares)) as pool, contextlib.ExitStack() as stack:
        lanes = [stack.enter_context(Lane(plan, number, len(shares))) for number in range(len(shares))]
        list(pool.map(lambda lane, patterns: lane.run_file(report, path, "differential.", patterns), lanes, shares))

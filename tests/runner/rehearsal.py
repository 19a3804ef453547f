"""tests/rehearsal, as one case. It measures waits, so nothing runs beside it."""

import sys

from process import run

NAME = "rehearsal.real_size"
SECONDS_MAX = 3600


def parts(_plan):
    return ["rehearsal.*"]


def run_suite(plan, report):
    if not report.wants(NAME):
        return
    if plan.sanitized:
        report.skipped(NAME, "its limits of time do not hold under a sanitizer")
        return
    folder = plan.build / "rehearsal"
    command = [sys.executable, plan.root / "tests" / "rehearsal" / "run", "--bin", plan.bin, "--folder", folder, "--scale", str(plan.scale)]
    try:
        outcome = run(command, SECONDS_MAX * max(plan.scale, 1), cwd=plan.root)
    finally:
        # The servers of cluster/up have sessions of their own, and would outlive a rehearsal that is killed.
        for servers in folder.glob("*/servers.json"):
            run([plan.root / "cluster" / "down", "--wipe"], 300, env={"RINGHOLD_CLUSTER_DIR": str(servers.parent)})
    if outcome.ok:
        report.passed(NAME, outcome.seconds, outcome.output.splitlines())
    else:
        report.failed(NAME, outcome.seconds, outcome.describe())

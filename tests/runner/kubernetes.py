"""The Helm chart with running pods: the cases of tests/kubernetes, one after the other in one cluster."""

from integration import Lane


def parts(_plan):
    return ["kubernetes.*"]


def run_suite(plan, report):
    """A case leaves the cluster as the next one finds it, so none gets a second try."""
    with Lane(plan) as lane:
        lane.run_file(report, plan.root / "tests" / "kubernetes" / "cases.py", "kubernetes.", report.only)

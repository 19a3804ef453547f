"""The Helm chart with running pods: the cases of tests/kubernetes, one after the other in one cluster."""

from integration import run_file


def parts(_plan):
    return ["kubernetes.*"]


class NoSecondTry:
    """A case leaves the cluster as the next one finds it, so it cannot be repeated alone."""

    def __init__(self, report):
        self.only, self.passed, self.skipped = report.only, report.passed, report.skipped
        self.failed, self.broke, self.missed_limit = report.failed, report.broke, report.failed


def run_suite(plan, report):
    run_file(plan, NoSecondTry(report), plan.root / "tests" / "kubernetes" / "cases.py", "kubernetes.", "among-others")

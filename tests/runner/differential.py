"""Random commands to a real Redis and to Ringhold, whose replies must be the same: the cases of tests/differential."""

from concurrent.futures import ThreadPoolExecutor

from integration import run_file

# Every case has one of them in its name.
MODES = ("direct", "proxy")


def parts(_plan):
    return [f"differential.*{mode}*" for mode in MODES]


def run_suite(plan, report):
    """The modes side by side: each is one long conversation, in which one speaks while the other listens."""
    path = plan.root / "tests" / "differential" / "cases.py"

    def run_mode(number):
        only = [parts(plan)[number]]
        run_file(plan, report, path, "differential.", "among-others", f"{number}/{len(MODES)}", only=only)

    if report.only:
        run_file(plan, report, path, "differential.", "among-others")
        return
    with ThreadPoolExecutor(len(MODES)) as pool:
        list(pool.map(run_mode, range(len(MODES))))

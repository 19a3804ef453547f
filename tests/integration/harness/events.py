"""The pytest plugin through which tests/runner/integration.py chooses cases and learns their results, as lines of JSON."""

import faulthandler
import fnmatch
import functools
import json
import os

import pytest

# If its time limit does not end a case, the process ends after this much more, and prints the stack of each thread.
GRACE_SECONDS = 45
# For importing a file, and for removing its folder, which may hold several installations of Debian.
BETWEEN_CASES_SECONDS = 300


def tell(channel, **event):
    print(json.dumps(event), file=channel, flush=True)


class Events:
    def __init__(self, channel, prefix, patterns, alone):
        self.tell = functools.partial(tell, channel)
        self.prefix, self.patterns, self.alone = prefix, patterns or ["*"], alone
        self.errors = os.dup(2)  # pytest redirects the original
        self.end_process_after(BETWEEN_CASES_SECONDS)

    def name_of(self, item):
        """pytest's FUNCTION[VARIANT] is FUNCTION.VARIANT here."""
        return self.prefix + item.name.replace("[", ".", 1).removesuffix("]")

    def pytest_collectreport(self, report):
        if report.skipped:
            self.tell(event="fail", name=self.prefix + "(file)", seconds=0, output=f"only a case may be skipped, not a file: {report.longrepr[2]}")

    @pytest.hookimpl(trylast=True)  # after -m has chosen the quick or the slow cases
    def pytest_collection_modifyitems(self, items):
        wanted = [item for item in items if any(fnmatch.fnmatchcase(self.name_of(item), pattern) for pattern in self.patterns)]
        items[:] = [item for item in wanted if bool(item.get_closest_marker("alone")) == self.alone]
        if len(items) < len(wanted) and not self.alone:
            self.tell(event="has-alone-cases")

    @pytest.hookimpl(hookwrapper=True)
    def pytest_runtest_protocol(self, item):
        self.name, self.reports = self.name_of(item), []
        self.tell(event="start", name=self.name)
        self.end_process_after(item.get_closest_marker("timeout").args[0] + GRACE_SECONDS)
        yield
        self.end_process_after(BETWEEN_CASES_SECONDS)

    def pytest_runtest_logreport(self, report):
        self.reports.append(report)

    def pytest_runtest_logfinish(self):
        """Makes one result of the reports on setup, call and teardown."""
        if failed := [report for report in self.reports if report.failed]:
            output = [text for report in failed for text in (report.longreprtext, *(f"--- {title}\n{text}" for title, text in report.sections))]
            result = {"event": "missed" if all(report.only_missed_limit for report in failed) else "fail", "output": "\n".join(output)}
        elif skipped := [report for report in self.reports if report.skipped]:
            reason = skipped[0].wasxfail if hasattr(skipped[0], "wasxfail") else skipped[0].longrepr[2]
            result = {"event": "skip", "reason": reason.removeprefix("Skipped: ")}
        else:
            result = {"event": "pass", "notes": self.reports[-1].notes}
        self.tell(name=self.name, seconds=sum(report.duration for report in self.reports), **result)

    def end_process_after(self, seconds):
        faulthandler.dump_traceback_later(seconds, file=self.errors, exit=True)

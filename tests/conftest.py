"""The rules that hold for every Python case, under tests/run and under plain pytest."""

import resource
import ssl
import traceback
from pathlib import Path

import pytest

# Without this, only the assertions in the files of cases would show their values. It must come before the imports.
pytest.register_assert_rewrite("harness", *(path.stem for suite in ("differential", "kubernetes") for path in Path(__file__).with_name(suite).glob("*.py")))

from harness import case, processes, workspace  # noqa: E402


def pytest_sessionstart():
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    # redis-py reads the system's authorities for each connection, which takes longer than the handshake.
    ssl.SSLContext.load_default_certs = lambda *_: None


def pytest_itemcollected(item):
    if not item.get_closest_marker("timeout"):
        item.add_marker(case.time_limit(case.QUICK_TIMEOUT))


def pytest_runtest_setup(item):
    case.begin(is_quick=not item.get_closest_marker("slow"))


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    """Adds the servers' logs to a failure, ends the servers that the case has left, and fails it if a server has crashed."""
    report = (yield).get_result()
    report.notes, report.only_missed_limit = list(case.NOTES), False
    if report.when != "call" and report.passed:
        return
    if report.failed:
        report.only_missed_limit = call.excinfo is not None and is_missed_limit(call.excinfo.value) and not processes.any_has_failed()
        sections = {"variables": call.excinfo and variables(call.excinfo, item.path), "notes": "\n".join(case.NOTES), "servers": processes.recent_logs()}
        report.sections += [(title, text) for title, text in sections.items() if text]
    processes.end_all()
    if crashes := processes.take_crashes():
        report.longrepr = "\n".join([*crashes, report.longreprtext])
        report.outcome, report.only_missed_limit = "failed", False


def variables(failure, path):
    """Those of the innermost function of the case's file. --showlocals would bury them under those of the libraries."""
    frames = [frame for frame, _ in traceback.walk_tb(failure.tb) if frame.f_code.co_filename == str(path)]
    return "\n".join(f"{name} = {repr(value)[:300]}" for frame in frames[-1:] for name, value in frame.f_locals.items() if name.isidentifier())


def is_missed_limit(error):
    """False also where the limit was missed while cleaning up after another failure."""
    while isinstance(error, case.MissedLimit):
        error = error.__context__
    return error is None


def pytest_sessionfinish():
    processes.end_all()
    workspace.remove()

"""A lane of tests/runner/integration.py: reads one job per line, and runs pytest on the job's file in a process of its own.

That process is forked from this one, because importing pytest for each file would make `tests/run` a tenth slower."""

import contextlib
import json
import multiprocessing
import os
import signal
import sys
import tempfile

import pytest
import redis  # noqa: F401: nearly every file needs it

from harness.events import Events, tell


def run_pytest(printed, arguments, choice):
    os.setsid()
    channel = os.fdopen(os.dup(1), "w")
    for descriptor in (1, 2):
        os.dup2(printed.fileno(), descriptor)
    # The plugin faulthandler would cancel the watchdog of Events.
    status = pytest.main(["-q", "-p", "pytest_timeout", "-p", "no:faulthandler", *arguments], plugins=[Events(channel, **choice)])
    # Failed cases have been reported. The status tells of other trouble, such as a file that cannot be imported.
    sys.exit(0 if status in (pytest.ExitCode.TESTS_FAILED, pytest.ExitCode.NO_TESTS_COLLECTED) else int(status))


def kill_all_of(process):
    process.kill()
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)


def run_job(job):
    with tempfile.TemporaryFile("a+", errors="replace") as printed:
        process = multiprocessing.get_context("fork").Process(target=run_pytest, args=[printed], kwargs=job)
        process.start()
        # The handler raises no exception, since Python ignores one that is raised inside a finalizer.
        signal.signal(signal.SIGTERM, lambda *_: (kill_all_of(process), os._exit(1)))
        process.join()
        kill_all_of(process)
        signal.signal(signal.SIGTERM, signal.SIG_DFL)
        printed.seek(0)
        tell(sys.stdout, event="exit", status=process.exitcode, output=printed.read())


if __name__ == "__main__":
    for line in sys.stdin:
        run_job(json.loads(line))

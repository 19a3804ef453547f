"""Real processes, real TLS, stock clients: each test_*.py under tests/integration runs in a pytest process of its own, since cases
enter namespaces and the harness keeps state. tests/differential and tests/kubernetes run in the same way."""

import contextlib
import glob
import json
import os
import queue
import sys
from concurrent.futures import ThreadPoolExecutor
from subprocess import PIPE, Popen

import turns
from process import CORES

# Most cases wait for something most of the time, and quick ones bring little load.
FILES_PER_CORE = 1.5
QUICK_FILES_PER_CORE = 2
# The lanes share 18,000 ports, and the 128 inotify instances that Linux gives a user by default; each server needs one.
LANES_MAX = 8
# These start first, so that no core waits for one of them at the end.
LONGEST_FILES = ("applications", "dashboard", "hostile", "resize", "debian_packages", "replicas_members", "waiting", "streams")
# `tests/run sanitize` runs these under ThreadSanitizer: they use a proxy's threads, and those that write files.
THREADED_FILES = ("pipelines", "reload", "shutdown", "backup", "metrics_figures", "replicas", "tracking")
# pytest's marks of the cases that a length has. The other lengths have all.
MARKS = {"quick": "not slow", "slow": "slow"}


def files_of(plan):
    """The prefix of the cases' names, by file."""
    paths = {}
    for path in (plan.root / "tests" / "integration").rglob("test_*.py"):
        if (other := paths.setdefault(path.stem.removeprefix("test_"), path)) != path:
            sys.exit(f"tests/run: the cases of {path} and {other} would have the same names; rename one of the files")
    names = THREADED_FILES if plan.length == "sanitize" else paths
    return {paths[name]: f"integration.{name}." for name in sorted(names, key=lambda name: (name not in LONGEST_FILES, name))}


def parts(plan):
    return [prefix + "*" for prefix in files_of(plan).values()]


def run_suite(plan, report, meanwhile=lambda: None):
    files = {path: prefix for path, prefix in files_of(plan).items() if report.wants_any_of(prefix)}
    patterns = turns.patterns_of(plan, report, files)
    run_files(plan, report, {path: prefix for path, prefix in files.items() if path in patterns}, patterns, meanwhile)


class FirstTry:
    """Holds back the cases that only failed an `expect_limit`: other cases may have taken their time, and the kernel's own
    work, such as reclaiming memory after a build, counts as the time of the server that is measured. They get a second try, alone.
    Every other failure is reported at once."""

    def __init__(self, report):
        self.report = report
        self.passed, self.skipped, self.failed, self.broke = report.passed, report.skipped, report.failed, report.broke
        self.names = []

    def missed_limit(self, name, seconds, output):
        self.report.tries_again(name, seconds, output)
        self.names.append(glob.escape(name))


def run_files(plan, report, files, patterns, meanwhile):
    """Side by side, each in the next lane that is free, and beside `meanwhile()`. Cases that measure, and second tries, run by
    themselves when all that has ended."""
    first_tries = {path: FirstTry(report) for path in files}
    files_per_core = QUICK_FILES_PER_CORE if plan.length == "quick" else FILES_PER_CORE
    count = min(1 if plan.sanitized else round(files_per_core * CORES), LANES_MAX, len(files))
    free = queue.SimpleQueue()

    def run_in_a_lane(path):
        lane = free.get()
        try:
            return lane.run_file(first_tries[path], path, files[path], patterns[path])
        finally:
            free.put(lane)

    # The lanes end first, so that an interrupted run does not wait for its files.
    with ThreadPoolExecutor(max(count, 1)) as pool, contextlib.ExitStack() as lanes:
        for number in range(count):
            free.put(lanes.enter_context(Lane(plan, number, count)))
        lanes.callback(pool.shutdown, wait=False, cancel_futures=True)
        ends = pool.map(run_in_a_lane, files)
        meanwhile()
        has_alone_cases = dict(zip(files, ends))
    with Lane(plan) as lane:
        for path, prefix in files.items():
            tries = {False: first_tries[path], True: FirstTry(report)}
            if has_alone_cases[path]:
                lane.run_file(tries[True], path, prefix, patterns[path], alone=True)
            for alone, first in tries.items():
                if first.names:
                    lane.run_file(report, path, prefix, first.names, alone)


class Lane:
    """A process of harness/lane.py, which runs one file at a time, with its own share of the ports."""

    def __init__(self, plan, number=0, count=1):
        self.marks = MARKS.get(plan.length, "")
        environment = {
            **os.environ,
            "RINGHOLD_TEST_LANE": f"{number}/{count}",
            "RINGHOLD_TEST_BIN": str(plan.bin),
            "RINGHOLD_TEST_FULL": "1" if plan.full else "",
            "RINGHOLD_TEST_SANITIZED": "1" if plan.sanitized else "",
            "LSAN_OPTIONS": f"print_suppressions=0:suppressions={plan.root / 'tests' / 'runner' / 'leaks-of-others.txt'}",
            "PYTEST_ADDOPTS": "",
            "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1",
            "PYTHONPATH": str(plan.root / "tests" / "integration"),
            "PYTHONNOUSERSITE": "1",
            # Each file's process would compile the harness again.
            "PYTHONPYCACHEPREFIX": os.environ.get("PYTHONPYCACHEPREFIX", str(plan.build / "pycache")),
            "PYTHONDONTWRITEBYTECODE": "",
        }
        command = [sys.executable, "-m", "harness.lane"]
        self.process = Popen(command, cwd=plan.root, env=environment, stdin=PIPE, stdout=PIPE, text=True, start_new_session=True)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.terminate()  # it kills the running file's processes
        self.process.wait()

    def run_file(self, report, path, prefix, patterns, alone=False):
        """Runs either the `alone` cases that match `patterns`, or the others. Returns whether it has left out any `alone` case."""
        job = {"arguments": [str(path), "-m", self.marks], "choice": {"prefix": prefix, "patterns": patterns, "alone": alone}}
        print(json.dumps(job), file=self.process.stdin, flush=True)
        running, has_alone_cases = None, False
        for event in map(json.loads, self.process.stdout):
            if event["event"] == "exit":
                if running or event["status"] != 0:
                    report.broke(running or prefix + "(file)", 0, f"its process ended with status {event['status']}\n{event['output']}")
                return has_alone_cases
            running = event["name"] if event["event"] == "start" else None
            has_alone_cases |= event["event"] == "has-alone-cases"
            record(report, event)
        raise RuntimeError(f"the lane of {path} has ended with status {self.process.wait()}")


def record(report, event):
    if event["event"] == "pass":
        report.passed(event["name"], event["seconds"], event["notes"])
    elif event["event"] == "skip":
        report.skipped(event["name"], event["reason"])
    elif event["event"] == "missed":
        report.missed_limit(event["name"], event["seconds"], event["output"])
    elif event["event"] == "fail":
        report.failed(event["name"], event["seconds"], event["output"])

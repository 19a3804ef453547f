"""Real processes, real TLS, stock clients: each tests/integration/test_*.py runs in a process of its own, which reports its
cases one by one as lines of JSON. So do the cases of tests/differential."""

import json
import os
import queue
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import turns
from process import CORES, kill_group

# A case has its own time limit; one that does not end even then is killed with its whole file after this much more.
GRACE_SECONDS = 45
# After its last case, a file removes its folder, which may hold several installations of Debian.
CLEANUP_SECONDS = 300
# Most cases wait for something most of the time, and quick ones bring little load.
FILES_PER_CORE = 1.5
QUICK_FILES_PER_CORE = 2
# The lanes share 18,000 ports, and the 128 inotify instances that Linux gives a user by default; each server needs one.
LANES_MAX = 8
# These start first, so that no core waits for one of them at the end.
LONGEST_FILES = ("applications", "dashboard", "hostile", "resize", "debian_packages", "replicas_members", "waiting", "streams")
# `tests/run sanitize` runs these under ThreadSanitizer: they use a proxy's threads, and those that write files.
THREADED_FILES = ("pipelines", "reload", "shutdown", "backup", "metrics_figures", "replicas", "tracking")


def files_of(plan):
    """The prefix of the cases' names, by file."""
    folder = plan.root / "tests" / "integration"
    names = THREADED_FILES if plan.length == "sanitize" else [path.stem.removeprefix("test_") for path in folder.glob("test_*.py")]
    return {folder / f"test_{name}.py": f"integration.{name}." for name in sorted(names, key=lambda name: (name not in LONGEST_FILES, name))}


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
        self.only, self.passed, self.skipped = report.only, report.passed, report.skipped
        self.failed, self.broke = report.failed, report.broke
        self.names = []

    def missed_limit(self, name, seconds, output):
        self.report.tries_again(name, seconds, output)
        self.names.append(name)


def run_files(plan, report, files, patterns, meanwhile):
    """Side by side, each in the next lane that is free, and beside `meanwhile()`. Cases that measure, and second tries, run by
    themselves when all that has ended."""
    first_tries = {path: FirstTry(report) for path in files}
    files_per_core = QUICK_FILES_PER_CORE if plan.length == "quick" else FILES_PER_CORE
    lanes = 1 if plan.sanitized else min(round(files_per_core * CORES), LANES_MAX)
    started = []
    free = queue.SimpleQueue()
    for lane in range(lanes):
        free.put(f"{lane}/{lanes}")

    def run_in_a_lane(file):
        lane = free.get()
        try:
            run_file(plan, first_tries[file[0]], *file, "among-others", lane, started, patterns[file[0]])
        finally:
            free.put(lane)

    with ThreadPoolExecutor(lanes) as pool:
        try:
            ends = pool.map(run_in_a_lane, files.items())
            meanwhile()
            list(ends)
        except BaseException:
            pool.shutdown(wait=False, cancel_futures=True)
            for process in started:
                kill_group(process)
            raise
    for path, prefix in files.items():
        tries = {"among-others": first_tries[path]}
        if "alone=True" in path.read_text():
            tries["alone"] = FirstTry(report)
            run_file(plan, tries["alone"], path, prefix, "alone", only=patterns[path])
        for part, first in tries.items():
            if first.names:
                run_file(plan, report, path, prefix, part, only=first.names)


def run_file(plan, report, path, prefix, part, lane="0/1", started=None, only=None):
    """`started` gets the process, for whoever has to end it. `only`: patterns of cases, instead of those asked for."""
    environment = {
        **os.environ,
        "RINGHOLD_TEST_LANE": lane,
        "RINGHOLD_TEST_BIN": str(plan.bin),
        "RINGHOLD_TEST_LENGTH": plan.length,
        "RINGHOLD_TEST_FULL": "1" if plan.full else "",
        "RINGHOLD_TEST_SANITIZED": "1" if plan.sanitized else "",
        "LSAN_OPTIONS": f"print_suppressions=0:suppressions={plan.root / 'tests' / 'runner' / 'leaks-of-others.txt'}",
        "PYTHONPATH": os.pathsep.join([str(path.parent), str(plan.root / "tests" / "integration")]),
        "PYTHONNOUSERSITE": "1",
        # Each file's process would compile the harness again.
        "PYTHONPYCACHEPREFIX": os.environ.get("PYTHONPYCACHEPREFIX", str(plan.build / "pycache")),
        "PYTHONDONTWRITEBYTECODE": "",
    }
    command = [sys.executable, "-m", "harness.runner", str(path), prefix, part, *(report.only if only is None else only)]
    # Whatever is no report goes to a file of its own: in the same pipe, a thread's traceback could cut a report in two.
    with tempfile.TemporaryFile("a+", errors="replace") as printed:
        process = subprocess.Popen(
            command,
            cwd=plan.root,
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=printed,
            start_new_session=True,
        )
        if started is not None:
            started.append(process)
        try:
            running, problem = follow(report, process)
        finally:
            kill_group(process)
            process.wait()
        if problem:
            printed.seek(0)
            report.broke(running or prefix + "(file)", 0, f"{problem}\n{printed.read()}")


def follow(report, process):
    """Records the reports of the process. Returns the case that it did not finish, and what went wrong with it; each may be None."""
    lines = queue.Queue()
    threading.Thread(target=read_lines, args=(process.stdout, lines), daemon=True).start()
    running = None
    limit = time.monotonic() + 60 + GRACE_SECONDS
    while True:
        try:
            line = lines.get(timeout=max(0.1, limit - time.monotonic()))
        except queue.Empty:
            return running, "did not end within its time"
        if line is None:
            break
        event = json.loads(line)
        if event["event"] == "start":
            running = event["name"]
            limit = time.monotonic() + event["timeout"] + GRACE_SECONDS
        else:
            running = None
            limit = time.monotonic() + CLEANUP_SECONDS
            record(report, event)
    status = process.wait()
    return running, f"its process ended with status {status}" if running or status != 0 else None


def read_lines(stream, lines):
    for line in stream:
        lines.put(line.decode(errors="replace"))
    lines.put(None)


def record(report, event):
    if event["event"] == "pass":
        report.passed(event["name"], event["seconds"], event["notes"])
    elif event["event"] == "skip":
        report.skipped(event["name"], event["reason"])
    elif event["event"] == "missed":
        report.missed_limit(event["name"], event["seconds"], event["output"])
    else:
        report.failed(event["name"], event["seconds"], event["output"])

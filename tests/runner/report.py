"""What tests/run prints: one line per case, the output of those that failed, the minutes of each step, and the sums."""

import contextlib
import fnmatch
import json
import sys
import threading
import time
from dataclasses import asdict, dataclass, field

CAUSES_SHOWN = 3
CAUSE_LINES = 20


@dataclass
class Sums:
    """The results of a run. Several runs share one last line by saving theirs for total.py."""

    passed: int = 0
    skipped: int = 0
    failures: list = field(default_factory=list)
    causes: dict = field(default_factory=dict)  # how the output of each failure begins: a long log may keep only its end
    second_tries: list = field(default_factory=list)
    steps: list = field(default_factory=list)  # (name, seconds) of each build and suite; some overlap
    seconds: float = 0  # of the whole run

    @classmethod
    def load(cls, path):
        return cls(**json.loads(path.read_text()))

    def save(self, path):
        path.write_text(json.dumps(asdict(self)))

    @property
    def status(self):
        """For the exit. A run without any case has failed."""
        return 0 if self.passed and not self.failures else 1

    def show(self):
        for name, cause in list(self.causes.items())[:CAUSES_SHOWN]:
            print(f"\n{name}:\n{indented(cause)}")
        print()
        for name, seconds in [*self.steps, ("in all", self.seconds)]:
            print(f"{seconds / 60:5.1f} min  {name}")
        print()
        for name in self.second_tries:
            print(f"second try: {name}")
        for name in self.failures:
            print(f"failed: {name}")
        print(f"{len(self.second_tries)} needed a second try, {self.skipped} skipped", flush=True)
        if not self.passed and not self.failures:
            print("tests/run: no case was run", file=sys.stderr)
        print(f"{self.passed} passed, {len(self.failures)} failed", flush=True)


def read_allowed_skips(path):
    """Lines of the form `CASE: REASON`, both patterns; `#` begins a comment line."""
    lines = [line for line in path.read_text().splitlines() if line.strip() and not line.startswith("#")]
    return [tuple(line.split(": ", 1)) for line in lines]


class Report:
    """Several threads may report cases."""

    def __init__(self, only, allowed_skips=None, label=""):
        self.only = only  # patterns; empty: every case
        self.sums = Sums()
        self.allowed_skips = allowed_skips  # None: every case may be skipped
        self.label = label  # follows each name, where the same cases also run in another build
        self._times = []  # (seconds, case)
        self._lock = threading.Lock()

    def wants(self, name):
        return not self.only or any(fnmatch.fnmatchcase(name, pattern) for pattern in self.only)

    def wants_any_of(self, prefix):
        """Whether a case whose name begins with `prefix` might be wanted: saves running what nobody asked for."""
        return not self.only or any(
            pattern.startswith(prefix) or fnmatch.fnmatchcase(prefix + "x", pattern) for pattern in self.only
        )

    def passed(self, name, seconds, notes=()):
        if self.wants(name):
            with self._lock:
                self.sums.passed += 1
                self._line("ok", name, seconds)
                for note in notes:
                    print(f"        {note}", flush=True)

    def failed(self, name, seconds, output):
        if self.wants(name):
            self.broke(name, seconds, output)

    def broke(self, name, seconds, output):
        """A failure that counts whichever cases were asked for, such as a crash of the program that runs them."""
        with self._lock:
            self.sums.failures.append(name + self.label)
            self.sums.causes[name + self.label] = "\n".join(line[:200] for line in output.splitlines()[:CAUSE_LINES])
            self._line("FAIL", name, seconds)
            print(indented(output), flush=True)

    # Only integration.FirstTry treats a missed limit of time or memory differently.
    missed_limit = failed

    def tries_again(self, name, seconds, output):
        with self._lock:
            self.sums.second_tries.append(name + self.label)
            print(f"     {name}{self.label} has missed a limit ({seconds:.2f} s) and is run again:\n{indented(output)}", flush=True)

    def skipped(self, name, reason):
        if not self._may_skip(name, reason):
            self.failed(name, 0, f"was skipped, which the list of allowed skips does not allow: {reason}")
        elif self.wants(name):
            with self._lock:
                self.sums.skipped += 1
                print(f"SKIP {name}{self.label}: {reason}", flush=True)

    @contextlib.contextmanager
    def timing(self, step):
        started = time.monotonic()
        yield
        self.sums.steps.append((step, time.monotonic() - started))

    def save_times(self, path):
        """Lines of seconds and name: the builds and suites in brackets, then the cases, the longest first."""
        steps = [(seconds, f"[{name}]") for name, seconds in self.sums.steps]
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text("".join(f"{seconds:.2f}\t{name}\n" for seconds, name in [*steps, *sorted(self._times, reverse=True)]))

    def _may_skip(self, name, reason):
        return self.allowed_skips is None or any(
            fnmatch.fnmatchcase(name, cases) and fnmatch.fnmatchcase(reason, reasons) for cases, reasons in self.allowed_skips
        )

    def _line(self, word, name, seconds):
        self._times.append((seconds, name))
        print(f"{word:4} {name}{self.label} ({seconds:.2f} s)", flush=True)


def indented(output, lines_max=80):
    """The beginning of `output`, which tells what has failed, and its end: one failure must not bury the others."""
    lines = output.rstrip().splitlines() or ["(no output)"]
    if len(lines) > lines_max:
        first = lines_max // 4
        lines = lines[:first] + [f"... {len(lines) - lines_max} lines ..."] + lines[first - lines_max :]
    return "\n".join("     | " + line for line in lines)

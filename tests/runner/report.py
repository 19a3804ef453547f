"""What tests/run prints: one line per case, the output of those that failed, and the sums."""

import fnmatch
import json
import sys
import threading
from dataclasses import asdict, dataclass, field


@dataclass
class Sums:
    """The results so far. Several runs share one last line by passing them on in a file."""

    passed: int = 0
    skipped: int = 0
    failures: list = field(default_factory=list)
    second_tries: list = field(default_factory=list)

    @classmethod
    def load(cls, path):
        return cls(**json.loads(path.read_text() or "{}")) if path.exists() else cls()

    def save(self, path):
        path.write_text(json.dumps(asdict(self)))


def read_allowed_skips(path):
    """Lines of the form `CASE: REASON`, both patterns; `#` begins a comment line."""
    lines = [line for line in path.read_text().splitlines() if line.strip() and not line.startswith("#")]
    return [tuple(line.split(": ", 1)) for line in lines]


class Report:
    """Several threads may report cases."""

    def __init__(self, only, sums=None, allowed_skips=None, label=""):
        self.only = only  # patterns; empty: every case
        self.sums = sums or Sums()
        self.allowed_skips = allowed_skips  # None: every case may be skipped
        self.label = label  # follows each name, where the same cases also run in another build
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
            self._line("FAIL", name, seconds)
            print(indented(output), flush=True)

    # Only integration.FirstTry treats a missed limit of time or memory differently.
    missed_limit = failed

    def tries_again(self, name, seconds, reason):
        with self._lock:
            self.sums.second_tries.append(name + self.label)
            print(f"     {name}{self.label} has missed a limit ({seconds:.2f} s) and is run again: {reason}", flush=True)

    def skipped(self, name, reason):
        if not self._may_skip(name, reason):
            self.failed(name, 0, f"was skipped, which the list of allowed skips does not allow: {reason}")
        elif self.wants(name):
            with self._lock:
                self.sums.skipped += 1
                print(f"SKIP {name}{self.label}: {reason}", flush=True)

    def finish(self):
        """Prints the sums; returns the exit status."""
        sums = self.sums
        print()
        for name in sums.second_tries:
            print(f"second try: {name}")
        for name in sums.failures:
            print(f"failed: {name}")
        print(f"{len(sums.second_tries)} needed a second try, {sums.skipped} skipped", flush=True)
        nothing = sums.passed == 0 and not sums.failures
        if nothing:
            print("tests/run: no case was run", file=sys.stderr)
        print(f"{sums.passed} passed, {len(sums.failures)} failed", flush=True)
        return 1 if sums.failures or nothing else 0

    def _may_skip(self, name, reason):
        return self.allowed_skips is None or any(
            fnmatch.fnmatchcase(name, cases) and fnmatch.fnmatchcase(reason, reasons) for cases, reasons in self.allowed_skips
        )

    def _line(self, word, name, seconds):
        print(f"{word:4} {name}{self.label} ({seconds:.2f} s)", flush=True)


def indented(output, lines_max=80):
    """The beginning of `output`, which tells what has failed, and its end: one failure must not bury the others."""
    lines = output.rstrip().splitlines() or ["(no output)"]
    if len(lines) > lines_max:
        first = lines_max // 4
        lines = lines[:first] + [f"... {len(lines) - lines_max} lines ..."] + lines[first - lines_max :]
    return "\n".join("     | " + line for line in lines)

"""A phase of the rehearsal: what the programs saw during an operation, and which of that is a fault."""

import contextlib
import threading
import time

from processes import Failed
from program_driver import Tally

WAIT_SECONDS_MAX = 2
HEADING = f"{'phase':18} {'seconds':>7} {'operation':>9} {'requests/s':>10} {'p99 ms':>8} {'longest ms':>10}  {'of':8} {'errors':>6}"


def long_waits(phase, tallies):
    """`tallies`: by program."""
    for name, tally in tallies.items():
        if not tally.waits:
            yield f"{phase}: {name} has done nothing"
        elif max(tally.waits) > WAIT_SECONDS_MAX:
            yield f"{phase}: a request of {name} took {max(tally.waits):.1f} s"


def errors(phase, tallies, error_replies):
    """`error_replies`: the proxy's counts of this phase, by ("error", first word) and by ("group", that of the command)."""
    for name, tally in tallies.items():
        if tally.errors:
            yield f"{phase}: {name} got {len(tally.errors)} errors, the first: {tally.errors[0]}"
    # Libraries load a script on NOSCRIPT. The group `cluster` is that of `backup --follow`, which is told when a leader changes.
    of_programs = sum(count for (label, group), count in error_replies.items() if label == "group" and group != "cluster")
    if (hidden := of_programs - error_replies.get(("error", "NOSCRIPT"), 0)) > 0:
        counts = ", ".join(f"{label} {value}: {count}" for (label, value), count in error_replies.items())
        yield f"{phase}: the proxy answered {hidden} commands of the programs with an error ({counts})"


class Phases:
    """Runs one phase after the other, each for at least `seconds`, and prints a line for each."""

    def __init__(self, cluster, programs, seconds, faults):
        self.cluster, self.programs, self.seconds, self.faults = cluster, programs, seconds, faults
        self.error_replies = cluster.error_replies()

    def run(self, phase, operation=lambda: None, may_fail=False, may_wait=False):
        """Returns the tallies by program. The phase lasts until the requests that were sent in it have ended."""
        started = time.monotonic()
        with self.watching(phase):
            operation()
            took = time.monotonic() - started
            time.sleep(max(0, self.seconds - took))
            for program in self.programs:
                program.settle()
        tallies = self.take_tallies(phase, may_fail)
        if not may_wait:
            self.faults += long_waits(phase, tallies)
        print(line_of(phase, took, tallies), flush=True)
        with open(self.cluster.logs / "programs.txt", "a") as details:
            for name, tally in tallies.items():
                print(line_of(phase, took, {name: tally}), *tally.errors[:10], sep="\n    ", file=details)
        return tallies

    def pause(self, when):
        """Stops the programs' requests, so that none of them counts for the next phase."""
        for program in self.programs:
            program.stop_sending()
        self.take_tallies(when)

    def take_tallies(self, phase, may_fail=False):
        tallies = {program.name: program.take_tally() for program in self.programs}
        before, self.error_replies = self.error_replies, self.cluster.error_replies()
        if not may_fail:
            self.faults += errors(phase, tallies, self.error_replies - before)
        return tallies

    @contextlib.contextmanager
    def watching(self, phase):
        """Saves the cluster's status while a request waits too long: afterwards it no longer shows why."""
        ended = threading.Event()

        def watch():
            while not ended.wait(0.5):
                if late := [program.name for program in self.programs if program.oldest()[1] > WAIT_SECONDS_MAX]:
                    with open(self.cluster.logs / "long-waits.txt", "a") as file, contextlib.suppress(Failed):
                        print(f"--- {time.strftime('%FT%TZ', time.gmtime())}, {phase}: {', '.join(late)}", file=file)
                        print(self.cluster.ringhold("status"), file=file)
                    ended.wait(WAIT_SECONDS_MAX)

        threading.Thread(target=watch, daemon=True).start()
        try:
            yield
        finally:
            ended.set()


def line_of(phase, operation_seconds, tallies):
    """The p99 is that of the program that has the worst."""
    seconds = max(tally.seconds for tally in tallies.values())
    together = Tally(seconds=seconds, waits=[wait for tally in tallies.values() for wait in tally.waits])
    p99 = max((tally.wait_ms(0.99) for tally in tallies.values() if tally.waits), default=0)
    slowest = max(tallies, key=lambda name: max(tallies[name].waits, default=0))
    errors = sum(len(tally.errors) for tally in tallies.values())
    return f"{phase:18} {seconds:7.0f} {operation_seconds:9.0f} {together.rate():10,.0f} {p99:8,.0f} {together.wait_ms(1):10,.0f}  {slowest:8} {errors:6}"

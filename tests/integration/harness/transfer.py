"""`ringhold backup`, `restore`, `import`, `verify` and `export`, run as an operator runs them.

Their sources and readers are in redis_releases.py; keyspace.py fills servers and compares them."""

import datetime
import json
import signal
import time

from harness import workspace
from harness.processes import Server
from harness.replicas import SLOWER
from harness.wait import eventually

# The commands that use a work directory, and the options with which they do not.
WITHOUT_WORK_DIR = {"import": {"--abort", "--finish"}, "export": {"--abort", "--from"}}


class Transfer(Server):
    """One command at `node`, in the background once it is started. Its log is its standard error."""

    def __init__(self, node, *words, who="admin", work_dir=None, env=None, as_json=True):
        self.work_dir = work_dir or workspace.new_folder("work")
        uses_work_dir = words[0] in WITHOUT_WORK_DIR and not WITHOUT_WORK_DIR[words[0]] & set(map(str, words))
        own = [*(["--work-dir", self.work_dir] if uses_work_dir else []), *(["--json"] if as_json else [])]
        arguments = ["--addr", f"127.0.0.1:{node.port}", *node.certs.client_flags(who), *words, *own]
        super().__init__(str(words[0]), workspace.CLIENT, arguments, workspace.new_folder(str(words[0])), env)

    def start(self, wait=False):
        return super().start(wait)

    def __enter__(self):
        return self.start()

    def __exit__(self, kind, *_):
        if kind is None and self.process is not None:
            self.terminate()

    def output(self):
        return self.output_path.read_text(errors="replace")

    def end(self, expected=0, timeout=60):
        """Waits for that exit status; returns the standard output."""
        status = self.wait_end(timeout * SLOWER)
        assert status == expected, f"`{' '.join(self.command[9:])}` ended with {status}, not {expected}:\n{self.output()}{self.log()[-3000:]}"
        return self.output()

    def report(self, expected=0, timeout=60):
        """Like end(), with the one JSON object that it has printed."""
        report = json.loads(self.end(expected, timeout))
        assert report["ok"] is (expected == 0) and ("error" in report) is (expected != 0), report
        return report

    def terminate(self):
        """SIGTERM, on which a command that follows ends in order."""
        assert self.alive(), f"{self.name} has ended by itself:\n{self.output()}{self.log()[-3000:]}"
        self.signal(signal.SIGTERM)
        return self.report()

    def peak_rss_at_end(self, timeout=60):
        """Waits for its end, and leaves the status to report()."""
        peaks = [0]
        eventually(lambda: not self.alive() or peaks.append(self.peak_rss()), f"{self.name} ends", timeout * SLOWER, 0.002)
        return max(peaks)

    def wait_until(self, condition, what, timeout=30, interval=0.02):
        """Like `eventually`, but it fails at once if the command ends."""
        found = eventually(lambda: not self.alive() or condition(), what, timeout * SLOWER, interval)
        assert self.alive(), f"{self.name} has ended before {what}:\n{self.output()}{self.log()[-3000:]}"
        return found


def done(node, *words, timeout=60, **options):
    """The report of a command that must succeed."""
    return Transfer(node, *words, **options).start().report(0, timeout)


def refused(node, *words, timeout=60, **options):
    """The report of a command that must fail."""
    return Transfer(node, *words, **options).start().report(1, timeout)


def printed(node, *words, expected=0, timeout=60, **options):
    """What a person sees: standard output and standard error, without --json."""
    command = Transfer(node, *words, as_json=False, **options).start()
    return command.end(expected, timeout), command.log()


def expect_words(text, *parts):
    missing = [part for part in parts if str(part) not in text]
    assert not missing, f"{missing} not in {text!r}"


# --- Times ---


def now_ms():
    return time.time_ns() // 1_000_000


def at(ms):
    """As --to takes it."""
    return f"@{ms // 1000}.{ms % 1000:03}"


def ms_of(text):
    """Of a time in a report."""
    return round(datetime.datetime.fromisoformat(text).timestamp() * 1000)


def periods(node, archive, *flags, **options):
    """The first and last millisecond of each period that the archive can restore."""
    return [(ms_of(period["from"]), ms_of(period["to"])) for period in done(node, "backup", "list", archive, *flags, **options)["periods"]]


def wait_archived(archiver, node, archive, *flags, timeout=40, **options):
    """Until the archive can restore the present moment, or a later one."""
    moment = now_ms()

    def is_covered():
        return any(last >= moment for _, last in periods(node, archive, *flags, **options))

    archiver.wait_until(is_covered, "the archive has the present moment", timeout, 0.4)

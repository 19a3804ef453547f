"""Drives surge.cpp: a crowd of clients whose requests arrive whatever has been answered."""

import collections
import contextlib
import json
import subprocess

from processes import Failed
from replay import Traffic

DRAIN_SECONDS_MAX = 120
SURGE_FACTOR = 3
# At half of the peak, the backlog of a surge takes four times as long as the surge.
RECOVERY_FACTOR_MAX = 20
LOOK_SECONDS = 0.5


class Crowd:
    """Connected within `with`. With 0 `clients`, each request has a new connection. `workers`: their number and their pipelines."""

    def __init__(self, program, port, certs, pipelines, clients, database=0, workers=None):
        self.command = [program, port, certs.cert("client"), certs.key("client"), certs.ca, database, clients, Traffic(pipelines).path]
        if workers:
            self.command += [workers[0], Traffic(workers[1]).path]
        self.succeeded = 0
        self.errors = collections.Counter()  # by their text

    def __enter__(self):
        self.process = subprocess.Popen(list(map(str, self.command)), stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, bufsize=0)
        self.drain()
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.communicate()

    def phase(self, seconds, rate=0, at_once=0):
        with contextlib.suppress(BrokenPipeError):  # it has ended, and says why below
            self.process.stdin.write(f"{rate} {at_once} {seconds}\n".encode())
        line = self.process.stdout.readline().decode(errors="replace")
        if not line.startswith("{"):
            raise Failed(line.strip() or "surge ended without a word")
        seen = json.loads(line)
        self.succeeded += seen["succeeded"]
        self.errors.update(seen["errors"])
        return {**seen, "rate": seen["succeeded"] / seen["seconds"]}

    def drain(self):
        seen = self.phase(DRAIN_SECONDS_MAX)
        if seen["unfinished"]:
            raise Failed(f"{seen['unfinished']:,} requests had no answer within {DRAIN_SECONDS_MAX} s")
        return seen

    def peak(self, seconds, at_once):
        """Successful requests per second, if each one that ends is replaced at once."""
        phases = self.phase(seconds, at_once=at_once), self.drain()
        return sum(seen["succeeded"] for seen in phases) / sum(seen["seconds"] for seen in phases)

    def surge(self, seconds, at_once):
        """A sample: half of the peak, three times the peak for `seconds`, and half again until the backlog is served."""
        calm_seconds = max(seconds / 5, LOOK_SECONDS)
        self.peak(0, at_once)  # opens the links between the servers
        if not (peak := self.peak(calm_seconds, at_once)):
            raise Failed(f"no request succeeds: {dict(self.errors)}")
        before = self.phase(calm_seconds, peak / 2)
        seen = during = self.phase(seconds, SURGE_FACTOR * peak)
        recovery = 0
        while seen["unfinished"] > max(at_once, before["unfinished"]) and recovery < RECOVERY_FACTOR_MAX * seconds:
            seen = self.phase(LOOK_SECONDS, peak / 2)
            recovery += seen["seconds"]
        self.phase(calm_seconds, peak / 2)  # the last of the backlog
        after = self.phase(calm_seconds, peak / 2)
        self.drain()
        latencies = {"recovery_s": recovery, "p50_ms": before["p50_ms"], "p50_after_ms": after["p50_ms"]}
        return {"peak_share": 100 * during["rate"] / peak, "peak_per_s": peak, **self.failures(), **latencies}

    def failures(self):
        uncertain = sum(count for text, count in self.errors.items() if text.startswith("UNCERTAIN"))
        return {"errors": self.errors.total(), "uncertain": uncertain}


def slow_script(key):
    """Increments the key after about a millisecond of work."""
    return ("EVAL", "for i = 1, 100000 do end return redis.call('INCR', KEYS[1])", 1, key)

"""Drives the real programs of programs/: sends them requests at a rate, and records how long each took.

A program gets `HOST:PORT DATABASE CA CERT KEY`. It reads a line `NUMBER BYTES` for each request, and works on many at a time. It, or
its worker, prints `NUMBER ok` or `NUMBER error TEXT`; an error that belongs to no request has `-` for a number. Each request increments
the key `done:PROGRAM:NUMBER`, so that one can see afterwards whether it took effect, and how often.
"""

import math
import os
import re
import select
import subprocess
import sys
import threading
import time
from dataclasses import dataclass, field
from pathlib import Path

from harness import npm, workspace
from harness.case import Skip
from processes import Failed

FOLDER = Path(__file__).resolve().parent / "programs"
PEAK = math.inf  # as a rate: a new request for each one that is done
SMALL_BYTES = 300
LARGE_BYTES = 1 << 20
ANSWER_SECONDS_MAX = 60
TICK_SECONDS = 0.005
# Linux shares the cores among sessions, and each server of cluster/up has one: in a common one, the programs would wait for the
# processor rather than for the cluster. No signal to our group reaches them there, so they are told when we die.
OWN_SESSION = ("setsid", "setpriv", "--pdeathsig", "TERM")
OUTCOME = re.compile(r"(\d+|-) (?:ok|error (.*))")


@dataclass(frozen=True)
class Kind:
    what: str
    commands: tuple  # the first one reads the requests
    in_flight_max: int
    database: int
    has_jobs: bool = False


def python(name, *words):
    return (sys.executable, "-B", FOLDER / name, *words)


SIDEKIQ = FOLDER / "sidekiq_jobs.rb"
KINDS = {
    "sidekiq": Kind("Sidekiq's jobs", (("ruby", SIDEKIQ), ("sidekiq", "-r", SIDEKIQ, "-c", 25, "-t", 1)), 25, 4, has_jobs=True),
    "celery": Kind("Celery's tasks with results", (python("celery_jobs.py"), python("celery_jobs.py", "worker")), 8, 1, has_jobs=True),
    "bullmq": Kind("BullMQ's jobs", (("node", FOLDER / "bullmq.cjs"),), 20, 2, has_jobs=True),
    "django": Kind("requests to Django's cache and sessions", (python("django_cache.py"),), 8, 0),
    "ioredis": Kind("requests of ioredis with automatic pipelining", (("node", FOLDER / "ioredis.cjs"),), 50, 3),
    "rq": Kind("RQ's jobs", (python("rq_jobs.py"), *[python("rq_jobs.py", "worker")] * 2), 8, 5, has_jobs=True),
    "laravel": Kind("requests to Laravel's cache", (("php", FOLDER / "laravel_cache.php"),), 1, 0),
    "bank": Kind("transfers of a bank", (python("bank.py"),), 8, 0),
}


@dataclass
class Tally:
    """What has ended since the last tally."""

    started: float = field(default_factory=time.monotonic)
    seconds: float = 0
    waits: list = field(default_factory=list)  # in seconds
    errors: list = field(default_factory=list)

    def rate(self):
        return len(self.waits) / self.seconds

    def wait_ms(self, share):
        return sorted(self.waits)[min(int(share * len(self.waits)), len(self.waits) - 1)] * 1000 if self.waits else math.nan


class Program:
    """Runs within `with`, and sends nothing until it has a `rate`. A request that is due while the program has its fill is left out."""

    def __init__(self, name, port, certs, log_path, database=None, large_every=0, kind=None):
        """`large_every`: one job in so many has 1 MB. `kind` replaces the one of that name."""
        self.name, self.kind, self.port, self.log_path = name, kind or KINDS[name], port, log_path
        self.database = self.kind.database if database is None else database
        self.large_every = large_every if self.kind.has_jobs else 0
        self.arguments = (f"127.0.0.1:{port}", self.database, certs.ca, certs.cert("client"), certs.key("client"))
        self.rate = 0  # requests per second
        self.sent = 0
        self.failed = set()  # numbers of requests
        self._in_flight = {}  # number → when it was sent; the oldest first
        self._tally = Tally()
        self._processes = []
        self._lock = threading.Lock()
        self._stopping = False
        self._thread = threading.Thread(target=self._drive, daemon=True)

    def __enter__(self):
        environment = {**os.environ, **node_environment()} if self.kind.commands[0][0] == "node" else None
        self._outcomes, writing = os.pipe()
        try:
            with open(self.log_path, "ab") as log:
                for command in self.kind.commands:
                    words = [str(word) for word in (*OWN_SESSION, *command, *self.arguments)]
                    self._processes.append(subprocess.Popen(words, stdin=subprocess.PIPE, stdout=writing, stderr=log, bufsize=0, env=environment))
            self._thread.start()
        except BaseException:
            self.__exit__()
            raise
        finally:
            os.close(writing)
        return self

    def __exit__(self, *_):
        self._stopping = True
        if self._thread.is_alive():
            self._thread.join()
        for process in self._processes:
            process.terminate()
        for process in self._processes:
            try:
                process.wait(10)
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait()
            process.stdin.close()
        os.close(self._outcomes)

    def warm_up(self):
        """Returns when it has started and has used its connections. Its errors so far stay in the tally, its waits do not."""
        self.rate = PEAK
        while self.sent < 4 * self.kind.in_flight_max:
            time.sleep(TICK_SECONDS)
            self.settle()
        self.stop_sending()
        with self._lock:
            self._tally = Tally(errors=self._tally.errors)

    def stop_sending(self):
        with self._lock:
            self.rate = 0
        self.settle()

    def settle(self):
        """Waits until all requests that were sent so far have ended."""
        sent = self.sent
        while True:
            if not self._thread.is_alive() or any(process.poll() is not None for process in self._processes):
                said = self.log_path.read_text(errors="replace").strip().splitlines()
                raise Failed(f"{self.name} has ended: {said[-1][-300:] if said else 'its log is empty'}")
            number, seconds = self.oldest()
            if number >= sent:
                return
            if seconds > ANSWER_SECONDS_MAX:
                raise Failed(f"request {number} of {self.name} has not ended within {ANSWER_SECONDS_MAX} s")
            time.sleep(TICK_SECONDS)

    def oldest(self):
        """The number of the request that has waited longest, and its seconds so far."""
        with self._lock:
            now = time.monotonic()
            number, sent = next(iter(self._in_flight.items()), (self.sent, now))
        return number, now - sent

    def take_tally(self):
        with self._lock:
            tally, self._tally = self._tally, Tally()
        tally.seconds = time.monotonic() - tally.started
        return tally

    def _drive(self):
        unread, due, before = b"", 0.0, time.monotonic()
        readable = select.poll()
        readable.register(self._outcomes, select.POLLIN)
        while not self._stopping:
            if readable.poll(TICK_SECONDS * 1000):
                piece = os.read(self._outcomes, 65536)
                if not piece:
                    return  # `settle` says why
                *lines, unread = (unread + piece).split(b"\n")
                self._record(lines)
            now = time.monotonic()
            with self._lock:
                due = self.kind.in_flight_max if self.rate == PEAK else due + self.rate * (now - before)
                requests = self._begin(min(int(due), self.kind.in_flight_max - len(self._in_flight)), now)
            due, before = due % 1, now
            try:
                if requests:
                    self._processes[0].stdin.write(requests)
            except BrokenPipeError:
                return

    def _begin(self, count, now):
        """The lines of that many new requests."""
        numbers = range(self.sent, self.sent + count)
        self.sent += count
        self._in_flight.update(dict.fromkeys(numbers, now))
        return b"".join(b"%d %d\n" % (number, LARGE_BYTES if self.large_every and number % self.large_every == 0 else SMALL_BYTES) for number in numbers)

    def _record(self, lines):
        now = time.monotonic()
        with self._lock:
            for found in filter(None, (OUTCOME.fullmatch(line.decode(errors="replace")) for line in lines)):
                number, error = found.groups()
                if error is not None:
                    self._tally.errors.append(error)
                if number == "-":
                    continue
                if error is not None:
                    self.failed.add(int(number))
                # A job that was done twice is no longer in flight; its key shows it.
                if (sent := self._in_flight.pop(int(number), None)) is not None:
                    self._tally.waits.append(now - sent)


def node_environment():
    """The libraries are those of the integration tests."""
    try:
        return {"NODE_PATH": str(npm.modules(workspace.APPLICATIONS))}
    except Skip as reason:
        raise Failed(str(reason)) from None

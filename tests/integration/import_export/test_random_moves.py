"""Random data moves into and out of real Redis and Valkey servers, while one thing goes wrong at a random moment.

There is one check: either the exit status is 0 and the two sides are equal, or it is not 0 and no data is gone.

A case is named after its seed, which decides the data, the command, the fault, and the byte of the transfer at which the fault strikes.
To repeat a seed, or to try others: RINGHOLD_TEST_SEEDS=17,200-299 tests/run integration --only 'integration.random_moves.*'"""

import contextlib
import os
import random
import shutil
import time

from harness import workspace
from harness.case import FULL, case, note
from harness.keyspace import contents, expect_same, send
from harness.moves import BULK_BYTES, MOVED_DATABASES, RedisSide, RingholdSide, bulk, fill_randomly
from harness.redis_releases import RealRedis
from harness.replicas import SLOWER
from harness.transfer import Transfer, done
from harness.wait import eventually

FAULTS = ("kill", "failover", "memory", "clock", "right", "second run")
RELEASES = ("redis7", "redis8", "valkey9")
FORMS = {"import": ("copy", "scan", "follow", "file"), "export": ("finish", "finish", "archive", "file")}
# Every fault in both directions, and some seeds that have found wrong results.
CI_SEEDS = "0-11,23,30,31,39"
# A database of the target that belongs to another application.
OTHER_DATABASE = 9
SKEW_SECONDS = 7200
# An expiry time that was moved to another clock is as exact as the readings of both clocks.
MOVED_DEADLINE_SLACK_MS = 5000


def seeds():
    ranges = [text.split("-") for text in os.environ.get("RINGHOLD_TEST_SEEDS", "0-179" if FULL else CI_SEEDS).split(",")]
    return [seed for ends in ranges for seed in range(int(ends[0]), int(ends[-1]) + 1)]


def release_of(seed):
    return RELEASES[(seed + seed // 12) % 3]


class Move:
    """Each run of 12 seeds has every fault in both directions, and each run of 36 has them with every release."""

    def __init__(self, seed, stack):
        chance = self.chance = random.Random(seed)
        self.stack, self.release = stack, release_of(seed)
        self.verb, self.fault = ("import", "export")[seed % 2], FAULTS[seed // 2 % 6]
        self.form = chance.choice(FORMS[self.verb])
        # A file does not involve the Redis, and an archive does not involve the cluster.
        likelier = "ringhold" if (self.verb, self.fault) == ("import", "memory") else "redis"
        struck = {"file": "ringhold", "archive": "redis"}.get(self.form) or chance.choice(["redis", "ringhold", likelier, likelier])
        self.kills_command = self.fault == "kill" and chance.random() < 0.3
        self.merges = self.verb == "import" and self.form != "follow" and chance.random() < 0.3
        is_durable = chance.random() < 0.5
        self.redis = RedisSide(stack, self.release, self.fault if struck == "redis" else None)
        self.ringhold = RingholdSide(stack, is_durable, self.fault if struck == "ringhold" else None)
        self.source, self.target = (self.redis, self.ringhold) if self.verb == "import" else (self.ringhold, self.redis)
        self.struck = self.redis if struck == "redis" else self.ringhold
        # A clock that jumps at the source destroys keys by itself, and a certificate cannot change.
        must_be_early = (self.fault, self.struck) in (("clock", self.source), ("right", self.ringhold))
        self.is_early = must_be_early or (self.fault in ("memory", "clock", "right") and chance.random() < 0.5)
        self.is_late = self.fault == "second run" and chance.random() < 0.4
        self.held = {"file": self.ringhold, "archive": self.redis}.get(self.form) or chance.choice([self.redis, self.ringhold])
        self.byte = chance.randrange(2000 if chance.random() < 0.2 else BULK_BYTES * 7 // 10)
        when = "before" if self.is_early else "afterwards" if self.is_late else f"at byte {self.byte} of {type(self.held).__name__}"
        note(f"seed {seed}: {self.verb} {self.form}{' merged' * self.merges}, {self.release}, {type(self.ringhold.cluster).__name__}; "
             f"{self.fault} of {'the command' if self.kills_command else struck}, {when}")
        self.file = workspace.new_folder("file") / "dump.rdb"
        self.writes_file = (self.verb, self.form) == ("export", "file")
        # What the target must keep whatever happens, and what it may lose only to a command that could begin.
        self.kept, self.replaced = {}, {}

    def prepare(self):
        self.ringhold.wait_serving()
        if self.is_early and self.fault == "clock":
            self.strike()
        fill_randomly(self.source.node, self.chance, has_field_deadlines=self.release != "redis7")
        self.expected = read(self.source.node)
        if not self.writes_file:
            send(self.target.node, *bulk(self.chance, "other"), database=OTHER_DATABASE)
            self.kept = read(self.target.node)
        if not self.writes_file and self.form != "archive":
            send(self.target.node, ("SET", "text" if self.merges else "stale", "old"))
            self.replaced = {place: value for place, value in read(self.target.node).items() if place not in self.kept}
        self.source.settle()
        self.target.settle()
        self.words = self.command_line()
        if self.is_early and self.fault != "clock":
            self.strike()

    def command_line(self):
        if self.verb == "import":
            source = {"file": [self.redis.server.folder / "dump.rdb"], "copy": [self.redis.url]}.get(self.form, [self.redis.url, f"--{self.form}"])
            return ["import", *source, *(["--merge", "overwrite"] if self.merges else ["--replace"])]
        if self.form == "archive":
            archive = workspace.new_folder("archive")
            done(self.ringhold.node, "backup", archive)
            return ["export", self.redis.url, "--from", archive, "--replace"]
        target = [self.file, "--format", "valkey" if self.release == "valkey9" else "redis"] if self.writes_file else [self.redis.url]
        return ["export", *target, "--finish", "--replace"]

    def start(self):
        return Transfer(self.ringhold.relay, *self.words, who=self.ringhold.who).start()

    def status_of(self, command):
        """An import that follows has succeeded only with its --finish. The operator gives up on one that does not get in step."""
        if self.form != "follow":
            return command.wait_end(90 * SLOWER)
        limit = time.monotonic() + 20 * SLOWER
        eventually(lambda: not command.alive() or "in step with" in command.log() or time.monotonic() > limit, "the import is in step", 30 * SLOWER)
        if command.alive() and Transfer(self.ringhold.node, "import", "--finish").start().wait_end(90 * SLOWER) != 0:
            command.kill()
            return 1
        return command.wait_end(30 * SLOWER)

    def strike(self):
        if self.fault == "memory":
            # Only keys with an expiry time are evicted, and only at the target, so that the limit alone destroys nothing.
            policy = self.chance.choice(["noeviction", "volatile-lru"]) if self.struck is self.target else "noeviction"
            self.struck.memory(self.chance.randrange(BULK_BYTES * 3 // 2) if self.struck is self.target else -500_000, policy)
        elif self.fault == "clock":
            # A cluster whose clock is behind finds that the new certificates are not valid yet.
            self.struck.clock(self.chance.choice([SKEW_SECONDS, -SKEW_SECONDS if self.struck is self.redis else SKEW_SECONDS]))
        else:
            getattr(self.struck, self.fault)(self.chance)

    def run(self):
        if self.is_early:
            return self.status_of(self.start())
        if self.is_late:
            self.run_to_switch()
            if self.verb == "import":  # The old Redis is still there, and saves its file from time to time.
                send(self.redis.node, ("SET", "forgotten client", 1), ("SAVE",))
                self.expected = read(self.redis.node)
            return self.status_of(self.start())
        relay = self.held.relay
        relay.release(**{"down" if self.held is self.source else "up": self.byte})
        command = self.start()
        command.wait_until(relay.is_holding, "the moment of the fault", 60)
        if self.kills_command:
            command.kill()
            relay.cut()
            return 1
        if self.fault == "second run":
            command.pause()
            relay.release()
            self.run_to_switch()
            command.resume()
        else:
            self.strike()
            relay.release()
        return self.status_of(command)

    def run_to_switch(self):
        """Runs the command. If it succeeds, applications begin to write to the target."""
        if self.status_of(self.start()) != 0:
            return
        self.check_equal()
        if not self.writes_file:
            send(self.target.node, ("SET", "newer", 1), ("SET", "text", "newer"))
            self.kept |= {place: value for place, value in read(self.target.node).items() if place in ((0, b"newer"), (0, b"text"))}

    def check_equal(self):
        node = self.target.node
        if self.writes_file:
            folder = workspace.new_folder("reader")
            shutil.copy(self.file, folder)
            node = self.stack.enter_context(RealRedis(self.release, folder=folder))
        # A file or an archive has only absolute times. A running source may also pass on each key's time to live.
        shift_ms = (self.target.skew - self.source.skew) * 1000
        expected = self.expected | self.kept
        expect_same({place: on_source_clock(value, expected.get(place), shift_ms) for place, value in read(node).items()}, expected)

    def check(self, status):
        note(f"exit status {status}")
        if self.fault == "memory":
            if status == 0:  # The target must keep the keys while it has its limit.
                self.check_equal()
            self.struck.stop_limiting()
        if status != 0 or self.verb == "export":
            done(self.ringhold.node, self.verb, "--abort")
        self.ringhold.wait_serving()
        expect_same(read(self.source.node), self.expected)
        if status == 0:
            return self.check_equal()
        found = read(self.target.node)
        must_stay = self.kept | (self.replaced if self.is_early else {})
        expect_same({place: found.get(place) for place in must_stay}, must_stay)


def read(node):
    return contents(node, databases=(*MOVED_DATABASES, OTHER_DATABASE), stream_times=False)


def on_source_clock(value, expected, shift_ms):
    """Returns `value` with each expiry time that was moved by `shift_ms` set back to the expected one."""
    if not shift_ms or not isinstance(value, tuple) or expected is None or len(value) != len(expected):
        return value

    def moved_back(found, wanted):
        return wanted if abs(found - shift_ms - wanted) <= MOVED_DEADLINE_SLACK_MS else found

    fields = [[(name, moved_back(time, dict(expected[3]).get(name, 0))) for name, time in value[3]]] if len(value) > 3 else []
    return (value[0], moved_back(value[1], expected[1]), value[2], *fields)


@case(timeout=240, variants={f"{seed}.{release_of(seed)}": seed for seed in seeds()})
def seed(number):
    with contextlib.ExitStack() as stack:
        move = Move(number, stack)
        move.prepare()
        move.check(move.run())

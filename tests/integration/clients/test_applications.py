"""Applications that were written for one Redis do their ordinary job, in a whole database or in database 0 of three shards,
while a leader is killed and their data moves to another shard."""

import contextlib
import json
import os
import signal
import subprocess
import sys
from dataclasses import dataclass

from harness import npm, workspace
from harness.case import FULL, case
from harness.replicas import ReplicatedCluster
from harness.second_door import cluster_with_second_door
from harness.wait import eventually

FOLDER = workspace.APPLICATIONS
PROGRAM_SECONDS = 120  # ends a program that hangs
# Beside other cases, a failover among twelve servers can outlast the default deadline, and a write in flight then gets UNCERTAIN.
PATIENT = ("--deadline", "10s")


@dataclass
class Application:
    """A program in FOLDER, and what it has to find out: it runs four workers and prints "middle" when one of them is half through.
    That one goes on after a line on the standard input."""

    program: str
    expected: dict
    more: tuple = ()  # arguments

    @property
    def is_queue(self):
        return self.program.startswith(("bull", "celery", "rq", "sidekiq"))

    def command(self, door):
        who = [f"127.0.0.1:{door.port}", door.certs.ca, door.certs.cert("client"), door.certs.key("client")]
        interpreters = {"py": [sys.executable], "cjs": ["node"], "rb": ["ruby"], "php": ["php", "-d", f"openssl.cafile={door.certs.ca}"]}
        interpreter = interpreters[self.program.rsplit(".", 1)[1]]
        return ["timeout", "--signal=KILL", str(PROGRAM_SECONDS), *interpreter, FOLDER / self.program, *who, *self.more]

    def environment(self):
        return {"NODE_PATH": str(npm.modules(FOLDER))} if self.program.endswith(".cjs") else {}


RATE_LIMITS = {
    "calls": 150,
    "each": 200,
    "logins": 5,
    "spent": 400,
    "points": [50, 40, 60, 50],
    "blocked_for_two_hours": True,
    "forgiven": True,
}
# Of each language, and of each kind: locks, jobs, messages, sessions.
APPLICATIONS = {
    "redis_py": Application("locks.py", {
        "transfers": 160,
        "receipts": 160,
        "accounts": {"shop": 1120, "client 0": 120, "client 1": 120, "client 2": 120, "client 3": 120},
        "visits": 160,
        "till": 160,
        "one_holder_at_a_time": True,
        "locked": 0,
    }),
    "celery": Application("celery_tasks.py", {"right": True, "workers": 1, "ended_with": 0}),
    "bullmq": Application("bullmq.cjs", {
        "finished": 80,
        "sent": 96,
        "each": 96,
        "completed": 112,
        "now": {"completed": 112, "failed": 0, "active": 0, "wait": 0, "prioritized": 0, "delayed": 0, "waiting-children": 0},
        "each_tick_once": True,
        "stopped": True,
    }),
    "sidekiq": Application("sidekiq_jobs.rb", {
        "delivered": 80,
        "each": 80,
        "failed": 0,
        "processed": 80,
        "left": 0,
        "ended_with": 0,
    }),
    "socket_io": Application("chat.cjs", {"heard": [80, 80, 80, 80], "rooms": [True, True, True, True], "people": 4}),
    "php_sessions": Application("php_sessions.php", {"together": 80, "alone": [20, 20, 20, 20], "sessions": 5}, ("php:secret",)),
}  # fmt: skip
# Only at full length, for which alone tests/run installs their packages.
MORE_APPLICATIONS = {
    "django": Application("django_site.py", {
        "baskets": [40, 40, 40, 40],
        "sold": 160,
        "each_sale_counted_once": True,
        "stock": 840,
        "prices": [499],
        "pages": 8,
        "pages_left": 0,
    }),
    "laravel": Application("laravel_cache.php", {"sold": 80, "stock": 920, "added": [False, True], "visit": [3, None]}),
    "limits": Application("limits_of_calls.py", {
        "fixed": 100,
        "moving": 100,
        "each_alone": 160,
        "left": [0, 0],
        "left_alone": [60, 60, 60, 60],
    }),
    "rq": Application("rq_jobs.py", {"right": True, "workers": 2, "ended_with": [0, 0], "finished": 48, "left": 0}),
    "redlock": Application("redlock.cjs", {"alone": 80, "balance": 400, "locked": 0}),
    "rate_limiter_flexible_ioredis": Application("rate_limits.cjs", RATE_LIMITS, ("ioredis",)),
    "rate_limiter_flexible_node_redis": Application("rate_limits.cjs", RATE_LIMITS, ("node-redis",)),
    "express_session": Application("express_sessions.cjs", {
        "growing": True,
        "sessions": [50, 50, 50, 50],
        "after_leaving": [1, 51],
    }),
    "bull": Application("bull.cjs", {
        "finished": 80,
        "sent": 80,
        "each": 80,
        "now": {"waiting": 0, "active": 0, "completed": 80, "failed": 0, "delayed": 0, "paused": 0},
    }),
    "symfony_lock": Application("symfony_lock.php", {
        "stock": 80,
        "refused": 80,
        "intruders": 0,
        "kept": True,
        "readers": [True, True, False],
    }),
    "celery_events": Application("celery_events.py", {"alive": True, "each_event_once": 40, "right": True, "ended_with": 0}),
    "action_cable": Application("action_cable.rb", {"heard_from_the_other": [40, 40, 40, 40], "speakers": [[0, 1], [0, 1], [2, 3], [2, 3]]}),
    "redlock_php": Application("redlock.php", {"alone": 80, "balance": 400, "locked": 0}),
}  # fmt: skip


# The packages may have to be fetched first.
@case(timeout=240, variants=APPLICATIONS | (MORE_APPLICATIONS if FULL else {}))
def while_a_leader_is_killed_and_a_shard_replaced(application):
    """Queues run in database 1, as docs/applications.md advises, and the others behind --one-redis."""
    number = int(application.is_queue)
    environment = application.environment() | {"REDIS_DB": str(number)}
    with cluster_with_second_door(with_passwords) as (cluster, second_door):
        door = cluster.proxy if application.is_queue else second_door
        old = shard_of_database(cluster, door, number)
        leader = cluster.leader(old)

        def trouble():
            cluster.write(cluster.entries(*(name for name in cluster.servers if name[0] != old)))
            leader.kill()

        assert run(application.command(door), environment, trouble) == application.expected
        eventually(lambda: shard_of_database(cluster, door, number) != old, "the data is at another shard", 40)


# BullMQ builds the names of keys within its scripts.
IN_DATABASE_0 = {name: one for name, one in (APPLICATIONS | MORE_APPLICATIONS).items() if FULL or name in ("sidekiq", "bullmq")}


@case(timeout=240, variants=IN_DATABASE_0)
def in_database_0_of_three_shards(application):
    environment = application.environment()
    with with_passwords() as cluster:
        leader = cluster.leader("a")

        def trouble():
            cluster.write(cluster.entries(*cluster.servers))
            leader.kill()

        assert run(application.command(cluster.proxy), environment, trouble) == application.expected
        cluster.wait_shards("abcd")


@case(timeout=240)
def bullmq_in_database_0_of_one_shard():
    application = APPLICATIONS["bullmq"]
    environment = application.environment()
    with ReplicatedCluster(3, 1, *PATIENT, flags=PATIENT) as cluster:
        assert run(application.command(cluster.proxy), environment, cluster.leader("a").kill) == application.expected


def with_passwords(*flags):
    passwords = workspace.new_folder("passwords") / "passwords"
    passwords.write_text("php:client:secret\n")
    passwords.chmod(0o600)
    return ReplicatedCluster(3, 3, *PATIENT, *flags, "--client-auth", "optional", "--password-file", passwords, flags=PATIENT, spare_shards=1)


def shard_of_database(cluster, door, number):
    """The shard that has this whole database; 0 is the one behind the second door."""

    def find():
        for shard in cluster.status()["shards"]:
            if any(str(database["database"]) == str(number or "one-redis") and database["keys"] for database in shard["databases"]):
                return shard["name"]

    with door.redis(db=number) as client:
        client.set("here", 1)
        shard = eventually(find, "the status shows the database")
        client.delete("here")
    return shard


def run(command, environment, at_half_time):
    """What the program prints last, as a value."""
    errors = workspace.new_folder("application") / "errors"
    with open(errors, "wb") as file:
        process = subprocess.Popen(
            command,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=file,
            env={**os.environ, **environment},
            text=True,
            start_new_session=True,
        )
    try:
        assert process.stdout.readline() == "middle\n", f"it ended early: {errors.read_text()}"
        at_half_time()
        output, _ = process.communicate("\n")
    finally:
        if process.returncode != 0:  # its workers may go on
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()
    assert process.returncode == 0, f"it ended with {process.returncode}: {errors.read_text()}"
    return json.loads(output)

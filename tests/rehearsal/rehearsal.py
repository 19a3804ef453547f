"""The course of the rehearsal."""

import collections
import contextlib
import itertools
import math
import re
import shutil
import signal
import subprocess
import time

import contents
import overload
import phases
from drills import Drills
from harness import preload, workspace
from harness.wait import eventually
from local_cluster import OPERATION_SECONDS_MAX, LocalCluster
from processes import Failed
from program_driver import PEAK, Program

MEGABYTES = 1024
PHASE_SECONDS = 60
IDLE_CONNECTIONS = 2000
LARGE_JOB_EVERY = 100
LOGGED_WAIT = re.compile(r"wait '([^']*)' has lasted")
PROGRAMS = ("sidekiq", "celery", "bullmq", "django", "ioredis", "bank")
AT_ONE_REDIS = "sidekiq"  # the shard that has its keys is removed, and the next one loses its leader


def rehearse(folder, scale, faults):
    """Appends to `faults`; raises if it cannot go on."""
    logs, archive = folder / "logs", folder / "archive"
    megabytes = math.ceil(MEGABYTES * scale)
    for old in (logs, archive):
        shutil.rmtree(old, ignore_errors=True)
    logs.mkdir(parents=True)
    slow_syncs = preload.environment(workspace.ROOT / "tests" / "compare" / "slow_sync.cpp")
    try:
        with LocalCluster(folder / "cluster", logs, ("--shards", 3, "--replicas", 3), slow_syncs) as cluster:
            with timed(f"filled three shards of three replicas with {megabytes:,} MB"):
                contents.fill(cluster, megabytes)
            programs, ended_at = operate(cluster, archive, max(PHASE_SECONDS * scale, 1), faults)
            print(f"waits of 2 s that the servers have logged: {logged_waits(logs, cluster.folder)}", flush=True)
            faults += losses("the cluster", cluster, megabytes, programs)
            drill(Drills(archive, ended_at, lambda where, one: faults.extend(losses(where, one, megabytes, programs))), cluster, archive)
    finally:
        shutil.rmtree(archive, ignore_errors=True)


def drill(drills, cluster, archive):
    drills.undo_a_flush(cluster)
    drills.go_back(cluster)
    cluster.ringhold("backup", archive)
    directories = cluster.stop_all()
    with LocalCluster(cluster.folder.with_name("restored"), cluster.logs, ("--shards", 1, "--cache")) as restored:
        drills.lose_every_disk(restored)
        drills.take_old_directories(restored, directories)
    drills.check_all_were_done()


@contextlib.contextmanager
def timed(what):
    started = time.monotonic()
    yield
    print(f"{what} in {time.monotonic() - started:.0f} s", flush=True)


def operate(cluster, archive, phase_seconds, faults):
    """Returns the programs, and a time at which they had ended, and which the archive covers."""
    with contextlib.ExitStack() as stack:
        idle = [stack.enter_context(cluster.connect()) for _ in range(IDLE_CONNECTIONS)]
        programs = [stack.enter_context(program_at(cluster, name)) for name in PROGRAMS]
        for program in programs:
            program.warm_up()
        course = phases.Phases(cluster, programs, phase_seconds, faults)
        print(phases.HEADING, flush=True)
        settle_at_half_of_the_peak(course, programs)
        course.run("surge", lambda: faults.extend(overload.faults_of_surge(cluster, max(phase_seconds / 6, 3))), may_wait=True)
        course.run("calm")
        follow = stack.enter_context(following(cluster, archive))
        course.run("first backup", lambda: wait_archived(cluster, follow, time.monotonic()))
        course.run("add a shard", lambda: cluster.add_shard("d"))
        course.run("remove a shard", lambda: cluster.remove_shard(cluster.shard_with("one-redis")))
        course.run("kill a leader", lambda: kill_leader(cluster), may_fail=True, may_wait=True)
        course.run("restart all", lambda: restart_all(cluster))
        course.pause("at the end")
        ended_at = time.time() + 1
        wait_archived(cluster, follow, time.monotonic() + 1)
        if closed := sum(not answers(connection) for connection in idle):
            faults.append(f"{closed} idle connections no longer answer")
    return programs, ended_at


def program_at(cluster, name):
    port, database = (cluster.one_redis_port, 0) if name == AT_ONE_REDIS else (cluster.port, None)
    return Program(name, port, cluster.certs, cluster.logs / f"{name}.log", database, LARGE_JOB_EVERY)


def settle_at_half_of_the_peak(course, programs):
    """A program's peak is what it reaches while all the others run at theirs. They then wait for each other, so waits say nothing."""
    course.pause("at the start")
    for program in programs:
        program.rate = PEAK
    tallies = course.run("peak", may_wait=True)
    course.pause("after the peak")
    for program in programs:
        program.rate = tallies[program.name].rate() / 2


def kill_leader(cluster):
    cluster.wait_healthy()
    (leader,) = cluster.names(replica for replica in cluster.shard_with("one-redis")["replicas"] if replica["role"] == "leader")
    cluster.restart(leader, signal.SIGKILL)


def restart_all(cluster):
    for name in cluster.names(replica for shard in cluster.status()["shards"] for replica in shard["replicas"]):
        cluster.restart(name, signal.SIGTERM)


@contextlib.contextmanager
def following(cluster, archive):
    with open(cluster.logs / "backup.log", "ab") as log:
        process = subprocess.Popen(cluster.command("backup", archive, "--follow"), stdin=subprocess.DEVNULL, stdout=log, stderr=log)
    try:
        yield process
    finally:
        process.terminate()
        try:
            process.wait(60)
        finally:
            process.kill()


def wait_archived(cluster, follow, moment):
    """Until the archive has all that was written before that moment of the monotonic clock."""

    def has_it():
        asked = time.monotonic()
        age = cluster.archive_age()
        return age is not None and asked - age - 1 > moment  # the age may be rounded down

    eventually(lambda: follow.poll() is not None or has_it(), "the archive catches up", OPERATION_SECONDS_MAX, 0.5)
    if follow.poll() is not None:
        raise Failed(f"backup --follow has ended with {follow.returncode}")


def logged_waits(logs, running):
    """Not all of them hold up a client: a snapshot does not."""
    files = [*logs.glob("cluster-*.log"), *running.glob("*.log")]
    names = collections.Counter(name for log in files for name in LOGGED_WAIT.findall(log.read_text(errors="replace")))
    return ", ".join(f"{count} × {name}" for name, count in names.most_common()) or "none"


def answers(connection):
    try:
        return connection.command("PING") == "PONG"
    except (OSError, EOFError):
        return False


def losses(where, cluster, megabytes, programs):
    """A list with one fault for all that is wrong there, or with none."""
    marks = (contents.wrong_marks(cluster, program, program.name == AT_ONE_REDIS) for program in programs)
    with timed(f"checked {megabytes:,} MB of keys and {sum(program.sent for program in programs):,} requests in {where}"):
        wrong = list(itertools.chain(contents.wrong_keys(cluster, megabytes), contents.wrong_balance(cluster), *marks))
    return [f"{len(wrong):,} keys are wrong in {where}: {'; '.join(wrong[:5])}"] if wrong else []

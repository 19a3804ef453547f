"""A start does not repeat much work: entries that take long to apply cause a snapshot, however short they are."""

import time

from harness import preload
from harness.case import case
from harness.replicas import ReplicatedCluster
from harness.scraping import scrape
from harness.wait import eventually, holds_for

UNION = ["ZUNIONSTORE", "{t}week", 1, "{t}day"]
SCRIPT = ["EVAL", "return redis.call('ZUNIONSTORE', KEYS[1], 1, KEYS[2])", 2, "{t}week", "{t}day"]
MEMBERS = 50_000


def fast_clock():
    """The 5 s after which a snapshot is due pass in 0.2 s."""
    return preload.environment("fast_coarse_clock.c")


def snapshot_index(cluster, name):
    return max((int(path.name.split("-")[1], 10) for path in (cluster.directory(name) / "raft").glob("snapshot-*.rh")), default=0)


def applied(server):
    return scrape(server).value("ringhold_replica_log_applied")


def work(cluster, command):
    """For 1.5 s of the leader's CPU; the last entry before it, and after it."""
    leader = cluster.leader()
    with cluster.proxy.connect(timeout=30) as connection:
        assert connection.command("ZADD", "{t}day", *[word for number in range(MEMBERS) for word in (number, f"player:{number}")]) == MEMBERS
        first, began, deadline = applied(leader), leader.cpu_seconds(), time.monotonic() + 60
        while leader.cpu_seconds() - began < 1.5 and time.monotonic() < deadline:
            assert connection.command(*command) == MEMBERS
    return first, applied(leader)


@case(timeout=120, variants={"commands": UNION, "scripts": SCRIPT})
def every_replica_takes_snapshots(command):
    """A leader runs a script before its entry is in the log, and has nothing left to do when that is applied."""
    with ReplicatedCluster(2, 1, "--deadline", "20s", env={name: fast_clock() for name in ("a1", "a2")}) as cluster:
        first, last = work(cluster, command)
        for name in cluster.servers:
            eventually(lambda: snapshot_index(cluster, name) > (first + last) / 2, f"{name} has a snapshot with most of the work", 20)


@case(timeout=120)
def a_start_that_repeats_much_takes_a_snapshot():
    with ReplicatedCluster(1, 1, "--deadline", "20s") as cluster:
        first, last = work(cluster, UNION)
        server = cluster["a1"]
        server.stop()
        server.env.update(fast_clock())
        server.start()
        eventually(lambda: snapshot_index(cluster, "a1") >= last - 1, "the next start has nothing to repeat", 20)


@case(timeout=120)
def a_script_counts_only_with_its_writes():
    script = ["EVAL", f"for i = 1, 1000000 do end redis.call('SET', KEYS[1], 1) return {MEMBERS}", 1, "key"]
    with ReplicatedCluster(1, 1, "--deadline", "20s", env={"a1": fast_clock()}) as cluster:
        work(cluster, script)
        assert cluster["a1"].log_since(0).count("taking.rh") <= 1, "only the ZADD may cause a snapshot"


@case()
def little_work_causes_no_snapshot():
    with ReplicatedCluster(1) as cluster:
        cluster.fill(2000)
        holds_for(lambda: snapshot_index(cluster, "a1") == 0, "there is no snapshot", 1)

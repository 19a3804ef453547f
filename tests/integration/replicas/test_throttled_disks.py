"""Three replicas on throttled disks (harness/throttled_disk.c) take snapshots, and one is replaced and restarted under writes.

RINGHOLD_TEST_SHARD_MB and RINGHOLD_TEST_DISK_MB set the shard's size and the disks' MB/s. The case notes its figures."""

import os
import re
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from harness import preload
from harness.case import FULL, SANITIZED, Skip, case, expect_limit, note
from harness.replicas import ReplicatedCluster
from harness.wait import eventually

# More than the log that a leader keeps in memory.
SHARD_MB = int(os.environ.get("RINGHOLD_TEST_SHARD_MB", 300 if FULL else 40))
DISK_MB = int(os.environ.get("RINGHOLD_TEST_DISK_MB", 50))
VALUE_BYTES = 10_000
KEYS = SHARD_MB * 1_000_000 // VALUE_BYTES
READ_SECONDS = SHARD_MB / DISK_MB
TIMEOUT = 30 + int(20 * READ_SECONDS)


class Writer:
    """Increments a counter until it is stopped, and times each write."""

    def __init__(self):
        self.stopping = threading.Event()
        self.seconds = []

    def run(self, node):
        with node.connect(timeout=30) as connection:
            while not self.stopping.wait(0.003):
                began = time.monotonic()
                assert connection.command("INCR", "writes") == len(self.seconds) + 1
                self.seconds.append(time.monotonic() - began)

    def p99_ms(self, action):
        first = len(self.seconds)
        action()
        times = sorted(self.seconds[first:])
        return 1000 * times[len(times) * 99 // 100]


def throttled(megabytes_per_second):
    return preload.environment("throttled_disk.c") | {"RINGHOLD_TEST_DISK_BYTES": str(megabytes_per_second * 1_000_000)}


def fill(cluster, keys=KEYS):
    with cluster.proxy.connect(timeout=30) as connection:
        for batch in range(keys // 50):
            words = [word for key in range(50) for word in (f"{{{batch}}}{key}", os.urandom(VALUE_BYTES))]
            assert connection.command("MSET", *words) == "OK"


def save(server):
    with server.connect("admin", timeout=TIMEOUT) as connection:
        # It is refused while another snapshot is being written.
        eventually(lambda: connection.command("SAVE") == "OK", f"{server.name} saves", TIMEOUT, 0.5)


def save_all(cluster, pool):
    began = time.monotonic()
    list(pool.map(save, cluster.servers.values()))
    note(f"snapshots {time.monotonic() - began:.1f} s")


def replace(cluster, server):
    """Returns the MB/s at which the snapshot travelled."""
    folder = cluster.directory(server.name) / "raft"
    server.kill()
    cluster.wipe(server.name)
    cluster.start_anew(server)
    incoming = eventually(lambda: list(folder.glob("incoming-*.rh")), "the snapshot begins to arrive", TIMEOUT)[0]
    began = time.monotonic()
    expect_time_left(cluster, "receiving")
    snapshot = eventually(lambda: list(folder.glob("snapshot-*.rh")), "the snapshot has arrived", TIMEOUT)[0]
    rate = snapshot.stat().st_size / 1e6 / (time.monotonic() - began)
    expect_time_left(cluster, "loading")
    cluster.wait_whole(TIMEOUT)
    assert snapshot.exists() and snapshot.name.endswith(incoming.name.removeprefix("incoming")), "it needed a second snapshot"
    note(f"replacement {time.monotonic() - began:.1f} s, sent at {rate:.0f} MB/s")
    return rate


def expect_time_left(cluster, stage):
    """Only long waits are shown."""
    if READ_SECONDS >= 6:
        pattern = rf"is {stage} a snapshot of \d+ MB: \d+%, about \d+ s left"
        eventually(lambda: re.search(pattern, str(cluster.status()["long_waits"])), f"status shows the {stage}", 10, 0.2)


def restart(cluster, server):
    server.kill()
    began = time.monotonic()
    server.start(wait=False)
    eventually(lambda: cluster.ask(cluster.address(server.name), "PING") == "PONG", "it has started", TIMEOUT, 0.1)
    server.wait_ready()
    cluster.wait_whole(TIMEOUT)
    note(f"start {time.monotonic() - began:.1f} s")


@case(timeout=4 * TIMEOUT, alone=True)
def a_replica_is_replaced_under_writes():
    if SANITIZED:
        raise Skip("sanitized servers are slower than the disks")
    disk = throttled(DISK_MB)
    writer = Writer()
    with ReplicatedCluster(3, 1, "--deadline", "20s", env=dict.fromkeys(("a1", "a2", "a3"), disk)) as cluster, ThreadPoolExecutor(4) as pool:
        fill(cluster)
        eventually(lambda: not list(cluster.folder.glob("*/raft/taking.rh*")), "no snapshot is being written", TIMEOUT)
        writing = pool.submit(writer.run, cluster.proxy)
        try:
            usual = writer.p99_ms(lambda: eventually(lambda: len(writer.seconds) >= 200 * max(1, READ_SECONDS / 4), "writes flow", TIMEOUT))
            during = writer.p99_ms(lambda: save_all(cluster, pool))
            server = cluster.followers()[0]
            rate = replace(cluster, server)
            restart(cluster, server)
        finally:
            writer.stopping.set()
            writing.result()
        assert server.redis("admin").info("keyspace")["db0"]["keys"] == KEYS + 1
        figures = f"{SHARD_MB} MB at {DISK_MB} MB/s: p99 {usual:.1f} ms, {during:.1f} ms during snapshots; slowest write {max(writer.seconds):.2f} s"
        note(figures)
        expect_limit(during <= 3 * usual and rate >= 0.7 * DISK_MB, f"{figures}; sent at {rate:.0f} MB/s")


def count_keys(connection):
    return sum(map(int, re.findall(rb"db0:keys=(\d+)", connection.command("INFO", "keyspace"))))


def start_behind_snapshot(cluster, loader, keys):
    """Returns the connection to it. The log that it misses is larger than the snapshot, so nobody keeps that."""
    loader.kill()
    fill(cluster, keys)
    fill(cluster, keys // 4)
    for server in cluster.servers.values():
        if server is not loader:
            save(server)
    assert cluster.ask(cluster.address(cluster.leader().name), "SET", "behind", "the snapshot") == "OK"
    loader.env.update(throttled(8))
    loader.start()
    return loader.connect("admin", timeout=30)


@case(timeout=240, full_only=True, variants={"goes_on": False, "is_killed": True})
def a_loading_replica_votes_and_serves_no_read(is_killed):
    """A vote takes several turns of its loop, and each waits for the disk: hence the longer election timeout."""
    keys = 6000
    with ReplicatedCluster(3, 1, "--deadline", "20s", flags=("--election-timeout", "1s")) as cluster:
        loader = cluster.followers()[0]
        with start_behind_snapshot(cluster, loader, keys) as connection:
            leader = cluster.leader()
            third = next(cluster.address(name) for name, server in cluster.servers.items() if server not in (leader, loader))
            assert connection.command("READONLY") == "OK"
            eventually(lambda: count_keys(connection) > 0, "the load begins", 90, 0.1)
            assert connection.command("EXISTS", "behind") != 0
            leader.kill()
            eventually(lambda: b"role:master" in cluster.ask(third, "INFO", "replication"), "the third replica is elected", 30, 0.1)
            expect_limit(count_keys(connection) < keys, "the load has ended before the election")
        if is_killed:
            loader.kill()
            loader.env.update(throttled(500))
            loader.start()
        with loader.connect("admin", timeout=30) as connection:
            eventually(lambda: count_keys(connection) == keys + 1, "it has all keys", 60, 0.1)
        assert cluster.ask(third, "GETDEL", "behind") == b"the snapshot"

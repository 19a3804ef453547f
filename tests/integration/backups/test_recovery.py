"""Recovery on a bad day: it gives the state that was asked for, or changes nothing and says why."""

import re
import struct

from harness import namespaces, preload, workspace
from harness.case import case
from harness.cluster import standalone
from harness.keyspace import ask, ballast, expect_untouched, send
from harness.replicas import ReplicatedCluster
from harness.transfer import Transfer, done, expect_words, printed, refused
from harness.users import AsUser, add_tenant
from harness.wait import eventually


def on_day(day):
    """The environment of a command whose clock is so many days ahead."""
    shift = workspace.new_folder("clock") / "shift"
    shift.write_bytes(struct.pack("=q", day * 86400))
    return {**preload.environment("shifted_clock.c", "timed_waits.c"), "SHIFTED_CLOCK": str(shift)}


def size_of(folder):
    return sum(path.stat().st_size for path in folder.rglob("*") if path.is_file())


def drop_log(cluster):
    """Snapshots replace the log that the shard has now."""
    logs = list(cluster.directory("a1").glob("raft/log-*.wal"))
    for _ in range(3):
        send(cluster.proxy, *ballast(40), database=1)
        assert ask(cluster["a1"], "SAVE") == "OK"
    eventually(lambda: not any(log.exists() for log in logs), "the log is gone")


@case()
def a_gap_may_hide_a_later_flush():
    archive = workspace.new_folder("archive")
    with ReplicatedCluster(1, 1, flags=("--keep-flushed", "0")) as cluster:
        node = cluster.proxy
        send(node, ("SET", "test data", 1))
        send(node, ("FLUSHALL",), ("SET", "real", 1))
        done(node, "backup", archive, "--no-snapshot")
        send(node, ("FLUSHDB",), ("SET", "since", 1))
        done(node, "backup", archive)
        error = expect_untouched(node, lambda: refused(node, "restore", archive, "--to", "before-flush", "--replace"))["error"]
        expect_words(error, "gap", "nothing was changed")
        for time, key in zip(re.findall(r"--to (\S+Z)", error), (b"real", b"test data"), strict=True):
            done(node, "restore", archive, "--to", time, "--replace")
            assert ask(node, "KEYS", "*") == [key]


@case(timeout=120, full_only=True)
def a_dropped_log_may_hide_a_later_flush():
    archive = workspace.new_folder("archive")
    with ReplicatedCluster(1, 1, flags=("--keep-flushed", "0")) as cluster:
        node = cluster.proxy
        send(node, ("SET", "test data", 1))
        send(node, ("FLUSHALL",), ("SET", "real", 1))
        done(node, "backup", archive, "--no-snapshot")
        send(node, ("FLUSHDB",), ("SET", "since", 1))
        drop_log(cluster)
        expect_words(refused(node, "restore", archive, "--to", "before-flush", "--replace")["error"], "shard 'a'", "nothing was changed")
        assert ask(node, "KEYS", "*") == [b"since"]


@case()
def a_flush_names_its_tenant():
    archive = workspace.new_folder("archive")
    with ReplicatedCluster(1, 1) as cluster:
        node = cluster.proxy
        for name in ("gone", "shop"):
            add_tenant(node, name)
            assert AsUser(node, name).redis().set("key", 1)
        for words in (("DELUSER", "gone"), ("DELTENANT", "gone"), ("DROPTENANT", "gone")):
            with node.connect("admin") as admin:
                admin.command("ACL", *words)
        cluster["a1"].wait_log("deleting 1 keys")
        assert AsUser(node, "shop").redis().flushall()
        done(node, "backup", archive, "--no-snapshot")
        assert [flush["tenant"] for flush in done(node, "backup", "list", archive)["flushes"]] == ["shop"]
        expect_words(refused(node, "restore", archive, "--to", "before-flush", "--replace")["error"], "--tenant shop")
        assert "deleting" not in printed(node, "restore", archive, "--replace", "--dry-run")[1]


@case(timeout=90, variants={"once": False, "following": True})
def keep_makes_room_on_a_full_disk(follows):
    disk = workspace.new_folder("full") / "disk"
    namespaces.small_disk(disk, 40)
    try:
        with standalone() as server:
            send(server, *ballast(10))
            for day in (0, 1, 2):
                done(server, "backup", disk, env=on_day(day))
            before = size_of(disk)
            send(server, *ballast(12))
            expect_words(refused(server, "backup", disk, env=on_day(12))["error"], "No space left", "--keep")
            assert size_of(disk) < before + 100_000, "the failed backup has left its pieces"
            if follows:
                with Transfer(server, "backup", disk, "--keep", "2d", "--follow", env=on_day(12)) as archiver:
                    archiver.wait_until(lambda: "following" in archiver.log(), "it has a backup")
            else:
                assert done(server, "backup", disk, "--keep", "2d", env=on_day(12))["deleted"] >= 2
            assert done(server, "backup", "check", disk)["keys"] == ask(server, "DBSIZE")
    finally:
        namespaces.unmount(disk)


@case()
def a_lost_cluster_is_not_kept_for_ever():
    archive = workspace.new_folder("archive")
    with standalone() as lost, standalone() as new:
        send(lost, ("SET", "old", 1))
        done(lost, "backup", archive)
        done(new, "restore", archive)
        send(new, ("SET", "new", 1))
        for day, clusters in ((10, 2), (16, 2), (18, 1)):
            done(new, "backup", archive, "--keep", "7d", env=on_day(day))
            assert len({path.name[:32] for path in archive.glob("*/*")}) == clusters, day
            assert done(new, "backup", "check", archive)["keys"] == 2

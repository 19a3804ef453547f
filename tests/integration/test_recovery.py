"""Recovery on a bad day: it gives the state that was asked for, or changes nothing and says why."""

import re

from harness import workspace
from harness.case import case
from harness.keyspace import ask, ballast, expect_untouched, send
from harness.replicas import ReplicatedCluster
from harness.transfer import done, expect_words, printed, refused
from harness.users import AsUser, add_tenant
from harness.wait import eventually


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
    with ReplicatedCluster(1, 1) as cluster:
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
    with ReplicatedCluster(1, 1) as cluster:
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

"""`ringhold undo-flush`, and what durable shards keep for it."""

import os
import shutil
import time

from harness import namespaces, workspace
from harness.case import FULL, case
from harness.cluster import standalone
from harness.keyspace import ask, ballast, contents, expect_same, expect_untouched, fill, key_count, send
from harness.processes import run
from harness.replicas import ReplicatedCluster
from harness.transfer import Transfer, done, expect_words, periods, refused, wait_archived
from harness.users import AsUser, add_tenant
from harness.wait import eventually


def typed(node, *words, answer=""):
    """The client, as a person calls it."""
    return run([workspace.CLIENT, "--addr", f"127.0.0.1:{node.port}", *node.certs.client_flags("admin"), *words], 60, input=answer)


def flushes(node, *words):
    return done(node, "undo-flush", "--list", *words)["flushes"]


def save(*servers):
    for server in servers:
        assert ask(server, "SAVE") == "OK"


def replace_log(cluster, name="a1"):
    """Until the snapshot and the log that the server has now are gone."""
    files = [*cluster.directory(name).glob("raft/log-*.wal"), *cluster.directory(name).glob("raft/snapshot-*")]
    for _ in range(8):
        send(cluster.proxy, *ballast(17), database=9)
        save(cluster[name])
        if not any(path.exists() for path in files):
            return
    raise AssertionError(f"{files} are still there")


def kept_bytes(cluster, name="a1"):
    return sum(path.stat().st_size for path in cluster.directory(name).glob("raft/kept*") if path.exists())


@case()
def an_undone_flush_is_no_longer_offered():
    with ReplicatedCluster(1, 2) as cluster:
        send(cluster.proxy, *(("SET", number, 1) for number in range(20)), ("FLUSHALL",))
        assert "undo-flush" in cluster.status_text()
        done(cluster.proxy, "undo-flush", "--yes")
        assert "undo-flush" not in cluster.status_text() and "flushes" not in cluster.status()


@case(slow=True, timeout=90)
def keys_come_back_whatever_has_followed():
    """Writes, snapshots, a backup, an export, a kill of all servers and a new shard."""
    with ReplicatedCluster(1, 2, spare_shards=1) as cluster:
        node = cluster.proxy
        fill(node, large=300)
        save(cluster["a1"])
        send(node, ("SET", "after the snapshot", 1))
        expected = contents(node)
        send(node, ("FLUSHALL",), ("SET", "after the snapshot", "newer"), ("SET", "since", 1))
        since = contents(node)
        save(cluster["a1"], cluster["b1"])
        done(node, "backup", workspace.new_folder("archive"))
        done(node, "export", workspace.new_folder("export") / "dump.rdb")
        for name in ("a1", "b1"):
            cluster[name].kill()
            cluster[name].start()
        cluster.listed.append("c1")
        cluster.write(cluster.entries(*cluster.listed))
        eventually(lambda: len(cluster.status()["shards"]) == 3 and not cluster.status()["migration"], "the slots have moved", 30)

        (listed,) = flushes(node)
        assert (listed["keys"], listed["databases"]) == (key_count(expected), "databases 0 and 3"), listed
        expect_words(typed(node, "status").stdout, "`ringhold undo-flush` can undo", " until 20")
        for answer in ("", "n\n", "2\n"):
            said = expect_untouched(node, lambda answer=answer: typed(node, "undo-flush", answer=answer))
            assert said.returncode == 1, said
            expect_words(said.stderr, listed["time"], "keys of databases 0 and 3; kept until", "nothing was changed")
        said = typed(node, "undo-flush", answer="y\n")
        assert said.returncode == 0, said
        expect_words(said.stdout, "1 existed and stayed")
        expect_same(contents(node), {**expected, **since})
        assert not done(node, "undo-flush", "--yes")["loaded"]


@case(variants={"transaction": ("MULTI", "SET last new", "FLUSHDB", "SET since 1", "EXEC"), "script": None})
def writes_just_before_the_flush_come_back(commands):
    script = "redis.call('SET', 'last', 'new') redis.call('FLUSHDB') return redis.call('SET', 'since', 1)"
    with standalone("--data-dir", workspace.new_folder("data")) as server:
        send(server, ("SET", "last", "old"), database=4)
        send(server, ("SET", "other", 1))
        send(server, *([tuple(one.split()) for one in commands] if commands else [("EVAL", script, 0)]), database=4)
        send(server, ("DEL", "other"))
        assert done(server, "undo-flush", "--yes")["keys"] == 1
        assert ask(server, "MGET", "last", "since", database=4) == [b"new", b"1"]
        assert ask(server, "DBSIZE") == 0


@case()
def several_flushes_need_a_choice():
    with ReplicatedCluster(1, 1) as cluster:
        node = cluster.proxy
        add_tenant(node, "shop")
        shop = AsUser(node, "shop").redis()
        assert shop.set("cart", 1) and shop.flushall()
        send(node, ("SET", "first", 1), ("FLUSHDB",), ("SET", "second", 1), ("FLUSHDB",), ("FLUSHDB",))
        of_tenant, first, _ = flushes(node)
        assert (of_tenant["tenant"], of_tenant["databases"]) == ("shop", "database 0")
        assert flushes(node, "--tenant", "shop") == [of_tenant] and flushes(node, "--database", 5) == []
        expect_words(refused(node, "undo-flush", "--yes")["error"], "nothing was changed", "--flush")
        expect_words(refused(node, "undo-flush", "--flush", "2020-01-01 00:00")["error"], "--list")
        done(node, "undo-flush", "--flush", first["time"])
        assert ask(node, "KEYS", "*") == [b"first"] and shop.dbsize() == 0
        assert typed(node, "undo-flush", answer="1\n").returncode == 0
        assert ask(node, "KEYS", "*") == [b"first"] and shop.keys() == [b"cart"]
        done(node, "undo-flush", "--flush", "newest", "--replace")
        assert ask(node, "KEYS", "*") == [b"second"]

        # The next tenant gets the same database.
        with node.connect("admin") as admin:
            for words in (("DELUSER", "shop"), ("DELTENANT", "shop"), ("DROPTENANT", "shop")):
                admin.command("ACL", *words)
        add_tenant(node, "shop")
        expect_words(refused(node, "undo-flush", "--flush", of_tenant["time"])["error"], "tenant was dropped")
        assert AsUser(node, "shop").redis().dbsize() == 0


@case()
def a_flush_of_one_data_server():
    with ReplicatedCluster(1, 2) as cluster:
        node = cluster.proxy
        send(node, *[("SET", f"key:{number}", number) for number in range(100)])
        send(cluster["b1"], ("READONLY",), ("FLUSHALL",))
        assert 0 < ask(node, "DBSIZE") < 100
        expect_words(expect_untouched(node, lambda: refused(node, "undo-flush", "--yes", "--replace"))["error"], "left alone")
        done(node, "undo-flush", "--yes")
        assert ask(node, "DBSIZE") == 100


@case(timeout=90)
def a_leader_that_has_not_seen_the_flush():
    """It has got its keys from a later snapshot, so the other replicas are asked."""
    with ReplicatedCluster(3, 1) as cluster:
        node, leader = cluster.proxy, cluster.leader()
        absent = cluster.followers()[0]
        absent.kill()
        send(node, ("SET", "key", 1), ("FLUSHALL",))
        replace_log(cluster, leader.name)
        absent.start()
        cluster.wait_whole()
        assert not list(cluster.directory(absent.name).glob("raft/kept-*"))
        assert typed(leader, "MEMBER", "TRANSFER", "a", cluster.address(absent.name)).stdout == "OK\n"
        eventually(lambda: cluster.leader() is absent, "it leads")
        assert done(node, "undo-flush", "--yes")["keys"] == 1


@case(timeout=60)
def a_shard_that_leaves_says_what_it_holds():
    with ReplicatedCluster(1, 2) as cluster:
        node = cluster.proxy
        send(node, *[("SET", f"key:{number}", number) for number in range(100)], ("FLUSHALL",))
        eventually(lambda: kept_bytes(cluster, "b1") > 1000 and "flushes" in cluster.status(), "the flush is kept")
        said = typed(node, "cluster", "remove", "b", "--wait")
        assert said.returncode == 0, said
        expect_words(said.stderr, "shard b still holds flushed keys, until 20")
        expect_words(expect_untouched(node, lambda: refused(node, "undo-flush", "--yes"))["error"], "only in part", "slots", "has left")
        assert done(node, "undo-flush", cluster.address("b1"), "--yes", "--dry-run")["source_keys"] == 100
        cluster["b1"].kill()
        assert 0 < done(node, "undo-flush", "--yes", "--partial")["keys"] < 100
        done(node, "undo-flush", cluster.directory("b1"), "--yes")
        assert ask(node, "DBSIZE") == 100


@case(timeout=300 if FULL else 90, variants={"at_once": False, "after_a_snapshot": True})
def the_three_commands_of_a_restore(saves):
    """In the full length, the flush leaves a shard with more log than makes a snapshot due."""
    archive = workspace.new_folder("archive")
    with ReplicatedCluster(1, 1) as cluster:
        node = cluster.proxy
        send(node, *ballast(560 if FULL else 1))
        keys = ask(node, "DBSIZE")
        send(node, ("FLUSHALL",), ("SET", "since", 1))
        if saves:
            replace_log(cluster)
        done(node, "backup", archive, "--no-snapshot")
        assert len(done(node, "backup", "list", archive)["flushes"]) == (0 if saves else 1)
        assert done(node, "restore", archive, "--to", "before-flush", "--replace", timeout=180)["keys"] == keys == ask(node, "DBSIZE")
        assert [flush["undone"] for flush in flushes(node)] == [True, False]
        replace_log(cluster)
        assert not done(node, "restore", archive, "--to", "before-flush", "--replace")["loaded"]


@case(timeout=60)
def a_restore_takes_no_older_flush_from_the_shards():
    """The shard that knows the accident has left."""
    archive = workspace.new_folder("archive")
    with ReplicatedCluster(1, 2) as cluster:
        node = cluster.proxy
        done(node, "backup", archive)
        for database in (1, 2):  # of shards a and b
            send(node, ("SET", "key", "old"), ("FLUSHDB",), ("SET", "key", "new"), database=database)
        assert typed(node, "cluster", "remove", "b", "--wait").returncode == 0
        assert [flush["databases"] for flush in flushes(node)] == ["database 1"]
        expect_untouched(node, lambda: refused(node, "restore", archive, "--to", "before-flush", "--replace"))


@case(variants={"never": "0", "briefly": "2s"}, slow=True)
def files_go_when_their_time_is_over(keep):
    with ReplicatedCluster(1, 1, flags=("--keep-flushed", keep)) as cluster:
        send(cluster.proxy, ("SET", "key", 1), ("FLUSHALL",))
        save(cluster["a1"])
        eventually(lambda: kept_bytes(cluster) == 0 and "flushes" not in cluster.status(), "nothing is kept")
        expect_words(refused(cluster.proxy, "undo-flush", "--yes")["error"], "keep no such flush", "--keep-flushed")


@case(timeout=120)
def an_application_that_flushes_does_not_push_out_the_accident():
    """Until the disk is short for another reason; then the server says what it gives up."""
    disk = workspace.new_folder("small") / "disk"
    namespaces.small_disk(disk, 200)
    try:
        with standalone("--data-dir", disk / "data") as server:
            send(server, ("SET", "precious", 1), ("FLUSHDB",))
            for _ in range(30 if FULL else 12):
                send(server, *ballast(12), database=1)
                save(server)
                send(server, ("FLUSHDB",), database=1)
                time.sleep(0.1)
            eventually(lambda: shutil.disk_usage(disk).free > 50 << 20, "the disk has room")
            assert any("given up" in flush.get("missing", "") for flush in flushes(server, "--database", 1))
            assert done(server, "undo-flush", "--database", 0, "--yes")["keys"] == 1
            assert "disk is short" not in server.log()
    finally:
        namespaces.unmount(disk)


@case(slow=True)
def a_disk_that_is_short_goes_first():
    disk = workspace.new_folder("small") / "disk"
    namespaces.small_disk(disk, 160)
    try:
        with standalone("--data-dir", disk / "data") as server:
            send(server, *ballast(20), ("FLUSHALL",))
            save(server)
            assert flushes(server)[0]["kept_until"]
            with open(disk / "something else", "wb") as other:
                os.posix_fallocate(other.fileno(), 0, shutil.disk_usage(disk).free - (10 << 20))
            server.wait_log("the disk is short: this replica can no longer undo the flush")
            expect_words(typed(server, "status").stdout, "could not keep the keys of the flush")
            expect_words(refused(server, "undo-flush", "--yes")["error"], "cannot be undone", "given up")
            eventually(lambda: not list(disk.glob("data/raft/kept-*")), "its files are gone")
    finally:
        namespaces.unmount(disk)


@case(timeout=90)
def a_shard_that_leaves_waits_for_the_archive():
    archive = workspace.new_folder("archive")
    with ReplicatedCluster(1, 3) as cluster:
        node = cluster.proxy

        def remove_without_archiver(shard):
            send(node, *[("SET", f"{shard}:{number}", number) for number in range(100)])
            assert typed(node, "cluster", "remove", shard).returncode == 0
            eventually(lambda: "backup --follow" in " ".join((cluster.status()["migration"] or {"waits": []})["waits"]), "it waits")
            assert [one["slots"] for one in cluster.status()["shards"] if one["name"] == shard] == [0]

        def wait_left(count):
            eventually(lambda: len(cluster.status()["shards"]) == count, "the shard has left", 30)

        with Transfer(node, "backup", archive, "--follow") as archiver:
            archiver.wait_until(lambda: "following" in archiver.log(), "it has a backup")
        remove_without_archiver("c")
        assert ask(node, "DBSIZE") == 100
        with Transfer(node, "backup", archive, "--follow") as archiver:
            wait_left(2)
            wait_archived(archiver, node, archive)
        assert len(periods(node, archive)) == 1
        remove_without_archiver("b")
        done(node, "backup", archive, "--abort")
        wait_left(1)

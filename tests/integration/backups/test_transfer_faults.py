"""Backups and restores where an operator's slip or a damaged object would cost keys."""

import os
import shutil
import time

from harness import workspace
from harness.case import case
from harness.cluster import Cluster, standalone
from harness.keyspace import ask, ballast, compare, contents, expect_same, expect_untouched, fill, plain_keys, send
from harness.relay import Relay
from harness.replicas import ReplicatedCluster
from harness.transfer import Transfer, done, expect_words, periods, printed, refused


def caches_with_files(count, spare=0):
    cluster = Cluster(count, spare=spare)
    for name, server in cluster.servers.items():
        server.command += ["--backup", f"{name}.rh"]
    return cluster


def saved(cluster, name):
    """A copy of the cache's backup of this moment."""
    assert ask(cluster[name], "SAVE") == "OK"
    return shutil.copy(cluster.folder / f"{name}.rh", workspace.new_folder("saved"))


def cut_in_half(path):
    path.write_bytes(path.read_bytes()[: path.stat().st_size // 2])


@case(timeout=90, variants={"directories": "*.data", "snapshots": "*.data/raft/snapshot-*.rh", "caches": "?.rh"})
def a_forgotten_shard_is_named(pattern):
    with caches_with_files(2) if pattern == "?.rh" else ReplicatedCluster(1, 2) as cluster:
        node = cluster.proxy
        send(node, *plain_keys(100))
        if pattern != "*.data":
            assert all(ask(server, "SAVE") == "OK" for server in cluster.servers.values())
        of_a, of_b = (shutil.copytree(path, workspace.new_folder("old") / "data") if path.is_dir() else path for path in sorted(cluster.folder.glob(pattern)))
        before = contents(node)
        expect_words(refused(node, "restore", of_a, "--replace")["error"], "shard 'b'", "--partial")
        expect_words(refused(node, "restore", of_a, of_b, of_a, "--replace")["error"], "same shard")
        expect_words(printed(node, "restore", of_b, "--merge", "keep")[1], "warning", "shard 'a'")
        if pattern == "?.rh":
            expect_words(refused(node, "restore", of_a, "--replace", "--partial")["error"], "a cache is running", "copy")
            of_a = saved(cluster, "a")
        expect_same(contents(node), before)
        assert 0 < done(node, "restore", of_a, "--replace", "--partial")["keys"] < 100


@case(timeout=90)
def a_slot_in_two_files_comes_from_its_later_owner():
    with caches_with_files(1, spare=1) as source, Cluster(1) as target:
        send(source.proxy, *[("SET", f"key:{number}", "old") for number in range(100)])
        before_the_move = saved(source, "a")
        source.write(source.entries("b"))
        source.wait_shards(["b"])
        send(source.proxy, *[("SET", f"key:{number}", "new") for number in range(50)], ("DEL", "key:99"))
        done(target.proxy, "restore", saved(source, "b"), before_the_move)
        compare(target.proxy, source.proxy)


@case(timeout=90)
def a_damaged_snapshot_or_index_leaves_the_rest():
    with ReplicatedCluster(1, 2) as cluster:
        node, archive = cluster.proxy, workspace.new_folder("archive")
        send(node, *plain_keys(100))
        done(node, "backup", archive)
        cut_in_half(max(archive.glob("index/*")))
        expect_words(refused(node, "restore", archive, "--replace")["error"], "is damaged", "--partial")
        assert done(node, "restore", archive, "--replace", "--partial")["keys"] == 100
        next(archive.glob("data/*/0000-0000000")).unlink()
        expect_words(printed(node, "restore", archive, "--replace", "--partial", "--again")[1], "keys of shard", "is missing")
        left = ask(node, "DBSIZE")
        assert 0 < left < 100
        next(archive.glob("data/*/0001-0000000")).unlink()
        expect_words(refused(node, "restore", archive, "--replace", "--partial", "--again")["error"], "no snapshot")
        assert ask(node, "DBSIZE") == left


@case(timeout=90)
def slips_of_the_command_line_delete_nothing():
    with ReplicatedCluster(1, 2) as cluster:
        node, archive = cluster.proxy, workspace.new_folder("archive")
        fill(node, keys=20, large=10)
        done(node, "backup", archive, "--no-snapshot")
        assert len(periods(node, archive)) == 1 and "1970" not in printed(node, "backup", "list", archive)[0]
        send(node, ("SET", "later", "1"))
        expect_untouched(node, lambda: expect_words(refused(node, "restore", archive, "--to", "2 weeks ago", "--replace")["error"], "a later one"))
        without_database = ("restore", archive, "--database", "", "--replace")
        expect_untouched(node, lambda: expect_words(printed(node, *without_database, expected=2)[1], "--database: the value is empty"))
        pipe = workspace.new_folder("export") / "pipe"
        os.mkfifo(pipe)
        printed(node, "export", pipe, "--replace", expected=2)
        assert pipe.is_fifo()


@case(timeout=120)
def a_backup_of_half_a_restore_says_so_and_deletes_nothing():
    with Cluster(1) as cluster:
        node, archive = cluster.proxy, workspace.new_folder("archive")
        send(node, *ballast(12))
        done(node, "backup", archive)
        with Relay(node, up=3_000_000) as relay:
            restore = Transfer(relay, "restore", archive, "--replace").start()
            restore.wait_until(relay.is_holding, "it is loading")
            restore.kill()
        error = refused(node, "backup", archive, "--keep", "1d")["error"]
        expect_words(error, f"`ringhold restore {archive} --replace`", "cannot be restored from this backup", "old ones were not deleted")


@case(timeout=120)
def before_flush_does_not_take_an_older_flush_for_the_last():
    with ReplicatedCluster(1, 2, flags=("--keep-flushed", "0")) as cluster:
        node, archive = cluster.proxy, workspace.new_folder("archive")
        send(node, ("SET", "first", "1"), ("FLUSHALL",), ("SET", "second", "2"))
        done(node, "backup", archive, "--no-snapshot")
        time.sleep(10.1)  # flushes within 10 s count as one
        send(node, ("FLUSHALL",), ("SET", "third", "3"))
        expect_words(refused(node, "restore", archive, "--to", "before-flush", "--replace")["error"], "lacks the flush", "--no-snapshot")
        assert ask(node, "KEYS", "*") == [b"third"]
        done(node, "backup", archive, "--no-snapshot")
        done(node, "restore", archive, "--to", "before-flush", "--replace")
        assert ask(node, "KEYS", "*") == [b"second"]


@case(timeout=90)
def an_archive_in_a_data_directory_is_restored_as_an_archive():
    folder = workspace.new_folder("data")
    with standalone("--data-dir", folder) as server:
        send(server, ("SET", "key", "backed up"))
        done(server, "backup", folder)
        send(server, ("DEL", "key"))
        done(server, "restore", folder, "--replace")
        assert ask(server, "GET", "key") == b"backed up"


@case(timeout=90, variants={"replace": ["--replace"], "merge": ["--merge", "keep"]})
def what_cannot_fit_into_memory_deletes_and_evicts_nothing(flags):
    archive = workspace.new_folder("archive")
    with standalone() as source, standalone("--max-memory", "4mb") as target:
        send(source, *ballast(5))
        done(source, "backup", archive)
        send(target, ("SET", "mine", "1"))
        report = refused(target, "restore", archive, *flags)
        expect_words(report["error"], "needs about", "--max-memory")
        assert ask(target, "KEYS", "*") == [b"mine"]


@case(timeout=120)
def a_field_and_value_that_no_one_command_holds_come_back():
    archive = workspace.new_folder("archive")
    with standalone("--data-dir", workspace.new_folder("data")) as server:
        assert ask(server, "EVAL", "return redis.call('HSET', KEYS[1], string.rep('a', 12e6), string.rep('b', 12e6))", 1, "hash") == 1
        done(server, "backup", archive)
        send(server, ("DEL", "hash"))
        done(server, "restore", archive)
        assert ask(server, "HSTRLEN", "hash", b"a" * 12_000_000) == 12_000_000


@case(timeout=60)
def the_directory_of_a_running_server_is_refused():
    folder = workspace.new_folder("data")
    with standalone("--data-dir", folder) as server:
        send(server, ("SET", "key", "1"))
        for place in (folder, folder / "raft"):
            expect_words(refused(server, "restore", place, "--replace")["error"], "a server is running")
        assert ask(server, "GET", "key") == b"1"


@case(timeout=120)
def a_repeated_restore_notices_another_order():
    """A snapshot is passed on as it stands, but replayed if its log cannot be read. A large value then has other parts."""
    archive = workspace.new_folder("archive")
    with standalone("--data-dir", workspace.new_folder("data")) as source, standalone() as target:
        send(source, *ballast(4), *(("RPUSH", f"list:{i}", *range(40_000)) for i in range(20)))
        done(source, "backup", archive)
        with Relay(target, up=3_000_000) as relay:
            restore = Transfer(relay, "restore", archive, "--partial").start()
            restore.wait_until(relay.is_holding, "it is loading")
            restore.kill()
            relay.cut()
            for state in archive.glob("data/*/*.state"):
                cut_in_half(state.with_suffix(""))
            warnings = restore.start().report()["warnings"]
        compare(target, source)
        expect_words(" ".join(warnings), "another order")

"""`ringhold restore`: what it may overwrite, what clients see meanwhile, and that it refuses a damaged archive before it changes anything."""

import contextlib
import functools
import shutil

from harness import workspace
from harness.case import FULL, case
from harness.cluster import Cluster, standalone
from harness.keyspace import LIBRARY, ask, ballast, contents, expect_same, expect_untouched, fill, key_count, send
from harness.relay import Relay
from harness.replicas import Counting, ReplicatedCluster
from harness.resp import ReplyError
from harness.transfer import Transfer, at, done, expect_words, ms_of, now_ms, periods, printed, refused, wait_archived
from harness.wait import eventually

MB = 1_000_000


@functools.cache
def archived(megabytes=0):
    """An archive of two durable shards with databases 0 and 3, which no case changes, and what it holds."""
    archive = workspace.new_folder("archive")
    with ReplicatedCluster(1, 2) as source:
        fill(source.proxy)
        send(source.proxy, *ballast(megabytes))
        done(source.proxy, "backup", archive)
        return archive, contents(source.proxy)


def only(found, wanted):
    return {(place, key): value for (place, key), value in found.items() if place != "library" and wanted(place, key)}


@case(timeout=90)
def nothing_is_overwritten_without_leave():
    archive, expected = archived()
    with Cluster(2) as target:
        node = target.proxy
        send(node, ("SET", "mine", 1), database=3)
        send(node, ("SET", "mine", 1), database=7)
        expect_words(expect_untouched(node, lambda: refused(node, "restore", archive))["error"], "database 3", "--replace", "--merge")
        tried = expect_untouched(node, lambda: done(node, "restore", archive, "--replace", "--dry-run"))
        assert not tried["loaded"] and tried["source_keys"] == key_count(expected), tried
        expect_words(printed(node, "restore", archive, "--replace", "--match", "key:*", expected=2)[1], "--merge overwrite")
        send(node, ("FLUSHALL",), ("FUNCTION", "LOAD", LIBRARY + " -- mine"))
        expect_words(expect_untouched(node, lambda: refused(node, "restore", archive))["error"], "library 'drills'")
        send(node, ("SET", "mine", 1), database=7)
        done(node, "restore", archive, "--replace")
        expect_same(contents(node), expected)


@case(timeout=90, slow=False)
def a_completed_restore_is_not_done_twice():
    """A script that repeats its command must not undo what clients have written since."""
    archive, expected = archived()
    with ReplicatedCluster(1, 1) as target:
        node = target.proxy
        assert done(node, "restore", archive, "--replace")["loaded"]
        send(node, ("SET", "text", "newer"))
        assert not expect_untouched(node, lambda: done(node, "restore", archive, "--replace"))["loaded"]
        assert done(node, "restore", archive, "--replace", "--again")["loaded"]
        expect_same(contents(node), expected)


@case(timeout=90, variants={"keep": "keep", "overwrite": "overwrite"})
def a_part_is_merged_while_clients_go_on(policy):
    archive, archived_keys = archived()
    with ReplicatedCluster(1, 3) as target:
        node = target.proxy
        send(node, ("SET", "large list", "mine"), ("SADD", "large set", "mine"), ("SET", "text", "mine"))
        mine, matching = contents(node), only(archived_keys, lambda _, key: key.startswith(b"large "))
        with Counting(node) as load:
            report = done(node, "restore", archive, "--match", "large *", "--merge", policy)
            for _ in range(6):
                load.flows()
        load.check(node)
        kept = 2 if policy == "keep" else 0
        assert (report["keys"], report["kept"]) == (len(matching) - kept, kept), report
        found = {key: value for key, value in contents(node).items() if not key[1].startswith(b"{count")}
        expect_same(found, {**matching, **mine} if policy == "keep" else {**mine, **matching})


@case(timeout=90, slow=False)
def databases_are_chosen_and_renamed():
    archive, expected = archived()
    with Cluster(2) as target:
        done(target.proxy, "restore", archive, "--database", "3,3=9")
        expect_same(contents(target.proxy), {(9, key): value for (_, key), value in only(expected, lambda place, _: place == 3).items()})


@case(timeout=90)
def deadlines_stay_or_count_anew():
    archive = workspace.new_folder("archive")
    with standalone() as server:
        send(server, ("SET", "lasting", 1, "EX", 1000), ("SET", "plain", 1), ("SET", "brief", 1, "PX", 3000))
        lasting, brief = send(server, ("PEXPIRETIME", "lasting"), ("PEXPIRETIME", "brief"))
        moment = ms_of(done(server, "backup", archive)["time"])
        eventually(lambda: now_ms() > brief, "the brief key has expired")
        report = done(server, "restore", archive, "--replace")
        assert (report["keys"], report["expired"]) == (2, 1), report
        assert send(server, ("PEXPIRETIME", "lasting"), ("EXISTS", "brief")) == [lasting, 0]
        before = now_ms()
        assert done(server, "restore", archive, "--replace", "--ttl", "remaining")["keys"] == 3
        assert before <= ask(server, "PEXPIRETIME", "lasting") - (lasting - moment) <= now_ms()
        assert ask(server, "PEXPIRETIME", "plain") == -1


@case(timeout=90)
def a_time_that_is_not_covered():
    archive, _ = archived()
    with standalone() as target:
        send(target, ("SET", "mine", 1))
        [period] = done(target, "backup", "list", archive)["periods"]
        for time, nearest in (("5 hours ago", "from"), ("2001-03-01 14:05:00", "from"), (at(ms_of(period["to"]) + 1), "to")):
            expect_words(expect_untouched(target, lambda: refused(target, "restore", archive, "--to", time, "--replace"))["error"], period[nearest])
        expect_words(refused(target, "restore", archive, "--to", "before-flush", "--replace")["error"], "flush")
        assert done(target, "restore", archive, "--to", period["to"], "--replace")["time"] == period["to"]


@case(timeout=90)
def an_archive_of_two_clusters():
    """A trial cluster that is backed up to the same place is never taken for the real one."""
    archive, expected = archived()
    shared = shutil.copytree(archive, workspace.new_folder("shared") / "backups")
    with Cluster(1) as trial, standalone() as target:
        send(trial.proxy, ("SET", "trial", 1))
        done(trial.proxy, "backup", shared)
        identity = trial.status()["cluster"]
        expect_words(refused(target, "restore", shared)["error"], "--cluster", identity[:8])
        done(target, "restore", shared, "--cluster", identity[:8])
        expect_same(contents(target), contents(trial.proxy))


# --- Interruptions ---


@contextlib.contextmanager
def halfway(target, *flags):
    """A restore of 12 MB that stands still behind the first five."""
    with Relay(target.proxy, up=5 * MB) as relay:
        restore = Transfer(relay, "restore", archived(12)[0], *flags).start()
        restore.wait_until(relay.is_holding, "it is loading")
        yield restore, relay


def expect_closed(node):
    for database, words in ((0, ("GET", "text")), (0, ("SET", "other", 1)), (3, ("GET", "text")), (0, ("DBSIZE",)), (7, ("FLUSHALL",))):
        reply = ask(node, *words, database=database)
        assert isinstance(reply, ReplyError) and str(reply).startswith("LOADING"), (database, words, reply)


@case(timeout=120)
def killed_and_repeated():
    """Clients get -LOADING until all is there, also across a restart of a server; other databases serve. What has arrived is not sent again."""
    archive, expected = archived(12)
    with ReplicatedCluster(1, 2) as target:
        node = target.proxy
        send(node, ("SET", "mine", 1), database=7)
        expected = {**expected, **contents(node)}
        with halfway(target) as (restore, relay):
            restore.kill()
            relay.cut(up=3 * MB)
            expect_closed(node)
            assert ask(node, "GET", "mine", database=7) == b"1"
            expect_words(target.status_text(), "restore")
            expect_words(refused(node, "restore", archive, "--database", 3, "--merge", "keep")["error"], "--abort")
            target["a1"].kill()
            target["a1"].start()
            target.wait_whole()
            expect_closed(node)
            restore.start().wait_until(relay.is_holding, "it goes on")
            restore.kill()
            relay.cut()
            assert restore.start().report()["keys"] == key_count(expected) - 1
            assert relay.passed["up"] < 10 * MB, relay.passed
        expect_same(contents(node), expected)


@case(timeout=120)
def aborted():
    with Cluster(2) as target:
        node = target.proxy
        send(node, ("SET", "mine", 1), database=7)
        mine = contents(node)
        with halfway(target) as (restore, relay):
            expect_closed(node)
            assert done(node, "restore", "--abort")["aborted"]
            relay.release()
            restore.report(1)
        expect_same(contents(node), mine)
        assert not done(node, "restore", "--abort")["aborted"]
        done(node, "restore", archived(12)[0])
        expect_same(contents(node), {**mine, **archived(12)[1]})


@case(timeout=120, variants={"a_leader": True, "a_cache": False})
def the_target_loses(is_durable):
    """The command goes on by itself."""
    with ReplicatedCluster() if is_durable else Cluster(2) as target, halfway(target) as (restore, relay):
        lost = target.leader() if is_durable else target["b"]
        lost.kill()
        lost.start()
        relay.release()
        restore.report()
        expect_same(contents(target.proxy), archived(12)[1])


@case(timeout=120, full_only=True)
def a_resize_waits_for_the_restore():
    with Cluster(2, spare=1) as target, halfway(target) as (restore, relay):
        target.write(target.entries("a", "b", "c"))
        eventually(lambda: target.status()["migration"], "the edit was taken")
        expect_closed(target.proxy)
        relay.release()
        restore.report()
        target.wait_shards("abc")
        expect_same(contents(target.proxy), archived(12)[1])


@case(timeout=120, full_only=True)
def too_little_memory():
    archive, expected = archived(12)
    with standalone("--max-memory", "12mb", "--eviction", "none") as target:
        expect_words(refused(target, "restore", archive)["error"], "memory", "maxmemory")
        with target.connect("admin") as admin:
            assert admin.command("CONFIG", "SET", "maxmemory", "100mb") == "OK"
        done(target, "restore", archive)
        expect_same(contents(target), expected)


# --- Damage ---


def flip(path):
    content = bytearray(path.read_bytes())
    content[len(content) // 2] ^= 0x10
    path.write_bytes(content)


DAMAGES = {
    "flipped": flip,
    "missing": lambda path: path.unlink(),
}
if FULL:
    DAMAGES["truncated"] = lambda path: path.write_bytes(path.read_bytes()[:-3])
    DAMAGES["emptied"] = lambda path: path.write_bytes(b"")
    DAMAGES["foreign"] = lambda path: path.write_bytes(b"REDIS0011" * 100)


def objects_of(archive):
    """The largest first."""
    return sorted((path for path in archive.rglob("*") if path.is_file()), key=lambda path: -path.stat().st_size)


@case(timeout=120, variants=DAMAGES)
def damaged_object(damage):
    """Each object in turn: the restore has all or changes nothing, and `backup check` says beforehand which. The two largest are snapshots."""
    good, expected = archived()
    archive = shutil.copytree(good, workspace.new_folder("damaged") / "backups")
    with standalone() as target:
        for number, path in enumerate(objects_of(archive)):
            intact = path.read_bytes()
            damage(path)
            send(target, ("FLUSHALL",), ("SET", "mine", 1))
            mine = contents(target)
            checked = Transfer(target, "backup", "check", archive).start().wait_end(60)
            restore = Transfer(target, "restore", archive, "--replace", "--again")
            status = restore.start().wait_end(60)
            assert status in (0, 1) and status <= checked <= 1, (path, status, checked, restore.output())
            expect_same(contents(target), mine if status else expected)
            if number < 2 or (status and path.exists()):
                expect_words(restore.output(), '"ok":false', path.name)
            path.write_bytes(intact)


@case(timeout=90, variants={"with_its_log": True, "without": False})
def an_older_snapshot_stands_in(has_log):
    archive = workspace.new_folder("archive")
    with ReplicatedCluster(1, 1) as source, standalone() as target:
        node = source.proxy
        send(node, ("SET", "text", "old"))
        old, first = contents(node), done(node, "backup", archive)
        send(node, ("SET", "text", "new"), *ballast(1))
        if has_log:
            archiver = Transfer(node, "backup", archive, "--follow").start()
            wait_archived(archiver, node, archive)
        earlier = objects_of(archive)
        second = workspace.new_folder("archive")
        done(node, "backup", second)
        if has_log:
            wait_archived(archiver, node, archive)
            archiver.terminate()
        shutil.copytree(second, archive, dirs_exist_ok=True)
        snapshot = next(path for path in objects_of(archive) if path not in earlier)
        flip(snapshot)
        [period] = done(node, "backup", "list", second)["periods"]
        restore = ("restore", archive, "--to", period["to"])
        if not has_log:
            expect_words(refused(target, *restore)["error"], snapshot.name, f"--to {first['time']}")
        report = done(target, *restore, *([] if has_log else ["--partial"]))
        expect_words(" ".join(report["warnings"]), snapshot.name, "older snapshot")
        expect_same(contents(target), contents(node) if has_log else old)


@case(timeout=90)
def stray_objects_do_not_count():
    good, expected = archived()
    archive = shutil.copytree(good, workspace.new_folder("stray") / "backups")
    for path in objects_of(archive):
        shutil.copy(path, path.with_name(path.name + ".orig"))
    for folder in [archive, *(path for path in archive.rglob("*") if path.is_dir())]:
        (folder / ".DS_Store").write_bytes(b"\0\0\0\1")
        (folder / "notes.txt").write_text("Do not delete.\n")
        (folder / "lost+found").mkdir()
    before = {path: path.read_bytes() for path in objects_of(archive)}
    with standalone() as target:
        assert periods(target, archive) == periods(target, good)
        done(target, "backup", "check", archive)
        done(target, "restore", archive)
        expect_same(contents(target), expected)
    assert {path: path.read_bytes() for path in objects_of(archive)} == before, "a restore has written into the archive"

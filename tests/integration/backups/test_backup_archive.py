"""`ringhold backup`: what it archives comes back, as of any moment that it covers, whatever happens to the cluster or to itself."""

import random
import shutil
import struct

from harness import namespaces, preload, workspace
from harness.bank import Bank
from harness.case import FULL, case, note
from harness.cluster import Cluster, dataserver, keys_of, standalone
from harness.keyspace import LIBRARY, ask, ballast, compare, contents, expect_same, expect_untouched, fill, key_count, send
from harness.relay import Relay
from harness.replicas import Counting, ReplicatedCluster
from harness.s3 import S3
from harness.second_door import cluster_with_second_door
from harness.transfer import Transfer, at, done, expect_words, ms_of, now_ms, periods, printed, refused, wait_archived
from harness.wait import eventually

MB = 1_000_000


def new_archive():
    return workspace.new_folder("archive") / "backups"


def durable(shards=2, *proxy_flags, **options):
    return ReplicatedCluster(1, shards, *proxy_flags, **options)


def resize(cluster, *names):
    cluster.listed = list(names)
    cluster.write(cluster.entries(*names))
    cluster.wait_shards({name[0] for name in names})


def restart_leader(cluster, shard, bank):
    leader = cluster.leader(shard)
    leader.kill()
    bank.flows()
    leader.start()
    cluster.wait_whole()


@case(timeout=400 if FULL else 150)
def bank_at_ten_random_times():
    """Three replicas lose their leaders, grow by a shard, and lose their archiver; the copies are three caches and two durable shards."""
    archive = new_archive()
    with ReplicatedCluster(3, 1, spare_shards=2 if FULL else 1) as source:
        archiver = Transfer(source.proxy, "backup", archive, "--follow")
        with Bank(source.proxy) as bank:
            archiver.start()
            wait_archived(archiver, source.proxy, archive)
            first = now_ms()
            restart_leader(source, "a", bank)
            resizing = now_ms()
            resize(source, "a1", "a2", "a3", "b1", "b2", "b3")
            resized = now_ms()
            archiver.kill()
            bank.flows()
            archiver.start()
            restart_leader(source, "b", bank)
            if FULL:
                leaving = now_ms()
                resize(source, "a1", "a2", "a3", "c1", "c2", "c3")
                left = now_ms()
                restart_leader(source, "c", bank)
                restart_leader(source, "a", bank)
            last = now_ms()
            bank.flows()
        wait_archived(archiver, source.proxy, archive)
        archiver.terminate()
        covered = periods(source.proxy, archive)
        newest = contents(source.proxy)
    # A shard that has left cannot be asked for the end of its log. Nothing else may leave a gap.
    gaps = [range(before[1] + 1, after[0]) for before, after in zip(covered, covered[1:])]
    assert not gaps or (FULL and len(gaps) == 1 and leaving <= gaps[0].stop <= left and len(gaps[0]) < 7000), covered
    others = [moment for moment in range(first, last) if not any(moment in gap for gap in gaps)]
    moments = random.sample(others, 40 if FULL else 8) + random.sample(range(resizing, resized), 2)
    moments += [edge for gap in gaps for edge in (gap.start - 1, gap.stop)]
    with Cluster(3) as caches, durable() as logged:
        moves = []
        for number, moment in enumerate(moments):
            target = (caches, logged)[number % 2].proxy
            assert ms_of(done(target, "restore", archive, "--to", at(moment), "--replace", "--again")["time"]) == moment
            moves.append(bank.audit(target, moment))
        for gap in gaps:
            expect_words(refused(caches.proxy, "restore", archive, "--to", at(gap.start), "--replace")["error"], "cover")
        done(caches.proxy, "restore", archive, "--replace")
        expect_same(contents(caches.proxy), newest)
    note(f"{min(moves)} to {max(moves)} moves")


@case(timeout=120, variants={"durable_to_caches": True, "caches_to_durable": False})
def everything_comes_back(is_durable):
    """Every type, deadline, database and function, and the keys behind --one-redis, into another number of shards."""
    archive = new_archive()
    kinds = [lambda *flags: durable(2, *flags), lambda *flags: Cluster(3, *flags)]
    make_source, make_target = kinds if is_durable else reversed(kinds)
    with cluster_with_second_door(make_source) as (source, door), cluster_with_second_door(make_target) as (target, target_door):
        fill(source.proxy, (0, 1, 15))
        fill(door, (0,), keys=7, large=20)
        before = now_ms()
        backup = done(source.proxy, "backup", archive)
        assert before - 1 <= ms_of(backup["time"]) <= now_ms() + 1 and backup["bytes"] > 0, backup
        restored = done(target.proxy, "restore", archive)
        keys = compare(target.proxy, source.proxy) + compare(target_door, door, databases=(0,))
        assert restored["loaded"] and restored["keys"] == keys, (restored, keys)
        assert done(source.proxy, "backup", "check", archive)["keys"] == keys
        assert ask(target.proxy, "FCALL", "echo_first", 1, "key", "works") == b"works"


@case(timeout=90, variants={"cache": (), "durable": ("--data-dir", "data")}, slow=False)
def lone_servers(flags):
    archive = new_archive()
    with standalone(*flags) as source, standalone(*flags) as target:
        fill(source)
        done(source, "backup", archive)
        send(source, ("SET", "later", 1))
        done(source, "backup", archive)
        done(target, "restore", archive)
        compare(target, source)


@case(timeout=120, variants={"caches": False, **({"durable": True} if FULL else {})})
def during_a_resize(is_durable):
    """The backup stands still in the middle of its snapshots while slots move. No write waits for it."""
    archive = new_archive()
    with durable(2, spare_shards=1) if is_durable else Cluster(2, spare=1) as source, Cluster(2) as target:
        fill(source.proxy)
        send(source.proxy, *ballast(8))
        still = contents(source.proxy)
        with Bank(source.proxy) as bank, Relay(source.proxy, down=2 * MB) as relay:
            first = now_ms()
            backup = Transfer(relay, "backup", archive).start()
            backup.wait_until(relay.is_holding, "it is copying")
            bank.flows()
            resize(source, *source.servers)
            relay.release()
            moment = ms_of(backup.report()["time"])
            last = now_ms()
        done(target.proxy, "restore", archive)
        bank.audit(target.proxy, *([moment] if is_durable else [first, last]))
        expect_same({key: value for key, value in contents(target.proxy).items() if not key[1].startswith((b"{branch", b"bank"))}, still)


@case(timeout=120, full_only=True)
def across_a_failover():
    archive = new_archive()
    with ReplicatedCluster() as source, standalone() as target, Relay(source.proxy, down=2 * MB) as relay:
        fill(source.proxy)
        send(source.proxy, *ballast(6))
        backup = Transfer(relay, "backup", archive).start()
        backup.wait_until(relay.is_holding, "it is copying")
        source.leader().kill()
        relay.release()
        backup.report()
        done(target, "restore", archive)
        compare(target, source.proxy)


@case(timeout=120)
def killed_and_repeated():
    """What was cut short does not count, harms no earlier backup, and is given up by --abort."""
    archive = new_archive()
    with durable() as source, standalone() as target, Relay(source.proxy, down=2 * MB) as relay:
        fill(source.proxy)
        done(source.proxy, "backup", archive)
        earlier = contents(source.proxy)
        send(source.proxy, *ballast(8))
        backup = Transfer(relay, "backup", archive)
        for megabytes in (5, 1, 1):
            backup.start().wait_until(relay.is_holding, "it is copying")
            backup.kill()
            relay.cut(down=megabytes * MB)
        done(target, "restore", archive)
        expect_same(contents(target), earlier)
        relay.release()
        backup.start().report()
        done(target, "restore", archive, "--replace", "--again")
        compare(target, source.proxy)
        done(source.proxy, "backup", archive, "--abort")
        done(source.proxy, "backup", "check", archive)


@case(timeout=90)
def a_shard_joins_while_the_archiver_is_down():
    """Its log is taken from the beginning, so the archive has no gap."""
    archive = new_archive()
    with durable(1, spare_shards=1) as source, standalone() as target:
        node = source.proxy
        fill(node, large=20)
        archiver = Transfer(node, "backup", archive, "--follow").start()
        wait_archived(archiver, node, archive)
        archiver.kill()
        resize(source, "a1", "b1")
        expected, moment = contents(node), now_ms()
        with archiver:
            wait_archived(archiver, node, archive)
        assert len(periods(node, archive)) == 1, periods(node, archive)
        done(target, "restore", archive, "--to", at(moment))
        expect_same(contents(target), expected)


@case(timeout=90, full_only=True)
def a_second_archiver_displaces_the_first():
    archive = new_archive()
    with durable(1) as source, standalone() as target:
        fill(source.proxy)
        first = Transfer(source.proxy, "backup", archive, "--follow").start()
        wait_archived(first, source.proxy, archive)
        with Transfer(source.proxy, "backup", archive, "--follow") as second:
            expect_words(first.report(1)["error"], "another process")
            send(source.proxy, ("SET", "later", 1))
            wait_archived(second, source.proxy, archive)
        done(target, "restore", archive)
        compare(target, source.proxy)


@case(timeout=120, full_only=True)
def a_shard_that_is_lost():
    """The others are archived without it. The newest cut is that of its loss, and --partial has the later writes of the others."""
    archive = new_archive()
    with durable() as source, standalone() as target:
        node = source.proxy
        [in_a], [in_b] = (keys_of(source.owners(), name, 1) for name in ("a1", "b1"))
        send(node, ("SET", in_a, "early"), ("SET", in_b, "early"))
        with Transfer(node, "backup", archive, "--follow") as archiver:
            wait_archived(archiver, node, archive)
            source["b1"].kill()
            send(node, ("SET", in_a, "late"))
        done(target, "restore", archive)
        assert ask(target, "MGET", in_a, in_b) == [b"early", b"early"]
        expect_words(printed(target, "restore", archive, "--partial", "--replace")[1], "shard 'b' ends early")
        assert ask(target, "MGET", in_a, in_b) == [b"late", b"early"]


@case(timeout=120, full_only=True, variants={"durable": True, "caches": False})
def snapshots_are_renewed(is_durable):
    """`backup check` replays each log from one snapshot to the next."""
    archive = new_archive()
    with durable() if is_durable else Cluster(2) as source, standalone() as target:
        node = source.proxy
        fill(node, large=20)
        with Transfer(node, "backup", archive, "--follow", "--snapshot-every", "2s") as archiver:
            for turn in range(3):
                send(node, ("SPOP", "large set"), ("SET", "turn", turn))
                wait_archived(archiver, node, archive)
        checked = done(node, "backup", "check", archive)
        assert checked["replays"] > 0 or not is_durable, checked
        done(target, "restore", archive)
        compare(target, node)


@case(timeout=90)
def old_backups_are_deleted():
    """The clock of the command goes on by days."""
    archive, shift = new_archive(), workspace.new_folder("clock") / "shift"
    env = {**preload.environment("shifted_clock.c", "timed_waits.c"), "SHIFTED_CLOCK": str(shift)}
    with durable() as source, standalone() as target:
        node, times = source.proxy, {}
        send(node, *ballast(1))
        for day, flags, deleted in ((0, [], 0), (10, [], 0), (17, ["--keep", "30d"], 0), (20, ["--keep", "7d"], 2)):
            shift.write_bytes(struct.pack("=q", day * 86400))
            send(node, ("SET", "day", day))
            report = done(node, "backup", archive, *flags, env=env)
            assert report["deleted"] == deleted and abs(now_ms() + day * 86_400_000 - ms_of(report["time"])) < 60_000, (day, report)
            times[day] = report["time"]
        assert 2 * MB < sum(path.stat().st_size for path in archive.rglob("*") if path.is_file()) < 3 * MB
        refused(target, "restore", archive, "--to", times[10], env=env)
        for day in (17, 20):
            done(target, "restore", archive, "--to", times[day], "--replace", env=env)
            assert ask(target, "GET", "day") == b"%d" % day


@case(timeout=90)
def short_keys_in_several_databases():
    with durable(1) as source, standalone() as target:
        for database in range(1, 16):
            send(source.proxy, ("MSET", *(word for number in range(1000) for word in (number, database))), database=database)
        assert ask(source["a1"], "SAVE") == "OK"
        archive = new_archive()
        done(source.proxy, "backup", archive)
        assert done(target, "restore", archive)["keys"] == 15_000


# --- Undoing a flush ---


@case(timeout=90, variants={name: name for name in ("no_backup", "earlier_backup", *(("followed", "no_backup_and_a_shortened_log") if FULL else ()))})
def undo_flushall(before):
    """The writes just before the flush come back, too; those after it go."""
    archive = new_archive()
    with durable() as cluster:
        node = cluster.proxy
        fill(node)
        if before == "followed":
            archiver = Transfer(node, "backup", archive, "--follow").start()
            wait_archived(archiver, node, archive)
        elif before == "earlier_backup":
            done(node, "backup", archive)
        elif before == "no_backup_and_a_shortened_log":
            [first_log] = cluster.directory("a1").glob("raft/log-*.wal")
            for _ in range(3):
                send(node, *ballast(40))
                assert ask(cluster["a1"], "SAVE") == "OK"
            eventually(lambda: not first_log.exists(), "the beginning of the log is gone")
        send(node, ("SET", "last", "write"), ("DEL", "text"), ("SPOP", "large set", 100))
        expected = contents(node)
        flushing = now_ms()
        send(node, ("FLUSHALL",))
        flushed = now_ms()
        send(node, ("SET", "after", "the flush"))
        if before == "followed":
            wait_archived(archiver, node, archive)
        else:
            done(node, "backup", archive, "--no-snapshot")
        [flush] = done(node, "backup", "list", archive)["flushes"]
        assert flushing - 500 <= ms_of(flush["time"]) <= flushed + 1, (flushing, flush, flushed)
        assert done(node, "restore", archive, "--to", "before-flush", "--replace")["keys"] == key_count(expected)
        expect_same(contents(node), expected)
        if before == "followed":
            # The archive goes on through the restore, and has its result.
            wait_archived(archiver, node, archive)
            archiver.terminate()
            with standalone() as copy:
                done(copy, "restore", archive)
                expect_same(contents(copy), expected)


@case(timeout=90)
def undo_flushdb():
    """The other databases keep their later writes, and their clients notice nothing; so do the functions."""
    archive = new_archive()
    with durable() as cluster:
        node = cluster.proxy
        fill(node, (3, 0, 5))
        expected = contents(node, (3,), functions=False)
        send(node, ("MULTI",), ("FLUSHDB",), ("SET", "after", 1), ("EXEC",), database=3)
        send(node, ("SET", "after", 1), ("FUNCTION", "LOAD", "REPLACE", LIBRARY + " -- newer"), database=5)
        done(node, "backup", archive, "--no-snapshot")
        others = contents(node, (1, 5))
        expect_words(expect_untouched(node, lambda: refused(node, "restore", archive, "--to", "before-flush", "--database", 5, "--replace"))["error"], "flush")
        with Counting(node) as load:
            done(node, "restore", archive, "--to", "before-flush", "--database", 3, "--replace")
            for _ in range(6):
                load.flows()
        load.check(node)
        expect_same(contents(node, (3,), functions=False), expected)
        expect_same(contents(node, (1, 5)), others)


@case(timeout=90)
def undo_flushall_soon_after_a_flushdb():
    """The writes between the two come back. The same command does nothing a second time, also after another backup."""
    archive = new_archive()
    with durable() as cluster:
        node = cluster.proxy
        send(node, ("SET", "scratch", 1), ("FLUSHDB",), database=9)
        fill(node, large=20)
        expected = contents(node)
        send(node, ("FLUSHALL",))
        done(node, "backup", archive, "--no-snapshot")
        undo = ("restore", archive, "--to", "before-flush", "--replace")
        report = done(node, *undo)
        expect_same(contents(node), expected)
        expect_words(" ".join(report["warnings"]), "earlier flush of database 9")
        assert len(done(node, "backup", "list", archive)["flushes"]) == 2
        send(node, ("SET", "text", "newer"))
        done(node, "backup", archive, "--no-snapshot")
        assert not expect_untouched(node, lambda: done(node, *undo))["loaded"]


# --- The service comes first ---


@case(timeout=180, full_only=True, variants={"gap": "1mb", "kept": "2gb"})
def an_archiver_that_stands_still(log_max):
    """Up to --archive-log-max the log waits for it. Beyond that it is dropped: the archive has a gap, and goes on behind it."""
    archive = new_archive()
    with durable(1, flags=("--archive-log-max", log_max)) as source, standalone() as target:
        node = source.proxy
        with Transfer(node, "backup", archive, "--follow") as archiver:
            wait_archived(archiver, node, archive)
            archiver.pause()
            for turn in range(4):
                send(node, *ballast(40), ("SET", "turn", turn))
                assert ask(source["a1"], "SAVE") == "OK"
                if turn == 1:
                    middle = now_ms()
            archiver.resume()
            wait_archived(archiver, node, archive)
        covered = periods(node, archive)
        if log_max == "2gb":
            assert len(covered) == 1, covered
            done(target, "restore", archive, "--to", at(middle))
            assert ask(target, "GET", "turn") == b"1"
        else:
            source["a1"].wait_log("--archive-log-max")
            assert len(covered) == 2 and covered[0][1] < middle < covered[1][0], (covered, middle)
            expect_words(refused(target, "restore", archive, "--to", at(middle))["error"], "cover")
        done(target, "restore", archive, "--replace")
        compare(target, node)


@case(timeout=90)
def full_disk():
    """The backup fails and says why. The one before it stays good, and with room again the same command succeeds."""
    disk = workspace.new_folder("full") / "disk"
    namespaces.small_disk(disk, 4)
    archive = disk / "backups"
    try:
        with durable() as source, standalone() as target:
            fill(source.proxy)
            done(source.proxy, "backup", archive)
            earlier = contents(source.proxy)
            send(source.proxy, *ballast(6))
            expect_words(refused(source.proxy, "backup", archive)["error"], archive, "No space left")
            done(target, "restore", archive)
            expect_same(contents(target), earlier)
            namespaces.do("mount", "-o", "remount,size=40m", disk)
            done(source.proxy, "backup", archive)
            done(target, "restore", archive, "--replace", "--again")
            compare(target, source.proxy)
    finally:
        namespaces.unmount(disk)


@case(timeout=480, full_only=True)
def in_s3():
    """The archiver outlasts an outage of the service, without a gap. Restoring needs no right to write, and no secret is ever shown."""
    with S3() as s3, durable() as source, Cluster(3) as target:
        node, archive = source.proxy, s3.url("prod/one")
        fill(node)
        send(node, *ballast(20))
        denied = Transfer(node, "backup", archive, env=s3.env("reader")).start()
        expect_words(denied.report(1)["error"], s3.bucket, "AccessDenied")
        with Transfer(node, "backup", archive, "--follow", "--keep", "7d", env=s3.env()) as archiver:
            wait_archived(archiver, node, archive, env=s3.env())
            s3.kill()
            send(node, ("SET", "during", "the outage"))
            expected = contents(node)
            send(node, ("FLUSHALL",))
            s3.start()
            wait_archived(archiver, node, archive, env=s3.env(), timeout=120)
        assert len(periods(node, archive, env=s3.env())) == 1
        done(target.proxy, "restore", archive, "--to", "before-flush", env=s3.env("reader"))
        expect_same(contents(target.proxy), expected)
        assert not any(s3.secret in command.log() + command.output() for command in (denied, archiver))


# --- The command line ---


@case()
def for_people_and_for_scripts():
    archive = new_archive()
    with standalone() as server:
        fill(server, large=20)
        expect_words(refused(server, "backup", archive, who="client")["error"], "admin")
        expect_words(refused(server, "backup", "check", archive)["error"], archive)
        for words in (("backup",), ("backup", archive, "--keep", "soon"), ("restore", archive, "--merge", "some"), ("export", "a", "--colour")):
            assert printed(server, *words, expected=2)[1], words
        assert not archive.exists()
        output, _ = printed(server, "backup", archive)
        [(_, last)] = periods(server, archive)
        assert abs(now_ms() - last) < 60_000 and output and not output.startswith("{"), output
        output, errors = printed(server, "restore", archive, expected=1)
        expect_words(errors, "--replace", "--merge")


@case(slow=True)
def progress_and_age_are_shown():
    archive = new_archive()
    with durable() as source, Relay(source.proxy, down=2 * MB) as relay:
        send(source.proxy, *ballast(6))
        assert source.status()["backup"]["age_ms"] is None
        backup = Transfer(relay, "backup", archive).start()
        backup.wait_log(r"copying: \d+%, about \d+ s left")
        relay.release()
        moment = ms_of(backup.report()["time"])
        eventually(lambda: abs(now_ms() - moment - source.status()["backup"]["age_ms"]) < 1000, "the status has the age of the backup")


# --- Servers ---


@case()
def a_cache_keeps_its_functions():
    server = dataserver("alone", "--backup", "dump.rh", shard=False).start()
    send(server, ("FUNCTION", "LOAD", LIBRARY))
    server.stop()
    server.start()
    assert ask(server, "FCALL", "echo_first", 0, "again") == b"again"
    server.stop()


@case()
def a_copied_snapshot_does_not_start():
    """Its proxy would learn the source's topology from it, and write there."""
    with durable(1) as source:
        send(source.proxy, ("SET", "key", "value"))
        assert ask(source["a1"], "SAVE") == "OK"
        [snapshot] = source.directory("a1").glob("raft/snapshot-*.rh")
        copy = dataserver("a", "--data-dir", "data")
        (copy.folder / "data" / "raft").mkdir(parents=True)
        shutil.copy(snapshot, copy.folder / "data" / "raft")
        copy.start(wait=False)
        eventually(lambda: not copy.alive(), "the server refuses to start", 20)
        assert copy.wait_end() == 1
        expect_words(copy.log(), snapshot.name, "ringhold restore")


@case(timeout=120, slow=True)
def a_backup_does_not_begin_again_while_it_ends():
    """Writing the last index takes seconds. A second beginning would cost a snapshot, and could claim the log for an hour."""
    archive = workspace.new_folder("archive") / "raft" / "backups"  # only such paths are throttled
    archive.parent.mkdir()
    env = {**preload.environment("throttled_disk.c"), "RINGHOLD_TEST_DISK_BYTES": "200"}
    with durable(1) as source:
        send(source.proxy, ("SET", "key", "value"))
        done(source.proxy, "backup", archive, env=env, timeout=100)
        assert source["a1"].log().count("taking.rh: 1 keys") == 1

"""`ringhold import` of the files that real servers write, compared key by key with the server that loads them; and MIGRATE."""

import gzip
import random
import shutil

from harness import workspace
from harness.case import FULL, case, expect_limit
from harness.cluster import Cluster, standalone
from harness.keyspace import ask, ballast, compare, contents, expect_same, expect_untouched, fill, key_count, send
from harness.redis_releases import RELEASES, RealRedis
from harness.relay import Relay
from harness.replicas import ReplicatedCluster
from harness.second_door import cluster_with_second_door
from harness.timed_hashes import fill_timed_hashes, timed_hashes
from harness.transfer import Transfer, done, expect_words, now_ms, printed, refused
from harness.wait import eventually

MB = 1_000_000
APPEND_ONLY = ("--appendonly", "yes", "--appendfsync", "always", "--auto-aof-rewrite-percentage", 0)


@case(timeout=120, variants=RELEASES, slow=True)
def rdb(release):
    """The file, the same gzipped, and the directory that it is in."""
    with RealRedis(release) as source, ReplicatedCluster(1, 2) as durable, Cluster(3) as caches:
        fill(source, (0, 1, 15))
        file = source.save()
        packed = workspace.new_folder("packed") / "dump.rdb.gz"
        packed.write_bytes(gzip.compress(file.read_bytes(), 1))
        expected = contents(source)
        for target, path in ((durable, file), (caches, packed), (caches, source.folder)):
            send(target.proxy, ("FLUSHALL",), ("FUNCTION", "FLUSH"))
            assert done(target.proxy, "import", path)["keys"] == key_count(expected)
            expect_same(contents(target.proxy), expected)


def rewrite(source):
    ask(source, "BGREWRITEAOF")
    eventually(lambda: b"aof_rewrite_in_progress:0" in ask(source, "INFO") and b"aof_rewrite_scheduled:0" in ask(source, "INFO"), "it is rewritten")


def write_history(source):
    """What a pipe of commands into a cluster gets wrong: keys of several slots together, and a deadline that is renewed."""
    send(source, ("MULTI",), ("INCR", "a"), ("SELECT", 3), ("INCR", "b"), ("EXEC",))
    send(source, ("RENAME", "list", "renamed"), ("SUNIONSTORE", "union", "set", "integers"), ("SPOP", "large set", 10), ("MOVE", "hash", 5))
    send(source, ("EVAL", "redis.call('INCRBYFLOAT', 'x', 0.1) return redis.call('HINCRBYFLOAT', 'y', 'f', 0.25)", 0))
    send(source, ("SET", "flushed", 1), ("FLUSHDB",), ("SET", "after", 1), database=9)
    send(source, ("XREADGROUP", "GROUP", "readers", "carol", "COUNT", 2, "STREAMS", "stream", ">"), ("XTRIM", "stream", "MINID", 2))
    send(source, ("MULTI",), ("SET", "session", "s", "PX", 50), ("APPEND", "session", "t"), ("PEXPIRE", "session", 3_600_000), ("EXEC",))
    over = send(source, ("MULTI",), ("SET", "gone", 1, "PX", 50), ("PEXPIRETIME", "gone"), ("EXEC",))[-1][-1]
    eventually(lambda: now_ms() > over, "the first deadlines are over")


@case(timeout=120, variants={f"{release}.{form}": (release, form) for release in RELEASES for form in ("preamble", "commands")})
def append_only_file(variant):
    release, form = variant
    with RealRedis(release, *APPEND_ONLY, "--aof-use-rdb-preamble", "yes" if form == "preamble" else "no") as source, Cluster(2) as target:
        fill(source)
        source.save()  # Redis prefers its append-only file to this one, and so must the import
        rewrite(source)
        write_history(source)
        source.kill()
        files = shutil.copytree(source.folder, workspace.new_folder("aof") / "data")
        source.start()
        [manifest] = files.glob("appendonlydir/*.manifest")
        for path in (files, manifest.parent, manifest):
            send(target.proxy, ("FLUSHALL",), ("FUNCTION", "FLUSH"))
            done(target.proxy, "import", path)
            compare(target.proxy, source, stream_times=False)
        assert ask(target.proxy, "GET", "session") == b"st"


@case(timeout=90)
def append_only_file_with_a_cut_end():
    with RealRedis("redis7", *APPEND_ONLY) as source, standalone() as target:
        send(source, ("SET", "whole", 1), ("MULTI",), ("SET", "half", 1), ("SET", "other half", 1), ("EXEC",))
        source.kill()
        [file] = source.folder.glob("appendonlydir/*.incr.aof")
        file.write_bytes(file.read_bytes()[:-20])
        expect_words(refused(target, "import", source.folder)["error"], file.name, "byte", "--allow-cut-end")
        assert ask(target, "DBSIZE") == 0
        done(target, "import", source.folder, "--allow-cut-end")
        assert compare(target, source.start()) == 1


@case(timeout=90)
def into_one_redis():
    with RealRedis() as source, cluster_with_second_door(lambda *flags: Cluster(2, *flags)) as (target, door):
        fill(source, (0,))
        send(target.proxy, ("SET", "mine", 1))
        done(target.proxy, "import", source.save(), "--database", "0=one-redis", "--replace")
        compare(door, source, databases=(0,))
        assert ask(target.proxy, "KEYS", "*") == [b"mine"]


@case(timeout=120)
def killed_and_repeated():
    with RealRedis() as source, ReplicatedCluster(1, 2) as target, Relay(target.proxy, up=4 * MB) as relay:
        fill(source)
        # One value of many parts, in the middle of which it is killed.
        send(source, *(("RPUSH", "huge", value) for _, _, value in ballast(10)))
        command = Transfer(relay, "import", source.save()).start()
        command.wait_until(relay.is_holding, "it is loading")
        command.kill()
        relay.cut()
        assert str(ask(target.proxy, "LLEN", "huge")).startswith("LOADING")
        command.start().report()
        compare(target.proxy, source)


# --- What does not fit ---


def reasons(report):
    return {(misfit["database"], misfit["key"]): misfit["reason"] for misfit in report["misfits"]}


@case(timeout=120)
def misfits_are_named():
    with RealRedis("redis7", "--databases", 32) as source, ReplicatedCluster(1, 1, flags=("--value-bytes-max", "16mb")) as target:
        node = target.proxy
        send(source, ("SET", "fits", 1), ("SETRANGE", "video", 17 << 20, "x"))
        send(source, ("SET", "far", 1), database=20)
        file = source.save()
        both = {("0", "video"): "too-large", ("20", "far"): "database"}
        for flags in (["--dry-run"], [], ["--skip", "database"]):
            report = expect_untouched(node, lambda: refused(node, "import", file, *flags))
            assert reasons(report) == both, report
            expect_words(report["error"], "'video'", "--skip too-large")
        output, _ = printed(node, "import", file, "--skip", "too-large,database", "--dry-run")
        expect_words(output, "video", "far", "would load 1 key")
        report = done(node, "import", file, "--skip", "too-large", "--database", "20=4")
        assert reasons(report) == {("0", "video"): "too-large"} and report["keys"] == 2, report
        assert set(contents(node)) == {(0, b"fits"), (4, b"far")}


@case(timeout=120, full_only=True, variants={release: release for release in RELEASES if release != "redis7"})
def deadlines_of_fields(release):
    with RealRedis(release, *APPEND_ONLY) as source, standalone() as target:
        fill_timed_hashes(source)
        send(source, ("HSETEX", "small", "EX", 3600, "FIELDS", 1, 0, 1), ("HINCRBYFLOAT", "small", 0, 1.5), ("HPERSIST", "table", "FIELDS", 1, 1))
        for path in (source.save(), source.folder / "appendonlydir"):
            done(target, "import", path, "--replace")
            assert timed_hashes(target) == timed_hashes(source), path


# --- Damage ---


@case(timeout=120)
def damaged_files_change_nothing():
    with RealRedis() as source, standalone() as target:
        fill(source, large=200)
        good = source.save().read_bytes()
        send(target, ("SET", "text", "mine"))
        chosen = random.Random(1)
        places = [chosen.randrange(9, len(good)) for _ in range(40 if FULL else 4)]
        damaged = [good[:-1], *(good[:at] for at in places), *(good[:at] + bytes([good[at] ^ 4]) + good[at + 1 :] for at in places)]
        # A hash with a field twice: only the check of values finds that, before the file's checksum is read.
        damaged.append(b"REDIS0009\xfe\x00\x04\x01h\x02\x01f\x01a\x01f\x01b\xff" + bytes(8))
        file = workspace.new_folder("damaged") / "copy.rdb"
        for content in damaged:
            file.write_bytes(content)
            expect_words(expect_untouched(target, lambda: refused(target, "import", file, "--replace"))["error"], file, "byte")
        golden = (workspace.ROOT / "tests" / "golden" / "backups" / "version-5.rh").read_bytes()
        for content, words in ((b"", []), (b"<html></html>\n", []), (gzip.compress(good)[:-40], []), (golden, ["ringhold restore"])):
            file.write_bytes(content)
            expect_words(expect_untouched(target, lambda: refused(target, "import", file, "--replace"))["error"], file, *words)
        for path in (workspace.new_folder("empty"), file.with_name("missing.rdb")):
            expect_words(refused(target, "import", path)["error"], path)


@case()
def claimed_lengths_take_no_memory():
    """A string, a list and a compressed string of 400 MB, of which the file has nothing."""
    length = b"\x80" + (400 * MB).to_bytes(4, "big")
    file = workspace.new_folder("claims") / "dump.rdb"
    with standalone() as target:
        for value in (b"\x00\x01k" + length, b"\x01\x01k" + length, b"\x00\x01k\xc3\x02" + length):
            file.write_bytes(b"REDIS0009\xfe\x00" + value + b"\x00a")
            command = Transfer(target, "import", file).start()
            peak = command.peak_rss_at_end()
            expect_words(command.report(1)["error"], file, "byte")
            expect_limit(peak < 256 * MB, f"{peak} bytes for {value}")


# --- MIGRATE ---


@case(timeout=120, variants=RELEASES)
def migrate(release):
    """With tls-cluster, MIGRATE speaks TLS. It sends the time that is left, so deadlines move a little."""
    with Cluster(2) as target:
        certs = target.certs
        tls = ("--tls-cluster", "yes", "--tls-cert-file", certs.cert("client"), "--tls-key-file", certs.key("client"), "--tls-ca-cert-file", certs.ca)
        with RealRedis(release, *tls) as source:
            fill(source, library=None)
            expected = contents(source)
            send(target.proxy, database=3)
            for database in (0, 3):
                keys = ask(source, "KEYS", "*", database=database)
                send(source, ("MIGRATE", "127.0.0.1", target.proxy.port, "", database, 20_000, "KEYS", *keys), database=database)
            assert not contents(source)
        found = contents(target.proxy)
        for key, (kind, deadline, value) in found.items():
            if deadline > 0 and abs(deadline - expected[key][1]) < 20_000:
                found[key] = (kind, expected[key][1], value)
        expect_same(found, expected)

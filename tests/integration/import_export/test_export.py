"""`ringhold export`: real servers load its file, and then hold what the cluster holds."""

import contextlib
import shutil

from harness import namespaces, workspace
from harness.bank import Bank
from harness.case import case
from harness.cluster import Cluster, standalone
from harness.keyspace import ballast, compare, contents, expect_same, fill, send
from harness.redis_releases import RELEASES, RealRedis
from harness.relay import Relay
from harness.replicas import ReplicatedCluster
from harness.second_door import cluster_with_second_door
from harness.timed_hashes import fill_timed_hashes, timed_hashes
from harness.transfer import Transfer, at, done, expect_words, ms_of, now_ms, refused

MB = 1_000_000


def new_file():
    return workspace.new_folder("export") / "dump.rdb"


@contextlib.contextmanager
def loaded(file, release="redis7"):
    folder = workspace.new_folder(release)
    shutil.copy(file, folder / "dump.rdb")
    with RealRedis(release, "--sanitize-dump-payload", "yes", folder=folder) as server:
        yield server


@case(timeout=120, variants=RELEASES)
def real_servers_load_it(release):
    """Of durable shards and of caches; and Ringhold takes it back."""
    for source in (ReplicatedCluster(1, 2), Cluster(2)):
        file = new_file()
        with source, standalone() as back:
            fill(source.proxy, (0, 1, 15))
            done(source.proxy, "export", file)
            with loaded(file, release) as reader:
                compare(reader, source.proxy)
            done(back, "import", file)
            compare(back, source.proxy)


@case(timeout=120)
def a_cut_under_load():
    file = new_file()
    with ReplicatedCluster(1, 2) as source:
        with Bank(source.proxy) as bank:
            moment = ms_of(done(source.proxy, "export", file)["time"])
            bank.flows()
        with loaded(file) as reader:
            bank.audit(reader, moment)


@case(timeout=90, slow=False)
def from_an_archive():
    """It needs no cluster."""
    archive, file = workspace.new_folder("archive"), new_file()
    with ReplicatedCluster(1, 2) as source:
        fill(source.proxy, large=20)
        first = contents(source.proxy)
        moment = now_ms()
        expect_same(contents(source.proxy), first)  # and the clock has gone on
        send(source.proxy, ("FLUSHALL",), ("SET", "later", 1))
        second = contents(source.proxy)
        done(source.proxy, "backup", archive, "--no-snapshot")
    for flags, expected in ((["--to", at(moment)], first), (["--replace"], second)):
        done(source.proxy, "export", file, "--from", archive, *flags)
        with loaded(file) as reader:
            expect_same(contents(reader), expected)


@case(timeout=90)
def parts_and_one_redis():
    """An RDB file has no place for the keys behind --one-redis: they are never left out without a word."""
    file = new_file()
    with cluster_with_second_door(lambda *flags: Cluster(2, *flags)) as (source, door):
        send(source.proxy, ("MSET", "cart:1", 1, "user:1", 1))
        send(source.proxy, ("MSET", "cart:3", 1, "user:3", 1), database=3)
        send(door, ("SET", "behind", 1))
        expect_words(refused(source.proxy, "export", file)["error"], "--one-redis-as")
        refused(source.proxy, "export", file, "--one-redis-as", 3)
        assert not list(file.parent.iterdir())
        for flags, keys in (
            (["--one-redis-as", 5], {(0, b"cart:1"), (0, b"user:1"), (3, b"cart:3"), (3, b"user:3"), (5, b"behind")}),
            (["--database", "one-redis", "--one-redis-as", 0], {(0, b"behind")}),
            (["--database", 3, "--match", "cart:*"], {(3, b"cart:3")}),
        ):
            done(source.proxy, "export", file, "--replace", *flags)
            with loaded(file) as reader:
                assert set(contents(reader)) == keys, flags


@case(timeout=90)
def a_file_is_replaced_whole_and_only_with_leave():
    file = new_file()
    file.write_text("earlier\n")
    with standalone() as source, Relay(source, down=2 * MB) as relay:
        send(source, *ballast(6))
        expect_words(refused(source, "export", file)["error"], file, "--replace")
        export = Transfer(relay, "export", file, "--replace").start()
        export.wait_until(relay.is_holding, "it is copying")
        export.kill()
        relay.cut()
        assert file.read_text() == "earlier\n"
        export.start().report()
        assert list(file.parent.iterdir()) == [file]
        with loaded(file) as reader:
            compare(reader, source)


@case(timeout=90)
def full_disk():
    disk = workspace.new_folder("full") / "disk"
    namespaces.small_disk(disk, 2)
    try:
        with standalone() as source:
            send(source, *ballast(4))
            for flags in ([], ["--dry-run"], ["--finish"]):
                export = Transfer(source, "export", disk / "dump.rdb", *flags).start()
                expect_words(export.report(1)["error"], disk, "No space left")
                assert not list(disk.iterdir()) and "closed" not in export.log()
    finally:
        namespaces.unmount(disk)


@case(timeout=120, full_only=True)
def redis_8_takes_deadlines_of_fields():
    """From the file, and from DUMP."""
    file = new_file()
    with standalone() as source:
        fill_timed_hashes(source)
        done(source, "export", file, "--format", "redis")
        with loaded(file, "redis8") as reader:
            assert timed_hashes(reader) == timed_hashes(source)
            send(reader, ("RESTORE", "small", 0, *send(source, ("DUMP", "small")), "REPLACE"))
            assert timed_hashes(reader) == timed_hashes(source)


@case(timeout=120, full_only=True)
def valkey_takes_deadlines_of_fields_in_its_own_format():
    file = new_file()
    with standalone() as source, standalone() as back:
        fill(source)
        fill_timed_hashes(source)
        done(source, "export", file, "--format", "valkey")
        with loaded(file, "valkey9") as reader:
            assert timed_hashes(reader) == timed_hashes(source)
            compare(reader, source)
        done(back, "import", file)
        compare(back, source)

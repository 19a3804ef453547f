"""Exports, restores and imports where a cache crashes, and the files that a crashed cache leaves."""

from harness import workspace
from harness.caches import Caches
from harness.case import case
from harness.cluster import Cluster, durable_standalone, standalone
from harness.keyspace import LIBRARY, ask, ballast, compare, contents, expect_same, plain_keys, send
from harness.relay import Relay
from harness.transfer import Transfer, done, expect_words, refused
from harness.wait import eventually

NO_INTERVAL = ("--backup-interval", "0")


def restart_after_a_crash(cluster, name):
    cluster[name].kill()
    cluster[name].start()


@case()
def a_restore_reads_the_journals():
    """Shard b has its keys of database 0 only in its journal, and a's file still has their old values."""
    with Caches(1, *NO_INTERVAL, spare=1) as source, Cluster(1) as target:
        source.fill_databases()
        send(source.proxy, ("FUNCTION", "LOAD", LIBRARY))
        source.save()
        source.write(source.entries(*"ab"))
        source.wait_shards("ab")
        send(source.proxy, ("FUNCTION", "FLUSH"))
        send(source.proxy, ("FLUSHDB",), database=1)
        expected = contents(source.proxy)
        source.crash_all()
        files = {path: path.read_bytes() for path in source.folder.glob("?.rh*")}
        expect_words(refused(target.proxy, "restore", source.file("a"))["error"], "shard 'b'")
        done(target.proxy, "restore", source.file("a"), source.file("b"))
        expect_same(contents(target.proxy), expected)
        assert files == {path: path.read_bytes() for path in source.folder.glob("?.rh*")}


@case()
def a_restore_has_the_keys_that_were_arriving_during_the_backup():
    with standalone() as target:
        done(target, "restore", workspace.ROOT / "tests/golden/backups/journal-1/b.rh", "--partial")
        assert [ask(target, "DBSIZE", database=database) for database in (1, 2, 3)] == [20, 0, 20]


@case()
def an_export_from_a_file_reads_its_journal():
    source = Caches(1, *NO_INTERVAL)
    server = source.readdress("a", is_named=False).start()
    source.fill_databases(via=server)
    send(server, ("SAVE",), ("FLUSHDB",))
    server.kill()
    dump = workspace.new_folder("export") / "dump.rdb"
    assert done(server, "export", dump, "--from", source.file("a"))["keys"] == 600
    with standalone() as target:
        done(target, "import", dump)
        compare(target, server.start())


@case(slow=True)
def an_export_fails_if_a_cache_has_lost_writes_meanwhile():
    with Caches(2) as source:
        send(source.proxy, *ballast(2))
        source.save()
        send(source.proxy, *plain_keys(100))
        dump = workspace.new_folder("export") / "dump.rdb"
        with Relay(source.proxy, down=500_000) as relay:
            export = Transfer(relay, "export", dump, "--finish").start()
            export.wait_until(relay.is_holding, "it is checking the keys")
            restart_after_a_crash(source, "b")
            source.wait_serving()
            relay.release()
            expect_words(export.report(1)["error"], "may lack writes", "shard 'b'")
        assert not dump.exists()


@case()
def a_closed_durable_shard_names_the_export():
    with durable_standalone() as server:
        eventually(lambda: send(server, ("SET", "key", 1)), "it leads")
        done(server, "export", workspace.new_folder("export") / "dump.rdb", "--finish")
        expect_words(str(ask(server, "GET", "key")), "LOADING an export has closed", "export --abort")


@case()
def a_repeated_restore_does_not_succeed_if_a_cache_has_lost_its_part():
    file = workspace.ROOT / "tests/golden/backups/version-3.rh"
    with Caches(2, *NO_INTERVAL) as target:
        done(target.proxy, "restore", file)
        expected = contents(target.proxy)
        target.save()
        assert done(target.proxy, "restore", file)["loaded"] is False
        done(target.proxy, "restore", file, "--replace", "--again")
        restart_after_a_crash(target, "b")
        target.wait_serving()
        expect_words(refused(target.proxy, "restore", file, "--replace")["error"], "shard 'b'", "--again")
        done(target.proxy, "restore", file, "--replace", "--again")
        expect_same(contents(target.proxy), expected)

"""An import or restore succeeds only if everything has arrived, refuses early what it can know, and destroys nothing when it is repeated."""

import contextlib
import types

from harness import workspace
from harness.case import case
from harness.clocks import Clocks
from harness.cluster import standalone
from harness.keyspace import LIBRARY, ask, ballast, expect_untouched, plain_keys, send
from harness.redis_releases import RealRedis
from harness.relay import Relay
from harness.transfer import Transfer, done, expect_words, refused
from harness.wait import eventually

AT_ONCE = ("--repl-diskless-sync-delay", 0)
SESSIONS = [("SET", f"session:{number}", 1, "EX", 1800) for number in range(50)]


def admin(server, *words):
    with server.connect("admin") as connection:
        assert connection.command(*words) == "OK"


def used_memory(server):
    with server.redis() as client:
        return client.info("memory")["used_memory"]


@contextlib.contextmanager
def relayed(source, **limits):
    with Relay(types.SimpleNamespace(port=source.port, certs=None), **limits) as relay:
        yield relay, f"redis://127.0.0.1:{relay.port}"


# --- Clocks ---


@case(slow=True, variants={"behind": -7200, "ahead": 7200})
def keys_keep_their_time_to_live_if_the_source_has_another_clock(seconds):
    clocks, source = Clocks("redis"), RealRedis("redis7", *AT_ONCE)
    clocks.shift("redis", seconds)
    source.env.update(clocks.env()["redis"])
    with source, standalone() as target:
        send(source, *SESSIONS)
        for flags in (("--follow", "--dry-run"), ("--follow",)):
            expect_words(refused(target, "import", source.url, *flags)["error"], "clock", "without --follow")
        for flags in ((), ("--scan", "--replace")):
            assert done(target, "import", source.url, *flags)["keys"] == len(SESSIONS)
            assert 1700 < ask(target, "TTL", "session:0") <= 1803
        done(target, "verify", source.url)


@case(slow=True)
def a_cluster_whose_clock_is_ahead_drops_no_keys():
    clocks, archive = Clocks("target"), workspace.new_folder("archive")
    clocks.shift("target", 7200)
    with standalone() as source, standalone(env=clocks.env()["target"]) as target:
        send(source, *SESSIONS)
        done(source, "backup", archive)
        send(target, ("SET", "mine", 1))
        expect_words(expect_untouched(target, lambda: refused(target, "restore", archive, "--replace"))["error"], "clock")
        assert done(target, "restore", archive, "--replace", "--ttl", "remaining")["keys"] == len(SESSIONS)
        assert 1700 < ask(target, "TTL", "session:0") <= 1803


# --- Memory ---


@case(slow=True, variants={"replace": ["--replace", "--database", "0"], "merge": ["--merge", "keep"]})
def the_memory_of_keys_that_stay_counts(flags):
    """Sorted sets take much more memory than their size suggests, and integers much less."""
    archive = workspace.new_folder("archive")
    with standalone() as source, standalone() as target:
        empty = used_memory(source)
        send(source, *(("ZADD", f"ranks:{key}", *range(4000)) for key in range(20)), *(("SADD", f"ids:{key}", *range(500)) for key in range(300)))
        needed = used_memory(source) - empty
        done(source, "backup", archive)
        send(target, *ballast(4), database=5)
        send(target, ("SET", "mine", 1))
        used = used_memory(target)
        admin(target, "CONFIG", "SET", "maxmemory", used + needed * 8 // 10)
        for dry in (["--dry-run"], []):
            expect_words(refused(target, "restore", archive, *flags, *dry)["error"], "needs about", "--max-memory")
        assert (ask(target, "DBSIZE"), ask(target, "DBSIZE", database=5)) == (1, 80)
        admin(target, "CONFIG", "SET", "maxmemory", used + needed * 12 // 10)
        for extra in (["--dry-run"], [], ["--again"]):
            assert done(target, "restore", archive, *flags, *extra)["source_keys"] == 320
        assert ask(target, "DBSIZE") >= 320 and ask(target, "DBSIZE", database=5) == 80


@case(slow=True)
def a_merge_whose_keys_were_evicted_fails_and_can_be_repeated():
    archive = workspace.new_folder("archive")
    with standalone() as source, standalone() as target, Relay(target, up=1_000_000) as relay:
        send(source, *ballast(6))
        done(source, "backup", archive)
        restore = Transfer(relay, "restore", archive, "--merge", "keep").start()
        restore.wait_until(relay.is_holding, "it is loading")
        admin(target, "CONFIG", "SET", "maxmemory", "4mb")
        relay.release()
        expect_words(restore.report(1)["error"], "lacks", "--max-memory")
        admin(target, "CONFIG", "SET", "maxmemory", 0)
        restore.start().report()
        assert ask(target, "DBSIZE") == 120


@case()
def an_overwritten_key_frees_only_its_old_memory():
    with RealRedis() as source, standalone() as target:
        send(source, *(("SET", key, "v" * 4000) for key in range(500)), ("SAVE",))
        send(target, *(("SET", key, "short") for key in range(500)))
        words = ("import", source.folder / "dump.rdb", "--merge", "overwrite")
        admin(target, "CONFIG", "SET", "maxmemory", used_memory(target) + 1_000_000)
        for dry in (["--dry-run"], []):
            expect_words(refused(target, *words, *dry)["error"], "needs about")
        admin(target, "CONFIG", "SET", "maxmemory", used_memory(target) + 2_600_000)
        for again in ([], ["--again"]):
            assert done(target, *words, *again)["keys"] == 500


@case(slow=True)
def a_merge_that_has_evicted_other_keys_fails():
    archive = workspace.new_folder("archive")
    with standalone() as source, standalone() as target, Relay(target, up=1_000_000) as relay:
        send(source, *ballast(3))
        done(source, "backup", archive)
        send(target, *(("SET", f"mine:{key}", "v" * 50_000, "EX", 1800) for key in range(80)))
        restore = Transfer(relay, "restore", archive, "--merge", "keep").start()
        restore.wait_until(relay.is_holding, "it is loading")
        admin(target, "CONFIG", "SET", "maxmemory-policy", "volatile-lru", "maxmemory", "6mb")
        relay.release()
        expect_words(restore.report(1)["error"], "has evicted", "--max-memory")


# --- Repeated and overlapping commands ---


@case()
def a_repetition_is_known_after_other_loads_and_in_another_spelling():
    with RealRedis() as source, standalone() as target:
        send(source, ("SET", "key", 1), ("SAVE",))
        file = source.folder / "dump.rdb"
        done(target, "import", file, "--replace")
        done(target, "import", source.url, "--scan", "--replace")
        done(target, "import", file, "--merge", "keep")
        send(target, ("SET", "key", "newer"))
        for words in ([file], [f"{source.folder}/./dump.rdb"], [f"{source.url}/0", "--scan"]):
            expect_words(refused(target, "import", *words, "--replace")["error"], "--again")
        assert ask(target, "GET", "key") == b"newer"
        assert done(target, "import", file, "--replace", "--again")["loaded"]


@case()
def a_repetition_fails_if_the_keys_are_gone():
    archive = workspace.new_folder("archive")
    with standalone() as node:
        for database in (0, 1):
            send(node, ("SET", "key", 1), database=database)
        done(node, "backup", archive)
        assert [done(node, "restore", archive, "--replace")["loaded"] for _ in range(2)] == [True, False]
        send(node, ("FLUSHDB",))
        expect_words(refused(node, "restore", archive, "--replace")["error"], "The cluster now lacks 1 key", "--again")


@case(slow=True)
def a_repeated_command_keeps_newer_writes_even_if_its_source_has_changed():
    archive = workspace.new_folder("archive")
    with RealRedis() as redis, standalone() as source, standalone() as target:
        for words in (("import", redis.folder / "dump.rdb", "--replace"), ("restore", archive, "--replace"), ("restore", archive, "--merge", "overwrite")):
            for turn in range(2):
                send(redis, ("INCR", "key"), ("SAVE",))
                send(source, ("INCR", "key"))
                done(source, "backup", archive)
                if turn == 0:
                    done(target, *words)
                    send(target, ("SET", "key", "newer"))
            for dry in (["--dry-run"], []):
                expect_words(refused(target, *words, *dry)["error"], "--again")
            assert ask(target, "GET", "key") == b"newer"
            assert done(target, *words, "--again")["loaded"]


@case(slow=True)
def the_rehearsal_is_not_repeated_after_the_switch():
    with RealRedis("redis7", *AT_ONCE) as source, standalone() as target:
        send(source, ("SET", "key", "old"))
        done(target, "import", source.url, "--replace")
        importer = Transfer(target, "import", source.url, "--follow", "--replace").start()
        importer.wait_until(lambda: "in step with" in importer.log(), "it is in step")
        assert done(target, "import", "--finish")["finished"] and importer.report()["finished"]
        send(target, ("SET", "key", "newer"))
        expect_words(expect_untouched(target, lambda: refused(target, "import", source.url, "--replace"))["error"], "--again")
        done(target, "import", source.url, "--merge", "keep")
        expect_words(expect_untouched(target, lambda: refused(target, "import", source.url, "--follow", "--replace"))["error"], "--again")


@case(slow=True)
def an_import_that_was_overtaken_deletes_nothing():
    with RealRedis("redis7", *AT_ONCE) as source, standalone() as target, relayed(source, down=300_000) as (relay, url):
        send(source, *ballast(1))
        slow = Transfer(target, "import", url, "--replace").start()
        slow.wait_until(relay.is_holding, "it is receiving")
        slow.pause()
        relay.release()
        done(target, "import", url, "--replace")
        send(target, ("SET", "newer", 1))
        slow.resume()
        expect_words(slow.report(1)["error"], "nothing was changed")
        assert ask(target, "DBSIZE") == 21


# --- The source ---


@case(slow=True)
def a_source_that_restarts_empty_during_the_copy():
    with RealRedis("redis7", *AT_ONCE) as source, standalone() as target, relayed(source, down=300_000) as (relay, url):
        send(source, *ballast(1))
        importer = Transfer(target, "import", url).start()
        importer.wait_until(relay.is_holding, "it is receiving")
        source.kill()
        source.start()
        relay.cut()
        expect_words(importer.report(1)["error"], "has restarted")


@case()
def a_replica_without_its_master_is_not_scanned():
    with RealRedis("redis7", "--replicaof", "127.0.0.1", workspace.free_port()) as source, standalone() as target:
        expect_words(refused(target, "import", source.url, "--scan")["error"], "without a link to its master")


@case()
def the_right_to_dump_functions_is_needed_only_if_there_are_some():
    with RealRedis() as source, standalone() as target:
        send(source, ("SET", "key", 1), ("ACL", "SETUSER", "reader", "on", ">secret", "~*", "+@all", "-function"))
        words = ("import", source.url.replace("//", "//reader:secret@"), "--scan")
        assert not done(target, *words, "--dry-run")["warnings"]
        send(source, ("FUNCTION", "LOAD", LIBRARY))
        expect_words(refused(target, *words)["error"], "FUNCTION DUMP", "--skip function")
        assert done(target, *words, "--skip", "function")["keys"] == 1


@case(slow=True)
def a_source_that_closes_idle_connections():
    with RealRedis("redis7", "--timeout", 1) as source, standalone() as target:
        send(source, *plain_keys(3000))
        done(target, "import", source.url, "--scan")
        with Relay(target, down=20_000) as relay:
            verify = Transfer(relay, "verify", source.url).start()
            verify.wait_until(relay.is_holding, "it is comparing")
            eventually(lambda: b"connected_clients:1\r" in ask(source, "INFO", "clients"), "the source closes the connection", 7, 0.1)
            relay.release()
            assert verify.report()["keys"] == 3000

"""`ringhold export` does not overwrite newer writes, refuses before it changes anything, and says exactly what it has covered."""

import shlex
import time

from harness import workspace
from harness.caches import Caches
from harness.case import case
from harness.cluster import durable_standalone, keys_of, standalone
from harness.exports import held_export
from harness.keyspace import LIBRARY, ask, ballast, contents, expect_untouched, plain_keys, send
from harness.redis_releases import RealRedis
from harness.replicas import SLOWER, ReplicatedCluster
from harness.second_door import cluster_with_second_door
from harness.transfer import Transfer, done, expect_words, printed, refused
from harness.users import AsUser, add_tenant
from harness.wait import eventually


def with_one_redis():
    return cluster_with_second_door(lambda *flags: ReplicatedCluster(1, 1, *flags))


def is_closed(node, key="key"):
    return str(ask(node, "EXISTS", key)).startswith("LOADING")


def add_shop(node):
    add_tenant(node, "shop")
    shop = AsUser(node, "shop")
    eventually(lambda: ask(shop, "SET", "cart", 1) == "OK", "the tenant can write")
    return shop


def verify_as_printed(node, report):
    return done(node, *shlex.split(report["verify"])[1:])


@case()
def a_repeated_finish_does_not_claim_that_the_redis_has_the_export():
    with durable_standalone() as source, RealRedis() as target:
        send(source, ("SET", "key", 1))
        command = ("export", target.url, "--finish", "--replace")
        done(source, *command)
        for database in (0, 7):
            send(target, ("FLUSHALL",), ("SET", "from an old dump", 1), database=database)
            expect_words(expect_untouched(target, lambda: refused(source, *command))["error"], "--replace --again", "stays closed")
        done(source, *command, "--again")
        assert ask(target, "GET", "key") == b"1"


@case()
def a_url_with_a_database_leaves_no_keys_behind():
    with with_one_redis() as (cluster, door), RealRedis() as target:
        node = cluster.proxy
        send(door, ("SET", "key", 1))
        send(target, ("SET", "of another application", 1), database=3)
        for flags in (["--finish"], ["--replace"], ["--replace", "--dry-run"]):
            error = expect_untouched(target, lambda: refused(node, "export", target.url + "/3", *flags))["error"]
            expect_words(error, "ends with /3", "--database one-redis=3")
        assert not is_closed(node)
        send(door, ("FLUSHDB",))
        send(node, ("SET", "key", 1), ("FUNCTION", "LOAD", LIBRARY))
        report = done(node, "export", target.url + "/0", "--finish")
        assert report["libraries"] == 1 and verify_as_printed(node, report)["keys"] == 1


@case()
def a_partial_export_names_what_it_covers():
    with ReplicatedCluster(1, 1) as source, RealRedis() as target:
        node = source.proxy
        add_shop(node)
        send(node, ("SET", "key", 1))
        eventually(lambda: send(node, ("SET", "key", 1), ("JSON.SET", "document", "$", "1"), database=3), "database 3 has its place")
        output, log = printed(node, "export", target.url, "--finish", "--database", 3, "--skip", "module")
        expect_words(log, "a part of the cluster (database 3) is closed")
        expect_words(output, "not exported: the keys in database 0, and database 0 of tenant shop", "which will report the 1 key left out")
        expect_words(output, "write to a part of the cluster (database 3) except for the 1 key that --skip has left out")
        printed(node, "export", workspace.new_folder("export") / "dump.rdb", "--finish", "--tenant", "shop")
        output, _ = printed(node, "export", "--abort", "--tenant", "shop")
        expect_words(output, "of tenant shop) is open again", "(database 3) stays closed")


@case()
def a_tenant_does_not_overwrite_the_export_of_the_others():
    with ReplicatedCluster(1, 1) as source, RealRedis() as target:
        node = source.proxy
        add_shop(node)
        send(node, ("SET", "key", 1))
        warnings = done(node, "export", target.url, "--finish")["warnings"]
        send(target, ("SET", "written after the switch", 1))
        command = ("export", target.url, "--finish", "--tenant", "shop")
        for flags in ([], ["--replace"]):
            expect_words(expect_untouched(target, lambda: refused(node, *command, *flags))["error"], "--database 0=N")
        expect_words(" ".join(warnings), "--database 0=N")
        assert verify_as_printed(node, done(node, *command, "--database", "0=1"))["keys"] == 1
        assert set(contents(target)) == {(0, b"key"), (0, b"written after the switch"), (1, b"cart")}


@case()
def caches_that_have_crashed_do_not_overwrite_newer_writes():
    with Caches(2) as source, RealRedis() as target:
        node = source.proxy
        send(node, *plain_keys(100))
        source.save()
        command = ("export", target.url, "--finish", "--replace")
        done(node, *command)
        send(target, ("SET", "written after the switch", 1))
        source.crash_all()
        source.start_all()
        for name in "ab":
            (key,) = eventually(lambda: keys_of(source.owners(), name, 1), "the topology is back")
            eventually(lambda: str(ask(node, "GET", key)).startswith("LOADING an export has closed"), "the cache is still closed")
        expect_words(expect_untouched(target, lambda: refused(node, *command))["error"], "has finished", "newer keys")
        done(node, "export", "--abort")
        source.crash_all()
        source.start_all()
        eventually(lambda: ask(node, "DBSIZE") == 100, "the caches stay open, and have their saved keys")


@case()
def a_file_with_newer_writes_is_not_overwritten():
    with durable_standalone() as source:
        send(source, ("SET", "key", 1))
        file = workspace.new_folder("export") / "dump.rdb"
        done(source, "export", file, "--finish", "--replace")
        with RealRedis(folder=file.parent) as redis:
            send(redis, ("SET", "written after the switch", 1), ("SAVE",))
        saved = file.read_bytes()
        for flags in (["--finish"], []):
            expect_words(refused(source, "export", file, "--replace", *flags)["error"], "newer keys", "--replace --again")
        assert file.read_bytes() == saved
        assert not done(source, "export", file, "--finish", "--replace", "--again")["warnings"] and file.read_bytes() != saved


@case()
def an_address_without_a_scheme_is_no_file():
    with standalone() as source:
        for address in ("127.0.0.1:6379", "localhost:6379/0", ":secret@localhost:6379"):
            log = printed(source, "export", address, "--finish", "--dry-run", expected=2)[1]
            assert "redis://" in log and "secret" not in log, log
        for name in ("./127.0.0.1:6379", "dump-14:05:30"):
            done(source, "export", name, "--dry-run")


@case()
def the_printed_verify_command_fits_and_the_way_back_in_works():
    with with_one_redis() as (cluster, door), RealRedis() as target:
        node = cluster.proxy
        send(door, ("SET", "key", "behind one-redis"))
        send(node, ("SET", "key", "renumbered"), database=3)
        for database in (3, 7):
            send(target, ("SET", "of another application", 1), database=database)
        assert verify_as_printed(node, done(node, "export", target.url, "--finish", "--replace", "--database", "3=1"))["keys"] == 2
        done(node, "export", "--abort")
        send(target, ("SET", "key", "newer"), ("SELECT", 3), ("FLUSHDB",))
        done(node, "import", target.url, "--replace", "--database", "0=one-redis", "--database", "1=3")
        assert ask(door, "GET", "key") == b"newer" and send(node, ("GET", "key"), database=3) == [b"renumbered"]


@case(slow=True)
def an_abort_does_not_wait_for_a_shard_that_is_down():
    with ReplicatedCluster(1, 2) as source, RealRedis() as target:
        node = source.proxy
        key = keys_of(source.owners(source["a1"]), "a1", 1)[0]
        done(node, "export", target.url, "--finish")
        source["b1"].kill()
        began = time.monotonic()
        output, log = printed(node, "export", "--abort", expected=1, timeout=20)
        expect_words(output + log, "shard 'b'", "The other shards are open", "had finished")
        assert not is_closed(node, key) and time.monotonic() - began < 20 * SLOWER
        source["b1"].start()
        eventually(lambda: Transfer(node, "export", "--abort").start().wait_end(20) == 0, "the last shard is opened", 30)
        assert ask(node, "DBSIZE") == 0


OBSTACLES = {
    "function_of_another_library": (("FUNCTION", "LOAD", LIBRARY.replace("drills", "other")), "FUNCTION DELETE"),
    "no_function_load": (("ACL", "SETUSER", "default", "-function|load"), "has refused FUNCTION"),
    "no_flushdb": (("ACL", "SETUSER", "default", "-flushdb"), "has refused FLUSHDB"),
    "only_some_keys": (("ACL", "SETUSER", "default", "resetkeys", "~ringhold:*", "~old"), "~*"),
}


@case(variants=OBSTACLES)
def a_refusal_comes_before_anything_is_closed_or_deleted(obstacle):
    command, advice = obstacle
    with durable_standalone() as source, RealRedis() as target:
        send(source, ("SET", "key", 1), ("FUNCTION", "LOAD", LIBRARY))
        send(target, ("SET", "old", 1), command)
        log = printed(source, "export", target.url, "--finish", "--replace", expected=1)[1]
        assert advice in log and "closed" not in log and ask(target, "KEYS", "*") == [b"old"], log


@case()
def only_the_export_ends_its_job():
    with standalone() as source, RealRedis() as target:
        done(source, "export", target.url, "--finish")
        for verb in ("import", "restore"):
            expect_words(refused(source, verb, "--abort")["error"], "ringhold export --abort")
        assert is_closed(source)


@case()
def the_advice_after_a_failed_export_with_a_pattern_works():
    with standalone() as source, RealRedis() as target:
        send(source, *ballast(4))
        with held_export(source, target, "--match", "ballast:*") as (export, relay):
            send(target, ("CONFIG", "SET", "maxmemory", "1mb"))
            relay.release()
            error = export.report(1)["error"]
        assert "empty its database 0 with FLUSHDB" in error and "--replace" not in error, error
        send(target, ("CONFIG", "SET", "maxmemory", 0), ("FLUSHDB",))
        done(source, "export", target.url, "--match", "ballast:*")


@case(slow=True)
def simultaneous_exports_fail_with_advice():
    with ReplicatedCluster(1, 3) as source:
        node = source.proxy
        for _ in range(5):
            exports = [Transfer(node, "export", workspace.new_folder("export") / "dump.rdb", "--finish").start() for _ in range(6)]
            for export in exports:
                export.wait_end(60 * SLOWER)
                assert "DISPLACED" not in export.output(), export.output()
            done(node, "export", "--abort")

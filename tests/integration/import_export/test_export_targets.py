"""`ringhold export` exits with 0 only if its target can serve every key, and refuses no target that could."""

import contextlib
import random
import shutil
import signal

from harness import workspace
from harness.case import case
from harness.clocks import Clocks
from harness.cluster import durable_standalone, standalone
from harness.exports import MARKER, MB, held_export
from harness.keyspace import FAR_DEADLINE, LIBRARY, ask, ballast, compare, contents, expect_untouched, plain_keys, send
from harness.redis_releases import RELEASES, RealRedis
from harness.relay import Relay
from harness.resp import ReplyError
from harness.transfer import Transfer, done, expect_words, refused
from harness.wait import eventually

FAST_SYNC = ("--repl-diskless-sync-delay", 0)
HOSTED = ("--rename-command", "CONFIG", "", "--maxmemory-policy", "volatile-lru")


def new_file():
    return workspace.new_folder("export") / "dump.rdb"


def library(name, body):
    return ("FUNCTION", "LOAD", f"#!lua name={name}\nredis.register_function('{name}', function() {body} end)")


def is_refused_early(node, target, words, *parts):
    """The dry run and the real run give the same error, and neither closes the cluster or changes the target."""
    errors = []
    for flags in (["--dry-run"], []):
        command = Transfer(node, "export", target.url, "--finish", *words, *flags)
        errors.append(expect_untouched(target, lambda: command.start().report(1))["error"])
        assert "closed" not in command.log(), command.log()
    for error in errors:
        expect_words(error, *parts)


@contextlib.contextmanager
def replicated():
    with RealRedis("redis7", *FAST_SYNC) as master, RealRedis("redis7", "--replicaof", "127.0.0.1", master.port) as replica:
        eventually(lambda: send(master, ("SET", "probe", 1), ("DEL", "probe"), ("WAIT", 1, 100))[-1] == 1, "the replica follows")
        yield master, replica


def clocked(clocks, name):
    server = RealRedis()
    server.env.update(clocks.env()[name])
    return server


# --- The final look ---


@case(slow=True)
def a_failover_by_sentinels_fails_the_export():
    with standalone() as source, replicated() as (master, replica):
        send(source, *ballast(4))
        config = workspace.new_folder("sentinel") / "sentinel.conf"
        config.write_text(f"sentinel monitor shop 127.0.0.1 {master.port} 1\n")
        with RealRedis("redis7", "--sentinel", config=config) as guard:
            url = f"redis+sentinel://127.0.0.1:{guard.port}/shop"
            # The export cannot end while the replica is paused.
            eventually(lambda: b"master-link-status" in sum(ask(guard, "SENTINEL", "REPLICAS", "shop"), []), "the sentinel knows the replica")
            send(replica, ("CLIENT", "PAUSE", 60_000, "WRITE"))
            export = Transfer(source, "export", url, "--finish").start()
            export.wait_until(lambda: ask(master, "DBSIZE") > 1, "keys arrive")
            send(replica, ("REPLICAOF", "NO", "ONE"), ("CLIENT", "UNPAUSE"))
            send(guard, ("SENTINEL", "REMOVE", "shop"), ("SENTINEL", "MONITOR", "shop", "127.0.0.1", replica.port, 1))
            expect_words(export.report(1)["error"], "failover", "The cluster is open again")
            done(source, "export", url, "--finish", "--replace")
        done(source, "export", "--abort")
        compare(replica, source)


@case(slow=True)
def a_master_whose_replica_was_promoted_fails_the_export():
    """The URL names no sentinels, and the old master learns of the failover only after the last key."""
    with standalone() as source, replicated() as (master, replica):
        send(source, *ballast(4))
        with held_export(source, master, "--finish") as (export, relay):
            send(replica, ("REPLICAOF", "NO", "ONE"))
            relay.release()
            export.wait_until(lambda: "waiting for the replicas" in export.log(), "it misses the replica")
            send(master, ("REPLICAOF", "127.0.0.1", replica.port))
            expect_words(export.report(1)["error"], "has become a replica", "The cluster is open again")


@case()
def the_replicas_have_every_key_at_the_end():
    with standalone() as source, replicated() as (master, replica):
        send(source, *plain_keys(100))
        replica.signal(signal.SIGSTOP)
        export = Transfer(source, "export", master.url).start()
        export.wait_until(lambda: "waiting for the replicas" in export.log(), "it waits")
        replica.signal(signal.SIGCONT)
        export.report()
        master.kill()
        compare(replica, source)


@case(slow=True)
def a_stalled_replica_is_refused_early():
    clocks = Clocks("target")
    with standalone() as source, clocked(clocks, "target") as master:
        send(source, ("SET", "key", 1))
        send(master, ("SET", "old", 1), ("CONFIG", "SET", "repl-diskless-sync-delay", 0, "repl-timeout", 3600))
        with RealRedis("redis7", "--replicaof", "127.0.0.1", master.port) as replica:
            eventually(lambda: send(master, ("SET", "old", 1), ("WAIT", 1, 100))[-1] == 1, "the replica follows")
            replica.signal(signal.SIGSTOP)
            try:
                eventually(lambda: master.redis().info("replication")["slave0"]["lag"] >= 2, "the replica is silent")
                clocks.shift("target", 40)
                is_refused_early(source, master, ["--replace"], "repair or stop that replica")
            finally:
                replica.signal(signal.SIGCONT)
            done(source, "export", master.url, "--replace")


@case(variants={"ahead": 7200, "behind": -7200})
def keys_keep_their_time_to_live_under_another_clock(seconds):
    clocks, archive = Clocks("target"), workspace.new_folder("archive")
    clocks.shift("target", seconds)
    with standalone() as source, clocked(clocks, "target") as target:
        send(source, ("SET", "session", 1, "EX", 600))
        done(source, "backup", archive)
        expect_words(refused(source, "export", target.url, "--from", archive)["error"], "clock", "nothing was changed")
        done(source, "export", target.url)
        done(source, "verify", target.url)
        assert 500 < ask(target, "TTL", "session") <= 601


@case()
def a_clock_that_jumps_fails_the_export():
    clocks = Clocks("target")
    with standalone() as source, clocked(clocks, "target") as target:
        send(source, *ballast(4), ("SET", "session", 1, "EX", 600))
        with held_export(source, target) as (export, relay):
            clocks.shift("target", 7200)
            relay.release()
            expect_words(export.report(1)["error"], "has jumped")


@case(variants={"a_key_that_expires": False, "a_library": True})
def what_is_deleted_during_the_copy_is_missed(is_library):
    with standalone() as source, RealRedis() as target:
        send(source, *((*words, "PXAT", FAR_DEADLINE) for words in ballast(4)), ("FUNCTION", "LOAD", LIBRARY))
        with held_export(source, target) as (export, relay):
            eventually(lambda: ask(target, "DBSIZE") > 1, "the first keys arrive")
            send(target, ("FUNCTION", "FLUSH") if is_library else ("DEL", ask(target, "KEYS", "ballast:*")[0]))
            relay.release()
            expect_words(export.report(1)["error"], "another client")


# --- Servers that can take the keys ---


@case()
def a_closed_connection_is_resumed():
    with standalone() as source, RealRedis() as target:
        send(source, *ballast(4))
        # This is the middle of a transaction. One whose replies are lost is not resumed.
        with held_export(source, target, after=3 * MB // 2) as (export, relay):
            assert ask(target, "CLIENT", "KILL", "TYPE", "normal") >= 1
            relay.release()
            export.report()
        compare(target, source)


@case()
def a_hosted_service_needs_no_other_settings():
    without = ("--rename-command", "FLUSHDB", "", "--rename-command", "SELECT", "")
    with standalone() as source, RealRedis("redis7", *HOSTED, *without, "--maxmemory", "20mb", password="secret") as target:
        send(source, *plain_keys(100))
        url = f"redis://secret@127.0.0.1:{target.port}"
        done(source, "export", url, "--replace")
        compare(target, source, databases=(0,))
        expect_words(refused(source, "export", url, "--replace")["error"], "has refused FLUSHDB")
        done(source, "verify", url)
        done(source, "verify", url.replace("secret", "default"), env={"RINGHOLD_SOURCE_PASSWORD": "secret"})


@case(full_only=True)
def a_valkey_user_needs_only_the_databases_that_are_filled():
    with standalone() as source, RealRedis("valkey9") as target:
        send(source, ("SET", "key", 1))
        send(target, ("ACL", "SETUSER", "shop", "on", ">secret", "~*", "+@all", "db=3"))
        url = f"redis://shop:secret@127.0.0.1:{target.port}"
        expect_words(refused(source, "export", url)["error"], "does not let this user select database 0", "--database 0=N")
        done(source, "export", url + "/3", "--database", "0=3")
        assert set(contents(target)) == {(3, b"key")}


@case()
def a_user_without_exec_is_refused_early():
    with standalone() as source, RealRedis() as target:
        send(source, ("SET", "key", 1))
        send(target, ("ACL", "SETUSER", "shop", "on", ">secret", "~*", "+@all", "-exec"))
        expect_words(refused(source, "export", f"redis://shop:secret@127.0.0.1:{target.port}", "--dry-run")["error"], "has refused EXEC")


@case()
def other_databases_and_libraries_are_no_obstacle():
    with standalone() as source, RealRedis() as target:
        send(source, ("SET", "key", 1), library("ours", "return 1"))
        send(target, ("SET", "key", 1), library("theirs", "return 2"), database=5)
        done(source, "export", target.url)
        assert len(contents(target)) == 4


@case()
def the_way_back_from_database_1_is_told():
    with standalone() as source, RealRedis() as target:
        send(source, ("SET", "key", 1), database=1)
        expect_words(" ".join(done(source, "export", target.url, "--dry-run")["warnings"]), "--database 1=0")
        send(target, ("SET", "outdated", 1))
        expect_words(refused(source, "export", target.url, "--replace")["error"], "--database 1=0 --replace", "--database 1=1")
        done(source, "export", target.url, "--database", "1=1")
        assert not done(source, "export", target.url + "/0", "--database", "1=0", "--replace")["warnings"]
        assert set(contents(target)) == {(0, b"key"), (1, b"key")}


# --- Memory ---


def used_memory(server):
    return server.redis().info("memory")["used_memory"]


SHAPES = {
    "small_keys": lambda: plain_keys(30_000),
    "one_set": lambda: [("SADD", "set", *(f"m{i}" for i in range(start, start + 5000))) for start in range(0, 60_000, 5000)],
    "one_sorted_set": lambda: [("ZADD", "z", *(word for i in range(start, start + 5000) for word in (i, f"m{i}"))) for start in range(0, 30_000, 5000)],
    "one_stream": lambda: [("XADD", "stream", "*", "event", f"{i:0200}") for i in range(8000)],
    "small_hashes": lambda: [("HSET", f"user:{i}", *(word for field in range(20) for word in (f"field{field}", i))) for i in range(8000)],
    "fractions": lambda: [("ZADD", f"z{i}", *(word for j in range(100) for word in (j / 7 + 0.01, j))) for i in range(600)],
    "places": lambda: [("GEOADD", f"z{i}", *(word for j in range(100) for word in (j, j / 2, j))) for i in range(1000)],
    "pending_entries": lambda: [
        *(("XADD", f"stream{i % 10}", f"1-{i + 1}", "a", "b") for i in range(15_000)),
        *(("XGROUP", "CREATE", f"stream{i}", "group", 0) for i in range(10)),
        *(("XREADGROUP", "GROUP", "group", "ann", "STREAMS", f"stream{i}", ">") for i in range(10)),
    ],
    "expiring_fields": lambda: [
        words for i in range(10_000) for words in (("HSET", f"h{i}", "a", 1), ("HPEXPIREAT", f"h{i}", FAR_DEADLINE, "FIELDS", 1, "a"))
    ],
    "compressed_lists": lambda: [("RPUSH", f"list{i % 30}", random.Random(i).randbytes(200) + b"job " * 200) for i in range(6000)],
}


@case(slow=True, timeout=240, variants=RELEASES)
def the_plan_knows_how_much_memory_keys_take(release):
    for shape, commands in SHAPES.items():
        if shape == "expiring_fields" and release == "redis7":
            continue
        with standalone() as source, RealRedis(release, "--list-compress-depth", 1) as target:
            send(source, *commands())
            report = done(source, "export", target.url)
            in_buffer = report["bytes"] // report["keys"]
            full = used_memory(target)
            send(target, ("FLUSHALL", "SYNC"))
            empty = used_memory(target)
            send(target, ("CONFIG", "SET", "maxmemory", empty + (full - empty) * 6 // 10))
            assert "raise its maxmemory" in refused(source, "export", target.url, "--dry-run")["error"], shape
            send(target, ("CONFIG", "SET", "maxmemory", full + in_buffer + 200_000))
            done(source, "export", target.url, "--dry-run")
            send(target, ("CONFIG", "SET", "maxmemory", full + in_buffer + MB))
            done(source, "export", target.url)


@case()
def the_plan_counts_what_stays_and_what_goes():
    with durable_standalone() as source, RealRedis() as target:
        send(source, *ballast(3))
        send(target, *ballast(4), database=5)
        send(target, ("SET", "old", 1))
        send(target, ("CONFIG", "SET", "maxmemory", used_memory(target) + 2 * MB))
        is_refused_early(source, target, ["--replace"], "raise its maxmemory")
        send(target, ("SWAPDB", 0, 5), ("CONFIG", "SET", "maxmemory", used_memory(target) - 100_000))
        done(source, "export", target.url, "--replace")
        compare(target, source, databases=(0,))


@case()
def the_keys_of_others_are_not_evicted():
    with standalone() as source, RealRedis("redis7", *HOSTED, "--maxmemory", "12mb") as target:
        send(source, *ballast(6))
        send(target, *((*words, "EX", 1000) for words in plain_keys(300)[1::3]), database=5)
        with held_export(source, target) as (export, relay):
            send(target, *ballast(4), database=6)
            relay.release()
            expect_words(export.report(1)["error"], "would evict")
        assert ask(target, "DBSIZE", database=5) == 100


# --- Libraries and streams ---


@case(slow=True)
def a_library_that_the_server_cannot_run_is_refused():
    with durable_standalone() as source, RealRedis() as target:
        harmless = library("harmless", "local server = {server = 'server'} return server.server -- server.call\n")
        send(source, ("SET", "key", 1), harmless, library("late", "return server.call('PING')"), library("timed", "return os.clock()"))
        send(target, ("SET", "old", 1))
        is_refused_early(source, target, ["--replace"], "Valkey", "--skip function")
        file = new_file()
        assert {row["library"] for row in refused(source, "export", file)["misfits"]} == {"late", "timed"}
        assert done(source, "export", file, "--skip", "function")["libraries"] == 1
        with RealRedis(folder=file.parent) as reader:
            assert ask(reader, "FCALL", "harmless", 0) == b"server"
        assert done(source, "export", new_file(), "--format", "valkey")["libraries"] == 3


@case()
def a_variable_is_also_found_in_the_table_of_globals():
    needy = {"indexed": "return _G['server'].call('PING')", "dotted": "local server = _G . server return 1", "timed": 'return _G["os"].clock()'}
    portable = "local my_G = {server = 1} return (rawget(_G, 'server') or _G.redis).call('ECHO', my_G.server) -- _G.server\n"
    with standalone() as source, RealRedis() as target:
        send(source, library("portable", portable), *(library(name, body) for name, body in needy.items()))
        assert {row["library"] for row in refused(source, "export", target.url, "--dry-run")["misfits"]} == set(needy)
        done(source, "export", target.url, "--skip", "function")
        assert ask(target, "FCALL", "portable", 0) == b"1"


@case(full_only=True)
def valkey_takes_a_library_that_uses_server():
    with standalone() as source, RealRedis("valkey9") as target:
        send(source, library("late", "return server.call('PING')"))
        done(source, "export", target.url)
        assert ask(target, "FCALL", "late", 0) == "PONG"


@case(variants=RELEASES)
def a_stream_crashes_no_server(release):
    with standalone() as source, RealRedis(release) as target:
        send(source, ("SET", "key", 1), *(("XADD", "stream", f"{size}-1", "field", "x" * size) for size in (1, 16378, 16379)))
        file = new_file()
        for flags in (["--finish"], ["--format", "valkey"], ["--format", "redis", "--dry-run"]):
            report = refused(source, "export", file, *flags)
            assert [row["key"] for row in report["misfits"]] == ["stream"] and not list(file.parent.iterdir()), report
        assert done(source, "export", file, "--skip", "not-exact")["keys"] == 1
        payload = ask(source, "DUMP", "stream")
        for server in (source, target):
            is_taken = not isinstance(ask(server, "RESTORE", "copy", 0, payload), ReplyError)
            assert is_taken == (server is source or release == "redis8")
            assert ask(server, "XRANGE", "copy", "-", "+") == (ask(source, "XRANGE", "stream", "-", "+") if is_taken else [])


@case(full_only=True)
def redis_8_keeps_idempotent_ids_and_released_entries():
    add = ("XADD", "stream", "IDMP", "shop", "order 1", "*", "field", 1)
    with standalone() as source, RealRedis("redis8") as target:
        first = send(source, add, ("XGROUP", "CREATE", "stream", "group", 0), ("XREADGROUP", "GROUP", "group", "ann", "STREAMS", "stream", ">"))[0]
        send(source, ("XNACK", "stream", "group", "FAIL", "IDS", 1, first))
        file = new_file()
        expect_words(refused(source, "export", file)["error"], "--format redis")
        done(source, "export", file, "--format", "redis")
        assert not done(source, "export", target.url)["warnings"]
        with RealRedis("redis8", folder=file.parent) as reader:
            for server in (target, reader):
                assert ask(server, *add) == first
                assert ask(server, "XPENDING", "stream", "group", "-", "+", 9) == ask(source, "XPENDING", "stream", "group", "-", "+", 9)


# --- Repeated and overlapping commands ---


@case()
def an_archive_does_not_overwrite_newer_writes():
    archive, file = workspace.new_folder("archive"), new_file()
    with standalone() as source, RealRedis() as target:
        send(source, ("SET", "key", 1))
        done(source, "backup", archive)
        command = ("export", target.url, "--from", archive, "--replace")
        send(target, ("SET", MARKER, "of an export that was killed"))
        done(source, *command)
        send(target, ("SET", "written after the switch", 1))
        send(target, ("SET", MARKER, "of another export"), database=2)
        expect_words(expect_untouched(target, lambda: refused(source, *command))["error"], "newer keys", "--again")
        shutil.copy(target.save(), file)
        expect_words(refused(source, "export", file, "--from", archive, "--replace")["error"], "newer keys", "--again")
        done(source, *command, "--again")
        assert set(contents(target)) == {(0, b"key"), (2, MARKER.encode())}


@case()
def an_overlapping_export_leaves_a_finished_copy_alone():
    with standalone() as source, RealRedis() as target, Relay(source, down=MB) as relay:
        send(source, *ballast(2))
        late = Transfer(relay, "export", target.url, "--replace").start()
        late.wait_until(relay.is_holding, "it is copying")
        done(source, "export", target.url, "--replace")
        send(target, ("SET", "written after the switch", 1))
        relay.release()
        expect_words(expect_untouched(target, lambda: late.report(1))["error"], "since this command began")


@case()
def exports_into_different_databases_do_not_disturb_each_other():
    with standalone() as source, RealRedis() as target:
        send(source, *ballast(4))
        with held_export(source, target, "--replace", "--database", "0=1") as (first, relay):
            done(source, "export", target.url, "--replace", "--database", "0=2")
            relay.release()
            first.report()
        assert [ask(target, "DBSIZE", database=number) for number in (1, 2)] == [80, 80]


@case()
def a_second_export_to_a_file_is_refused():
    file = new_file()
    with standalone() as source, Relay(source, down=MB) as relay:
        send(source, *ballast(2))
        first = Transfer(relay, "export", file, "--replace").start()
        first.wait_until(relay.is_holding, "it is copying")
        expect_words(refused(source, "export", file, "--replace")["error"], "is writing")
        relay.release()
        first.report()
        assert list(file.parent.iterdir()) == [file]
        with RealRedis(folder=file.parent) as reader:
            compare(reader, source)

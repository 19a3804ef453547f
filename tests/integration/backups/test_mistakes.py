"""What --replace and `tenant drop` delete comes back, and a neighbour's keys stay out of it."""

import shlex
import time

from harness import workspace
from harness.case import case
from harness.cluster import standalone
from harness.keyspace import LIBRARY, ask, ballast, contents, expect_same, expect_untouched, fill, plain_keys, send
from harness.processes import run
from harness.redis_releases import RealRedis
from harness.relay import Relay
from harness.replicas import Counting, ReplicatedCluster
from harness.second_door import cluster_with_second_door
from harness.terminal import Terminal
from harness.transfer import Transfer, at, done, expect_words, ms_of, now_ms, printed, refused, wait_archived
from harness.users import AsUser, add_tenant
from harness.wait import eventually

FROM_DISK = ("--repl-diskless-sync", "no")


def client(node, *words):
    return [workspace.CLIENT, "--addr", f"127.0.0.1:{node.port}", *node.certs.client_flags("admin"), *words]


def tenant(node, *words):
    said = run(client(node, "tenant", *words), 60)
    assert said.returncode == 0, said
    return said.stdout


def flushes(node):
    return done(node, "undo-flush", "--list")["flushes"]


def durable_server(*flags):
    return standalone("--data-dir", workspace.new_folder("data"), *flags)


def file_with(*commands):
    with RealRedis() as source:
        send(source, *commands)
        return source.save()


def follow(node, source, *flags):
    importer = Transfer(node, "import", source.url, "--follow", *flags).start()
    importer.wait_until(lambda: "in step with" in importer.log(), "it is in step")
    return importer


def interrupt(node, *words):
    """Kills a load of more than 1 MB halfway."""
    with Relay(node, up=1_000_000) as relay:
        load = Transfer(relay, *words).start()
        load.wait_until(relay.is_holding, "it is loading")
        load.kill()


@case(timeout=240, slow=True)
def a_busy_redis_moves_in_beside_another_application():
    """The neighbour has database 0 of the main address, database 2 and a tenant, and goes on writing."""
    archive = workspace.new_folder("archive")
    with cluster_with_second_door(lambda *flags: ReplicatedCluster(3, 3, *flags)) as (cluster, door), RealRedis("redis7", *FROM_DISK) as old:
        node, shop = cluster.proxy, AsUser(cluster.proxy, "shop")
        fill(node, (0, 2), keys=100, large=100, library=None)
        for name in ("shop", "busy"):
            add_tenant(node, name)
        send(shop, *plain_keys(50))
        fill(old, (0,), keys=200, large=200, library=None)
        send(old, ("RPUSH", "jobs", *range(2000)))

        def neighbour():
            return {**contents(node, (0, 2)), **{("shop", key): value for key, value in contents(shop, (0,), functions=False).items()}}

        def undo(*flags):
            report = done(node, "undo-flush", "--flush", flushes(node)[-1]["number"], *flags)
            expect_same(neighbour(), before)
            return report

        before = neighbour()
        with Counting(AsUser(node, "busy"), clients=1) as next_door:
            with Counting(old, clients=1) as application:
                # The wrong address, and a leader is lost before anybody notices.
                expect_words(refused(node, "import", old.url)["error"], f"delete {ask(node, 'DBSIZE')} keys of database 0;")
                done(node, "import", old.url, "--replace")
                leader = cluster.leader("b")
                leader.kill()
                leader.start()
                cluster.wait_whole()
                undo("--replace")
                # The wrong database, given up while it follows.
                follow(node, old, "--database", "0=2", "--replace").kill()
                done(node, "import", "--abort")
                undo()
                # A trial, and then the move.
                done(door, "import", old.url)
                importer = follow(door, old, "--replace")
                application.flows()
            done(door, "verify", old.url)
            done(door, "import", "--finish")
            importer.end()
            application.check(door)
            expect_same(contents(door, (0,)), contents(old, (0,)))
            expect_same(neighbour(), before)

            # A look at a backup takes nothing back, and a restore by mistake is undone.
            done(node, "backup", archive)
            send(door, ("RPUSH", "jobs", "after the backup"))
            moved = contents(door, (0,))
            done(node, "restore", archive, "--database", "2=9", "--replace")
            assert ask(node, "DBSIZE", database=9) == ask(node, "DBSIZE", database=2)
            expect_same(contents(door, (0,)), moved)
            done(door, "restore", archive, "--database", "one-redis", "--replace")
            undo("--replace")
            expect_same(contents(door, (0,)), moved)
            # A FLUSHALL, which also reaches database 2, under a running queue.
            send(door, ("FLUSHALL",), ("RPUSH", "jobs", "after the flush"))
            [command] = undo()["old_state_commands"]
            done(door, *shlex.split(command)[1:])
            send(door, ("LPUSH", "jobs", *reversed(ask(door, "LRANGE", "jobs", 0, -1, database=15))))
            assert ask(door, "RPOP", "jobs") == b"after the flush"
            expect_same(contents(door, (0,)), moved)
            # The wrong tenant.
            for verb in ("remove", "drop"):
                tenant(node, verb, "shop")
            add_tenant(node, "shop")
            undo()
        next_door.check(AsUser(node, "busy"))


@case()
def an_undo_names_the_keys_that_it_leaves():
    with durable_server() as server:
        small = [("SET", f"small:{number}", 1) for number in range(150)]
        send(server, *small, ("RPUSH", "queue", *["job" * 100] * 5000), ("SET", "text", "x" * 900), ("SET", "other", 1), ("FLUSHALL",))
        send(server, *small, ("RPUSH", "queue", "new"), ("SET", "text", ""))
        send(server, ("SET", "taken", 1), database=15)
        expect_words(printed(server, "undo-flush", "--yes", "--dry-run")[0], "1.4 MB  'queue' of database 0", "and 132 more", "--database 0,0=14")
        report = done(server, "undo-flush", "--yes")
        assert [(one["key"], one["bytes"]) for one in report["kept_keys"][:2]] == [("queue", 1_500_000), ("text", 900)]
        assert (len(report["kept_keys"]), report["kept"]) == (100, 152) and report["warnings"]
        done(server, *shlex.split(report["old_state_commands"][0])[1:])
        assert [ask(server, "LLEN", "queue", database=number) for number in (0, 14)] == [1, 5000]


@case()
def the_manuals_drill_with_a_queue():
    block = (workspace.ROOT / "docs" / "backups.md").read_text().split("### Undo a FLUSHALL\n")[1].split("```console\n")[1].split("```")[0]
    with durable_server() as server:
        send(server, ("RPUSH", "mail:wait", *range(5000)), ("FLUSHALL",), ("RPUSH", "mail:wait", "new"))
        for command, *lines in map(str.splitlines, block.split("$ ringhold ")[1:]):
            expect_words(printed(server, *shlex.split(command))[0], *lines)
        assert ask(server, "LLEN", "mail:wait", database=15) == 5000


@case()
def the_list_has_numbers_and_shows_what_is_undone():
    with durable_server() as server:
        send(server, *plain_keys(20), ("FLUSHALL",), ("SET", "between", 1), ("FLUSHALL",))
        expect_words(" ".join(done(server, "undo-flush", "--flush", "newest")["warnings"]), "larger flush", "20 keys", flushes(server)[0]["time"])
        done(server, "undo-flush", "--flush", 1, "--database", "0,0=4")
        assert ask(server, "SAVE") == "OK"
        server.kill()
        server.start()
        first, second = printed(server, "undo-flush", "--list")[0].splitlines()
        assert first.split()[0] == "1" and "undone" not in first and second.split()[0] == "2" and second.endswith("; undone")
        expect_words(refused(server, "undo-flush", "--flush", 3)["error"], "--list")
        assert done(server, "undo-flush", "--flush", 1)["keys"] == 20
        assert not done(server, "undo-flush", "--flush", 2, "--database", "0,0=5")["warnings"]


@case()
def a_repeated_undo_does_not_undo_itself():
    with durable_server() as server:
        send(server, ("SET", "old", 1), ("FLUSHALL",), ("SET", "new", 1))
        send(server, ("SET", "of a newcomer", 1), database=6)
        assert [done(server, "undo-flush", "--flush", "newest", "--replace")["loaded"] for _ in range(2)] == [True, False]
        assert ask(server, "KEYS", "*") == [b"old"] and ask(server, "DBSIZE", database=6) == 1
        done(server, "undo-flush", "--flush", "newest")
        assert ask(server, "EXISTS", "old", "new") == 2


@case(slow=True)
def a_terminal_is_asked_before_keys_are_deleted():
    file = file_with(("SET", "imported", 1))
    with durable_server() as server:
        send(server, *plain_keys(3))
        for words, question, answer, keys in (
            (("import", file, "--replace"), "Delete 3 keys of database 0?", "", 3),
            (("import", file, "--merge", "overwrite"), None, None, 4),
            (("import", file, "--replace"), "Delete 4 keys of database 0?", "y", 1),
            (("undo-flush",), "database 0: load 3 keys, leave 1 key", "y", 4),
            (("import", file, "--replace", "--again", "--yes"), None, None, 1),
        ):
            with Terminal(client(server, *words)) as terminal:
                if question:
                    terminal.shows(question)
                    terminal.type(answer + "\r")
                assert terminal.wait() == (answer == "")
            assert ask(server, "DBSIZE") == keys


@case(slow=True, variants={"cache": (standalone, "is a cache"), "never": (lambda: durable_server("--keep-flushed", "0"), "--keep-flushed 0")})
def a_plan_says_if_nothing_is_kept(variant):
    make, reason = variant
    file = file_with(("SET", "imported", 1))
    with make() as server:
        send(server, ("SET", "mine", 1))
        expect_words(refused(server, "import", file)["error"], "for good")
        expect_words(printed(server, "import", file, "--replace", "--dry-run")[0], "cannot be brought back", reason)


@case(timeout=90)
def a_replace_that_begins_anew_is_one_flush():
    """Its source has got keys in another database meanwhile."""
    with ReplicatedCluster(1, 2) as cluster, RealRedis("redis7", *FROM_DISK) as source:
        node = cluster.proxy
        fill(node, keys=30, large=10)
        before = contents(node)
        send(source, *ballast(4))
        interrupt(node, "import", source.url, "--replace")
        send(source, ("SET", "late", 1), database=3)
        done(node, "import", source.url, "--replace")
        done(node, "undo-flush", "--yes", "--replace")
        expect_same(contents(node), before)


@case(timeout=90)
def a_source_that_enters_the_neighbours_database_stops_the_import():
    with standalone() as server, RealRedis("redis7", *FROM_DISK) as source:
        send(server, ("SET", "key", "mine"), database=2)
        send(source, ("SET", "key", 1))
        importer = follow(server, source, "--replace")
        expect_words(" ".join(done(server, "verify", source.url)["warnings"]), "not compared", "database 2")
        assert refused(server, "verify", source.url, "--database", "0,2")["difference_count"] == 1
        send(source, ("FLUSHALL",), ("SET", "key", "theirs"), database=2)
        expect_words(importer.report(1)["error"], "database 2")
        done(server, "import", "--abort")
        assert ask(server, "GET", "key", database=2) == b"mine"


@case(timeout=90)
def a_dropped_tenant_comes_back():
    with ReplicatedCluster(1, 2) as cluster:
        node, shop = cluster.proxy, AsUser(cluster.proxy, "shop")
        add_tenant(node, "shop", "databases=0,3 memory=50mb")
        fill(shop, keys=20, large=10, library=None)
        before = contents(shop, (0, 3), functions=False)
        tenant(node, "remove", "shop")
        time.sleep(0.1)  # the log of an idle shard has the time of its last write
        moment = now_ms()
        expect_words(tenant(node, "drop", "shop"), "undo-flush --tenant shop")
        add_tenant(node, "next")
        send(AsUser(node, "next"), ("SET", "text", "mine"))
        [kept] = eventually(lambda: flushes(node), "the drop is listed")
        assert (kept["tenant"], kept["databases"], kept["keys"]) == ("shop", "databases 0 and 3", len(before)) and ms_of(kept["time"]) > moment - 50, kept
        assert done(node, "undo-flush", "--yes", "--dry-run")["source_keys"] == len(before) and "shop" not in tenant(node, "list")
        done(node, "undo-flush", "--tenant", "shop", "--yes")
        add_tenant(node, "shop")
        expect_words(tenant(node, "list"), "memory=50mb")
        expect_same(contents(shop, (0, 3), functions=False), before)
        assert ask(AsUser(node, "next"), "KEYS", "*") == [b"text"]


@case(timeout=90)
def what_is_forgotten_leaves_every_replica():
    """Also one that is down at that time."""
    file = file_with(("SET", "imported", 1))
    with ReplicatedCluster(3, 1) as cluster:
        node = cluster.proxy
        add_tenant(node, "shop")
        send(node, ("SET", "first", 1), ("FLUSHALL",), ("SET", "second", 1))
        send(AsUser(node, "shop"), ("SET", "first", 1), ("FLUSHALL",), ("SET", "second", 1))
        assert not done(node, "import", file, "--replace", "--forget")["undoable"]
        tenant(node, "remove", "shop")
        tenant(node, "drop", "shop", "--forget")
        [kept] = flushes(node)
        done(node, "undo-flush", "--forget", "--dry-run")
        absent = cluster.followers()[0]
        eventually(lambda: list(cluster.directory(absent.name).glob("raft/kept-*")), "it keeps the flush")
        absent.kill()
        assert done(node, "undo-flush", "--forget", "--flush", kept["time"])["forgotten"] == 1
        absent.start()
        eventually(lambda: not list(cluster.folder.glob("*.data/raft/kept-*")) and "flushes" not in cluster.status(), "nothing is kept", 20)
        assert flushes(node) == []


@case(timeout=120, variants={"tenant": (("--tenant", "new"), "database 0 of tenant new"), "shared": (("--database", "0,0=4"), "database 4")})
def an_unfinished_import_keeps_nobody_else_from_being_restored(variant):
    flags, name = variant
    archive = workspace.new_folder("archive")
    with ReplicatedCluster(1, 1) as lost:
        node = lost.proxy
        for one in ("new", "shop"):
            add_tenant(node, one)
        with Transfer(node, "backup", archive, "--follow") as archiver:
            archiver.wait_until(lambda: "following" in archiver.log(), "it follows")
            interrupt(node, "import", file_with(*ballast(4)), *flags)
            send(node, ("SET", "order", 1), ("FUNCTION", "LOAD", LIBRARY))
            send(AsUser(node, "shop"), ("SET", "cart", 1))
            expected, moment = contents(node, (0,)), now_ms()
            wait_archived(archiver, node, archive)
    for source in (archive, lost.directory("a1")):
        with ReplicatedCluster(1, 1) as cluster:
            node = cluster.proxy
            expect_words(expect_untouched(node, lambda: refused(node, "restore", archive, "--to", at(moment)))["error"], name, "--partial")
            report = done(node, "restore", source, "--users", *([] if "--tenant" in flags else ["--partial"]))
            assert report["left_out"] == [name] and name in " ".join(report["warnings"]), report
            expect_same(contents(node), expected)
            assert [ask(AsUser(node, one), "DBSIZE") for one in ("new", "shop")] == [0, 1]


@case(slow=True)
def an_export_at_one_redis_does_not_take_the_other_database_0():
    file = workspace.new_folder("export") / "dump.rdb"
    with cluster_with_second_door(lambda *flags: ReplicatedCluster(1, 1, *flags)) as (cluster, door):
        ask(cluster.proxy, "SET", "theirs", 1)
        ask(door, "MSET", "a", 1, "b", 2)
        expect_words(refused(door, "export", file, "--database", "0")["error"], "write one-redis")
        assert done(door, "export", file, "--database", "one-redis")["keys"] == 2


@case(slow=True)
def a_library_comes_back_that_a_file_without_keys_has_replaced():
    old, new = (f"#!lua name=only\nredis.register_function('only', function() return {number} end)" for number in (1, 2))
    with durable_server() as server, server.connect("admin") as admin:
        admin.command("FUNCTION", "LOAD", old)
        report = done(server, "import", file_with(("FUNCTION", "LOAD", new)), "--database", "0=2,2=0", "--replace")
        assert report["undoable"] and admin.command("FCALL", "only", 0) == 2, report
        assert [one["libraries"] for one in flushes(server)] == [1]
        done(server, "undo-flush", "--flush", 1, "--replace")
        assert admin.command("FCALL", "only", 0) == 1

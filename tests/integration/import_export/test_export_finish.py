"""`ringhold export --finish` and `--abort`: no acknowledged write is lost, whatever fails at whichever step."""

import contextlib
import itertools
import signal
import threading

from harness import workspace
from harness.case import case, note
from harness.cluster import Cluster, durable_standalone, proxy, standalone
from harness.exports import MARKER, held_export
from harness.keyspace import LIBRARY, ask, ballast, compare, contents, expect_same, expect_untouched, fill, plain_keys, send
from harness.redis_releases import RealRedis
from harness.replicas import Counting, ReplicatedCluster
from harness.resp import ReplyError, encode
from harness.terminal import Terminal
from harness.transfer import Transfer, done, expect_words, printed, refused
from harness.users import AsUser, add_tenant
from harness.wait import eventually


def is_closed(node, key="key"):
    return str(ask(node, "EXISTS", key)).startswith("LOADING")


class Ledgers:
    """Clients that each append a number to four lists in one transaction across shards, until the block ends."""

    def __init__(self, node, clients=3):
        self.node, self.acknowledged, self.stopping = node, [[] for _ in range(clients)], threading.Event()
        self.threads = [threading.Thread(target=self.work, args=(client,), daemon=True) for client in range(clients)]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        eventually(lambda: all(len(numbers) > 10 for numbers in self.acknowledged), "transactions are committed", 30)
        return self

    def __exit__(self, *_):
        self.stopping.set()
        for thread in self.threads:
            thread.join(70)

    def work(self, client):
        with self.node.connect(timeout=60) as connection:
            for number in itertools.takewhile(lambda _: not self.stopping.wait(0.001), itertools.count()):
                commands = [("MULTI",), *(("RPUSH", f"ledger:{client}:{copy}", number) for copy in range(4)), ("EXEC",)]
                connection.send(b"".join(encode(*words) for words in commands))
                reply = [connection.reply() for _ in commands][-1]
                if isinstance(reply, list) and not any(isinstance(part, ReplyError) for part in reply):
                    self.acknowledged[client].append(number)

    def check(self, server):
        for client, numbers in enumerate(self.acknowledged):
            first, *others = send(server, *(("LRANGE", f"ledger:{client}:{copy}", 0, -1) for copy in range(4)))
            assert all(other == first for other in others), f"a transaction of client {client} is torn"
            assert set(numbers) <= set(map(int, first)), f"transactions of client {client} are lost"


@case(timeout=60, slow=True, variants={"durable": lambda: ReplicatedCluster(1, 1), "cache": lambda: Cluster(1)})
def a_job_that_is_being_put_back_fails_the_export_and_returns(make_cluster):
    with make_cluster() as cluster, RealRedis() as target, cluster.proxy.connect() as worker:
        shard = next(iter(cluster.servers.values()))
        other = proxy(cluster.servers_file, name="other").start()
        eventually(lambda: ask(other, "DBSIZE") == 0, "the other proxy serves")
        send(other, *ballast(5))
        worker.send_command("BRPOP", "jobs", 0)
        eventually(lambda: b"blocked_clients:1\r\n" in ask(cluster.proxy, "INFO", "clients"), "the worker waits")
        assert ask(cluster.proxy, "SET", "key", 1) == "OK"  # by now, the shard has the waiting command
        cluster.proxy.pause()
        assert ask(shard, "LPUSH", "jobs", "job") == 1
        eventually(lambda: ask(shard, "EXISTS", "jobs") == 0, "the job is taken")
        worker.close()
        with held_export(other, target, "--finish", "--yes") as (export, relay):
            cluster.proxy.resume()
            eventually(lambda: b"errorstat_LOADING" in ask(shard, "INFO", "errorstats"), "the shard refuses to take the job back")
            relay.release()
            expect_words(export.report(1)["error"], "lacks an element")
        done(other, "export", "--abort")
        eventually(lambda: ask(other, "LRANGE", "jobs", 0, -1) == [b"job"], "the job is back")
        assert "may be lost" not in cluster.proxy.log()
        other.stop()


@case(timeout=120, variants={"durable": lambda: ReplicatedCluster(1, 3), "caches": lambda: Cluster(3)})
def every_acknowledged_write_is_in_the_result(make_cluster):
    with make_cluster() as source, RealRedis() as target:
        node = source.proxy
        for destination in (target.url, workspace.new_folder("export") / "dump.rdb"):
            send(node, ("FLUSHALL",), *plain_keys(2000))
            with Counting(node, may_fail=True) as counting, Ledgers(node) as ledgers:
                eventually(lambda: all(client.written > 10 for client in counting.clients), "the clients write")
                assert done(node, "export", destination, "--finish")["finished"]
                eventually(lambda: len(counting.errors) > 10, "the clients are refused")
            with contextlib.nullcontext(target) if destination == target.url else RealRedis(folder=destination.parent) as result:
                counting.check(result)
                ledgers.check(result)
                assert done(node, "export", "--abort")["aborted"]
                compare(result, node)
        note(f"{counting.writes} writes, {sum(map(len, ledgers.acknowledged))} transactions")


@case()
def a_repeated_command_does_not_overwrite_the_new_writes():
    with standalone() as source, RealRedis() as target:
        send(source, ("SET", "key", "old"))
        command = ("export", target.url, "--replace", "--finish")
        done(source, *command)
        assert is_closed(source) and str(ask(source, "FUNCTION", "LOAD", LIBRARY)).startswith("LOADING")
        send(target, ("SET", "key", "written after the switch"))
        done(source, "export", workspace.new_folder("export") / "dump.rdb", "--finish")
        for words in (command, command[:-1], ("export", target.url + "/0", "--replace")):
            expect_words(expect_untouched(target, lambda: refused(source, *words))["error"], "newer keys", "--replace --again")
        done(source, *command, "--again")
        assert ask(target, "GET", "key") == b"old"
        send(target, ("FLUSHALL",))
        assert done(source, *command)["keys"] == 1 and is_closed(source)
        expect_words(printed(source, "export", "--abort")[0], "open again", "had finished")
        assert ask(source, "GET", "key") == b"old" and done(source, "export", "--abort")["aborted"] is False


@case()
def a_file_is_checked_before_the_cluster_is_closed():
    with standalone() as source:
        send(source, ("SET", "key", 1))
        folder = workspace.new_folder("export")
        assert "closed" not in printed(source, "export", folder / "missing" / "dump.rdb", "--finish", expected=1)[1]
        assert done(source, "export", folder / "dump.rdb", "--finish", "--dry-run")["keys"] == 1
        assert not list(folder.iterdir()) and not is_closed(source)


@case(slow=True, variants={"killed": signal.SIGKILL, "interrupted": signal.SIGINT})
def an_exporter_that_ends_leaves_both_ways_open(number):
    with ReplicatedCluster(1, 2) as source, RealRedis() as target:
        node = source.proxy
        fill(node)
        send(node, *ballast(5))
        expected = contents(node)
        for goes_on in (False, True):
            with held_export(node, target, "--finish", "--replace") as (export, _):
                if number == signal.SIGKILL:
                    export.kill()
                else:
                    export.signal(number)
                    expect_words(export.report(1)["error"], "ringhold export --abort")
            assert is_closed(node) and ask(target, "EXISTS", MARKER) == 1
            if goes_on:
                expect_words(refused(node, "export", target.url, "--finish")["error"], "has not ended", "--replace", "stays closed")
                done(node, "export", target.url, "--finish", "--replace")
            else:
                done(node, "export", "--abort")
            expect_same(contents(target if goes_on else node), expected)


TARGET_FAULTS = {
    "full": (lambda target: send(target, ("CONFIG", "SET", "maxmemory", "4mb")), "is full"),
    "evicts": (lambda target: send(target, ("CONFIG", "SET", "maxmemory", "5mb", "maxmemory-policy", "volatile-random")), "has evicted"),
    "restarts": (lambda target: (target.kill(), target.start()), "was lost"),
    "flushed": (lambda target: send(target, ("FLUSHALL",)), "was flushed"),
    "written_to": (lambda target: send(target, ("SET", "foreign", 1)), "another client"),
    "loses_a_key": (lambda target: send(target, ("DEL", next(key for key in ask(target, "KEYS", "ballast:*")))), "another client"),
}


@case(slow=True, variants=TARGET_FAULTS)
def a_target_that_fails_opens_the_cluster_again(fault):
    cause, words = fault
    with standalone() as source, RealRedis() as target:
        send(source, *ballast(6))
        if words == "has evicted":
            send(source, *(("EXPIRE", key, 100_000) for key in ask(source, "KEYS", "*")))
        with held_export(source, target, "--finish") as (export, relay):
            eventually(lambda: ask(target, "DBSIZE") > 1, "the first keys arrive")
            cause(target)
            relay.release()
            expect_words(export.report(1)["error"], words, "is incomplete", "--replace", "The cluster is open again")
        send(source, ("SET", "written afterwards", 1))
        send(target, ("CONFIG", "SET", "maxmemory", 0))
        done(source, "export", target.url, "--finish", "--replace")
        done(source, "export", "--abort")
        assert compare(target, source) == 121


@case(slow=True)
def a_second_export_stops_the_first():
    with standalone() as source, RealRedis() as target:
        send(source, *ballast(5))
        with held_export(source, target, "--finish") as (first, relay):
            done(source, "export", target.url, "--finish", "--replace")
            send(target, ("FLUSHALL",), ("SET", "written after the switch", 1))
            relay.release()
            expect_words(first.report(1)["error"], "another export")
        assert is_closed(source) and ask(target, "KEYS", "*") == [b"written after the switch"]


@case(slow=True)
def a_second_export_that_is_refused_leaves_the_first_alone():
    with standalone() as source, RealRedis() as target:
        send(source, *ballast(5))
        with held_export(source, target, "--finish") as (first, relay):
            eventually(lambda: ask(target, "DBSIZE") > 1, "the first keys arrive")
            expect_words(refused(source, "export", target.url, "--finish")["error"], "has not ended")
            relay.release()
            assert first.report()["keys"] == ask(target, "DBSIZE")


@case(slow=True, variants={"finish": ["--finish"], "copy": []})
def an_export_that_has_waited_sees_that_another_has_finished(flags):
    with durable_standalone() as source, RealRedis() as target:
        send(source, ("SET", "key", "old"))
        send(target, ("SET", "outdated", 1))
        with Terminal(Transfer(source, "export", target.url, "--replace", *flags, as_json=False).command) as terminal:
            terminal.shows("Delete 1 key")
            done(source, "export", target.url, "--replace", "--finish")
            send(target, ("SET", "key", "written after the switch"))
            terminal.type("y\n")
            assert terminal.wait() == 1
        assert ask(target, "GET", "key") == b"written after the switch" and is_closed(source)


@case(slow=True, variants={"abort": "abort", "cache_restarts": "restart"})
def a_cluster_that_opens_meanwhile_fails_the_export(how):
    with Cluster(2) as source, RealRedis() as target:
        send(source.proxy, *ballast(5))
        with held_export(source.proxy, target, "--finish") as (export, relay):
            if how == "abort":
                done(source.proxy, "export", "--abort")
            else:
                source["b"].kill()
                source["b"].start()
            relay.release()
            expect_words(export.report(1)["error"], "may lack writes", "is incomplete")
        assert ask(target, "EXISTS", MARKER) == 1
        source.wait_serving()


@case(timeout=120)
def the_cluster_stays_closed_through_a_failover_and_a_restart():
    with ReplicatedCluster(3, 1) as source, RealRedis() as target:
        node = source.proxy
        send(node, *ballast(5))
        with held_export(node, target, "--finish") as (export, relay):
            leader = source.leader()
            leader.kill()
            relay.release()
            export.report()
        leader.start()
        for server in source.servers.values():
            server.kill()
        for server in source.servers.values():
            server.start()
        eventually(lambda: is_closed(node), "the cluster is still closed", 30)
        expect_words(refused(node, "export", target.url, "--finish", "--replace")["error"], "has finished")
        done(node, "export", "--abort")
        compare(target, node)


@case(timeout=120)
def a_resize_ends_first_or_waits():
    with ReplicatedCluster(1, 2, spare_shards=1) as source, RealRedis() as target:
        node = source.proxy
        send(node, *plain_keys(3000), *ballast(5))
        with Counting(node, may_fail=True) as counting:
            source.write(source.entries("a1", "b1", "c1"))
            eventually(lambda: "c" in source.slots(), "the resize has begun")
            with held_export(node, target, "--finish") as (export, relay):
                slots = source.slots()
                source.write(source.entries("a1", "c1"))
                eventually(lambda: source.status()["migration"], "the next resize is wanted")
                relay.release()
                export.report()
        assert source.slots() == slots and min(slots.values()) > 5000
        counting.check(target)
        done(node, "export", "--abort")
        source.wait_shards("ac")
        compare(target, node)


@case(slow=True)
def a_tenant_goes_back_while_the_others_work():
    with ReplicatedCluster(1, 2) as source, RealRedis() as target:
        node = source.proxy
        add_tenant(node, "shop")
        shop = AsUser(node, "shop")
        eventually(lambda: ask(shop, "SET", "key", "of the shop") == "OK", "the tenant can write")
        send(node, ("SET", "key", "shared"))
        done(node, "export", target.url, "--finish", "--tenant", "shop")
        assert ask(target, "GET", "key") == b"of the shop" and is_closed(shop) and not is_closed(node)
        file = workspace.new_folder("export") / "dump.rdb"
        done(node, "export", file, "--finish")
        expect_words(refused(node, "import", file, "--replace")["error"], "has closed the cluster", "ringhold export --abort --job")
        expect_words(refused(node, "export", "--abort")["error"], "several jobs")
        done(node, "export", "--abort", "--tenant", "shop")
        assert ask(shop, "GET", "key") == b"of the shop" and is_closed(node)
        expect_words(" ".join(node.ringhold("status").stdout.split()), "has closed the cluster to clients", "`ringhold export --abort` opens it")
        done(node, "export", "--abort")
        assert ask(node, "GET", "key") == b"shared"

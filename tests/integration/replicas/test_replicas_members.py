"""servers.json edited while clients write: replicas come and go."""

import json
import re
import time

from harness.case import case, expect_limit, note
from harness.cluster import dataserver, proxy
from harness.http import connect
from harness.load import Flood
from harness.replicas import SLOWER, Counting, ReplicatedCluster, is_current
from harness.wait import eventually
from harness.workspace import free_port

# Entries of about 100 KB that may be on their way under a full load.
NEAR = 200


def check_keys(cluster, pairs):
    with cluster.proxy.redis() as client:
        found = dict(zip(pairs, client.mget(list(pairs)), strict=True))
    assert found == pairs, {key: value for key, value in found.items() if value != pairs[key]}


def take_off(cluster, server):
    """Out of servers.json first; then it may be ended."""
    cluster.listed.remove(server.name)
    cluster.write(cluster.entries(*cluster.listed))
    cluster.wait_whole()
    server.stop()


@case(timeout=120)
def from_one_replica_to_three_and_back():
    with ReplicatedCluster(1, spare=2) as cluster:
        pairs = cluster.fill(500)
        with Counting(cluster.proxy) as load:
            cluster.listed = ["a1", "a2", "a3"]
            cluster.write(cluster.entries(*cluster.listed))
            for name in ("a2", "a3"):
                cluster.wait_joined(name, cluster["a1"])
            note(f"three replicas after {cluster.wait_whole():.1f} s")
            load.flows()
            for _ in range(2):
                take_off(cluster, cluster.followers()[0])
                load.flows()
        load.check(cluster.proxy)
        check_keys(cluster, pairs)


@case(timeout=120)
def joining_while_the_leader_writes_all_it_can():
    """It could write much more than they take: still they become voters, and one of them takes over at once."""
    with ReplicatedCluster(1, 1, "--deadline", f"{2 * SLOWER}s", spare=2) as cluster:
        with Flood(cluster.proxy, values_of=10_000) as flood, Counting(cluster.proxy) as load:
            cluster.listed = ["a1", "a2", "a3"]
            cluster.write(cluster.entries(*cluster.listed))
            note(f"three replicas after {cluster.wait_whole(lag_max=NEAR):.1f} s")
            cluster.leader().kill()
            note(f"without the leader, writes flow again after {load.flows():.2f} s")
            eventually(lambda: all(client.written > 10 for client in load.clients), "each client has written enough to be checked")
            flood.check()
        load.check(cluster.proxy)


@case(timeout=180, full_only=True)
def joining_a_million_keys_takes_little_memory():
    """The leader sends the snapshot that it has on disk, while clients write on."""
    with ReplicatedCluster(spare=1) as cluster:
        with cluster.proxy.redis() as client:
            for first in range(0, 1_000_000, 1000):
                client.mset({f"key:{number:012}": f"{number:0100}" for number in range(first, first + 1000)})
        leader = cluster.leader()
        first_log = cluster.directory(leader.name) / "raft" / "log-0000000001.wal"
        with leader.redis() as client:
            client.bgsave()
        eventually(lambda: not first_log.exists(), "a snapshot takes the place of the log", 30)
        with Flood(cluster.proxy, values_of=100, clients=5) as flood, Counting(cluster.proxy) as load:
            time.sleep(5)
            before = leader.rss()
            leader.reset_peak()
            cluster.listed.append("a4")
            cluster.write(cluster.entries(*cluster.listed))
            took = cluster.wait_whole(lag_max=10_000)
            grown = leader.peak_rss() / before - 1
            note(f"whole after {took:.1f} s; the leader's {before / 1e6:.0f} MB grew by {100 * grown:.1f} % at most")
            expect_limit(grown < 0.1)
            flood.check()
        load.check(cluster.proxy)


@case(timeout=120)
def leader_taken_off_the_list():
    """It hands over and goes: what was on its way to it goes to the others."""
    with ReplicatedCluster() as cluster:
        pairs = cluster.fill(500)
        with Counting(cluster.proxy) as load:
            for _ in range(2):
                take_off(cluster, cluster.leader())
                load.flows()
        load.check(cluster.proxy)
        check_keys(cluster, pairs)


@case(timeout=60, slow=True)
def all_replicas_replaced_leader_first():
    """One edit each: a new server takes the place of the leader, which nobody that comes can know any more."""
    with ReplicatedCluster(spare=3) as cluster:
        pairs = cluster.fill(500)
        with Counting(cluster.proxy) as load:
            for new in ("a4", "a5", "a6"):
                old = cluster.leader()
                cluster.listed = [new, *(name for name in cluster.listed if name != old.name)]
                cluster.write(cluster.entries(*cluster.listed))
                took = cluster.wait_whole()
                note(f"{new} for {old.name} after {took:.1f} s")
                expect_limit(took < 10, "it waits until it gives the new one up")
                load.flows()
        load.check(cluster.proxy)
        check_keys(cluster, pairs)


@case(timeout=60)
def status_tells_who_has_not_joined():
    """Who sees `up` and a lag of 0 may end another replica: that must not be said of one that has nothing yet."""
    with ReplicatedCluster(1, spare=2) as cluster, connect(cluster.proxy) as connection:
        cluster.fill(500)
        cluster.listed = ["a1", "a2", "a3"]
        cluster.write(cluster.entries(*cluster.listed))
        started = time.monotonic()
        joined = set()
        names = {cluster.address(name): name for name in cluster.listed}
        while joined != {"a2", "a3"}:
            # As `ringhold status` does, but often enough to see a short moment.
            listed = json.loads(connection.request("GET", "/cluster").text)["shards"][0]["replicas"]
            replicas = {names[replica["addr"]]: replica for replica in listed}
            log = cluster["a1"].log()
            joined = {name for name in ("a2", "a3") if re.search(rf"adding replica \w+ at {cluster.address(name)}\b", log)}
            early = {name: replicas[name] for name in replicas if name not in joined | {"a1"} and is_current(replicas[name])}
            assert not early, f"{time.monotonic() - started:.2f} s after the edit, before they have joined: {early}"
            expect_limit(time.monotonic() < started + 20, "the replicas do not join")
        cluster.wait_whole()


@case(timeout=60, variants={"alone": [], "of_another_shard": ["--name", "z"]}, slow=True)
def server_with_keys_of_its_own_is_listed(flags):
    """By mistake. The shard does not take it in and carries on, the status shows it, and it keeps what it has."""
    with ReplicatedCluster(1, spare=1) as cluster:
        misplaced = cluster["a2"]
        misplaced.stop()
        cluster.wipe("a2")
        port = int(cluster.address("a2").rsplit(":", 1)[1])
        before = dataserver("before", "--data-dir", cluster.directory("a2"), *flags, shard=False, port=port)
        before.start()
        if flags:
            founder = proxy(cluster.folder / "other.json", folder=cluster.folder, name="other")
            (cluster.folder / "other.json").write_text(json.dumps({"servers": [{"name": "z", "replicas": [cluster.address("a2")]}]}))
            founder.start()
        with (founder if flags else before).redis() as client:
            eventually(lambda: client.set("mine", "v"), "it serves")
        if flags:
            founder.stop()
        before.stop()

        misplaced.start()
        with Counting(cluster.proxy) as load:
            cluster.write(cluster.entries("a1", "a2"))
            eventually(lambda: cluster.status()["epoch"] > 1 or cluster.status()["pending"], "the edit is seen")
            started = time.monotonic()
            while time.monotonic() < started + 2:
                load.flows()
                found = cluster.replicas().get("a2")
                # A moment is given to it: whether it belongs there has to be asked first.
                assert time.monotonic() < started + 1 or not found or not is_current(found), f"it looks like a good replica: {found}"
            cluster.write(cluster.entries("a1"))
            eventually(lambda: set(cluster.replicas()) == {"a1"}, "it is listed no more")
            load.flows()
        load.check(cluster.proxy)


@case(timeout=60)
def leader_that_is_listed_for_another_shard():
    """It was to be replaced, by one that is not there. It tells nobody that it leads, so it must not go on leading."""
    with ReplicatedCluster(shards=2, spare=1) as cluster:
        cluster["a4"].stop()
        moved = cluster.followers()[0]
        staying = [name for name in ("a1", "a2", "a3") if name != moved.name]
        entries = cluster.entries(*staying, "a4", "b1", "b2", "b3")
        cluster.write(entries)
        eventually(lambda: "a4" in cluster.replicas(), "the first edit is made")
        entries[1]["replicas"].append(cluster.address(moved.name))
        cluster.write(entries)
        moved.wait_log("it holds the data of another shard")
        given = cluster.leader().ringhold("MEMBER", "TRANSFER", "a", cluster.address(moved.name), who="admin")
        assert given.stdout == "OK\n", given
        moved.wait_log("this server leads shard 'a'")
        with Counting(cluster.proxy) as load:
            load.flows()


@case(timeout=60)
def status_is_the_same_from_everywhere():
    """Each data server knows who leads, as the proxy does."""
    with ReplicatedCluster() as cluster:
        expected = {name: replica["role"] for name, replica in cluster.replicas().items()}
        for server in cluster.servers.values():

            def roles(server=server):
                result = server.ringhold("status")
                lines = result.stdout.splitlines()
                found = {name: [line.split() for line in lines if cluster.address(name) in line] for name in expected}
                return {name: "leader" if "leader" in words[0] else "follower" for name, words in found.items()}

            eventually(lambda roles=roles: roles() == expected, f"{server.name} says {expected}, not {roles()}", 15, 0.1)


@case(timeout=90)
def transfer_to_a_replica_that_has_just_started():
    """The leader's link to it is not back yet, so the first order to campaign is lost."""
    with ReplicatedCluster() as cluster:
        leader, successor = cluster.leader(), cluster.followers()[0]
        cluster.wait_whole(lag_max=0)
        with leader.connect("admin") as admin:
            successor.stop()
            successor.start()
            assert admin.command("MEMBER", "TRANSFER", cluster.address(successor.name)) == "OK"
        eventually(lambda: cluster.leader() is successor, "it leads")


@case(timeout=90)
def replica_moves_to_another_address():
    """With its folder: it is the same replica, and everybody finds it there, also when it leads."""
    with ReplicatedCluster() as cluster, Counting(cluster.proxy) as load:
        moved, _ = cluster.followers()
        moved.stop()
        moved.command[moved.command.index("--addr") + 1] = f"127.0.0.1:{free_port()}"
        moved.start()
        cluster.write(cluster.entries(*cluster.listed))
        cluster.wait_whole()
        given = cluster.proxy.ringhold("MEMBER", "TRANSFER", "a", cluster.address(moved.name), who="admin")
        assert given.stdout == "OK\n", given
        eventually(lambda: cluster.leader() is moved, "the replica that moved leads")
        load.flows()
        moved.stop()
        load.flows()
        moved.start()
        cluster.wait_whole()


@case(timeout=60, slow=True)
def replica_moves_to_where_a_dead_one_was():
    with ReplicatedCluster() as cluster:
        pairs = cluster.fill(50)
        moved, dead = cluster.followers()
        address = cluster.address(dead.name)
        dead.stop()
        moved.stop()
        moved.command[moved.command.index("--addr") + 1] = address
        moved.start()
        cluster.listed.remove(dead.name)
        cluster.write(cluster.entries(*cluster.listed))
        cluster.wait_whole()
        check_keys(cluster, pairs)


@case(timeout=90)
def removed_replica_is_listed_again():
    """With what it had then, running or not: it becomes a member again, and the shard can do without another one."""
    with ReplicatedCluster() as cluster, Counting(cluster.proxy) as load:
        back, other = cluster.followers()
        for restarts in (False, True):
            cluster.listed.remove(back.name)
            cluster.write(cluster.entries(*cluster.listed))
            cluster.wait_whole()
            if restarts:
                back.stop()
                back.start()
            load.flows()
            cluster.listed.append(back.name)
            cluster.write(cluster.entries(*cluster.listed))
            cluster.wait_whole()
            other.kill()
            load.flows()
            other.start()
            cluster.wait_whole()
        load.check_replies()


@case(timeout=90)
def a_removed_replica_stops_serving():
    """It knows that it was removed: it must not answer from what it has, nor ever lead."""
    with ReplicatedCluster() as cluster:
        pairs = cluster.fill(50)
        removed = cluster.followers()[0]
        cluster.listed.remove(removed.name)
        cluster.write(cluster.entries(*cluster.listed))
        cluster.wait_whole()
        with cluster.proxy.redis() as client:
            client.mset(dict.fromkeys(pairs, "new"))
        for again in (False, True):
            if again:
                removed.stop()
                removed.start()
            with removed.connect() as connection:
                assert connection.command("READONLY") == "OK"
                for key in list(pairs)[:10]:
                    reply = connection.command("GET", key)
                    assert reply == b"new" or isinstance(reply, Exception), f"an old value: {reply}"
        assert set(cluster.replicas()) == set(cluster.listed)

"""Durable shards come and go while clients count: every key and every counter moves along."""

import contextlib
import json
import random
import threading
import time

import redis

from harness.case import FULL, case, expect_limit, note
from harness.cluster import proxy
from harness.replicas import SLOWER, Counting, ReplicatedCluster
from harness.wait import eventually

ONE_AND_THREE = {"one_replica": 1, "three_replicas": 3}


def servers_of(cluster, shards, replicas):
    return [name for name in cluster.servers if name[0] in shards and int(name[1:]) <= replicas]


def edit(cluster, shards, replicas, **weights):
    cluster.listed = servers_of(cluster, shards, replicas)
    cluster.write(cluster.entries(*cluster.listed, **weights))


def wait_resized(cluster, shards, timeout=40):
    """Until these shards have equal shares, and nobody else has any."""

    def is_done():
        slots = cluster.slots()
        return sorted(slots) == sorted(shards) and max(slots.values()) - min(slots.values()) <= 1

    eventually(is_done, f"all slots are at {shards}", timeout * SLOWER, 0.1)
    assert cluster.status()["migration"] is None


def check_keys(cluster, pairs):
    """Each is there, once, and lies where the topology says."""
    with cluster.proxy.redis() as client:
        keys = list(pairs)
        for first in range(0, len(keys), 1000):
            some = keys[first : first + 1000]
            wrong = {key: value for key, value in zip(some, client.mget(some), strict=True) if value != pairs[key]}
            assert not wrong, f"{len(wrong)} of {len(some)} keys are wrong: {dict(list(wrong.items())[:5])}"


@contextlib.contextmanager
def second_proxy(cluster):
    file = cluster.folder / "second.json"
    file.write_bytes(cluster.servers_file.read_bytes())
    folder = cluster.folder / "second"
    folder.mkdir()
    second = proxy(file, name="second", folder=folder, certs=cluster.certs).start()
    yield second
    second.stop()


class Scanning:
    """Scans all keys again and again: none of `pairs` may be missing from any scan."""

    def __init__(self, node, pairs):
        self.node, self.expected = node, set(pairs)
        self.scans = 0
        self.problems = []
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.stopping.set()
        self.thread.join(60)
        assert not self.thread.is_alive(), "a scan hangs"

    def run(self):
        try:
            with self.node.redis() as client:
                while not self.stopping.is_set() and not self.problems:
                    found = set(client.scan_iter(count=100))
                    if missing := self.expected - found:
                        self.problems.append(f"a scan of {len(found)} keys lacks {len(missing)}: {sorted(missing)[:5]}")
                    self.scans += 1
        except Exception as error:  # noqa: BLE001: a scan must not fail either
            self.problems.append(repr(error))

    def check(self):
        assert not self.problems, self.problems
        assert self.scans > 0, "no scan came to its end"


@case(timeout=240, variants=ONE_AND_THREE)
def three_shards_to_four_to_two(replicas):
    """Clients of two proxies notice nothing; who has left is empty, and may be stopped; the shard that decides leaves too."""
    with ReplicatedCluster(replicas, 3, spare_shards=1) as cluster, second_proxy(cluster) as second:
        pairs = cluster.fill(20_000)
        with Counting(cluster.proxy) as load, Counting(second, prefix="second") as other, Scanning(second, pairs) as scanning:
            edit(cluster, "abcd", replicas)
            wait_resized(cluster, "abcd")
            load.flows()
            check_keys(cluster, pairs)
            edit(cluster, "bd", replicas)
            wait_resized(cluster, "bd")
            assert cluster.status()["authority"] in "bd"
            left = {shard["name"]: set(shard["replicas"]) for shard in cluster.status()["left"]}
            assert left == {shard: {cluster.address(name) for name in servers_of(cluster, shard, replicas)} for shard in "ac"}
            for name in servers_of(cluster, "ac", replicas):
                cluster[name].stop()
            load.flows()
            other.flows()
        for counting in (load, other):
            counting.check(cluster.proxy)
        scanning.check()
        check_keys(cluster, pairs)
        note(f"longest wait for three requests: {max(load.slowest, other.slowest) * 1000:.0f} ms; {scanning.scans} scans")


@case(timeout=120)
def slots_wait_for_a_majority_of_the_new_shard():
    """Its founder alone would have their keys on one disk."""
    with ReplicatedCluster(3, 1, spare_shards=1) as cluster:
        pairs = cluster.fill(2_000)
        cluster["b2"].stop()
        cluster["b3"].stop()
        edit(cluster, "ab", 3)
        eventually(lambda: "only 1 of the 3 replicas of shard 'b' can vote" in json.dumps(cluster.status()), "the move waits", 20 * SLOWER)
        assert cluster.slots()["a"] == 16384
        cluster["b2"].start()
        wait_resized(cluster, "ab")
        check_keys(cluster, pairs)


@case(timeout=300)
def servers_are_killed_during_a_resize():
    """One at a time, whoever it is, again and again: the resize goes on, and nobody's counter is wrong."""
    dice = random.Random(7)
    with ReplicatedCluster(3, 2, "--deadline", f"{10 * SLOWER}s", spare_shards=1) as cluster:
        pairs = cluster.fill(20_000)
        with Counting(cluster.proxy) as load:
            for turn in range(12 if FULL else 4):
                shards = "ab" if turn % 2 else "abc"
                edit(cluster, shards, 3)
                victim = cluster[dice.choice(servers_of(cluster, "abc", 3))]
                load.stopping.wait(dice.random() * 0.4)
                victim.kill()
                load.flows()
                victim.start()
                wait_resized(cluster, shards)
                cluster.wait_whole()
        load.check(cluster.proxy)
        check_keys(cluster, pairs)
        note(f"longest wait for three requests: {load.slowest:.2f} s")


@case(timeout=180)
def whole_cluster_is_killed_during_a_resize():
    """What was acknowledged is there, and the resize goes on by itself."""
    with ReplicatedCluster(1, 3, spare_shards=1) as cluster:
        pairs = cluster.fill(50_000)
        with Counting(cluster.proxy, may_fail=True) as load:
            for shards in ("abcd", "acd", "abcd"):
                edit(cluster, shards, 1)
                load.stopping.wait(0.1)
                for server in cluster.servers.values():
                    server.kill()
                for server in cluster.servers.values():
                    server.start(wait=False)
                for server in cluster.servers.values():
                    server.wait_ready()
                wait_resized(cluster, shards)
                load.flows()
                check_keys(cluster, pairs)
        load.check(cluster.proxy)


@case(timeout=120, slow=False)
def resized_by_commands():
    """`ringhold cluster` plans, applies, waits, pauses and removes; its plan is what happens."""
    with ReplicatedCluster(1, 2, spare_shards=1) as cluster:
        pairs = cluster.fill(20_000)
        eventually(lambda: cluster.status()["total"]["keys"] == len(pairs), "the proxy has heard of all keys", 10, 0.1)

        def command(*words, code=0):
            result = cluster.proxy.ringhold(*words, who="admin", timeout=60)
            assert result.returncode == code, f"{words}: {result.returncode} {result.stdout}{result.stderr}"
            return result.stdout + result.stderr

        file = cluster.folder / "next.json"
        file.write_text(json.dumps({"servers": cluster.entries("a1", "b1", "c1")}))
        plan = json.loads(command("--json", "cluster", "plan", str(file)))
        assert plan["slots"] == 5461 and {move["to"] for move in plan["moves"]} == {"c"}, plan
        assert 5000 < sum(move["keys"] for move in plan["moves"]) < 8000, plan
        assert "5,461 slots would move" in command("cluster", "plan", str(file))
        assert cluster.slots() == {"a": 8192, "b": 8192}

        # Nothing moves while it is paused, not even after a restart of all.
        command("cluster", "pause")
        command("cluster", "apply", str(file))
        for server in cluster.servers.values():
            server.stop()
            server.start()
        cluster.wait_serving()
        status = eventually(lambda: cluster.status()["migration"], "slots are to move", 10, 0.1)
        assert status["paused"] and status["slots"] == 5461 and cluster.slots()["c"] == 0, status
        assert "cluster resume" in cluster.status_text()

        command("cluster", "resume")
        command("cluster", "apply", str(file), "--wait")
        assert sorted(cluster.slots().values()) == [5461, 5461, 5462]
        check_keys(cluster, pairs)
        command("cluster", "remove", "a", "--wait")
        assert cluster.slots() == {"b": 8192, "c": 8192}
        check_keys(cluster, pairs)
        command("cluster", "add", "a", cluster.address("a1"), "--wait")
        assert sorted(cluster.slots().values()) == [5461, 5461, 5462]
        check_keys(cluster, pairs)
        assert "no such shard: 'x'" in command("cluster", "remove", "x", code=1)


@case(timeout=120)
def dead_shard_is_forgotten():
    """Its keys are given up by name; those of the others stay."""
    with ReplicatedCluster(1, 3) as cluster:
        pairs = cluster.fill(3000)
        with cluster["c1"].redis() as client:
            client.execute_command("READONLY")
            gone = set(client.scan_iter(count=1000))
        assert 800 < len(gone) < 1200
        eventually(lambda: cluster.status()["total"]["keys"] == len(pairs), "the proxy has heard of all keys", 15, 0.1)
        cluster["c1"].kill()
        kept = {key: value for key, value in pairs.items() if key not in gone}

        def command(*words):
            return cluster.proxy.ringhold("cluster", *words, who="admin")

        assert "remove shard 'c' from servers.json" in command("forget", "c").stderr
        assert command("remove", "c").returncode == 0
        why = eventually(lambda: (cluster.status()["migration"] or {}).get("waits"), "the status says why nothing moves", 10, 0.1)
        note(f"waits: {why}")
        asked = command("forget", "c").stderr
        assert f"5461 slots; it had {len(gone)} keys" in asked and "for good" in asked, asked
        forgotten = command("forget", "c", "5461", "--wait")
        assert forgotten.returncode == 0, forgotten.stdout + forgotten.stderr
        cluster.listed = ["a1", "b1"]
        assert cluster.slots() == {"a": 8192, "b": 8192}
        status = cluster.status()
        assert (status["left"], [(one["name"], one["keys"]) for one in status["given_up"]]) == ([], [("c", len(gone))]), status
        assert f"shard c was given up with its {len(gone):,} keys" in cluster.status_text()
        check_keys(cluster, kept)
        with cluster.proxy.redis() as client:
            assert client.mset(dict.fromkeys(gone, "new")) and client.dbsize() == len(pairs)


@case(timeout=120)
def forgotten_shard_comes_back():
    """Its server finds out that its slots were given to others before it answers anybody."""
    with ReplicatedCluster(1, 3) as cluster, cluster.proxy.redis() as client:
        with cluster["c1"].redis() as direct:
            client.mset({f"key:{number}": "old" for number in range(300)})
            key = direct.randomkey()
        cluster["c1"].kill()
        assert cluster.proxy.ringhold("cluster", "remove", "c", who="admin").returncode == 0
        eventually(lambda: (cluster.status()["migration"] or {}).get("waits"), "the status says why nothing moves", 10, 0.1)
        assert cluster.proxy.ringhold("cluster", "forget", "c", "5461", "--wait", who="admin").returncode == 0
        cluster.listed = ["a1", "b1"]
        assert client.set(key, "new")
        time.sleep(5)  # no proxy has a link to it any more
        cluster["c1"].start()
        with cluster["c1"].redis(retry_on_timeout=False) as direct:
            for number in range(20):
                assert direct.get(key) == ("new" if number == 0 else str(number - 1))
                assert direct.set(key, number)
                assert client.get(key) == str(number)


@case(timeout=60)
def new_shard_is_not_there_yet():
    """It has no keys, so commands on all keys do without it."""
    with ReplicatedCluster(1, 2, spare_shards=1) as cluster, cluster.proxy.redis("admin") as client:
        cluster["c1"].kill()
        assert client.mset({f"key:{number}": number for number in range(100)})
        cluster.write(cluster.entries("a1", "b1", "c1"))
        eventually(lambda: len(cluster.status()["shards"]) == 3, "shard c is listed")
        assert client.dbsize() == 100 and len(set(client.scan_iter(count=100))) == 100 and client.randomkey()
        name = client.script_load("return 1")
        assert client.script_exists(name) == [True] and client.pubsub_numpat() == 0
        assert client.flushall() and client.dbsize() == 0
        cluster["c1"].start()


@case(timeout=120, full_only=True)
def large_database_moves_under_writes():
    """All its keys move at once, and take longer than anybody waits: clients notice nothing."""
    with ReplicatedCluster(3, 2) as cluster, cluster.proxy.redis(db=1) as client:
        value = "x" * 10_000
        for first in range(0, 9000, 300):
            assert client.mset({f"large:{number}": value for number in range(first, first + 300)})
        home = next(shard for shard in "ab" if cluster.leader(shard).redis(db=1).dbsize())
        longest, writes, errors, stopping = [0.0], [0], [], threading.Event()

        def write():
            while not stopping.is_set() and not errors:
                since = time.monotonic()
                try:
                    assert client.set(f"counter:{writes[0] % 20}", writes[0])
                except redis.RedisError as error:
                    errors.append(f"{time.strftime('%H:%M:%S')} {error}")
                longest[0] = max(longest[0], time.monotonic() - since)
                writes[0] += 1
                time.sleep(0.005)

        writer = threading.Thread(target=write)
        writer.start()
        other = "b" if home == "a" else "a"
        cluster.listed = [name for name in cluster.listed if name[0] == other]
        cluster.write(cluster.entries(*cluster.listed))
        eventually(lambda: set(cluster.slots()) == {other} and cluster.status()["migration"] is None, "all has moved", 60 * SLOWER, 0.1)
        written = writes[0]
        eventually(lambda: writes[0] > written + 20 or not writer.is_alive(), "writes go on")
        stopping.set()
        writer.join()
        assert not errors and writes[0] > written + 20, errors
        note(f"{writes[0]} writes, the longest took {longest[0]:.2f} s")
        expect_limit(longest[0] < 1.5 * SLOWER)
        with cluster.proxy.redis(db=1) as reader:
            assert reader.dbsize() == 9020

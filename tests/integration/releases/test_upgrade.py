"""From release 0.4.0 to these programs, server after server, while clients read and write; and what happens with older releases."""

import functools
import os
import shutil
import subprocess
import threading
from pathlib import Path

from harness import workspace
from harness.case import case, note
from harness.cluster import keys_of, proxy
from harness.keyspace import ask, contents, expect_same, fill, pipelined, select
from harness.releases import RELEASES, git, own_level, require_commit
from harness.replicas import Counting, ReplicatedCluster
from harness.spread_bank import SpreadBank
from harness.transfer import expect_words, refused
from harness.wait import eventually

BY_VERSION = {release.version: release for release in RELEASES}
# The releases from which a running cluster can be upgraded.
ROLLING = {version: release for version, release in BY_VERSION.items() if release.level >= BY_VERSION["0.4.0"].level}
QUICK_BUILD = ("-DRINGHOLD_UNITY=72", "-DCMAKE_BUILD_TYPE=Debug", "-DCMAKE_CXX_FLAGS_DEBUG=-Og -DXXH_NO_INLINE_HINTS=1")


@functools.cache
def previous_programs(commit):
    """The folder with the programs of that commit, which are built once for each build tree.

    RINGHOLD_TEST_OLD_BIN names a folder to take instead, for a run of one case."""
    if given := os.environ.get("RINGHOLD_TEST_OLD_BIN"):
        return Path(given)
    require_commit(commit)
    folder = workspace.ROOT / "build" / "previous" / commit[:7]
    folder.mkdir(parents=True, exist_ok=True)
    subprocess.run(["tar", "--extract", "--directory", folder], input=git("archive", commit), check=True)
    for command in (
        # In batches, if that commit has them, and with little optimisation: the build takes longer than the cases.
        ["cmake", "--preset", "release", "-DRINGHOLD_TESTS=OFF", *QUICK_BUILD],
        ["cmake", "--build", "build", "--parallel", str(workspace.CORES), "--target", "ringhold-dataserver", "ringhold-proxy"],
    ):
        done = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stdout[-3000:] + done.stderr[-3000:]
    return folder / "build" / "bin"


def with_programs(cluster, programs, nodes):
    """Of another release, from their next start on."""
    for node in nodes:
        node.command[0] = str(programs / os.path.basename(node.command[0]))
    return cluster


def replace(cluster, node):
    """Restarts it with the program under test."""
    node.stop()
    with_programs(cluster, workspace.BIN, [node])
    node.start()
    cluster.wait_whole(lag_max=200)


def shard_levels(cluster):
    return {shard["release_level"] for shard in cluster.status()["shards"]}


@case(timeout=2400, full_only=True, variants=ROLLING)
def from_the_release(release):
    """As docs/operations.md says: the data servers one at a time, then the proxy. No client notices, and all outlasts a crash."""
    made = ReplicatedCluster(3, 2)
    with with_programs(made, previous_programs(release.commit), [*made.servers.values(), made.proxy]) as cluster:
        eventually(lambda: shard_levels(cluster) == {release.level}, f"the shards are at the level of {release.version}", 30, 0.1)
        with cluster.proxy.connect("admin") as admin:
            eventually(lambda: admin.command("ACL", "SETUSER", "shop", "on", ">secret", "~*", "+@read") == "OK", "the user is taken", 30)
        fill(cluster.proxy)
        before = contents(cluster.proxy)
        with Counting(cluster.proxy) as load:
            # In a, an old leader has new followers. In b, the leader goes first.
            for server in [*cluster.followers("a"), cluster.leader("a"), cluster.leader("b"), *cluster.followers("b")]:
                replace(cluster, server)
                load.flows()
        replace(cluster, cluster.proxy)
        eventually(lambda: shard_levels(cluster) == {own_level()}, "the shards are at the new level", 30, 0.1)

        def all_is_there():
            load.check(cluster.proxy)
            found = contents(cluster.proxy)
            expect_same({key: value for key, value in found.items() if "{count:" not in str(key)}, before)
            assert ask(cluster.proxy, "AUTH", "shop", "secret") == "OK"

        all_is_there()
        for server in cluster.servers.values():
            server.kill()
        for server in cluster.servers.values():
            server.start()
        cluster.wait_whole()
        all_is_there()
        note(f"{load.writes} writes; slowest three requests of a client: {load.slowest:.2f} s")


@case(timeout=2400, full_only=True)
def an_older_release_is_refused_but_its_data_opens():
    made = ReplicatedCluster()
    nodes = [*made.servers.values(), made.proxy]
    with with_programs(made, previous_programs(BY_VERSION["0.3.0"].commit), nodes) as cluster:
        pairs = cluster.fill(5000)
        follower = cluster.followers()[0]
        follower.stop()
        with_programs(cluster, workspace.BIN, [follower])
        follower.start(wait=False)
        follower.wait_log("replica .* upgrade the cluster to 0.4.0 first, or stop the whole cluster")
        new_proxy = proxy(shutil.copy(cluster.servers_file, workspace.new_folder("new")), name="new", folder=cluster.folder)
        new_proxy.start(wait=False)
        new_proxy.wait_log("upgrade the cluster to 0.4.0 first")
        new_proxy.kill()
        expect_words(refused(cluster.proxy, "backup", workspace.new_folder("archive"))["error"], "has not run release 0.4.0")
        cluster.proxy.stop()
        for server in cluster.servers.values():
            server.kill()
        with_programs(cluster, workspace.BIN, nodes)
        for node in nodes:
            node.start()
        cluster.wait_whole()
        with cluster.proxy.redis() as client:
            assert client.mget(list(pairs)) == list(pairs.values())


@case(timeout=2400, full_only=True)
def a_shard_with_an_old_log_is_waited_for():
    """The leader of b runs 0.4.0, but cannot raise its log, because b3 has been down since 0.3.0."""
    made = ReplicatedCluster(3, 2)
    nodes = [*made.servers.values(), made.proxy]
    with with_programs(made, previous_programs(BY_VERSION["0.3.0"].commit), nodes) as cluster:
        a, b = (keys_of([owner[0] for owner in cluster.owners()], shard, 1)[0] for shard in "ab")
        assert ask(cluster.proxy, "MSET", a, "old", b, "old") == "OK"
        for node in reversed(nodes):
            node.stop()
        with_programs(cluster, workspace.BIN, nodes)
        with_programs(cluster, previous_programs(BY_VERSION["0.4.0"].commit), [cluster[name] for name in ("b1", "b2", "b3")])
        for node in nodes:
            if node is not cluster["b3"]:
                node.start()
        eventually(lambda: shard_levels(cluster) == {15, own_level()} and ask(cluster.proxy, "GET", b) == b"old", "both shards serve", 30, 0.1)

        expect_words(str(ask(cluster.proxy, "RENAME", a, b)), "CLUSTERDOWN", "shard 'b' has a replica that has not run release 0.4.0")
        assert [ask(cluster.proxy, "GET", key) for key in (a, b)] == [b"old", b"old"]
        expect_words(refused(cluster.proxy, "backup", workspace.new_folder("archive"))["error"], "shard 'b'", "has not run release 0.4.0")
        cluster.write(cluster.entries(*cluster.listed, b=7))
        cluster.leader("a").wait_log("the other shard has a replica that has not run release 0.4.0")

        cluster["b3"].start()
        cluster.wait_slots({"a": 2048, "b": 14336}, 60)
        assert ask(cluster.proxy, "RENAME", a, b) == "OK"


@case(timeout=2400, full_only=True, variants=ROLLING)
def transactions_go_on_during_an_upgrade(release):
    """Old and new homes meet old and new shards, and at last all replay their logs of both levels."""
    old = previous_programs(release.commit)
    patient = ("--deadline", "8s")
    made = ReplicatedCluster(3, 2, *patient, flags=patient)
    with with_programs(made, old, [*made.servers.values(), made.proxy]) as cluster:
        with SpreadBank(cluster.proxy, clients=12) as bank:
            for server in cluster.servers.values():
                bank.flows()
                server.kill()
                server.command[0] = str(workspace.DATASERVER)
                server.start()
                cluster.wait_whole()
            bank.flows()
        balances = cluster.proxy.redis().mget(bank.accounts)
        nodes = [*cluster.servers.values(), cluster.proxy]
        cluster.proxy.command[0] = str(workspace.PROXY)
        for node in nodes:
            node.kill()
        for node in nodes:
            node.start()
        cluster.wait_whole()
        assert cluster.proxy.redis().pipeline().mget(bank.accounts).execute() == [balances]


class MixedPipelines(threading.Thread):
    """One client that knows each reply of its pipelines beforehand. Some values are too large for a kept read."""

    def __init__(self, node, database, number):
        super().__init__(daemon=True)
        self.node, self.database, self.prefix = node, database, f"{node.name}:{number}"
        self.rounds, self.problem, self.stopping = 0, None, threading.Event()

    def steps(self, turn):
        """Commands with their replies. Each turn leaves its keys as the next one expects them."""
        count, text, jobs = (f"{self.prefix}:{name}" for name in ("count", "text", "jobs"))
        value = (b"%d" % turn).ljust(100_000 if turn % 50 == 0 else 0)
        return [
            (("GET", count), b"%d" % (2 * turn) if turn else None),
            (("INCR", count), 2 * turn + 1),
            (("SET", text, value), "OK"),
            (("PUBLISH", "news", turn), 0),
            (("MGET", count, text), [b"%d" % (2 * turn + 1), value]),
            (("EVAL", "return redis.call('INCR', KEYS[1])", 1, count), 2 * turn + 2),
            (("RPUSH", jobs, turn), 1),
            (("BLPOP", jobs, 0), [jobs.encode(), b"%d" % turn]) if turn % 10 == 0 else (("LPOP", jobs), b"%d" % turn),
            (("GET", text), value),
            (("DEL", text), 1),
        ]

    def run(self):
        try:
            with self.node.connect(timeout=60) as connection:
                select(connection, self.database)
                while not self.stopping.wait(0.02):
                    steps = [step for turn in range(10 * self.rounds, 10 * self.rounds + 10) for step in self.steps(turn)]
                    for (words, expected), reply in zip(steps, pipelined(connection, (words for words, _ in steps))):
                        assert reply == expected, f"{words[:2]}: {reply!r:.100}, not {expected!r:.100}"
                    self.rounds += 1
        except Exception as error:
            self.problem = f"{self.prefix}, database {self.database}: {error!r}"


@case(timeout=2400, full_only=True, variants=ROLLING)
def mixed_pipelines_through_an_old_and_a_new_proxy(release):
    """No client notices, while slots move between shards at every pair of levels."""
    old = previous_programs(release.commit)
    made = ReplicatedCluster(3, 2)
    with with_programs(made, old, [*made.servers.values(), made.proxy]) as cluster:
        new_proxy = proxy(shutil.copy(cluster.servers_file, workspace.new_folder("new")), name="new", folder=cluster.folder).start()
        clients = [MixedPipelines(node, database, number) for node in (cluster.proxy, new_proxy) for number, database in enumerate((0, 0, 0, 1, 2))]

        def all_go_on(step):
            before = [client.rounds for client in clients]
            eventually(lambda: all(client.problem or client.rounds > rounds + 1 for client, rounds in zip(clients, before)), "clients go on", 30)
            assert not any(client.problem for client in clients), (step, [client.problem for client in clients if client.problem])

        def upgrade(*servers):
            for server in servers:
                replace(cluster, server)
                all_go_on(f"{server.name} is upgraded")

        def move_to_and_fro():
            levels = [shard["release_level"] for shard in cluster.status()["shards"]]
            for heavy, light in ("ba", "ab"):
                cluster.write(cluster.entries(*cluster.listed, **{heavy: 7}))
                cluster.wait_slots({heavy: 14336, light: 2048}, 60)
                cluster.wait_shards("ab")
                all_go_on(f"slots have moved to {heavy}, at the levels {levels}")
            note(f"moves at the levels {levels}")

        for client in clients:
            client.start()
        try:
            all_go_on("all servers are old")
            first, *others = [*cluster.followers("a"), cluster.leader("a")]
            upgrade(first)
            with cluster.proxy.connect("admin") as admin:
                assert admin.command("MEMBER", "TRANSFER", "a", cluster.address(first.name)) == "OK"
            move_to_and_fro()
            upgrade(*others)
            move_to_and_fro()
            upgrade(*cluster.followers("b"), cluster.leader("b"))
            move_to_and_fro()
        finally:
            for client in clients:
                client.stopping.set()
                client.join(60)
        assert not any(client.problem for client in clients), [client.problem for client in clients]
        note(f"{100 * sum(client.rounds for client in clients)} commands")
        new_proxy.stop()

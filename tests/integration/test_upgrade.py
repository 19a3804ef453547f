"""From each release, and from some commits between them, to these programs, server after server, while clients read and write."""

import functools
import os
import shutil
import subprocess
import threading
from pathlib import Path

from harness import http, workspace
from harness.case import case, note
from harness.cluster import keys_of, proxy
from harness.keyspace import ask, contents, expect_same, fill, pipelined, select
from harness.releases import RELEASES, git, own_level, require_commit
from harness.replicas import Counting, ReplicatedCluster
from harness.spread_bank import SpreadBank
from harness.wait import eventually, holds_for

# Commits that are no releases, but lack what a case is about. Their levels are 1, 11 and 13.
BEFORE_MOVES = "e14b83a519b4e1c4401b03279286f3fc06a2c2de"
BEFORE_LOCKS = "fd938d10235779e9ea8396388eab64e5c201307a"
BEFORE_JSON = "5b961a3be6ceaa0129a749d392c0acb393f0f30e"
# The release 0.2.0, which has no groups of transactions.
BEFORE_GROUPS = next(release.commit for release in RELEASES if release.level == 14)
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


@case(timeout=2400, full_only=True, variants={release.version: release for release in RELEASES})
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
def an_older_proxy_does_not_spread_leaders_out_of_their_zone():
    made = ReplicatedCluster(3, 2, flags=["--leader-zones", "z1"])
    for name, server in made.servers.items():
        server.command += ["--zone", f"z{name[1:]}"]
    with with_programs(made, previous_programs(BEFORE_JSON), [made.proxy]) as cluster:
        def leaders():
            return {cluster.leader(shard).name for shard in "ab"}

        for name in leaders() - {"a1", "b1"}:
            with cluster[name].connect("admin") as admin:
                assert admin.command("MEMBER", "TRANSFER", cluster.address(f"{name[0]}1")) == "OK"
        eventually(lambda: leaders() == {"a1", "b1"}, "the first zone leads")
        cluster.proxy.wait_log("to hand its leadership", cluster.proxy.log_size(), 60)
        holds_for(lambda: leaders() == {"a1", "b1"}, "the leaders stay", 2, 0.2)
        assert cluster.proxy.ringhold("cluster", "drain", "z1", who="admin").returncode == 0 and not leaders() & {"a1", "b1"}


@case(timeout=2400, full_only=True)
def a_version_before_the_first_release_is_refused_but_its_data_opens():
    made = ReplicatedCluster()
    nodes = [*made.servers.values(), made.proxy]
    with with_programs(made, previous_programs(BEFORE_MOVES), nodes) as cluster:
        pairs = cluster.fill(5000)
        follower = cluster.followers()[0]
        follower.stop()
        with_programs(cluster, workspace.BIN, [follower])
        follower.start(wait=False)
        follower.wait_log("replica .* older than release 0.1.0")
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
def transactions_go_on_while_shards_learn_groups():
    """Old and new homes meet old and new shards, then an old proxy meets groups, and at last all replay their logs of both levels."""
    old = previous_programs(BEFORE_GROUPS)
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


@case(timeout=2400, full_only=True)
def a_wait_on_many_keys_goes_on_at_an_older_leader():
    old = previous_programs(BEFORE_GROUPS)
    made = ReplicatedCluster(3, 2)
    with with_programs(made, old, made.servers.values()) as cluster, cluster.proxy.connect() as waiter, cluster.proxy.connect() as client:
        keys = keys_of([owner[0] for owner in cluster.owners()], "b", 3)
        newer = cluster["b1"]
        replace(cluster, newer)
        transfer = ("MEMBER", "TRANSFER", "b", cluster.address("b1"))
        eventually(lambda: cluster.proxy.ringhold(*transfer, who="admin") and cluster.leader("b") is newer, "b1 leads", 30, 0.2)
        assert client.command("BLPOP", *keys, 0.1) is None
        waiter.send_command("BLPOP", *keys, 0)
        assert client.command("BLPOP", *keys, 0.1) is None
        newer.stop()
        assert client.command("RPUSH", keys[2], "job") == 1
        assert waiter.reply() == [keys[2].encode(), b"job"]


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


@case(timeout=2400, full_only=True, variants={"before_locks": BEFORE_LOCKS, "before_groups": BEFORE_GROUPS, "last_release": RELEASES[-1].commit})
def mixed_pipelines_through_an_old_and_a_new_proxy(commit):
    """No client notices, while slots move between shards at every pair of levels."""
    old = previous_programs(commit)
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


@case(timeout=2400, full_only=True)
def documents_stay_away_from_a_shard_that_lacks_them():
    old = previous_programs(BEFORE_JSON)
    made = ReplicatedCluster(1, 2)
    with with_programs(made, old, [made["b1"]]) as cluster, cluster.proxy.connect() as client:
        a, b = (keys_of(cluster.owners(), name, 1)[0] for name in ("a1", "b1"))
        pipelined(client, [("JSON.SET", a, "$", "[1]"), ("SET", b, "kept")])
        script = "redis.call('RESTORE', KEYS[2], 0, redis.call('DUMP', KEYS[1]), 'REPLACE')"
        for words in (("RENAME", a, b), ("COPY", a, b, "REPLACE"), ("EVAL", script, 2, a, b)):
            assert "upgrade" in str(client.command(*words)), words
        assert "malformed" in str([client.command(*words) for words in (("MULTI",), ("DEL", b), ("INCREX", b), ("EXEC",))][-1])
        older = proxy(shutil.copy(cluster.servers_file, workspace.new_folder("old")), name="old", folder=cluster.folder)
        with_programs(cluster, old, [older])
        older.start()
        assert eventually(lambda: ask(older, "GET", b) == b"kept", "the old proxy serves") and http.once(older, "GET", f"/key/{a}").body == b"[1]"
        older.stop()
        cluster["b1"].kill()
        with_programs(cluster, workspace.BIN, [cluster["b1"]])
        cluster["b1"].start()
        assert eventually(lambda: client.command("GET", b) == b"kept", "the log has been replayed")
        eventually(lambda: client.command("RENAME", a, b) == "OK", "the shard takes documents")
        assert client.command("JSON.GET", b) == b"[1]"


@case(timeout=2400, full_only=True)
def one_redis_is_placed_once_all_proxies_can_read_that():
    previous = previous_programs(next(release.commit for release in RELEASES if release.version == "0.2.0"))
    with ReplicatedCluster(1, 2) as cluster:
        folder = workspace.new_folder("old-proxy")
        old = proxy(Path(shutil.copy(cluster.servers_file, folder)), folder=folder, certs=cluster.certs)
        with_programs(cluster, previous, [old])
        old.start()
        eventually(lambda: ask(old, "SET", "key", "value") == "OK", "the old proxy serves")
        servers = cluster.entries("a1", "b1")
        servers[1]["databases"] = ["one-redis"]
        cluster.write(servers)
        eventually(lambda: "cannot place" in str(cluster.status()["pending"]), "the edit waits for the old proxy", 30, 0.1)
        assert ask(old, "GET", "key") == b"value"
        old.stop()
        eventually(lambda: b"one-redis" in ask(cluster.proxy, "CLUSTER", "SHOW"), "the edit is applied", 30, 0.1)
        old.start(wait=False)
        old.wait_log("release cannot read: upgrade it")
        old.kill()

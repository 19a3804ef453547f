"""From the release before this one to this one, server after server, while clients read and write."""

import functools
import os
import shutil
import subprocess
import threading
from pathlib import Path

from harness import http, workspace
from harness.case import Skip, case, note
from harness.cluster import keys_of, proxy
from harness.keyspace import ask, pipelined, select
from harness.replicas import Counting, ReplicatedCluster
from harness.wait import eventually

# What stands for the release before, as long as there is none: the messages and files of this commit have to be understood.
PREVIOUS = "e14b83a519b4e1c4401b03279286f3fc06a2c2de"
# Of level 11. RINGHOLD_TEST_LAST_RELEASE names a folder with programs to take instead.
LAST_RELEASE = "fd938d10235779e9ea8396388eab64e5c201307a"
# The last of level 13. RINGHOLD_TEST_BEFORE_JSON names a folder, likewise.
BEFORE_JSON = "5b961a3be6ceaa0129a749d392c0acb393f0f30e"
QUICK_BUILD = ("-DRINGHOLD_UNITY=72", "-DCMAKE_BUILD_TYPE=Debug", "-DCMAKE_CXX_FLAGS_DEBUG=-Og -DXXH_NO_INLINE_HINTS=1")


@functools.cache
def previous_programs(commit=PREVIOUS):
    """The folder with the programs of that commit, which are built once for each build tree."""
    git = ["git", "-c", f"safe.directory={workspace.ROOT}", "-C", workspace.ROOT]
    if subprocess.run([*git, "cat-file", "-e", commit], capture_output=True, check=False).returncode != 0:
        raise Skip(f"needs a clone with history: commit {commit[:7]} is not there")
    folder = workspace.ROOT / "build" / "previous" / commit[:7]
    folder.mkdir(parents=True, exist_ok=True)
    archive = subprocess.run([*git, "archive", commit], capture_output=True, check=True).stdout
    subprocess.run(["tar", "--extract", "--directory", folder], input=archive, check=True)
    for command in (
        # In batches, if that commit has them, and with little optimisation: the build takes longer than the cases.
        ["cmake", "--preset", "release", "-DRINGHOLD_TESTS=OFF", *QUICK_BUILD],
        ["cmake", "--build", "build", "--parallel", str(os.cpu_count()), "--target", "ringhold-dataserver", "ringhold-proxy"],
    ):
        done = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stdout[-3000:] + done.stderr[-3000:]
    return folder / "build" / "bin"


def with_programs(cluster, programs, nodes):
    """Of another release, from their next start on."""
    for node in nodes:
        node.command[0] = str(programs / os.path.basename(node.command[0]))
    return cluster


@case(timeout=2400, full_only=True)
def slots_move_once_all_servers_know_how():
    """An edit that takes slots waits, and says for whom; it is made by itself when the last server has been upgraded."""
    previous = previous_programs()
    made = ReplicatedCluster(1, 2, spare_shards=1)
    with with_programs(made, previous, made.servers.values()) as cluster:
        pairs = cluster.fill(5000)
        with Counting(cluster.proxy, may_fail=True) as load:
            cluster.listed = ["a1", "b1", "c1"]
            cluster.write(cluster.entries(*cluster.listed))
            for server in cluster.servers.values():
                waits = eventually(lambda: cluster.status()["pending"], "the edit waits", 10, 0.1)
                assert "upgrade it" in waits["note"] and not waits["error"], waits
                assert cluster.slots() == {"a": 8192, "b": 8192}
                server.stop()
                server.command[0] = str(workspace.DATASERVER)
                server.start()
            eventually(lambda: sorted(cluster.slots().values()) == [5461, 5461, 5462], "the slots have moved", 30, 0.1)
            load.flows()
        load.check(cluster.proxy)
        with cluster.proxy.redis() as client:
            assert client.mget(list(pairs)) == list(pairs.values())


@case(timeout=2400, full_only=True)
def servers_one_after_the_other():
    """No client notices: neither that old and new ones are replicas of one shard, nor that an old proxy speaks to new servers."""
    previous = previous_programs()
    made = ReplicatedCluster()
    with with_programs(made, previous, [*made.servers.values(), made.proxy]) as cluster:
        with Counting(cluster.proxy) as load:
            for server in [*cluster.followers(), cluster.leader()]:
                server.stop()
                server.command[0] = str(workspace.DATASERVER)
                server.start()
                cluster.wait_whole()
                load.flows()
            note(f"slowest three requests of a client: {load.slowest:.2f} s")
        load.check(cluster.proxy)
        cluster.proxy.stop()
        cluster.proxy.command[0] = str(workspace.PROXY)
        cluster.proxy.start()
        cluster.wait_whole()
        load.check(cluster.proxy)


@case(timeout=2400, full_only=True)
def users_are_refused_until_every_server_can_check_them():
    made = ReplicatedCluster(1, 2)
    with with_programs(made, previous_programs(), [made["b1"]]) as cluster, cluster.proxy.connect("admin") as admin:
        assert "upgrade" in str(reply := admin.command("ACL", "SETUSER", "shop", "on")), reply
        assert admin.command("ACL", "USERS") == [b"default"]
        cluster["b1"].stop()
        cluster["b1"].command[0] = str(workspace.DATASERVER)
        cluster["b1"].start()
        eventually(lambda: admin.command("ACL", "SETUSER", "shop", "on") == "OK", "the user is taken", 30)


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


@case(timeout=2400, full_only=True)
def mixed_pipelines_through_an_old_and_a_new_proxy():
    """No client notices, while slots move between shards at every pair of levels."""
    old = Path(os.environ.get("RINGHOLD_TEST_LAST_RELEASE") or previous_programs(LAST_RELEASE))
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
                server.stop()
                with_programs(cluster, workspace.BIN, [server])
                server.start()
                cluster.wait_whole(lag_max=200)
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
    old = Path(os.environ.get("RINGHOLD_TEST_BEFORE_JSON") or previous_programs(BEFORE_JSON))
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

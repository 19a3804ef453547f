"""A data server with --proxy: the whole product in one process, which grows into a cluster."""

import contextlib
import json
import shutil
import time
from pathlib import Path

from harness import certs as certificates
from harness import preload, workspace
from harness.case import case
from harness.cluster import Node, dataserver, entry
from harness.http import once
from harness.keyspace import ask
from harness.processes import run
from harness.replicas import Counting
from harness.resp import ReplyError
from harness.wait import eventually

DURABLE = ("--data-dir", "data")
KINDS = {"durable": DURABLE, "cache": ("--backup", "keys.rh")}


class Single(Node):
    """Its `port` is the proxy's. It has a folder and a servers.json of its own."""

    def __init__(self, *flags, name="a", certs=None, env=None):
        certs = certs or certificates.good()
        self.data_port = workspace.free_port()
        arguments = ["--addr", f"127.0.0.1:{self.data_port}", "--name", "a", "--proxy", f"127.0.0.1:{workspace.free_port()}"]
        arguments += ["--servers", "servers.json", *certs.server_flags(), *flags]
        super().__init__(name, workspace.DATASERVER, arguments, workspace.new_folder(name), certs, env)
        self.list(entry("a", self.data_port))

    def list(self, *shards):
        (self.folder / "servers.new").write_text(json.dumps({"servers": shards}))
        (self.folder / "servers.new").replace(self.folder / "servers.json")

    def beside(self, port):
        """Another port of the same process."""
        node = Node(self.name, "", [], self.folder, self.certs)
        node.port = port
        return node

    def wait_serving(self):
        with self.connect() as connection:
            eventually(lambda: isinstance(connection.command("DBSIZE"), int), "all shards answer", 20)
        return self

    def status(self):
        return json.loads(ask(self, "CLUSTER", "STATUS"))

    def wait_voters(self, count):
        def voters():
            return [replica for replica in self.status()["shards"][0]["replicas"] if replica["role"] in ("leader", "follower")]

        eventually(lambda: len(voters()) == count, f"{count} replicas", 20, 0.1)


@contextlib.contextmanager
def single(*flags, **options):
    yield (server := Single(*flags, **options).start().wait_serving())
    server.stop()


def wait_for_writes(load):
    """As many as Counting.check asks for."""
    load.flows()
    eventually(lambda: all(client.written > 10 for client in load.clients), "each client has written enough")


def sockets_to(port):
    return [line for line in Path("/proc/net/tcp").read_text().splitlines() if line.split()[2:4] == [f"0100007F:{port:04X}", "01"]]


@case(variants=KINDS)
def it_is_the_whole_product(kind):
    second, health = workspace.free_port(), workspace.free_port()
    mine = certificates.CertSet(shutil.copytree(certificates.good().folder, workspace.new_folder("certs"), dirs_exist_ok=True))
    flags = ("--one-redis", f"127.0.0.1:{second}", "--proxy-health-addr", f"127.0.0.1:{health}")
    with single(*kind, *flags, certs=mine) as server, server.connect("admin") as admin:
        assert not sockets_to(server.data_port), "the proxy's links go through memory"
        assert admin.command("MSET", "k", "v", "other", "w") == "OK" and admin.command("RENAME", "other", "renamed") == "OK"
        assert ask(server.beside(second), "GET", "k") is None, "the second address has its own database"
        with server.connect() as worker, server.connect() as listener:
            worker.send_command("BLPOP", "jobs", 10)
            listener.command("SUBSCRIBE", "news")
            assert admin.command("RPUSH", "jobs", "job") == 1 and admin.command("PUBLISH", "news", "hello") == 1
            assert worker.reply() == [b"jobs", b"job"] and listener.reply()[2] == b"hello"
        assert admin.command("ACL", "SETUSER", "shop", "on", ">secret", "~shop:*", "+@read") == "OK"
        with server.redis(username="shop", password="secret") as shop:
            assert shop.get("shop:1") is None
        assert "<html" in once(server, "GET", "/", fields=[("Accept", "text/html")]).text
        assert once(server, "GET", "/docs/install.md").status == 200
        assert "ringhold_shard_" in once(server.beside(health), "GET", "/metrics", who=None).text
        assert server.ringhold("status", "--check").returncode == 0
        other = certificates.make_certs(workspace.new_folder("other"))
        Path(mine.ca).write_text(Path(mine.ca).read_text() + Path(other.ca).read_text())
        server.wait_log("certificates reloaded")
        of_other_ca = ("--cert", other.cert("client"), "--key", other.key("client"))
        for port in (server.port, server.data_port):
            assert server.beside(port).redis_cli(*of_other_ca, "PING").stdout == "PONG\n"
        archive = server.folder / "archive"
        for words in (("backup", archive), ("FLUSHALL",), ("restore", archive)):
            result = server.ringhold(*words, who="admin")
            assert result.returncode == 0, result
        assert admin.command("MGET", "k", "renamed") == [b"v", b"w"]


@case(variants=KINDS)
def a_clean_stop_keeps_every_acknowledged_write(kind):
    with single(*kind) as server:
        with Counting(server, may_fail=True) as load:
            load.flows()
            mark = server.log_size()
            server.stop()
            said = server.log_since(mark)
            server.start().wait_serving()
            wait_for_writes(load)
        load.check(server)
        assert "WARN" not in said.upper(), said


@case()
def shutdown_at_the_proxy_is_the_data_servers():
    """It is refused while the keys cannot be saved."""
    with single(*KINDS["cache"]) as server, server.connect("admin") as admin:
        assert admin.command("SET", "k", "v") == "OK"
        eventually(lambda: (server.folder / "keys.rh.new").mkdir() or True, "no backup has that file")
        assert "NOSAVE" in str(admin.command("SHUTDOWN")) and admin.command("GET", "k") == b"v"
        (server.folder / "keys.rh.new").rmdir()
        admin.send_command("SHUTDOWN")
        assert server.wait_end() == 0
        assert ask(server.start().wait_serving(), "GET", "k") == b"v"


def start_endless_script(server, runner):
    """Returns when the script is known to take long."""
    with server.beside(server.data_port).connect("admin") as admin:
        assert admin.command("CONFIG", "SET", "busy-reply-threshold", 100) == "OK"
        runner.send_command("EVAL", "redis.call('SET', KEYS[1], 'half') while true do end", 1, "k")
        eventually(lambda: str(admin.command("GET", "k")).startswith("BUSY"), "the script takes long")


@case(variants=KINDS)
def shutdown_nosave_does_not_wait_for_an_endless_script(flags):
    with single(*flags, "--stop-delay", "60s") as server, server.connect() as runner, server.connect("admin") as admin:
        start_endless_script(server, runner)
        admin.send_command("SHUTDOWN", "NOSAVE")
        assert server.wait_end() == 0


@case(timeout=60, slow=True)
def a_leader_that_is_stopped_in_an_endless_script_hands_over():
    with single(*DURABLE) as server, server.connect() as runner:
        replicas = [dataserver("a", *DURABLE).start() for _ in range(2)]
        server.list({"name": "a", "replicas": [f"127.0.0.1:{port}" for port in (server.data_port, *(replica.port for replica in replicas))]})
        server.wait_voters(3)
        start_endless_script(server, runner)
        server.stop()
        eventually(lambda: ask(replicas[0], "EXISTS", "k") == 0, "the others serve, without the script's write", 30)
        for replica in replicas:
            replica.stop()


@case(timeout=90)
def it_grows_into_a_cluster_without_a_restart():
    with single(*DURABLE) as server:
        shard, replica = dataserver("b", *DURABLE).start(), dataserver("a", *DURABLE).start()
        own = entry("a", server.data_port)
        with Counting(server) as load:
            load.flows()
            server.list(own, entry("b", shard.port))
            eventually(lambda: [one["slots"] for one in server.status()["shards"]] == [8192, 8192], "half of the slots have moved", 30, 0.1)
            own["replicas"].append(f"127.0.0.1:{replica.port}")
            server.list(own, entry("b", shard.port))
            server.wait_voters(2)
            load.flows()
            # The proxy goes on serving when its own data server has left the cluster.
            server.list(entry("b", shard.port))
            eventually(lambda: [one["name"] for one in server.status()["shards"]] == ["b"], "all slots are at b", 30, 0.1)
            wait_for_writes(load)
        load.check(server)
        assert not load.errors and server.starts == 1
    shard.stop()
    replica.stop()


@case(timeout=90)
def three_processes_are_a_replicated_cluster():
    servers = [Single(*DURABLE, name=f"a{number}") for number in (1, 2, 3)]
    for server in servers:
        server.list({"name": "a", "replicas": [f"127.0.0.1:{one.data_port}" for one in servers]})
        server.start()
    servers[0].wait_serving().wait_voters(3)
    [address] = [replica["addr"] for replica in servers[0].status()["shards"][0]["replicas"] if replica["role"] == "leader"]
    leader, other, _ = sorted(servers, key=lambda server: address != f"127.0.0.1:{server.data_port}")
    with Counting(leader, prefix="near", may_fail=True) as near, Counting(other.wait_serving(), prefix="far") as far:
        near.flows()
        leader.kill()
        far.flows()
        leader.start().wait_serving()
        wait_for_writes(near)
        wait_for_writes(far)
    near.check(other)
    far.check(leader)
    for server in servers:
        server.stop()


@case()
def only_a_lone_replica_with_a_fast_disk_syncs_on_its_loop():
    with single(*DURABLE, env=preload.environment("counted_syncs.c")) as server, server.connect() as client:

        def syncs_on_loop():
            (server.folder / "syncs").write_text("")
            for _ in range(40):
                assert isinstance(client.command("INCR", "k"), int)
            return (server.folder / "syncs").read_text().count("L")

        eventually(lambda: syncs_on_loop() > 30, "the loop syncs")
        (server.folder / "slow").touch()
        assert syncs_on_loop() <= 1, "reads would wait for the disk"
        (server.folder / "slow").unlink()
        eventually(lambda: syncs_on_loop() > 30, "the loop syncs again")
        replica = dataserver("a", *DURABLE).start()
        server.list({"name": "a", "replicas": [f"127.0.0.1:{port}" for port in (server.data_port, replica.port)]})
        server.wait_voters(2)
        assert syncs_on_loop() == 0
    replica.stop()


@case(variants=KINDS, slow=True)
def a_long_turn_does_not_fail_the_commands_behind_it(kind):
    """The proxy cannot hear that the data server is busy, since they share the loop."""
    with single(*kind, "--deadline", "300ms") as server, server.redis(socket_timeout=60) as client:
        client.sadd("{k}members", *range(5000))
        unions, took = 10, 0.0
        while took < 1:
            # The proxy's timer for the deadline of this read becomes due just after the long turn has begun.
            time.sleep(0.32)
            client.get("{k}none")
            time.sleep(0.27)
            began = time.monotonic()
            with client.pipeline(transaction=False) as pipe:
                for command in (("MULTI",), *[("ZUNIONSTORE", "{k}scores", 1, "{k}members")] * unions, ("EXEC",), ("GET", "{k}none"), ("SET", "{k}next", 1)):
                    pipe.execute_command(*command)
                assert pipe.execute()[-3:] == [[5000] * unions, None, True]
            took = time.monotonic() - began
            unions = int(unions * min(8, 1.3 / took)) + 1


@case(variants=KINDS, slow=True)
def large_values_stay_within_buffer_memory(kind):
    value = b"v" * (16 << 20)
    with single(*kind, "--buffer-memory", "64mb") as server, server.connect(timeout=30) as client:
        assert client.command("SET", "large", value) == "OK" and client.command("GET", "large") == value
        assert isinstance(client.command("SETRANGE", "large", 0, "w"), int)
        before = server.rss()
        server.reset_peak()
        readers = [server.connect() for _ in range(40)]
        for reader in readers:
            reader.send_command("GET", "large")
        for number in range(20):
            eventually(lambda: not isinstance(client.command("SET", "small", number), ReplyError), "others are served")  # noqa: B023
        assert server.peak_rss() - before < 3 * (64 << 20)
        for reader in readers:
            reader.close()


@case()
def mistakes_are_named():
    server = Single()
    for flags, status, words in (
        (("--proxy", f"127.0.0.1:{server.data_port}"), 2, "another port with --addr"),
        (("--proxy", "0.0.0.0:9443"), 2, "add --proxy-advertise"),
        (("--servers", "missing.json"), 1, "missing.json"),
    ):
        result = run([*server.command, *flags], cwd=server.folder)
        assert result.returncode == status and words in result.stderr, result
    result = run([workspace.DATASERVER, "--servers", "servers.json", "--ca", "missing.crt"])
    assert "--servers has no effect without --proxy" in result.stderr, result

"""docs/machines.md: zones, leaders that spread, machines and proxies that are stopped, probes, and what a server notices of its machine."""

import collections
import json
import shutil
import signal
import time

from harness import cgroups, namespaces, workspace
from harness.case import Skip, case, expect_limit, note
from harness.cluster import Cluster, dataserver, proxy
from harness.processes import run
from harness.replicas import Counting, ReplicatedCluster
from harness.resp import ReplyError
from harness.scraping import scrape
from harness.wait import eventually, holds_for

MB = 1 << 20


class OnThreeMachines(ReplicatedCluster):
    """a1 and b1 run on m1, and so on."""

    def _replica(self, name, flags, env):
        return super()._replica(name, [*flags, "--machine", f"m{name[1:]}"], env)

    def leaders(self):
        """Machine → how many."""
        return collections.Counter(one["machine"] for shard in self.status()["shards"] for one in shard["replicas"] if one["role"] == "leader")

    def terms(self):
        return [max(one["term"] for one in shard["replicas"]) for shard in self.status()["shards"]]

    def wait_spread(self):
        eventually(lambda: self.leaders() == {"m1": 1, "m2": 1, "m3": 1}, "each machine has one leader", 60, 0.2)

    def drain(self, machine, verb="drain", **options):
        return self.proxy.ringhold("cluster", verb, machine, who="admin", **options)


@case(timeout=180, alone=True)
def leaders_spread_and_leave_a_drained_machine():
    """Up to four hand-overs in a row must fit into one deadline, so other cases must not stall the disk."""
    with OnThreeMachines(3, 3) as cluster, Counting(cluster.proxy) as load:
        other = proxy(cluster.servers_file, name="other", folder=cluster.folder).start()
        cluster.wait_spread()
        eventually(lambda: cluster.proxy.ringhold("status", "--check").returncode == 0, "nothing needs attention")
        assert cluster.drain("m1").stdout == "m1 has no leaders, and may be stopped\n" and "m1" not in cluster.leaders()
        with cluster.proxy.connect("admin") as connection:
            assert "TRYAGAIN shard 'a' needs 2 replicas elsewhere" in str(connection.command("CLUSTER", "DRAIN", "m2"))
        assert cluster.drain("m2", "undrain").returncode == 0 and "no data server runs at 'm4'" in cluster.drain("m4").stderr
        assert cluster.drain("m1").returncode == 0
        for shard in "abc":
            cluster[f"{shard}1"].kill()
        load.flows()
        eventually(lambda: "of shard c is down" in cluster.proxy.ringhold("status", "--check").stdout, "the status warns")
        for shard in "abc":
            cluster[f"{shard}1"].start()
        began = time.monotonic()
        cluster.wait_spread()
        note(f"spread {time.monotonic() - began:.1f} s after the restart; the slowest requests took {load.slowest:.2f} s")
        terms = cluster.terms()
        holds_for(lambda: cluster.terms() == terms, "no leader moves any more", 3, 0.2)
        other.stop()
    load.check_replies()


@case(slow=True)
def a_drained_leader_does_not_hand_over_to_its_silent_predecessor():
    with OnThreeMachines() as cluster, cluster.proxy.connect("admin") as admin:
        leader, followers = cluster.leader(), cluster.followers()
        for follower in followers:
            admin.command("CLUSTER", "DRAIN", cluster.address(follower.name))
        leader.pause()
        marks = [(follower, follower.log_size()) for follower in followers]

        def logged():
            return "".join(follower.log_since(mark) for follower, mark in marks)

        eventually(lambda: "this server leads" in logged(), "a drained replica is elected", 20)
        holds_for(lambda: "as a proxy asks" not in logged(), "no transfer holds up its writes", 1)
        leader.resume()


@case()
def a_majority_in_one_zone():
    with ReplicatedCluster(3, 1, flags=["--zone", "rack-1"]) as cluster:
        check = cluster.proxy.ringhold("status", "--check")
        assert (check.returncode, check.stdout) == (1, "zone rack-1 has most replicas of shard a, which cannot survive its loss\n"), check
        assert check.stdout in cluster.status_text() and scrape(cluster.proxy).value("ringhold_shard_zone_majority", shard="a") == 1
        assert "would be down without rack-1" in cluster.proxy.ringhold("cluster", "drain", "rack-1", who="admin").stderr


def probe(port, path, *options):
    """As the kubelet does: without a certificate. Returns the status and the body."""
    said = run(["curl", "-sk", "-w", "%{http_code}", *options, f"https://127.0.0.1:{port}{path}"]).stdout
    return int(said[-3:]), said[:-3]


@case()
def probes_and_a_proxy_that_stops():
    ports = [workspace.free_port() for _ in range(2)]
    cluster = ReplicatedCluster(1, 2, "--health-addr", f"127.0.0.1:{ports[0]}", "--stop-delay", "1s")
    cluster["a1"].command += ["--health-addr", f"127.0.0.1:{ports[1]}"]
    cluster.write(cluster.entries("a1", "b1"))
    cluster.proxy.start()
    cluster["a1"].start()

    def readiness():
        return [probe(port, path)[0] for port in ports for path in ("/readyz/self", "/readyz")]

    eventually(lambda: readiness() == [503, 503, 200, 503], "only the server, which waits to be listed, is ready by itself")
    cluster["b1"].start()
    eventually(lambda: readiness() == [200] * 4, "all are ready", 20)
    cluster.fill(10)
    for port in ports:
        assert probe(port, "/healthz")[0] == 200 and "ringhold_build_info" in probe(port, "/metrics")[1]
        assert {probe(port, path)[0] for path in ("/", "/key/key:1", "/cluster", "/slowlog", "/clients", "/randomkey", "/docs/")} == {404}
        assert probe(port, "/key/key:1", "-XDELETE")[0] == 404
        for flags in (["--tls", "--insecure"], cluster.certs.redis_cli_flags("admin")):
            assert "value" not in run(["redis-cli", *flags, "-p", port, "GET", "key:1"]).stdout
    cluster["b1"].stop()
    eventually(lambda: readiness() == [200, 503, 200, 200], "the proxy is ready by itself, whatever one shard does")
    with cluster.proxy.connect() as connection:
        cluster.proxy.signal(signal.SIGTERM)
        eventually(lambda: "this proxy is stopping" in probe(ports[0], "/readyz/self")[1], "it says so", 0.9)
        assert connection.command("ECHO", "still") == b"still" and connection.closed_within(5)
    assert cluster.proxy.wait_end() == 0
    cluster["a1"].stop()


@case(timeout=90)
def a_deleted_data_directory():
    with ReplicatedCluster(3, 2) as cluster:
        cluster.listed = ["a1", "a2", "a3", "b1"]
        cluster.write(cluster.entries(*cluster.listed))
        cluster.wait_whole()
        pairs = cluster.fill(200)
        leader = cluster.leader("a")
        shutil.rmtree(cluster.directory(leader.name))
        assert leader.wait_end() == 1 and "was deleted or moved away" in leader.log()
        cluster.start_anew(leader)
        # The only replica has the last copy in its memory.
        shutil.rmtree(cluster.directory("b1"))
        eventually(lambda: "has lost its data directory" in cluster.proxy.ringhold("status", "--check").stdout, "the status says so")
        with cluster.proxy.connect() as connection:
            assert {str(connection.command("SET", key, value))[:7] for key, value in pairs.items()} == {"OK", "MISCONF"}
        assert cluster.proxy.ringhold("cluster", "remove", "b", "--wait", who="admin").returncode == 0
        cluster["b1"].kill()
        with cluster.proxy.redis() as client:
            assert client.mget(list(pairs)) == list(pairs.values())


@case(timeout=90)
def a_replica_comes_back_under_a_new_address():
    """Its name goes on resolving to the old one."""
    with namespaces.NamedCluster() as cluster, Counting(cluster.proxy) as load:
        moved = cluster.followers()[0]
        moved.stop()
        for verb, address in (("delete", namespaces.host(moved.name)), ("add", f"{namespaces.NETWORK}.50")):
            namespaces.do("ip", "-n", moved.name, "address", verb, f"{address}/24", "dev", "eth0")
        eventually(lambda: cluster.replicas()[moved.name]["state"] != "up", "it is missed")
        moved.command += ["--advertise", cluster.address(moved.name)]
        moved.command[moved.command.index("--addr") + 1] = "0.0.0.0:9443"
        moved.start()
        began = time.monotonic()

        def is_back():
            (replica,) = (one for one in cluster.status()["shards"][0]["replicas"] if one["addr"].startswith(moved.name))
            return (replica["state"], replica["role"]) == ("up", "follower") and replica["lag"] < 20

        eventually(is_back, "it is back", 20)
        note(f"back after {time.monotonic() - began:.2f} s")
        expect_limit(time.monotonic() - began < 2)
        (leader,) = (name for name, one in cluster.replicas().items() if one["role"] == "leader")
        cluster[leader].kill()
        load.flows()
    load.check_replies()


def fill_until_refused(server, sizes, total):
    """Returns the first error, or None. Every other key is deleted again, which leaves gaps that the next size does not fit."""
    with server.connect(timeout=60) as connection:
        for size in sizes:
            value, batch = b"x" * size, max(1, MB // size)
            for start in range(0, total // size, batch):
                for number in range(start, start + batch):
                    connection.send_command("SET", f"{size}:{number}", value)
                errors = [reply for _ in range(batch) if isinstance(reply := connection.reply(), ReplyError)]
                if errors:
                    break
            # With this little memory, a request may have only 196,608 arguments.
            for first in range(0, start, 100_000):
                connection.command("DEL", *(f"{size}:{number}" for number in range(first, min(start, first + 100_000), 2)))
    return errors[0] if errors else None


@case(timeout=240, variants={"cache": False, "durable": True}, full_only=True)
def the_kernel_does_not_kill_a_full_server(is_durable):
    with cgroups.own_control_groups("memory", "cpu") as groups:
        if len(groups) < 2:
            raise Skip("needs version 1 of cgroups: in version 2, a group with processes cannot limit one below it")
        (groups["memory"] / "memory.limit_in_bytes").write_text(str(384 * MB))
        (groups["cpu"] / "cpu.cfs_quota_us").write_text("100000")
        server = dataserver("full", *(["--data-dir", "data"] if is_durable else ["--backup", "backup.rh"]), shard=False)
        server.command[:0] = cgroups.joining(groups.values())
        server.start().wait_log(f"the cgroup allows 384 MB: --max-memory is {112 if is_durable else 224}mb")
        error = fill_until_refused(server, (900, 3000, 10_000, 200_000), 500 * MB)
        assert str(error).startswith("OOM") if is_durable else error is None, error
        with server.connect(timeout=60) as connection:
            assert "memory" in str(connection.command("EVAL", "local t = {} for i = 1, 1e4 do t[i] = string.rep('x', 1e6) .. i end", 0))
            assert connection.command("SAVE") == "OK"
            keys = connection.command("DBSIZE")
        note(f"at most {server.peak_rss() // MB} of 384 MB")
        server.stop()
        with server.start().connect() as connection:
            eventually(lambda: connection.command("DBSIZE") == keys, "it starts again within the limit", 60)
        server.stop()
        cluster = Cluster(1)
        cluster.proxy.command[:0] = cgroups.joining(groups.values())
        with cluster:
            assert "--threads is 1" in cluster.proxy.log() and "--buffer-memory is 96mb" in cluster.proxy.log()
            assert json.loads(cluster.proxy.ringhold("status", "--json").stdout)["warnings"] == []

"""What operators meet who edit servers.json, by hand or by command: what is refused, what the status says, whose the file is."""

import json
import os
import re
import stat
import time

from harness.case import case
from harness.cluster import Cluster
from harness.replicas import ReplicatedCluster
from harness.wait import eventually


def move_shard_b(cluster, port, name="b"):
    """Only its address changes, or its name as well."""
    servers = json.loads(cluster.servers_file.read_text())["servers"]
    servers[1] = {"name": name, "replicas": [f"127.0.0.1:{port}"]}
    cluster.write(servers)


def pending(cluster, pattern):
    def says():
        edit = cluster.status()["pending"] or {"error": "", "note": ""}
        return pattern in edit["error"] + edit["note"]

    eventually(says, f"the status says '{pattern}'", 10, 0.1)


def check_all(cluster, pairs):
    with cluster.proxy.redis() as client:
        assert client.mget(list(pairs)) == list(pairs.values())


@case(timeout=90)
def wrong_port_of_an_only_replica():
    with ReplicatedCluster(1, 2, spare_shards=1) as cluster:
        pairs = cluster.fill(500)
        cluster["c1"].stop()
        move_shard_b(cluster, cluster["c1"].port)
        pending(cluster, f"shard 'b' stays at 127.0.0.1:{cluster['b1'].port}, because no server")
        check_all(cluster, pairs)
        cluster["c1"].start()
        eventually(lambda: cluster.status()["pending"] is None, "the edit is applied", 15, 0.1)
        eventually(lambda: "leader" in [replica["role"] for replica in cluster.replicas("b").values()], "b has its new server", 15, 0.1)
        check_all(cluster, pairs)


@case(timeout=90, variants={"one_replica": 1, "three_replicas": 3})
def all_servers_advertise_new_addresses(replicas):
    """The topology then lists no address of the leader that has to decide the edit."""
    with ReplicatedCluster(replicas) as cluster:
        pairs = cluster.fill(100)
        for server in cluster.servers.values():
            server.stop()
        for server in cluster.servers.values():
            server.command += ["--advertise", f"localhost:{server.port}"]
            server.start()
        cluster.write(json.loads(json.dumps(cluster.entries(*cluster.listed)).replace("127.0.0.1", "localhost")))
        wanted = {f"localhost:{server.port}": "up" for server in cluster.servers.values()}
        eventually(lambda: {address: one["state"] for address, one in cluster.replicas().items()} == wanted, "the edit is applied", 30, 0.2)
        eventually(lambda: cluster.proxy.ringhold("SET", "probe", "1").returncode == 0, "the proxy finds the leader", 20, 0.2)
        check_all(cluster, pairs)
        check_all(cluster, cluster.fill(200))


@case(timeout=90)
def cache_is_replaced_by_an_empty_one():
    with Cluster(2, spare=1) as cluster:
        pairs = cluster.fill(500)
        eventually(lambda: cluster.status()["total"]["keys"] == len(pairs), "the proxy has heard of all keys", 10, 0.1)
        cluster["c"].stop()
        move_shard_b(cluster, cluster["c"].port)
        pending(cluster, f"shard 'b' stays at 127.0.0.1:{cluster['b'].port}, because no server answers")
        check_all(cluster, pairs)
        cluster["c"].start()
        pending(cluster, "keys would be lost")
        check_all(cluster, pairs)
        move_shard_b(cluster, cluster["c"].port, "c")
        cluster.wait_shards("ac")
        check_all(cluster, pairs)


@case(timeout=90)
def file_was_edited_while_the_proxy_was_down():
    """It is not followed; saving it once more, without any change, is enough."""
    with Cluster(2, spare=1) as cluster:
        cluster.proxy.stop()
        cluster.write(cluster.entries("a", "b", "c"))
        cluster.proxy.start()
        pending(cluster, "to apply it, save the file again")
        assert cluster.slots() == {"a": 8192, "b": 8192}
        cluster.servers_file.write_bytes(cluster.servers_file.read_bytes())
        cluster.wait_shards("abc")
        # What is in force already is not read aloud again.
        mark = cluster.proxy.log_size()
        cluster.servers_file.write_bytes(cluster.servers_file.read_bytes())
        time.sleep(0.5)
        assert "has changed" not in cluster.proxy.log_since(mark)


def access_of(path):
    info = os.stat(path)
    return stat.S_IMODE(info.st_mode), info.st_uid, info.st_gid


@case(timeout=60)
def commands_that_write_the_file_keep_who_may_read_it():
    with Cluster(1, spare=1) as cluster:
        file = cluster.servers_file
        real = file.with_name("real.json")
        file.rename(real)
        file.symlink_to(real.name)
        real.chmod(0o664)
        if os.geteuid() == 0:
            os.chown(real, 1234, 2345)
        before = access_of(real)
        added = cluster.proxy.ringhold("cluster", "add", "b", f"127.0.0.1:{cluster['b'].port}", "--wait", who="admin")
        assert added.returncode == 0, added.stdout + added.stderr
        assert '"b"' in real.read_text() and file.is_symlink()
        assert access_of(real) == before


@case(timeout=90)
def figures_are_right_when_the_wait_is_over():
    with ReplicatedCluster(1, 2) as cluster:
        pairs = cluster.fill(20_000)
        both = cluster.entries("a1", "b1")
        for servers in (both[:1], both, both[:1], both):
            file = cluster.folder / "next.json"
            file.write_text(json.dumps({"servers": servers}))
            applied = cluster.proxy.ringhold("cluster", "apply", str(file), "--wait", who="admin")
            assert applied.returncode == 0, applied.stdout + applied.stderr
            status = cluster.status()
            assert status["total"]["keys"] == len(pairs), status


@case(timeout=90)
def server_of_another_shard_is_not_to_be_stopped():
    """It was drained, and is a replica of another shard meanwhile."""
    with ReplicatedCluster(1, 2) as cluster:
        a, b = cluster.entries("a1", "b1")
        cluster.write([a])
        eventually(lambda: [shard["name"] for shard in cluster.status()["left"]] == ["b"], "b has left", 20, 0.1)
        cluster.write([a, {**b, "name": "c"}])
        eventually(lambda: cluster.slots() == {"a": 8192, "c": 8192}, "c has its share", 20, 0.1)
        assert cluster.status()["left"] == []


@case(timeout=90)
def drained_server_is_listed_before_it_is_started():
    """It creates its shard anew; nobody is told to move its data away."""
    with ReplicatedCluster(1, 2) as cluster:
        pairs = cluster.fill(500)
        both = cluster.entries("a1", "b1")
        cluster.write(both[:1])
        eventually(lambda: [shard["name"] for shard in cluster.status()["left"]] == ["b"], "b has left", 20, 0.1)
        cluster["b1"].stop()
        cluster.write(both)
        eventually(lambda: "b" in cluster.slots(), "b is listed again", 20, 0.1)
        epoch = cluster.status()["epoch"]
        mark = cluster["b1"].log_size()
        cluster["b1"].start()
        eventually(lambda: cluster.slots() == {"a": 8192, "b": 8192}, "b has its share", 20, 0.1)
        check_all(cluster, pairs)
        log = cluster["b1"].log_since(mark)
        assert "another shard" not in log, log
        # Of the topologies in its own log, which were over before its start, at most the last one is told.
        assert sum(int(version) < epoch for version in re.findall(r"topology 1\.(\d+)[: ]", log)) <= 1, log


@case(timeout=60, variants={"with_backup": True, "without": False})
def restarted_cache_does_not_deny_its_cluster(has_backup):
    """Until it has heard of its topology: a client that was told that there is no cluster would give up."""
    with Cluster(2) as cluster:
        if has_backup:
            cluster["a"].command += ["--backup", str(cluster.folder / "a.rh")]
            cluster["a"].stop()
            cluster["a"].start()
            cluster.wait_serving()
        cluster.proxy.stop()
        cluster["a"].stop()
        cluster["a"].start()
        with cluster["a"].connect() as connection:
            for word in ("SLOTS", "SHARDS", "NODES", "INFO", "MYID"):
                answer = str(connection.command("CLUSTER", word))
                assert "CLUSTERDOWN" in answer, (word, answer)
            cluster.proxy.start()
            eventually(lambda: len(connection.command("CLUSTER", "SHARDS")) == 2, "it knows the cluster", 15, 0.1)


@case(timeout=90)
def drained_shard_needs_its_majority():
    """One of its two servers is listed again, alone: its log names the other one, which no file lists."""
    with ReplicatedCluster(2, 2) as cluster:
        pairs = cluster.fill(500)
        a, b = cluster.entries(*cluster.listed)
        cluster.write([a])
        eventually(lambda: [shard["name"] for shard in cluster.status()["left"]] == ["b"], "b has left", 20, 0.1)
        for name in ("b1", "b2"):
            cluster[name].stop()
        mark = cluster["b1"].log_size()
        cluster["b1"].start()
        cluster.write([a, {**b, "replicas": [cluster.address("b1")]}])
        line = cluster["b1"].wait_log("has no leader: all of its replicas must run", mark, 20)
        assert cluster.address("b1") in line and cluster.address("b2") in line, line
        cluster["b2"].start()
        eventually(lambda: cluster.slots() == {"a": 8192, "b": 8192}, "b has its share", 30, 0.1)
        check_all(cluster, pairs)

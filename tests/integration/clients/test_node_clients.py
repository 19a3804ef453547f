"""ioredis and node-redis from the npm registry, as applications use them."""

import os
import subprocess

from harness import npm, workspace
from harness.case import case
from harness.cluster import Cluster, standalone
from harness.processes import run
from harness.replicas import ReplicatedCluster
from harness.second_door import cluster_with_second_door
from harness.upheaval import growing_cluster, through_failover_and_resize
from harness.wait import eventually

NODE_FOLDER = workspace.ROOT / "tests" / "integration" / "clients" / "node"


def modules():
    return npm.modules(NODE_FOLDER)


def environment_for(node):
    return {
        **os.environ,
        "NODE_PATH": str(modules()),
        "RINGHOLD_PORT": str(node.port),
        "RINGHOLD_CA": node.certs.ca,
        "RINGHOLD_CERT": node.certs.cert("client"),
        "RINGHOLD_KEY": node.certs.key("client"),
    }


def use(program, node):
    result = run(["node", NODE_FOLDER / "clients.cjs", program], timeout=60, env=environment_for(node))
    assert result.returncode == 0 and result.stdout.strip() == "ok", result.stdout + result.stderr


SINGLE = {"ioredis": "ioredis", "node_redis": "node-redis"}
AWARE = {"ioredis": "ioredis-cluster", "node_redis": "node-redis-cluster"}


@case(timeout=240, variants=SINGLE)
def alone(program):
    modules()
    with standalone() as server:
        use(program, server)


@case(timeout=240, variants=SINGLE)
def proxy(program):
    modules()
    with Cluster(3) as cluster:
        use(program, cluster.proxy)


@case(timeout=240, variants=AWARE)
def cluster_aware_member(program):
    modules()
    with Cluster(3) as cluster:
        use(program, cluster["b"])


@case(timeout=240, variants=AWARE)
def cluster_aware_proxy(program):
    modules()
    with Cluster(3) as cluster:
        use(program, cluster.proxy)


@case(timeout=240, variants=AWARE)
def cluster_aware_where_the_first_replica_is_dead(program):
    modules()
    with ReplicatedCluster() as cluster:
        cluster.servers["a1"].kill()
        leader = cluster.leader()
        follower = next(server for server in cluster.servers.values() if server.alive() and server is not leader)
        use(program, follower)


@case(timeout=240)
def the_cache_of_node_redis_follows_a_failover_and_a_resize():
    modules()
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True, "bufsize": 1}
    with (
        ReplicatedCluster(spare_shards=1) as cluster,
        subprocess.Popen(["node", NODE_FOLDER / "caching.cjs"], env=environment_for(cluster.proxy), **pipes) as reader,
        cluster.proxy.redis() as writer,
    ):

        def read():
            reader.stdin.write("key:\n")
            return reader.stdout.readline().strip()

        def change(value):
            writer.mset({f"key:{number}": value for number in range(200)})
            eventually(lambda: read() == f"{value} 200", f"the cache has '{value}' for every key", 20)

        change("first")
        cluster.leader().kill()
        change("failover")
        cluster.write(cluster.entries(*cluster.servers))
        change("moving")
        cluster.wait_shards("ab")
        change("moved")


@case(timeout=240)
def ioredis_with_sentinel_follows_a_failover_and_a_resize():
    modules()
    port = workspace.free_port(4, step=10)
    flags = ("--sentinel", f"127.0.0.1:{port}", "--sentinel-name", "shop", "--deadline", "20s")
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True, "bufsize": 1}
    with (
        cluster_with_second_door(lambda *more: growing_cluster(*flags, *more)) as (cluster, door),
        subprocess.Popen(["node", NODE_FOLDER / "sentinel.cjs"], env={**environment_for(door), "RINGHOLD_PORT": str(port)}, **pipes) as program,
    ):

        def step(number):
            program.stdin.write("n\n")
            line = program.stdout.readline()
            assert line == f"{number}\n", line

        assert through_failover_and_resize(cluster, step) == int(door.redis().get("n"))


@case(timeout=240)
def documents_of_node_redis_in_a_failover_and_a_resize():
    modules()
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True, "bufsize": 1}
    with (
        growing_cluster("--deadline", "20s") as cluster,
        subprocess.Popen(["node", NODE_FOLDER / "documents.cjs"], env=environment_for(cluster.proxy), **pipes) as program,
    ):

        def step(number):
            program.stdin.write(f"doc:{number % 10}\n")
            line = program.stdout.readline()
            assert line == f"{(number + 9) // 10}\n", line

        through_failover_and_resize(cluster, step)

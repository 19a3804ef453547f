"""From the release before this one to this one, server after server, while clients read and write."""

import functools
import os
import subprocess

from harness import workspace
from harness.case import Skip, case, note
from harness.replicas import Counting, ReplicatedCluster
from harness.wait import eventually

# What stands for the release before, as long as there is none: the messages and files of this commit have to be understood.
PREVIOUS = "e14b83a519b4e1c4401b03279286f3fc06a2c2de"


@functools.cache
def previous_programs():
    """The folder with the programs of PREVIOUS, which are built once for each build tree."""
    git = ["git", "-c", f"safe.directory={workspace.ROOT}", "-C", workspace.ROOT]
    if subprocess.run([*git, "cat-file", "-e", PREVIOUS], capture_output=True, check=False).returncode != 0:
        raise Skip(f"needs a clone with history: commit {PREVIOUS[:7]} is not there")
    folder = workspace.ROOT / "build" / "previous" / PREVIOUS[:7]
    folder.mkdir(parents=True, exist_ok=True)
    archive = subprocess.run([*git, "archive", PREVIOUS], capture_output=True, check=True).stdout
    subprocess.run(["tar", "--extract", "--directory", folder], input=archive, check=True)
    for command in (
        ["cmake", "--preset", "release"],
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

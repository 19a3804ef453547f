"""What a replica has on its disk: lost with its disk, damaged, or in use by another process."""

import contextlib
import os
import time

from harness.case import case, note
from harness.cluster import dataserver
from harness.load import Flood
from harness.replicas import Counting, ReplicatedCluster
from harness.wait import eventually
from harness.workspace import new_folder

MB = 1 << 20

SECTOR = 512


@case(timeout=150)
def every_replica_wiped_in_turn():
    """Each comes back with its old command line and an empty folder, as a new replica: in the end all that there is has passed
    from one to the next. The one that founded the shard joins it too, and founds no second one."""
    with ReplicatedCluster() as cluster:
        pairs = {f"key:{number}": f"{number}" * 50 for number in range(1000)}
        with cluster.proxy.redis() as client:
            client.mset(pairs)
        before = cluster.status()["cluster"]
        with Counting(cluster.proxy) as load:
            for name in ("a2", "a1", "a3"):
                cluster[name].kill()
                cluster.wipe(name)
                load.flows()
                cluster.start_anew(cluster[name])
                cluster.wait_whole()
                load.flows()
        load.check(cluster.proxy)
        assert cluster.status()["cluster"] == before
        founded = [server.name for server in cluster.servers.values() if "creating cluster" in server.log()]
        assert founded == ["a1"] and cluster["a1"].log().count("creating cluster") == 1, founded
        with cluster.proxy.redis() as client:
            assert client.mget(list(pairs)) == list(pairs.values())


def flip(path, offset):
    """The lowest bit of one byte."""
    with open(path, "r+b") as file:
        file.seek(offset)
        byte = file.read(1)[0]
        file.seek(offset)
        file.write(bytes([byte ^ 1]))


def damage_identity(raft):
    flip(raft / "identity", (raft / "identity").stat().st_size // 2)
    return "identity"


def damage_vote(raft):
    """Two copies stand in it, each in a half of its own; one of them alone may be lost."""
    half = (raft / "vote").stat().st_size // 2
    for copy in range(2):
        flip(raft / "vote", copy * half + 9)
    return "vote"


def damage_log(raft):
    """In a value that was written long before the end."""
    for path in sorted(raft.glob("log-*.wal")):
        offset = path.read_bytes().find(b"needle")
        if offset >= 0:
            flip(path, offset)
            return path.name
    raise AssertionError("no segment has the value")


def damage_snapshot(raft):
    path = max(raft.glob("*snap*"), key=lambda path: path.stat().st_size)
    flip(path, path.stat().st_size // 2)
    return path.name


def lose(pattern):
    """Deletes files, as a repair of the file system might; their folder has to be named then."""

    def damage(raft):
        for path in list(raft.glob(pattern)):
            path.unlink()
        return "raft"

    return damage


FLIPPED = {"identity": damage_identity, "vote": damage_vote, "log": damage_log, "snapshot": damage_snapshot}
LOST = {"identity": lose("identity"), "vote": lose("vote"), "log": lose("log-*"), "snapshot": lose("snap*")}


@case(timeout=90, variants=FLIPPED)
def one_flipped_bit(damage):
    """It is never served and never voted with: the server says which file it is, and ends; without the file it joins again."""
    refuses_and_joins_again(damage, damage is damage_snapshot)


@case(timeout=90, full_only=True, variants=LOST)
def one_file_lost(damage):
    """A replica that lost a part of what it knew does not go on as if it had never known it."""
    refuses_and_joins_again(damage, damage is LOST["snapshot"], large=True)


def refuses_and_joins_again(damage, snapshot, large=False):
    with ReplicatedCluster() as cluster:
        with cluster.proxy.redis() as client:
            client.set("needle", "needle" * 10)
            for number in range(200):
                client.set(f"key:{number}", number)
            follower = cluster.followers()[0]
            raft = cluster.directory(follower.name) / "raft"
            if snapshot and large:  # than the log keeps beside a snapshot: with all of it, nothing would be lost
                for number in range(80):
                    client.set(f"large:{number % 10}", b"x" * MB)
            if snapshot:
                take_snapshot(follower, raft)
            cluster.wait_whole()
        with Counting(cluster.proxy) as load:
            follower.stop()
            name = damage(raft)
            mark = follower.log_size()
            follower.start(wait=False)
            try:
                status = follower.wait_end()
            finally:
                log = follower.log_since(mark)
                note(f"it says: {log.strip()}")
            assert status == 1 and name in log, f"ended with {status}, and does not name {name}: {log}"
            load.flows()
            aside = cluster.directory(follower.name)
            os.rename(aside, aside.with_suffix(".damaged"))
            cluster.start_anew(follower)
            cluster.wait_whole()
            load.flows()
        load.check(cluster.proxy)


def take_snapshot(server, raft):
    assert server.ringhold("BGSAVE", who="admin").returncode == 0
    eventually(lambda: any(raft.glob("snapshot-*")), f"{server.name} has a snapshot", 20)


@case(timeout=60)
def one_copy_of_the_vote_is_enough():
    """A crash while it is written leaves one of them torn."""
    with durable() as server:
        with server.redis() as client:
            client.set("k", "v")
        server.stop()
        flip(server.data / "raft" / "vote", 9)
        server.start()
        with server.redis() as client:
            assert client.get("k") == "v"


def bytes_on_disk(folder):
    total = 0
    for path in folder.rglob("*"):
        with contextlib.suppress(FileNotFoundError):
            total += path.stat().st_blocks * 512
    return total


@case(timeout=600, full_only=True, alone=True)
def overwrites_leave_little():
    """10 GB over 50 MB of keys, as fast as 1,000 clients can write them: the snapshots keep up with the log."""
    with ReplicatedCluster() as cluster:
        most = 0
        with Flood(cluster.leader(), values_of=1000, clients=1000, requests=10_000_000) as flood:
            while not flood.is_over():
                most = max(most, *(bytes_on_disk(cluster.directory(name)) for name in cluster.listed))
                time.sleep(0.5)
        note(f"at most {most // MB} MB on one replica's disk")
        assert most < 1000 * MB, f"{most // MB} MB"


# --- One server alone ---


class durable:
    """`with durable() as server:` a server without a name in an empty folder, which is `server.data`."""

    def __init__(self, *flags):
        data = new_folder("alone") / "data"
        self.server = dataserver("alone", "--data-dir", data, *flags, shard=False)
        self.server.data = data

    def __enter__(self):
        return self.server.start()

    def __exit__(self, kind, *_):
        if kind is None:
            self.server.stop()


@case(timeout=90)
def alone_and_killed_under_load():
    with durable() as server:
        for turn in range(3):
            with Counting(server, prefix=f"turn {turn}", may_fail=True) as load:
                eventually(lambda load=load: load.writes > 200, "writes flow")
                server.kill()
                server.start()
                load.flows()
            load.check(server)
        with server.redis() as client:
            client.rpush("list", 1, 2, 3)
            client.set("short", "v", px=1)
            server.kill()
            server.start()
            assert client.lrange("list", 0, -1) == ["1", "2", "3"] and client.get("short") is None


@case(timeout=60)
def second_process_in_the_same_folder():
    with durable() as server:
        other = dataserver("other", "--data-dir", server.data, shard=False)
        other.start(wait=False)
        status = other.wait_end()
        assert status == 1 and str(server.data) in other.log(), f"ended with {status}: {other.log()}"
        note(other.log().strip().splitlines()[-1])
        with server.redis() as client:
            assert client.set("k", "v")

"""Shards that no proxy knows: founded, enlarged, made smaller and rescued by a person with commands."""

import re

from harness import workspace
from harness.case import case
from harness.cluster import dataserver
from harness.processes import run
from harness.replicas import Counting
from harness.wait import eventually


class ByHand:
    """Replicas of shard a, each with a directory of its own, and no proxy."""

    def __init__(self, *names):
        self.folder = workspace.new_folder("by-hand")
        self.servers = {name: self.server(name) for name in names}

    def server(self, name, *flags):
        own = ["--data-dir", self.folder / f"{name}.data", "--name", "a", *flags]
        return dataserver(name, *own, folder=self.folder, shard=False)

    def once(self, name, *flags):
        """Its program with flags after which it ends by itself."""
        server = self.servers[name]
        return run([*server.command, *flags], 30)

    def say(self, name, *words):
        result = self.servers[name].ringhold("--raw", "MEMBER", *words, who="admin")
        return result.stdout + result.stderr

    def members(self, name):
        """Address → role, as that server says."""
        return dict(re.findall(r"addr=(\S+) role=(\w+)", self.say(name, "LIST")))

    def address(self, name):
        return f"127.0.0.1:{self.servers[name].port}"

    def wait_members(self, leader, *names):
        wanted = {self.address(name): "leader" if name == leader else "follower" for name in names}
        eventually(lambda: self.members(leader) == wanted, f"{names} are the members, and {leader} leads", 20)


def three():
    shard = ByHand("a1", "a2", "a3")
    founded = shard.once("a1", "--bootstrap")
    assert founded.returncode == 0 and re.search(r"created shard 'a' [0-9a-f]{32}", founded.stdout), founded
    again = shard.once("a1", "--bootstrap")
    assert again.returncode == 1 and "no shard was created" in again.stderr, again
    for server in shard.servers.values():
        server.start()
    return shard


@case(timeout=90)
def founded_and_enlarged():
    shard = three()
    a1 = shard.servers["a1"].redis()
    a1.set("early", "x")
    assert "waits" in shard.servers["a2"].log() and shard.members("a1") == {shard.address("a1"): "leader"}
    assert shard.say("a1", "ADD", shard.address("a2")) == "OK\n"
    shard.wait_members("a1", "a1", "a2")
    assert "already" in shard.say("a1", "ADD", shard.address("a2"))
    assert "cannot be reached" in shard.say("a1", "ADD", f"127.0.0.1:{workspace.free_port()}")
    assert shard.say("a1", "ADD", shard.address("a3")) == "OK\n"
    shard.wait_members("a1", "a1", "a2", "a3")
    # Another leads; the first one leaves.
    assert shard.say("a1", "TRANSFER", shard.address("a3")) == "OK\n"
    shard.wait_members("a3", "a1", "a2", "a3")
    assert "is not the leader" in shard.say("a1", "REMOVE", shard.address("a2"))
    assert shard.say("a3", "REMOVE", shard.address("a1")) == "OK\n"
    shard.wait_members("a3", "a2", "a3")
    assert shard.servers["a3"].redis().get("early") == "x"
    # Any replica does to join by: it says who leads.
    shard.servers["a4"] = shard.server("a4", "--join", shard.address("a2"))
    shard.servers["a4"].start()
    shard.wait_members("a3", "a2", "a3", "a4")


@case(timeout=90)
def majority_gone_for_good():
    """Only somebody who has read what it costs gets the last replica to go on alone."""
    shard = three()
    for name in ("a2", "a3"):
        assert shard.say("a1", "ADD", shard.address(name)) == "OK\n"
    shard.wait_members("a1", "a1", "a2", "a3")
    client = shard.servers["a1"].redis()
    for number in range(100):
        client.set(f"key:{number}", number)
    client.close()
    eventually(lambda: all("lag=0" in line for line in shard.say("a1", "LIST").splitlines()), "the followers have everything")
    for server in shard.servers.values():
        server.kill()
    asked = shard.once("a2", "--force-new-group", "ask")
    assert asked.returncode == 1 and "lost" in asked.stderr and shard.address("a1") in asked.stderr, asked
    shard_id = re.search(r"--force-new-group ([0-9a-f]{32})", asked.stderr)[1]
    done = shard.once("a2", "--force-new-group", shard_id)
    assert done.returncode == 0 and "100 keys" in done.stdout, done
    a2 = shard.servers["a2"]
    a2.start()
    shard.wait_members("a2", "a2")
    client = a2.redis()
    assert [client.get(f"key:{number}") for number in range(100)] == [str(number) for number in range(100)]
    # New replicas join it, with empty directories.
    fresh = shard.servers["fresh"] = shard.server("fresh", "--join", shard.address("a2"))
    fresh.start()
    shard.wait_members("a2", "a2", "fresh")
    client.set("late", "x")


@case(timeout=60)
def followers_serve_clients():
    """No proxy knows the shard; a plain client at one of its followers need not know who leads, nor that another one does by now."""
    shard = three()
    for name in ("a2", "a3"):
        assert shard.say("a1", "ADD", shard.address(name)) == "OK\n"
    shard.wait_members("a1", "a1", "a2", "a3")
    follower = shard.servers["a2"]
    with follower.redis() as client:
        assert client.mset({"x": 1, "y": 2}) and client.rename("x", "z")
        assert client.mget("y", "z") == ["2", "1"] and client.dbsize() == 2 and sorted(client.scan_iter()) == ["y", "z"]
    with Counting(follower) as load:
        shard.servers["a1"].kill()
        load.flows()
        eventually(lambda: load.writes > 400, "the clients go on")
    load.check(shard.servers["a3"])
    names = {server.port: name for name, server in shard.servers.items()}
    with follower.redis() as client:
        role, *rest = client.role()
        assert role == "master" or names[rest[1]] == "a3", (role, rest)

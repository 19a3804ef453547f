"""`status`, MEMBER LIST and the dashboard show every server that a shard depends on, and say which to start when it is down."""

import re

from harness import transfer, workspace
from harness.case import case
from harness.dashboard import check_looks, dashboard, go, shows
from harness.processes import run
from harness.replicas import ReplicatedCluster
from harness.wait import eventually


def warnings(cluster, kind):
    return [one["text"] for one in cluster.status()["warnings"] if one["kind"] == kind]


def safe_to_stop(cluster):
    (shard,) = cluster.status()["shards"]
    return {one["addr"]: one.get("safe_to_stop") for one in shard["replicas"] + shard.get("leaving_replicas", [])}


def replace_the_wrong_line(cluster, role="follower"):
    """Returns the dead server, the one that stays listed, and the healthy one that servers.json has lost to a4, which does not run."""
    cluster["a4"].stop()
    (dead, other), leader = cluster.followers(), cluster.leader()
    listed, hidden = (leader, other) if role == "follower" else (other, leader)
    dead.kill()
    cluster.write(cluster.entries(dead.name, listed.name, "a4"))
    eventually(lambda: "a4" in cluster.replicas() and warnings(cluster, "quorum"), "the edit is applied")
    return dead, listed, hidden


@case(variants={"follower": "follower", "leader": "leader"}, slow=True)
def a_voter_that_is_no_longer_listed_is_shown(role):
    with ReplicatedCluster(3, spare=1) as cluster:
        assert list(safe_to_stop(cluster).values()) == [True] * 3 and cluster.proxy.ringhold("status", "--check").returncode == 0
        servers = replace_the_wrong_line(cluster, role)
        dead, listed, hidden = (cluster.address(server.name) for server in servers)
        for is_new_proxy in (False, True):
            if is_new_proxy:
                cluster.proxy.kill()
                cluster.proxy.start()
            expected = {dead: None, listed: False, hidden: False, cluster.address("a4"): None}
            eventually(lambda: safe_to_stop(cluster) == expected and warnings(cluster, "quorum"), "both running voters are needed")
            assert re.search(rf"{hidden} .*up, leaving .* no\b", cluster.status_text()), cluster.status_text()
            assert f"{hidden} is no longer in servers.json, but is still a member of shard a: do not stop it yet" in warnings(cluster, "leaving")
            assert re.search(rf"addr={hidden} .* state=up safe_to_stop=no leaving=yes", cluster.proxy.ringhold("MEMBER", "LIST").stdout)
        assert "do not stop it yet" in servers[1].ringhold("status", "--check").stdout

        # The new server is no voter, so its start would not help.
        servers[2].kill()
        eventually(lambda: f"shard a has no leader: start {dead} or {hidden}" in cluster.status_text(), "the cure is named")
        servers[2].start()
        cluster["a4"].start()
        cluster.listed = [servers[1].name, servers[2].name, "a4"]
        cluster.write(cluster.entries(*cluster.listed))
        cluster.wait_whole()
        eventually(lambda: list(safe_to_stop(cluster).values()) == [True] * 3, "the dead server has left")


@case(slow=True)
def the_last_listed_voter_is_needed():
    with ReplicatedCluster(3, spare=2) as cluster:
        for name in ("a4", "a5"):
            cluster[name].stop()
        listed = cluster.leader()
        cluster.write(cluster.entries(listed.name, "a4", "a5"))
        eventually(lambda: len(warnings(cluster, "leaving")) == 2, "the edit is applied")
        eventually(lambda: list(safe_to_stop(cluster).values()).count(False) == 3, "no running server is safe to stop")
        listed.kill()
        eventually(lambda: re.search(r"leader +up, leaving", cluster.status_text()), "the two others elect a leader")
        (warning,) = warnings(cluster, "shard-down")
        assert "no longer in servers.json are up; start " in warning and cluster.address(listed.name) in warning, warning
        listed.start()
        eventually(lambda: cluster.proxy.ringhold("SET", "k", "v").stdout == "OK\n", "the advice cures the shard", 30)


@case(slow=True)
def a_restarted_proxy_knows_the_leaving_voter():
    with ReplicatedCluster(3, 2, spare=1) as cluster:
        cluster["b4"].stop()
        (dead, hidden), listed = cluster.followers("b"), cluster.leader("b")
        dead.kill()
        cluster.write(cluster.entries("a1", "a2", "a3", dead.name, listed.name, "b4"))
        address = cluster.address(hidden.name)
        notes = cluster.folder / ".servers.json.members"
        eventually(lambda: any(address in text for text in warnings(cluster, "leaving")), "the edit is applied")
        own = eventually(lambda: re.search(rf"{address} .*up, leaving .* no\b", hidden.ringhold("status").stdout), "it shows itself")
        assert "do not stop it yet" in own.string

        def restart_proxy(keeps_notes):
            cluster.proxy.kill()
            if not keeps_notes:
                notes.unlink()
            cluster.proxy.start()

        listed.kill()
        restart_proxy(keeps_notes=True)
        cure = "shard b has no leader: start " + " or ".join(cluster.address(server.name) for server in (dead, listed))
        eventually(lambda: warnings(cluster, "shard-down") == [cure], "only the voters are named")
        assert re.search(rf"{address} .*up, leaving .* no\b", cluster.status_text()), cluster.status_text()

        # A proxy on a new machine cannot know the address. It says so, and learns it from the first voter that starts.
        hidden.kill()
        restart_proxy(keeps_notes=False)
        eventually(lambda: "the shard may still need that one" in "".join(warnings(cluster, "shard-down")), "the doubt is stated")
        listed.start()
        cure = f"shard b has no leader: start {cluster.address(dead.name)} or {address}"
        eventually(lambda: warnings(cluster, "shard-down") == [cure], "the restarted voter has named the members")
        hidden.start()
        cluster["b4"].start()
        eventually(lambda: not warnings(cluster, "leaving") and not warnings(cluster, "shard-down") and not notes.read_text(), "it has left", 30)


@case()
def a_frozen_follower_makes_the_others_needed():
    with ReplicatedCluster(3) as cluster:
        frozen = cluster.followers()[0]
        frozen.pause()
        try:
            expected = {cluster.address(name): None if name == frozen.name else False for name in cluster.listed}
            eventually(lambda: safe_to_stop(cluster) == expected, "the silence is noticed before the link is closed", 3)
        finally:
            frozen.resume()
        eventually(lambda: list(safe_to_stop(cluster).values()) == [True] * 3, "it answers again")


@case(variants={"start": "start", "force_new_group": "force"}, slow=True)
def keys_that_a_running_replica_has_are_not_given_up(remedy):
    with ReplicatedCluster(3, 2) as cluster:
        pairs = cluster.fill(100)
        cluster.wait_whole(lag_max=0)
        assert cluster.proxy.ringhold("cluster", "pause", who="admin").returncode == 0
        cluster.write(cluster.entries("a1", "a2", "a3"))
        eventually(lambda: cluster.status()["shards"][1]["leaves"], "b is removed")
        for name in ("b1", "b2"):
            cluster[name].kill()
        assert cluster.proxy.ringhold("cluster", "resume", who="admin").returncode == 0
        eventually(lambda: "no leader to hand over" in cluster.status_text(), "the migration waits")
        text = " ".join(cluster.status_text().split())
        assert "forget" not in text and f"{cluster.address('b3')} still has its data: start the other replicas" in text, text
        cluster["b3"].kill()
        eventually(lambda: "ringhold cluster forget b" in " ".join(cluster.status_text().split()), "no replica is left")
        if remedy == "start":
            cluster["b1"].start()
        else:
            asked = run([*cluster["b3"].command, "--force-new-group", "ask"])
            assert run([*cluster["b3"].command, *re.search(r"use (--force-new-group \w+)", asked.stderr)[1].split()]).returncode == 0
        cluster["b3"].start()
        eventually(lambda: len(cluster.status()["shards"]) == 1, "the advice lets b hand over its keys", 30)
        assert cluster.proxy.redis().mget(list(pairs)) == list(pairs.values())


@case(slow=True)
def an_authority_with_a_running_replica_is_not_given_up():
    with ReplicatedCluster(3, 2) as cluster:
        for name in ("a1", "a2"):
            cluster[name].kill()
        eventually(lambda: warnings(cluster, "shard-down"), "a has no leader")
        cluster.write(cluster.entries("b1", "b2", "b3"))
        note = eventually(lambda: (cluster.status()["pending"] or {}).get("note"), "the edit waits")
        assert "which decides the topology" in note and "forget" not in note, note
        cluster["a3"].kill()
        eventually(lambda: "ringhold cluster forget a" in cluster.status()["pending"]["note"], "no replica is left")


@case()
def a_server_without_its_data_is_no_cure():
    with ReplicatedCluster(3) as cluster:
        wiped, dead = cluster.followers()
        for server in (wiped, dead):
            server.kill()
        cluster.wipe(wiped.name)
        wiped.start()
        eventually(lambda: warnings(cluster, "shard-down") == [f"shard a has no leader: start {cluster.address(dead.name)}"], "the cure")
        cluster.wipe(dead.name)
        dead.start()
        eventually(lambda: "--force-new-group" in "".join(warnings(cluster, "shard-down")), "no start can help")


@case(slow=True)
def the_dashboard_shows_them_and_the_archives():
    with ReplicatedCluster(3, spare=1) as cluster, dashboard(cluster) as page:
        single, continuous = workspace.new_folder("single"), workspace.new_folder("continuous")
        cluster.fill(10)
        transfer.done(cluster.proxy, "backup", single)
        archiver = transfer.Transfer(cluster.proxy, "backup", continuous, "--follow").start()
        go(page, "backups")
        shows(page, "#archives", str(single), str(continuous), " UTC", " until at least ", timeout=30)
        check_looks(page)
        archiver.kill()

        dead, _, hidden = replace_the_wrong_line(cluster)
        address = cluster.address(hidden.name)
        go(page, "")
        shows(page, "#shards", address, "leaving: do not stop")
        shows(page, "#alerts", "do not stop it yet", "cannot lose another server")
        go(page, "servers")
        shows(page, "#server-list", address, "up, leaving")
        check_looks(page)
        hidden.kill()
        shows(page, "#alerts", f"start {cluster.address(dead.name)} or {address}")

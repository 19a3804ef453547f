"""What has waited for 2 s is shown with its reason in the status, the log and a metric."""

import json
import re

from harness import workspace
from harness.case import case
from harness.cluster import Cluster
from harness.replicas import ReplicatedCluster
from harness.scraping import scrape
from harness.wait import eventually, holds_for


def waits_at(node):
    return json.loads(node.ringhold("status", "--json").stdout).get("long_waits", [])


def await_wait(node, name):
    return eventually(lambda: next((wait for wait in waits_at(node) if wait["name"] == name), None), f"the status shows '{name}'", 20, 0.2)


def expect_shown(cluster, node, name, words, shard):
    """At the proxy and at `node`, which has the wait."""
    wait = await_wait(cluster.proxy, name)
    assert wait["addr"] == f"127.0.0.1:{node.port}" and wait["shard"] == shard and wait["ms"] >= 2000 and words in wait["reason"], wait
    assert name in [own["name"] for own in waits_at(node)]
    check = cluster.proxy.ringhold("status", "--check")
    line = re.compile(rf"127\.0\.0\.1:{node.port}.* has waited \d+ s \({name}\): ")
    assert check.returncode == 1 and line.search(check.stdout) and line.search(cluster.status_text()), check
    node.wait_log(rf"wait '{name}' has lasted [\d.]+ s: .*{words}")
    metrics = scrape(node)
    assert metrics.value("ringhold_wait_seconds", wait=name) >= 2 and metrics.value("ringhold_long_waits_total") >= 1


def expect_ended(cluster, node, name):
    node.wait_log(rf"wait '{name}' has ended after [\d.]+ s", timeout=20)
    assert name not in [wait["name"] for wait in waits_at(cluster.proxy)]
    assert scrape(node).value("ringhold_wait_seconds", wait=name) is None
    assert node.log().count(f"wait '{name}' has lasted") == 1


@case(slow=True)
def a_script_at_a_data_server():
    with ReplicatedCluster(1) as cluster, cluster["a1"].connect() as busy, cluster["a1"].connect("admin") as admin:
        busy.send_command("EVAL_RO", "while true do end", 1, "key")
        expect_shown(cluster, cluster["a1"], "script", "a script is running", "a")
        with cluster["a1"].redis() as client:
            info = client.info("ringhold")
        assert info["long_waits"] >= 1 and info["wait_script"]["ms"] >= 2000 and "a script is running" in info["wait_script"]["reason"], info
        assert admin.command("SCRIPT", "KILL") == "OK"
        expect_ended(cluster, cluster["a1"], "script")


@case(slow=True)
def a_pause_at_a_proxy():
    with Cluster(1, "--threads", "2") as cluster, cluster.proxy.connect("admin") as admin:
        assert admin.command("CLIENT", "PAUSE", 60_000, "WRITE") == "OK"
        expect_shown(cluster, cluster.proxy, "client-pause", "holds writes", None)
        assert admin.command("CLIENT", "UNPAUSE") == "OK"
        expect_ended(cluster, cluster.proxy, "client-pause")


@case(slow=True)
def a_shard_without_a_majority():
    with ReplicatedCluster(2) as cluster:
        cluster["a2"].kill()
        expect_shown(cluster, cluster["a1"], "election", "has no leader", "a")
        cluster["a2"].start()
        expect_ended(cluster, cluster["a1"], "election")


@case(slow=True)
def an_edit_that_waits_for_a_server():
    with ReplicatedCluster(1, 2) as cluster:
        cluster["a1"].kill()
        cluster.write(cluster.entries("a1", "b1", b=2))
        expect_shown(cluster, cluster.proxy, "edit", "is not in effect yet", None)
        cluster["a1"].start()
        expect_ended(cluster, cluster.proxy, "edit")


@case(slow=True)
def clients_that_asked_to_wait_are_not_shown():
    with ReplicatedCluster(3) as cluster, cluster.proxy.connect() as popper, cluster.proxy.connect() as listener:
        popper.send_command("BLPOP", "jobs", 0)
        listener.command("SUBSCRIBE", "news")
        eventually(lambda: not waits_at(cluster.proxy), "the start is over")
        holds_for(lambda: not waits_at(cluster.proxy), "nothing is shown", 3.5, 0.25)


@case()
def the_manual_has_every_name():
    in_code = set()
    for folder in ("common", "cluster", "dataserver", "proxy"):
        for path in (workspace.ROOT / folder).rglob("*"):
            if path.suffix in (".h", ".cpp"):
                in_code |= set(re.findall(r'WaitName(?: \w+)?[({]"([^"]*)"', re.sub(r"(?m)^\s*//.*", "", path.read_text())))
    table = (workspace.ROOT / "docs" / "waits.md").read_text().split("## The waits")[1].split("\n## ")[0]
    rows = [[cell.strip() for cell in line.strip("|").split("|")] for line in table.splitlines() if line.startswith("| `")]
    assert all(len(row) == 4 and all(row) for row in rows), "each row says what waits, what ends it, and what to do"
    assert [row[0].strip("`") for row in rows] == sorted(in_code)
    assert all(re.fullmatch(r"[a-z]+(-[a-z]+)*", name) for name in in_code), in_code

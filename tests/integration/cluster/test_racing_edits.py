"""Commands that edit the cluster at the same time: each that succeeds is in effect, and each that fails has left nothing behind."""

import json
from concurrent.futures import ThreadPoolExecutor

from harness.case import case, expect_limit
from harness.cluster import Cluster
from harness.replicas import ReplicatedCluster
from harness.second_proxy import second_proxy
from harness.wait import eventually


def listed(cluster):
    """Shard → addresses."""
    file = json.loads(cluster.ask(f"127.0.0.1:{cluster.proxy.port}", "CLUSTER", "SHOW"))
    return {shard["name"]: sorted(shard["replicas"]) for shard in file["servers"]}


def race(authority, *commands):
    """Each command is (proxy, words…). The authority hears of none before all are saved. Returns what each has printed."""
    before = [where.servers_file.read_text() for where, *_ in commands]
    with ThreadPoolExecutor() as pool:
        authority.pause()
        runs = [pool.submit(where.proxy.ringhold, *words, who="admin") for where, *words in commands]
        eventually(lambda: all(where.servers_file.read_text() != text for (where, *_), text in zip(commands, before)), "all are saved")
        authority.resume()
    results = [run.result() for run in runs]
    printed = [(result.stdout + result.stderr).strip() for result in results]
    expect_limit(not any("PENDING" in text or "not in effect yet" in text for text in printed), printed)
    assert [result.returncode == 0 for result in results] == [text == "OK" for text in printed], results
    return printed


def expect_everywhere(expected, *proxies):
    for where in proxies:
        eventually(lambda where=where: listed(where) == expected, f"the cluster is {expected}")
        assert not (where.status()["pending"] or {}).get("error"), "a refused edit is left in the file"


@case(variants={"plain": {}, "with_revisions": {"revision": 1}}, slow=True)
def commands_that_go_together_are_all_applied(head):
    with ReplicatedCluster(1, 1, spare=2, spare_shards=2) as cluster:
        cluster.write(json.dumps({**head, "servers": cluster.entries("a1")}))
        eventually(lambda: (cluster.status().get("revision") or 0) == head.get("revision", 0), "the file is applied")
        a1, a2, a3, b, c = map(cluster.address, ("a1", "a2", "a3", "b1", "c1"))
        with second_proxy(cluster) as there:

            def both(here, elsewhere, expected):
                eventually(lambda: not any(one.status()["behind"] or one.status()["pending"] for one in (cluster, there)), "both files are up to date")
                assert race(cluster["a1"], (cluster, *here), (there, *elsewhere)) == ["OK", "OK"]
                expect_everywhere(expected, cluster, there)

            both(("cluster", "add", "b", b), ("cluster", "add", "c", c), {"a": [a1], "b": [b], "c": [c]})
            both(("cluster", "remove", "b"), ("cluster", "remove", "c"), {"a": [a1]})
            both(("MEMBER", "ADD", "a", a2), ("MEMBER", "ADD", "a", a3), {"a": sorted([a1, a2, a3])})


@case(variants={"add": "add", "apply": "apply"})
def of_two_commands_that_contradict_each_other_one_fails(verb):
    with Cluster(1, spare=2) as cluster, second_proxy(cluster) as there:
        a, *others = (f"127.0.0.1:{cluster[name].port}" for name in "abc")
        commands = []
        for where, address in zip((cluster, there), others):
            file = where.folder / "next.json"
            file.write_text(json.dumps({"servers": [*cluster.entries("a"), {"name": "new", "replicas": [address]}]}))
            commands.append((where, "cluster", verb, *(("new", address) if verb == "add" else (file,))))
        printed = race(cluster["a"], *commands)
        assert printed.count("OK") == 1, printed
        expect_everywhere({"a": [a], "new": [others[printed.index("OK")]]}, cluster, there)


@case()
def commands_at_one_proxy_take_turns():
    with Cluster(1, spare=3) as cluster:
        connections = {name: cluster.proxy.connect("admin") for name in "bcd"}
        for name, connection in connections.items():
            connection.send_command("CLUSTER", "ADD", name, f"127.0.0.1:{cluster[name].port}")
        replies = [str(connection.reply()) for connection in connections.values()]
        expect_limit(not any(reply.startswith("PENDING") for reply in replies), replies)
        assert replies == ["OK"] * 3 and set(listed(cluster)) == set("abcd")


@case(slow=True)
def an_edit_without_a_decision_is_no_success():
    with ReplicatedCluster(1, 1, spare_shards=1) as cluster:
        cluster["a1"].stop()
        added = cluster.proxy.ringhold("cluster", "add", "b", cluster.address("b1"), who="admin")
        assert added.returncode == 1 and "not in effect yet: shard 'a'" in added.stderr, added
        cluster["a1"].start()
        eventually(lambda: "b" in listed(cluster), "the edit is applied", 30)

"""Several proxies, each with a servers.json of its own; revisions; and a cluster that has lost its authority."""

import json
from concurrent.futures import ThreadPoolExecutor

from harness import workspace
from harness.case import case
from harness.cluster import Cluster, key_slot, proxy
from harness.replicas import ReplicatedCluster
from harness.scraping import scrape
from harness.second_proxy import second_proxy
from harness.wait import eventually, holds_for


def admin(cluster, *words, **options):
    return cluster.proxy.ringhold("cluster", *words, who="admin", **options)


def weights(cluster):
    return {shard["name"]: shard["weight"] for shard in cluster.status()["shards"] if not shard["leaves"]}


def refusal(cluster):
    """Waits until the last edit is refused. If the cluster applies the edit instead, that is a wrong result, and no missed limit."""

    def error():
        pending = cluster.status()["pending"]
        assert pending, "no edit is pending or refused"
        return pending["error"]

    return eventually(error, "the edit is refused", 10, 0.1)


def is_pending(done):
    return done.returncode == 1 and "saved, but not in effect yet" in done.stderr


@case()
def an_old_file_does_not_remove_a_shard():
    with Cluster(1, spare=1) as cluster, second_proxy(cluster) as there:
        shown = admin(cluster, "show").stdout
        assert admin(cluster, "add", "b", f"127.0.0.1:{cluster['b'].port}", "--wait").returncode == 0
        assert "the file would make: - b" in admin(cluster, "apply", "-", input=shown).stderr
        eventually(lambda: '"b"' in there.servers_file.read_text(), "the other proxy updates its file")
        assert there.status()["behind"] is None
        # An editor that was opened before.
        there.write(cluster.entries("a", a=2))
        assert "would undo what was changed elsewhere: - b" in refusal(there)
        check = there.proxy.ringhold("status", "--check")
        assert check.returncode == 1 and "it is behind" in check.stdout, check
        assert scrape(there.proxy).value("ringhold_servers_file_behind") == 1
        assert "not applied" in admin(there, "remove", "a").stderr and admin(there, "apply").returncode == 1
        there.proxy.kill()
        there.proxy.start()
        there.wait_serving()
        assert admin(there, "apply").returncode == 1 and weights(cluster) == {"a": 1, "b": 1}
        # The way out.
        file = json.loads(admin(there, "show").stdout)
        file["servers"][0]["weight"] = 2
        there.write(json.dumps(file))
        eventually(lambda: weights(cluster) == {"a": 2, "b": 1}, "the edit is applied")


@case(variants={"add": ("add", "c"), "remove": ("remove", "b")})
def an_editor_does_not_undo_a_command_at_the_same_proxy(words):
    with Cluster(1, spare=2) as cluster:
        verb, name = words
        first = cluster.servers_file.read_text()
        assert admin(cluster, "add", "b", f"127.0.0.1:{cluster['b'].port}", "--wait").returncode == 0
        second = cluster.servers_file.read_text()
        assert admin(cluster, verb, name, *([f"127.0.0.1:{cluster[name].port}"] if verb == "add" else []), "--wait").returncode == 0
        current, expected = json.loads(cluster.servers_file.read_text()), weights(cluster)
        for weight, opened in enumerate([second, first] if verb == "add" else [second], 2):
            cluster.proxy.kill()
            cluster.proxy.start()
            cluster.wait_serving()
            file = json.loads(opened)
            file["servers"][0]["weight"] = weight
            cluster.write(json.dumps(file))
            eventually(lambda: "would undo what was changed elsewhere" in refusal(cluster), "the stale file is refused")
            assert weights(cluster) == expected
        # The file that the command has written can take the command back.
        current["servers"] = json.loads(second)["servers"]
        cluster.write(json.dumps(current))
        eventually(lambda: weights(cluster) == {"a": 1, "b": 1}, "the edit is applied")


@case(variants={"add": "add", "apply": "apply", "pending": "pending"})
def an_editor_with_the_newest_epoch_does_not_undo_a_command(way):
    with Cluster(1, spare=1) as cluster:
        opened = json.loads(admin(cluster, "show").stdout)
        cluster.write(json.dumps(opened))
        if way == "pending":
            cluster["a"].pause()
        if way == "apply":
            done = admin(cluster, "apply", "-", input=json.dumps(opened | {"servers": cluster.entries("a", "b")}))
        else:
            done = admin(cluster, "add", "b", f"127.0.0.1:{cluster['b'].port}")
        if way == "pending":
            cluster["a"].resume()
            assert is_pending(done), done
            eventually(lambda: json.loads(cluster.servers_file.read_text())["epoch"] > opened["epoch"], "the file gets a new epoch")
        else:
            assert done.returncode == 0, done
        current = json.loads(cluster.servers_file.read_text())
        opened["servers"][0]["weight"] = 2
        cluster.write(json.dumps(opened))
        assert "would undo what was changed elsewhere: - b" in refusal(cluster)
        assert weights(cluster) == {"a": 1, "b": 1}
        cluster.write(json.dumps(current | {"servers": opened["servers"]}))
        eventually(lambda: weights(cluster) == {"a": 2}, "the same edit of the current file is applied")


@case()
def an_editor_stays_behind_after_a_later_edit_of_its_file():
    with Cluster(1, spare=2) as cluster, second_proxy(cluster) as there:
        assert admin(cluster, "add", "b", f"127.0.0.1:{cluster['b'].port}", "--wait").returncode == 0
        eventually(lambda: '"b"' in there.servers_file.read_text(), "the other proxy updates its file")
        assert admin(there, "add", "c", f"127.0.0.1:{cluster['c'].port}", "--wait").returncode == 0
        current = json.loads(there.servers_file.read_text())
        there.write(cluster.entries("a", a=2))
        assert "would undo what was changed elsewhere: - b" in refusal(there)
        assert weights(cluster) == {"a": 1, "b": 1, "c": 1}
        del current["servers"][1:]
        there.write(json.dumps(current))
        eventually(lambda: weights(cluster) == {"a": 1}, "an edit of the current file removes both")


@case()
def revisions():
    with Cluster(2) as cluster:

        def file(revision, **weights):
            return json.dumps({"revision": revision, "servers": cluster.entries("a", "b", **weights)})

        cluster.write(file(5, b=2))
        eventually(lambda: cluster.status()["revision"] == 5, "the revision is applied")
        cluster.write(file(5, b=3))
        assert "that revision with other content" in refusal(cluster)
        cluster.proxy.stop()
        cluster.write(file(7, b=4))
        # As in a folder that cannot be written.
        cluster.servers_file.with_name("servers.json.new").mkdir()
        cluster.proxy.start()
        eventually(lambda: weights(cluster) == {"a": 1, "b": 4}, "a higher revision is applied at the start")
        assert admin(cluster, "apply", "-", "--wait", input=file(9, b=5)).returncode == 0 and weights(cluster)["b"] == 5
        assert json.loads(cluster.servers_file.read_text())["revision"] == 7 and "(revision 9)" in cluster.status()["behind"]["note"]
        cluster.write(file(8, b=6))
        assert "give it revision 10" in refusal(cluster)
        assert admin(cluster, "apply").returncode == 1 and admin(cluster, "apply", "-", input=file(8, b=6)).returncode == 1
        assert weights(cluster)["b"] == 5


@case(timeout=90, full_only=True)
def a_command_keeps_an_edit_that_waits():
    with ReplicatedCluster(1, 2, spare_shards=1) as cluster:
        cluster["a1"].stop()
        cluster.write(cluster.entries("a1", "b1", b=3))
        assert is_pending(admin(cluster, "add", "c", cluster.address("c1")))
        cluster["a1"].start()
        eventually(lambda: weights(cluster) == {"a": 1, "b": 3, "c": 1}, "both edits are applied", 20, 0.1)


@case(timeout=90)
def another_edit_wins_while_one_waits():
    """So the servers that this one removes must not be stopped."""
    with Cluster(2) as cluster, ThreadPoolExecutor() as pool:
        assert admin(cluster, "pause").returncode == 0
        removal = pool.submit(admin, cluster, "apply", "-", "--wait-removed", input=json.dumps({"revision": 1, "servers": cluster.entries("a")}))
        eventually(lambda: "b" not in weights(cluster), "b is leaving")
        cluster.write(json.dumps({"revision": 2, "servers": cluster.entries("a", "b")}))
        assert removal.result().returncode == 1 and f"has kept 127.0.0.1:{cluster['b'].port}" in removal.result().stderr


@case(timeout=90, full_only=True)
def commands_at_two_proxies_with_revisions():
    """Both wait for the authority. The one with the higher revision must not undo the other."""
    with ReplicatedCluster(1, 2, spare_shards=3) as cluster:
        cluster.write(json.dumps({"revision": 1, "servers": cluster.entries("a1", "b1")}))
        eventually(lambda: cluster.status()["revision"] == 1, "the revision is applied")
        with second_proxy(cluster) as there:
            cluster["a1"].stop()
            for where, shard in ((cluster, "c"), (cluster, "d"), (there, "e")):
                assert is_pending(admin(where, "add", shard, cluster.address(f"{shard}1")))
            cluster.proxy.pause()
            cluster["a1"].start()
            eventually(lambda: "e" in weights(there), "the first edit is applied", 20)
            cluster.proxy.resume()
            assert "would undo what was changed elsewhere: - e" in refusal(cluster)


@case(timeout=90)
def the_authority_is_lost_for_good():
    with ReplicatedCluster(1, 3) as cluster:
        pairs = cluster.fill(300)
        with cluster["b1"].connect() as connection:
            slots = [range(first, last + 1) for first, last, owner, *_ in connection.command("CLUSTER", "SLOTS") if owner[1] == cluster["a1"].port]
        kept = {key: value for key, value in pairs.items() if not any(key_slot(key) in some for some in slots)}
        eventually(lambda: cluster.status()["total"]["keys"] == len(pairs), "the proxy has heard of all keys", 10, 0.1)
        cluster["a1"].kill()
        count = cluster.slots()["a"]
        eventually(lambda: f"it had {len(pairs) - len(kept)} keys" in admin(cluster, "forget", "a").stderr, "it says what is lost")
        assert "try again" in admin(cluster, "forget", "a", count).stderr
        eventually(lambda: admin(cluster, "forget", "a", count).returncode == 0, "it is forgotten", 20, 0.5)
        cluster.wait_shards("bc")
        with cluster.proxy.redis() as client:
            assert dict(zip(pairs, client.mget(list(pairs)))) == {**dict.fromkeys(pairs), **kept}
            client.mset(dict.fromkeys(pairs, "later"))
            # It comes back after all, and a proxy with an old file meets it.
            cluster["a1"].start()
            old = workspace.new_folder("old") / "servers.json"
            old.write_text(json.dumps({"servers": cluster.entries("a1", "b1", "c1")}))
            with proxy(old).start().redis() as other:
                eventually(lambda: set(other.mget(list(pairs))) == {"later"}, "that proxy has the new topology")
            holds_for(lambda: set(cluster.slots()) == {"b", "c"}, "it stays forgotten", 1)
            assert admin(cluster, "remove", "c", "--wait").returncode == 0
            assert set(client.mget(list(pairs))) == {"later"}

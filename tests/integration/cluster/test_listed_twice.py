"""One server listed twice in servers.json, under two spellings of its address: refused, with advice that names both."""

from harness import workspace
from harness.case import case
from harness.cluster import dataserver, proxy
from harness.replicas import ReplicatedCluster
from harness.wait import eventually


def shard(name, *replicas):
    return {"name": name, "replicas": list(replicas)}


def wait_refused(cluster, *spellings):
    def is_refused():
        pending = cluster.status()["pending"]
        return pending and "are the same server" in pending["error"] and all(one in pending["error"] for one in spellings)

    eventually(is_refused, f"{spellings} are called one server")


@case()
def in_later_edits():
    with ReplicatedCluster(replicas=1, shards=2) as cluster:
        slots = cluster.slots()
        good = cluster.entries(*cluster.listed)
        here, alias = cluster.address("b1"), f"localhost:{cluster['b1'].port}"
        for twice in ([*good, shard("c", alias)], [good[0], shard("b", here, alias)]):
            cluster.write(twice)
            wait_refused(cluster, here, alias)
            assert cluster.slots() == slots
            cluster.write(good)
            eventually(lambda: cluster.status()["pending"] is None, "the old file is right")


def first_file_is_refused(*flags, folder):
    server = dataserver("a", *flags, folder=folder).start()
    here, alias = f"127.0.0.1:{server.port}", f"localhost:{server.port}"
    file = folder / "servers.json"
    file.write_text(f'{{"servers": [{{"name": "a", "replicas": ["{here}"]}}, {{"name": "b", "replicas": ["{alias}"]}}]}}')
    front = proxy(file, folder=folder).start()
    line = front.wait_log("are the same server")
    assert here in line and alias in line, line
    file.write_text(f'{{"servers": [{{"name": "a", "replicas": ["{here}"]}}]}}')
    with front.redis() as client:
        eventually(lambda: client.set("key", "value"), "the cluster is founded")
    front.stop()
    server.stop()


@case()
def in_the_first_file():
    folder = workspace.new_folder("twice")
    first_file_is_refused("--data-dir", folder / "a.data", folder=folder)


@case()
def in_the_first_file_of_caches():
    first_file_is_refused(folder=workspace.new_folder("twice"))

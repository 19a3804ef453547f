"""The values of CONFIG SET that decide what happens to data belong to the cluster, or to the lone server that has got them."""

from harness import workspace
from harness.case import case
from harness.cluster import Cluster, dataserver, proxy, standalone
from harness.replicas import ReplicatedCluster
from harness.resp import encode
from harness.users import ask, define
from harness.wait import eventually

MB = 1 << 20
SMALL = ("--max-memory", "1mb", "--eviction", "lru")


def shown(node, *names):
    return [ask(node, f"CONFIG GET {name}")[1].decode() for name in names]


def configure(node, words):
    reply = ask(node, f"CONFIG SET {words}")
    assert reply == "OK", reply


def fill(node, count=60):
    """Each key has 50 KB."""
    with node.redis() as client:
        pipeline = client.pipeline(transaction=False)
        for number in range(count):
            pipeline.set(f"key:{number}", "x" * 50_000)
        assert all(pipeline.execute())


def leads(server):
    return b"role:master" in ask(server, "INFO replication")


def hand_over(node, server):
    eventually(lambda: leads(server) or not ask(node, f"MEMBER TRANSFER 127.0.0.1:{server.port}"), f"{server.name} leads", 30)


@case(slow=True)
def every_replica_has_what_was_set_at_a_proxy_or_a_follower():
    with ReplicatedCluster(3, flags=SMALL) as cluster:
        configure(cluster.proxy, "maxmemory 0 hash-max-ziplist-entries 3")
        configure(cluster.followers()[0], "maxmemory-policy volatile-ttl notify-keyspace-events Ex")
        names = ("maxmemory", "maxmemory-policy", "notify-keyspace-events", "hash-max-listpack-entries")
        for node in (cluster.proxy, *cluster.servers.values()):
            eventually(lambda node=node: shown(node, *names) == ["0", "volatile-ttl", "xE", "3"], f"{node.name} has the settings")
        assert {"name": "maxmemory-policy", "value": "volatile-ttl", "shard": "a"} in cluster.status()["settings"]
        assert "maxmemory '0'" in cluster.status_text()
        configure(cluster.proxy, "maxmemory default maxmemory-policy default notify-keyspace-events default")
        assert shown(cluster.proxy, *names) == shown(cluster.leader(), *names) == [str(MB), "allkeys-lru", "AKE", "3"]


@case(slow=True)
def a_replica_with_other_flags_evicts_nothing():
    cluster = ReplicatedCluster(3)
    for name, server in cluster.servers.items():
        server.command += SMALL if name == "a2" else ("--max-memory", "64mb")
    with cluster:
        hand_over(cluster.proxy, cluster["a2"])
        fill(cluster.proxy)
        assert shown(cluster["a2"], "maxmemory", "maxmemory-policy") == [str(64 * MB), "noeviction"]
        assert ask(cluster.proxy, "DBSIZE") == 60 and "give all the same --eviction" in cluster["a2"].log()


@case(variants={"durable": "--data-dir", "cache": "--backup"})
def a_lone_server_keeps_them_and_brings_them_into_a_cluster(flag):
    folder = workspace.new_folder("lone")
    with standalone(*SMALL, flag, folder / "data") as server:
        configure(server, "maxmemory 64mb notify-keyspace-events Kl")
        fill(server)
        server.stop()
        server.start()
        assert shown(server, "maxmemory", "notify-keyspace-events") == [str(64 * MB), "lK"] and ask(server, "DBSIZE") == 60
        assert "`CONFIG SET maxmemory default` returns to '1048576'" in server.log()
        (folder / "servers.json").write_text(f'[{{"addr": "127.0.0.1:{server.port}"}}]')
        front = proxy(folder / "servers.json").start()
        eventually(lambda: shown(front, "maxmemory", "notify-keyspace-events") == [str(64 * MB), "lK"], "the cluster has the settings")
        assert ask(front, "DBSIZE") == 60
        front.stop()


@case()
def a_damaged_file_of_settings_is_not_applied():
    folder = workspace.new_folder("data")
    with standalone("--data-dir", folder) as server:
        configure(server, "maxmemory 900000000")
    file = folder / "settings"
    file.write_text(file.read_text().replace("900000000", "900"))
    assert server.start(wait=False).wait_end() == 1 and "settings is damaged" in server.log()


@case()
def replicas_without_a_cluster_share_them():
    first = dataserver("first", "--data-dir", workspace.new_folder("first"), shard=False).start()
    configure(first, "maxmemory-policy volatile-lfu")
    second = dataserver("second", "--data-dir", workspace.new_folder("second"), "--join", f"127.0.0.1:{first.port}", shard=False).start()
    eventually(lambda: ask(second, "READY") == "READY" and shown(second, "maxmemory-policy") == ["volatile-lfu"], "the new replica has the policy")
    configure(second, "maxmemory 32mb")
    assert shown(first, "maxmemory") == [str(32 * MB)]
    second.stop()
    first.stop()


@case()
def caches_load_their_backups_within_the_limit_that_was_set():
    cluster = Cluster(2, dataserver_flags=SMALL)
    for name, server in cluster.servers.items():
        server.command += ["--backup", str(cluster.folder / f"{name}.rh")]
    with cluster:
        configure(cluster.proxy, "maxmemory 64mb")
        fill(cluster.proxy, 100)
        nodes = (cluster.proxy, *cluster.servers.values())
        for node in nodes:
            node.stop()
        for node in reversed(nodes):
            node.start()
        cluster.wait_serving()
        assert ask(cluster.proxy, "DBSIZE") == 100 and shown(cluster.proxy, "maxmemory") == [str(64 * MB)]


@case()
def a_resize_evicts_nothing():
    with Cluster(2, spare=1) as cluster:
        configure(cluster.proxy, "maxmemory 8mb")
        fill(cluster.proxy, 100)
        for names, total in (("a", 8), ("ac", 16)):
            cluster.write(cluster.entries(*names))
            cluster.wait_shards(names)
            eventually(lambda total=total: shown(cluster.proxy, "maxmemory") == [str(total * MB)], "the proxy shows the sum")
            assert ask(cluster.proxy, "DBSIZE") == 100 and shown(cluster[names[-1]], "maxmemory") == [str(8 * MB)]


@case(variants={"proxy": lambda cluster: cluster.proxy, "data_server": lambda cluster: cluster["a1"]})
def they_take_effect_in_order_and_all_or_none(pick):
    with ReplicatedCluster(1) as cluster, pick(cluster).connect("admin") as admin:
        for words in ("maxmemory 1 slowlog-max-len many", "slowlog-max-len 5 maxmemory little", "maxmemory 1 slowlog-max-len 5 MAXMEMORY 2"):
            assert "CONFIG SET failed" in str(admin.command("CONFIG", "SET", *words.split()))
        assert "settings" not in cluster.status() and shown(pick(cluster), "slowlog-max-len") == ["128"]
        lines = ["SET a 1"] * 50 + ["CONFIG SET maxmemory 1 slowlog-max-len 5", "SET a 2", "CONFIG SET maxmemory 0", "SET a 3"]
        admin.send(b"".join(encode(*line.split()) for line in lines))
        assert [str(admin.reply())[:3] for _ in lines] == ["OK"] * 51 + ["OOM", "OK", "OK"]
        assert shown(pick(cluster), "slowlog-max-len") == ["5"]
        # A change of settings is no reason to abort a transaction.
        assert admin.command("WATCH", "a") == "OK"
        configure(cluster.proxy, "lua-time-limit 4000")
        for line in ("MULTI", "INCR a", "INCR a", "CONFIG SET notify-keyspace-events Kg"):
            admin.command(*line.split())
        assert admin.command("EXEC") == [4, 5, "OK"] and shown(pick(cluster), "notify-keyspace-events") == ["gK"]


@case()
def changes_of_users_leave_them_alone():
    file = workspace.new_folder("users") / "users.acl"
    file.write_text("user default on nopass ~* &* +@all\n")
    with Cluster(1, "--acl-file", file) as cluster:
        configure(cluster.proxy, "maxmemory-policy noeviction")
        define(cluster.proxy, "reader on >secret ~* +get")
        assert ask(cluster.proxy, "ACL SAVE") == ask(cluster.proxy, "ACL LOAD") == "OK"
        assert "noeviction" not in file.read_text() and shown(cluster["a"], "maxmemory-policy") == ["noeviction"]


@case()
def the_golden_settings_file_is_in_force():
    folder = workspace.new_folder("golden")
    (folder / "keys.rh.settings").write_bytes((workspace.ROOT / "tests/golden/backups/version-1.settings").read_bytes())
    with standalone("--backup", folder / "keys.rh") as server:
        assert ask(server, "CONFIG GET maxmemory") == [b"maxmemory", b"123456789"]
        assert ask(server, "CONFIG GET maxmemory-policy") == [b"maxmemory-policy", b"volatile-ttl"]

"""Values that travel between Ringhold and real servers: by their MIGRATE, and by DUMP and RESTORE."""

from harness import certs, workspace
from harness.case import case
from harness.cluster import Cluster
from harness.redis_releases import RELEASES, RealRedis
from harness.wait import eventually

LIBRARY = "#!lua name=travels\nredis.register_function('answer', function() return 42 end)"
READS = {
    "string": ["GET"],
    "list": ["LRANGE", 0, -1],
    "set": ["SMEMBERS"],
    "hash": ["HGETALL"],
    "zset": ["ZRANGE", 0, -1, "WITHSCORES"],
    "stream": ["XRANGE", "-", "+"],
}


def fill(client):
    """Each type in its compact form and in its large one."""
    for size in (3, 700):
        words = [f"word{number}" * (1 + number % 9) for number in range(size)]
        client.set(f"string{size}", "".join(words), ex=1000)
        client.rpush(f"list{size}", *words, "x" * 16378)  # releases differ in how they encode this size
        client.sadd(f"set{size}", *words)
        client.sadd(f"integers{size}", *range(-1, size))
        client.hset(f"hash{size}", mapping=dict(enumerate(words)))
        client.zadd(f"zset{size}", {word: number / 4 for number, word in enumerate(words)})
        stream = f"stream{size}"
        for number, word in enumerate(words):
            client.xadd(stream, {"a": word, f"b{number % 3}": number}, id=f"{1 + number * 999}-{number % 5}")
        client.xgroup_create(stream, "group", 0)
        client.xreadgroup("group", "second", {stream: ">"}, count=1)
        client.xreadgroup("group", "first", {stream: ">"}, count=size // 2)
        client.xdel(stream, "1-0")
    client.xgroup_create("no entries", "group", "$", mkstream=True)


def contents(client, keys):
    found = {}
    for key in keys:
        kind = client.type(key)
        command, *arguments = READS[kind]
        found[key] = [client.execute_command(command, key, *arguments), client.ttl(key) > 0]
        if kind == "stream":
            pending = client.xpending_range(key, "group", "-", "+", 1000)
            found[key] += [client.xinfo_stream(key)["entries-added"], client.xinfo_groups(key)[0]["last-delivered-id"]]
            found[key] += [(one["message_id"], one["consumer"], one["times_delivered"]) for one in pending]
    return found


@case(timeout=120, variants=RELEASES)
def migrate_brings_every_type_and_dump_takes_it_back(release):
    own = certs.good()
    # MIGRATE uses TLS if the cluster bus would.
    tls = ["--tls-cluster", "yes", "--tls-port", workspace.free_port(), "--tls-ca-cert-file", own.ca]
    tls += ["--tls-cert-file", own.cert("client"), "--tls-key-file", own.key("client")]
    with Cluster(2) as cluster, RealRedis(release, *tls, "--sanitize-dump-payload", "yes") as real:
        with real.redis() as theirs, cluster.proxy.redis(db=2) as ours:
            fill(theirs)
            keys = theirs.keys()
            before = contents(theirs, keys)
            theirs.migrate("127.0.0.1", cluster.proxy.port, keys, 2, 20000)
            assert theirs.dbsize() == 0
            assert contents(ours, keys) == before
            for key in keys:
                theirs.restore(key, max(ours.pttl(key), 0), ours.dump(key))
            assert contents(theirs, keys) == before

        with real.redis(decode_responses=False) as theirs, cluster.proxy.redis() as ours:
            theirs.execute_command("FUNCTION", "LOAD", LIBRARY)
            ours.execute_command("FUNCTION", "RESTORE", theirs.execute_command("FUNCTION", "DUMP"))
            assert ours.execute_command("FCALL", "answer", 1, "key") == 42


@case(timeout=60, slow=True)
def migrate_from_a_node_of_a_redis_cluster():
    """Such a node sends RESTORE-ASKING."""
    own = certs.good()
    options = ["--tls-cluster", "yes", "--tls-port", workspace.free_port(), "--tls-ca-cert-file", own.ca]
    options += ["--tls-cert-file", own.cert("client"), "--tls-key-file", own.key("client")]
    options += ["--cluster-enabled", "yes", "--cluster-port", workspace.free_port()]
    with Cluster(2) as cluster, RealRedis("redis7", *options) as real, real.redis() as theirs, cluster.proxy.redis() as ours:
        with real.connect() as connection:
            connection.command("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
            eventually(lambda: b"cluster_state:ok" in connection.command("CLUSTER", "INFO"), "the node serves", 20)
        theirs.set("key", "theirs", ex=1000)
        ours.set("key", "ours")
        theirs.migrate("127.0.0.1", cluster.proxy.port, ["key"], 0, 20000, replace=True)
        assert (theirs.dbsize(), ours.get("key")) == (0, "theirs")
        assert 900 < ours.ttl("key") <= 1000

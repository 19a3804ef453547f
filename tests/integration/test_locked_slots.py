"""Commands that wait for a slot which a transaction across shards has locked."""

import contextlib
import itertools
import time

from harness.case import case
from harness.cluster import Cluster, keys_of
from harness.replicas import ReplicatedCluster
from harness.resp import encode
from harness.wait import eventually

SMALL = ("--deadline", "20s", "--buffer-memory", "32mb")


@contextlib.contextmanager
def locked_key(cluster):
    """Gives the second server and one of its keys, which is locked because the transaction's home has stopped."""
    (home_name, home), (name, server) = cluster.servers.items()
    owners = cluster.owners()
    keys = keys_of(owners, home_name, 1) + keys_of(owners, name, 1)
    with cluster.proxy.connect() as holder:
        holder.send_command("EVAL", "redis.log(redis.LOG_WARNING, 'spinning') while true do end", 2, *keys)
        home.wait_log("spinning")
        home.pause()
        try:
            yield server, keys[1]
        finally:
            home.resume()


@case(slow=True, variants={
    "caches": lambda: Cluster(2, *SMALL[:2], dataserver_flags=SMALL),
    "logs": lambda: ReplicatedCluster(1, 2, *SMALL[:2], flags=SMALL),
})
def waiters_stay_within_buffer_memory(place):
    with place() as cluster, contextlib.ExitStack() as stack:
        modest, *greedy = (stack.enter_context(cluster.proxy.connect()) for _ in range(7))
        with locked_key(cluster) as (_, key):
            modest.send_command("INCR", f"{{{key}}}count")
            # Together they exceed half of the memory, and the first is the largest.
            for client, megabytes in zip(greedy, (5, 3, 3, 3, 2, 2)):
                client.send(encode("SET", key, "x" * (megabytes << 20)))
            began = time.monotonic()
            assert str(greedy[0].reply()).startswith("CLUSTERDOWN a transaction across shards has locked the slot")
            assert time.monotonic() - began < 10
        assert modest.reply() == 1
        assert [client.reply() for client in greedy[1:]] == ["OK"] * 5


@case(slow=True, variants={"caches": lambda: Cluster(2), "logs": lambda: ReplicatedCluster(1, 2)})
def blocking_commands_do_not_poll(place):
    with place() as cluster, contextlib.ExitStack() as stack:
        server = list(cluster.servers.values())[1]
        proxied, hasty, direct = (stack.enter_context(node.connect()) for node in (cluster.proxy, cluster.proxy, server))
        monitor = stack.enter_context(server.connect("admin"))
        assert monitor.command("MONITOR") == "OK"
        with locked_key(cluster) as (_, key):
            for client in (proxied, direct):
                client.send_command("BRPOP", key, 0)
            assert hasty.command("BRPOP", key, 2.5) is None
        eventually(lambda: hasty.command("RPUSH", key, "job", "job", "job") == 3, "the slot is open", 20)
        assert [proxied.reply(), direct.reply()] == [[key.encode(), b"job"]] * 2
        assert hasty.command("LLEN", key) == 1
        # A monitor sees each attempt that has reached the shard.
        seen = itertools.takewhile(lambda line: '"LLEN"' not in line, iter(monitor.reply, None))
        assert sum('"BRPOP"' in line for line in seen) == 2

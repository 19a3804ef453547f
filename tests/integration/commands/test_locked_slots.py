"""Commands that wait for a slot which a transaction across shards has locked."""

import contextlib
import itertools
import time
from concurrent.futures import ThreadPoolExecutor

from harness.case import case
from harness.cluster import Cluster, keys_of, proxy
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


# A cache would give up the lock after its own deadline.
@case(slow=True, variants={"caches": lambda: Cluster(2, dataserver_flags=SMALL[:2]), "logs": lambda: ReplicatedCluster(1, 2)})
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


@case(slow=True)
def the_longest_waiter_is_served_first():
    # The PINGs show that the BRPOP has left for the shard only if one thread serves all three clients.
    with ReplicatedCluster(1, 2, *SMALL[:2], "--threads", "1", flags=SMALL) as cluster, contextlib.ExitStack() as stack:
        first, hasty, later = (stack.enter_context(cluster.proxy.connect()) for _ in range(3))
        with locked_key(cluster) as (_, key):
            first.send(encode("PING") + encode("BRPOP", key, 10))
            assert first.reply() == "PONG"
            assert hasty.command("PING") == "PONG"
            later.send(encode("RPUSH", key, "job") + encode("RPOP", key))
            assert hasty.command("BRPOP", key, 1.5) is None
        assert [later.reply(), later.reply()] == [1, None]
        assert first.reply() == [key.encode(), b"job"]


@case(slow=True)
def the_next_waiter_is_woken_if_the_first_leaves_during_the_lock():
    with Cluster(2, *SMALL[:2], dataserver_flags=SMALL) as cluster, contextlib.ExitStack() as stack:
        key, other = keys_of(cluster.owners(), "b", 2)
        stalled = proxy(cluster.servers_file, name="stalled", folder=cluster.folder).start()
        *leavers, waiter, client = (stack.enter_context(node.connect()) for node in [stalled] * 20 + [cluster.proxy] * 2)
        eventually(lambda: leavers[0].command("LLEN", key) == 0, "the second proxy serves")
        for leaver in leavers:
            leaver.send_command("BRPOP", key, other, 0)
        with stalled.redis() as observer:
            eventually(lambda: observer.info("clients")["blocked_clients"] == len(leavers), "its clients wait")
            assert observer.brpop([key, other], 0.05) is None
        stalled.pause()
        waiter.send_command("BRPOP", key, 8)
        assert client.command("BRPOP", key, 0.05) is None
        # Each of them is offered the job for 100 ms, so the turn of one comes during the lock.
        assert client.command("RPUSH", key, "job") == 1
        with locked_key(cluster):
            assert client.command("BRPOP", other, 0.3) is None
            stalled.kill()
            assert client.command("BRPOP", other, 0.1) is None
        assert waiter.reply() == [key.encode(), b"job"]


@case(slow=True)
def a_proxy_with_a_short_deadline_gets_nil_at_a_stuck_lock():
    with ReplicatedCluster(1, 2, "--deadline", "700ms", flags=("--deadline", "2s")) as cluster:
        with cluster.proxy.connect() as client, locked_key(cluster) as (_, key):
            assert client.command("BRPOP", key, 2.2) is None
            assert client.command("BRPOP", key, 0.01) is None


@case(slow=True)
def waiting_transactions_stay_within_buffer_memory():
    with Cluster(2, *SMALL[:2], dataserver_flags=SMALL) as cluster, contextlib.ExitStack() as stack:
        modest, *clients = (stack.enter_context(cluster.proxy.connect()) for _ in range(21))
        home = keys_of(cluster.owners(), "b", 2)[1]
        with ThreadPoolExecutor(len(clients)) as pool, locked_key(cluster) as (server, key), server.connect("admin") as admin:
            # Each carries a name of 1 MB, and they may fill 8 MB.
            for client in clients:
                client.settimeout(30)
            calls = [pool.submit(client.command, "EVAL", "return 1", 2, home, f"{{{key}}}" + "x" * (1 << 20)) for client in clients]
            eventually(lambda: sum(call.done() for call in calls) >= 12, "those that do not fit are refused", 15)
            eventually(lambda: b"transactions across shards wait for earlier ones" in admin.command("INFO", "ringhold"), "the queue is named")
            modest.send_command("EVAL", "return 1", 2, home, key)
        errors = [str(reply) for call in calls if (reply := call.result()) != 1]
        assert len(errors) == 12 and all(error.startswith("OOM not enough --buffer-memory") for error in errors), (len(errors), set(errors))
        assert modest.reply() == 1


@case(slow=True)
def a_crowd_loses_no_element():
    with ReplicatedCluster(1, 2, *SMALL[:2], flags=SMALL) as cluster, contextlib.ExitStack() as stack:
        hasty, *clients = (stack.enter_context(cluster.proxy.connect()) for _ in range(331))
        workers, writers = clients[:300], clients[300:]
        with locked_key(cluster) as (_, key):
            # Time-outs pass before, while and after the slot is unlocked.
            for number, worker in enumerate(workers):
                worker.send_command("BRPOP", key, 1 + number / 100)
            for number, writer in enumerate(writers):
                writer.send(b"".join(encode("RPUSH", key, 10 * number + step) for step in range(10)))
            assert hasty.command("BRPOP", key, 1.5) is None
        assert all(writer.reply() > 0 for writer in writers for _ in range(10))
        taken = [reply[1] for worker in workers if (reply := worker.reply()) is not None]
        assert sorted(map(int, taken + hasty.command("LRANGE", key, 0, -1))) == list(range(300))

"""What a cluster is sent before it is recorded for tests/golden/archives and tests/golden/clusters."""

import contextlib

from harness import golden_archives, http
from harness.cluster import keys_of
from harness.keyspace import fill, pipelined, send
from harness.redis_releases import RealRedis
from harness.resp import ReplyError, encode
from harness.transfer import done
from harness.users import AsUser, add_tenant, ask
from harness.wait import eventually

CROWD = 20


def start_waiting(node, connection, words):
    def blocked():
        with node.redis() as client:
            return client.info("clients")["blocked_clients"]

    before = blocked()
    connection.send(encode(*words))
    eventually(lambda: blocked() > before, f"{words} waits")


def run_script(node):
    send(node, database=2)
    with contextlib.ExitStack() as stack:
        connection, waiters, reply = stack.enter_context(node.connect()), [], None
        for mark, words in golden_archives.script():
            if mark == "&":
                waiters.append(stack.enter_context(node.connect()))
                start_waiting(node, waiters[-1], words)
            elif words == ["<woken>"]:
                while waiters:
                    answer = waiters.pop().reply()
                    assert isinstance(answer, (list, bytes)), answer
            else:
                reply = connection.command(*(reply if word == "<reply>" else word for word in words))
                assert isinstance(reply, ReplyError) == (mark == "!"), f"{words}: {reply}"
    for method, key, body, status in (("PUT", "put", b"value", 201), ("PUT", "deleted", b"value", 201), ("DELETE", "deleted", None, 204)):
        assert http.once(node, method, f"/key/{key}", body).status == status


def send_mixed_pipelines(node):
    """The log keeps the replies to such reads. A new connection begins with short bursts, so there are several."""
    with node.connect() as connection:
        for _ in range(5):
            pipelined(connection, [("GET", "mixed"), ("INCR", "mixed"), ("PUBLISH", "news", "mixed")] * 10)


def use_tenants(node):
    """The second one gets the database of the first."""
    add_tenant(node, "dropped")
    send(AsUser(node, "dropped"), ("SET", "dropped", 1))
    assert [ask(node, f"ACL {verb} dropped") for verb in ("DELTENANT", "DROPTENANT")] == [1, 1]
    add_tenant(node, golden_archives.TENANT, "databases=" + ",".join(map(str, golden_archives.TENANT_DATABASES)))
    tenant = AsUser(node, golden_archives.TENANT)
    send(tenant, ("SET", "flushed", 1), ("FLUSHDB",), database=golden_archives.TENANT_DATABASES[-1])
    fill(tenant, golden_archives.TENANT_DATABASES, keys=3, large=10, library=None)


def combine_shards(node):
    """Parts of each kind: commands, values, and the halves of a move."""
    for number in range(3):
        a, b, c, d = (f"across {number} {name}" for name in "abcd")
        send(node, ("MULTI",), ("RPUSH", a, 1, 2, 3), ("SADD", b, 4, 5), ("MSET", c, 6, d, 7), ("EXEC",), ("RENAME", a, c), ("LMOVE", c, a, "LEFT", "LEFT"))
        send(node, ("EVAL", "redis.call('SUNIONSTORE', KEYS[2], KEYS[1]) return redis.call('SADD', KEYS[1], 8)", 2, b, d), ("BRPOP", "none", c, 0))


def crowd_shards(cluster):
    """Transactions that wait for the same slots share their commits. The lists record their order."""
    keys = [keys_of(cluster.owners(), name, 1, "crowded")[0] for name in ("a1", "b1")]
    script = "redis.call('RPUSH', KEYS[1], ARGV[1]) return redis.call('RPUSH', KEYS[2], ARGV[1])"
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(cluster.proxy.connect()) for _ in range(CROWD)]
        cluster.proxy.pause()
        for number, client in enumerate(clients):
            client.send_command("EVAL", script, 2, *keys, number)
        cluster.proxy.resume()
        assert sorted(client.reply() for client in clients) == list(range(1, CROWD + 1))


def lock_keys(cluster):
    """Writes with locks on their keys, and with the lock on all keys."""
    (a, list_a, weight_a), (b, list_b, weight_b) = (keys_of(cluster.owners(), name, 3, "locked") for name in ("a1", "b1"))
    send(cluster.proxy, ("MSET", a, 1, b, 2, weight_a, 4, weight_b, 3), ("DEL", a, b), ("RPUSH", list_b, 0, weight_a, weight_b))
    send(cluster.proxy, ("LMPOP", 2, list_a, list_b, "LEFT"), ("SORT", list_b, "BY", "*", "GET", "*", "STORE", list_a))
    send(cluster.proxy, ("EVAL", "redis.call('SET', KEYS[1], 'declared') return redis.call('SET', ARGV[1], 'undeclared')", 1, a, b))


def write_large_value(cluster):
    """The log has this command in many entries."""
    (key,) = keys_of(cluster.owners(), "a1", 1, "large value")
    send(cluster.proxy, ("SET", key, "0123456789" * 2_000_000))


def write_history(cluster):
    """Each command, tenants, an import, and a hand-over to shard b."""
    use_tenants(cluster.proxy)
    run_script(cluster.proxy)
    send_mixed_pipelines(cluster.proxy)
    with RealRedis() as source:
        fill(source, (7,), keys=3, large=10)
        done(cluster.proxy, "import", source.save())
    a, b = cluster.entries("a1", "b1")
    cluster.write([a, {**b, "databases": ["one-redis"]}])
    cluster.wait_shards("ab")
    send(cluster.proxy, *(("INCR", f"after the resize {number}") for number in range(8)))
    combine_shards(cluster.proxy)
    crowd_shards(cluster)
    lock_keys(cluster)
    write_large_value(cluster)

"""Compaction: after the sizes of values have drifted, a server is about as small as one that was freshly loaded."""

import time

from harness.case import FULL, SANITIZED, Skip, case, expect_limit, note
from harness.cluster import standalone
from harness.replicas import ReplicatedCluster
from harness.wait import eventually

MB = 1 << 20
SIZES = (400, 1000, 3000)
BYTES_PER_SIZE = (80 if FULL else 40) * MB
BATCH = 2000

# Lua that adds, removes and finds item `i`, whose name is `k` and whose value is `v`. `c` names a collection of a batch.
KINDS = {
    "strings": ("r('SET', k, v)", "r('DEL', k)", "r('GET', k) == v"),
    "hash": ("r('HSET', 'h', k, v)", "r('HDEL', 'h', k)", "r('HGET', 'h', k) == v"),
    "sets": ("r('SADD', c, v)", "r('SREM', c, v)", "r('SISMEMBER', c, v) == 1"),
    "zset": ("r('ZADD', 'z', i, v)", "r('ZREM', 'z', v)", "r('ZRANK', 'z', v)"),
    "lists": ("r('RPUSH', k, v)", "r('LPOP', k)", "r('LINDEX', k, 0) == v"),
    "streams": ("r('XADD', c, i + 1, 'f', v)", "r('XDEL', c, i + 1)", "r('XRANGE', c, i + 1, i + 1)[1][2][2] == v"),
    "documents": ("r('JSON.SET', k, '$', cjson.encode(v))", "r('DEL', k)", "r('JSON.GET', k) == cjson.encode(v)"),
}
STAYS = "i % 5 == 0"


def for_items(client, size, condition, action):
    script = f"""local r, c, pad = redis.call, ARGV[1] .. '/' .. ARGV[2], string.rep('x', ARGV[1])
        for i = ARGV[2], ARGV[2] + {BATCH - 1} do
            if {condition} then local k = ARGV[1] .. ':' .. i; local v = pad .. i; {action} end
        end"""
    for first in range(0, BYTES_PER_SIZE // size, BATCH):
        client.eval(script, 0, size, first)


def drift(client, kind):
    add, remove, _ = KINDS[kind]
    for size in SIZES:
        for_items(client, size, "true", add)
        for_items(client, size, f"not ({STAYS})", remove)


def check_survivors(client, kind):
    for size in SIZES:
        for_items(client, size, STAYS, f"assert({KINDS[kind][2]}, k)")


def resident_bound(kind):
    if SANITIZED:
        raise Skip("sanitized builds have no slabs")
    with standalone() as fresh, fresh.redis() as client:
        for size in SIZES:
            for_items(client, size, STAYS, KINDS[kind][0])
        return 1.25 * fresh.rss() + 32 * MB


@case(timeout=180, variants={kind: kind for kind in KINDS if FULL or kind == "strings"})
def memory_comes_back(kind):
    bound = resident_bound(kind)
    with standalone() as server, server.redis() as client:
        drift(client, kind)
        before, cpu, started = server.rss(), server.cpu_seconds(), time.monotonic()
        note(f"{before // MB} MiB resident after the drift; the bound is {bound // MB:.0f}")
        eventually(lambda: server.rss() <= bound, "resident memory is within the bound", timeout=40)
        cpu, elapsed = server.cpu_seconds() - cpu, time.monotonic() - started
        # The allowance is for very short waits, in which one slice is a large part.
        expect_limit(cpu <= elapsed / 10 + 0.03, f"{cpu:.2f} s of CPU in {elapsed:.1f} s")
        eventually(lambda: client.info("memory")["active_defrag_running"] == 0, "compaction ends", timeout=40)
        assert client.info("stats")["active_defrag_hits"] > 0
        check_survivors(client, kind)


@case(timeout=300, full_only=True)
def followers_compact_too():
    """Snapshots are written meanwhile. A replica also has 32 MB of its log in memory, which the fresh cache has not."""
    bound = resident_bound("hash") + 1.25 * 32 * MB
    with ReplicatedCluster() as cluster, cluster.proxy.redis(db=1) as client:
        drift(client, "hash")
        for server in cluster.servers.values():
            eventually(lambda: server.rss() <= bound, "resident memory is within the bound", timeout=60)
        check_survivors(client, "hash")

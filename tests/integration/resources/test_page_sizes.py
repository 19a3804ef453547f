"""Large values on kernels with pages of 16 and 64 KB, as many for arm64 have. harness/large_pages.c emulates their rules."""

from harness import preload
from harness.case import SANITIZED, Skip, case
from harness.cluster import standalone
from harness.replicas import ReplicatedCluster
from harness.wait import eventually

PAGE_BYTES = {"a1": 4096, "a2": 16384, "a3": 65536}
VALUE = "0123456789" * 500_001
EXPECTED = {"grown": VALUE * 2, "kept": VALUE, "deleted": None, "bits": "\0" * 5_000_000 + "@"}


def with_pages_of(size):
    if SANITIZED:
        raise Skip("sanitizers must see each mapping")
    return preload.environment("large_pages.c") | {"RINGHOLD_TEST_PAGE_BYTES": str(size)}


def write_large_values(client):
    pipeline = client.pipeline(transaction=False)
    for key in ("grown", "kept", "deleted"):
        pipeline.set(key, VALUE)
    pipeline.append("grown", VALUE).setbit("bits", 40_000_001, 1).eval("return redis.call('UNLINK', KEYS[1])", 1, "deleted")
    assert pipeline.execute() == [True, True, True, 2 * len(VALUE), 0, 1]


def check_large_values(client):
    for key, value in EXPECTED.items():
        assert client.get(key) == value, key


def make_leader(cluster, name):
    def leads():
        cluster.proxy.ringhold("MEMBER", "TRANSFER", "a", cluster.address(name), who="admin")
        return cluster.leader().name == name

    eventually(leads, f"{name} leads", 30, 0.2)


@case()
def a_cache_keeps_large_values():
    """It takes over the pages of its input buffer."""
    with standalone(env=with_pages_of(65536)) as server, server.redis() as client:
        write_large_values(client)
        check_large_values(client)


@case(timeout=120)
def replicas_with_different_pages_agree():
    cluster = ReplicatedCluster(3, 1, "--deadline", "15s", env={name: with_pages_of(size) for name, size in PAGE_BYTES.items()})
    cluster.proxy.env |= with_pages_of(65536)
    with cluster, cluster.proxy.redis() as client:
        write_large_values(client)
        cluster.wait_whole(lag_max=0)
        for server in cluster.servers.values():
            server.kill()
        for server in cluster.servers.values():
            server.start()
        memory = set()
        for name in PAGE_BYTES:
            make_leader(cluster, name)
            check_large_values(client)
            memory.add((client.memory_usage("kept"), client.memory_usage("bits")))
        assert len(memory) == 1, memory


@case(variants={"4_kb": 4096, "64_kb": 65536})
def deleted_small_keys_give_their_memory_back(kernel_page_bytes):
    """With Debian's jemalloc for arm64. The two kinds of keys fill slabs in turn, so a page with two slabs would stay in use."""
    if SANITIZED:
        raise Skip("sanitizers replace jemalloc")
    env = preload.environment("large_jemalloc_pages.c", "large_pages.c") | {"RINGHOLD_TEST_PAGE_BYTES": str(kernel_page_bytes)}
    with standalone(env=env) as server, server.redis() as client:
        def for_each_key(action):
            for first in range(0, 100_000, 2000):
                client.eval(f"for i = ARGV[1], ARGV[1] + 1999 do {action} end", 0, first)

        for_each_key("redis.call('SET', 'a' .. i, string.rep('x', 400)) redis.call('SET', 'b' .. i, string.rep('y', 420))")
        full = server.rss()
        for_each_key("redis.call('DEL', 'a' .. i)")
        eventually(lambda: server.rss() < full - 30_000_000, "most of the 43 MB are released", 20, 0.1)
        assert client.dbsize() == 100_000 and set(client.mget([f"b{i}" for i in range(0, 100_000, 20)])) == {"y" * 420}

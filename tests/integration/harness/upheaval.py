"""A failover and a new shard, under a client that must not notice."""

from concurrent.futures import ThreadPoolExecutor

from harness.replicas import ReplicatedCluster


def growing_cluster(*proxy_flags):
    return ReplicatedCluster(3, 1, *proxy_flags, spare_shards=1)


def through_failover_and_resize(cluster, step):
    """Calls step(1), step(2), … before, while and after a leader is killed and a shard is added. Returns the last number."""

    def change():
        cluster.leader().kill()
        cluster.write(cluster.entries(*cluster.servers))
        cluster.wait_shards("ab")

    step(number := 1)
    with ThreadPoolExecutor(1) as pool:
        changed = pool.submit(change)
        while not changed.done():
            step(number := number + 1)
        changed.result()
    step(number + 1)
    return number + 1

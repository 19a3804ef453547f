"""PFADD, PFCOUNT and PFMERGE: visitors are counted on all shards, in values that Redis could read."""

from harness.case import case
from harness.replicas import ReplicatedCluster

# What Redis 7 has after PFADD k a b c.
ABC = b"HYLL\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x80`\xf3\x80P\xb1\x84K\xfb\x80BZ"


@case(timeout=60, slow=True)
def visitors_are_counted():
    with ReplicatedCluster(3, 3) as cluster, cluster.proxy.redis(decode_responses=False) as client:
        days = [f"{{visitors}}:{day}" for day in range(3)]
        with client.pipeline(transaction=False) as pipe:
            for day, key in enumerate(days):
                for first in range(day * 5000, day * 5000 + 10_000, 100):
                    pipe.pfadd(key, *range(first, first + 100))
            pipe.execute()
        counts = [client.pfcount(key) for key in days]
        assert all(abs(count - 10_000) < 300 for count in counts), counts
        assert client.pfadd(days[0], *range(100)) == 0
        for shard in "abc":
            leader = cluster.leader(shard)
            leader.kill()
            assert [client.pfcount(key) for key in days] == counts
            leader.start()
        together = client.pfcount(*days)
        assert abs(together - 20_000) < 600, together
        assert client.pfmerge("{visitors}:all", *days) and client.pfcount("{visitors}:all") == together


@case(timeout=60)
def redis_could_read_them():
    with ReplicatedCluster(1, 3) as cluster, cluster.proxy.connect() as connection:
        say = connection.command
        assert say("PFADD", "k", "a", "b", "c") == 1 and say("GET", "k") == ABC
        assert say("SET", "from Redis", ABC) == "OK" and say("PFCOUNT", "from Redis") == 3
        assert say("PFADD", "from Redis", "c") == 0 and say("PFADD", "from Redis", "d") == 1
        assert say("SET", "k", "no HyperLogLog") == "OK"
        assert str(say("PFCOUNT", "k")) == "WRONGTYPE Key is not a valid HyperLogLog string value."

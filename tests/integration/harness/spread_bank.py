"""A load of transactions across shards that checks its own sums."""

import random
import threading

import redis
from harness.wait import eventually

PAY = "local n = (tonumber(redis.call('GET', KEYS[1])) or 0) % 9 + 1 redis.call('DECRBY', KEYS[1], n) return redis.call('INCRBY', KEYS[2], n)"


class SpreadBank:
    """Clients that move money between untagged accounts, and count their transfers there. None may get an error."""

    def __init__(self, node, clients=4):
        self.node, self.accounts = node, [f"account:{number}" for number in range(8)]
        self.is_over, self.counts, self.faults = threading.Event(), [0] * clients, []
        self.threads = [threading.Thread(target=self.run, args=(number,)) for number in range(len(self.counts))]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, kind, *_):
        self.is_over.set()
        for thread in self.threads:
            thread.join()
        if kind is None:
            assert not self.faults, self.faults[:3]
            assert [int(count) for count in self.node.redis().mget([f"count:{number}" for number in range(len(self.counts))])] == self.counts

    def run(self, number):
        client, rng = self.node.redis(), random.Random(number)
        try:
            while not self.is_over.is_set():
                source, target = rng.sample(self.accounts, 2)
                client.eval(PAY, 2, source, target)
                client.pipeline().decr(target).incr(source).incr(f"count:{number}").execute()
                self.counts[number] += 1
                (balances,) = client.pipeline().mget(self.accounts).execute()
                assert sum(int(balance or 0) for balance in balances) == 0, balances
        except (redis.RedisError, AssertionError) as error:
            self.faults.append(repr(error))

    def flows(self):
        before = list(self.counts)
        eventually(lambda: self.faults or all(now > then + 3 for now, then in zip(self.counts, before)), "every client gets on", 20)

"""redis-py: accounts that several clients change under a Lock, in transactions, and by a script within a pipeline."""

import json

import redis
from common import HOST, PORT, TLS, side_by_side

# Moves money, but never below zero; returns what the payer has left, or -1.
TRANSFER = """
local left = tonumber(redis.call('HGET', KEYS[1], ARGV[1]) or 0) - ARGV[3]
if left < 0 then return -1 end
redis.call('HINCRBY', KEYS[1], ARGV[2], ARGV[3])
redis.call('HSET', KEYS[1], ARGV[1], left)
return left
"""

client = redis.Redis(HOST, int(PORT), ssl=True, decode_responses=True, **TLS)
transfer = client.register_script(TRANSFER)


def work(worker, number):
    with client.lock("till", timeout=30, sleep=0.002) as lock:
        client.rpush("holders", f"{worker} has it")
        client.set("till:cents", int(client.get("till:cents") or 0) + 1)  # lost updates, if two are here
        assert lock.owned() and lock.extend(30, replace_ttl=True)
        client.rpush("holders", f"{worker} goes")
    client.transaction(lambda pipe: deposit(pipe, worker), "visits")
    with client.pipeline() as pipe:
        pipe.hincrby("accounts", f"client {worker}", 10)
        transfer(keys=["accounts"], args=[f"client {worker}", "shop", 7], client=pipe)
        transfer(keys=["accounts"], args=["nobody", "shop", 7], client=pipe)
        pipe.rpush("receipts", f"{worker}:{number}")
        before, left, refused, _ = pipe.execute()
    return left == before - 7 and refused == -1


def deposit(pipe, worker):
    visits = int(pipe.get("visits") or 0)
    pipe.multi()
    pipe.set("visits", visits + 1)
    pipe.hincrby("visits of", worker)


night_watch = client.lock("night watch", timeout=600)
assert night_watch.acquire()
transferred = side_by_side(work)
night_watch.release()  # an error, if it was lost on the way
holders = client.lrange("holders", 0, -1)
print(json.dumps({
    "transfers": sum(transferred),
    "receipts": len(set(client.lrange("receipts", 0, -1))),
    "accounts": {name: int(cents) for name, cents in client.hgetall("accounts").items()},
    "visits": int(client.get("visits")),
    "till": int(client.get("till:cents")),
    "one_holder_at_a_time": all(now.split()[0] == then.split()[0] for now, then in zip(holders[::2], holders[1::2])),
    "locked": client.exists("till", "night watch"),
}))

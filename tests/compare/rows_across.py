"""across.*: what keys of several shards cost in database 0, each beside the same system's work on one slot."""

import contextlib
import functools
import itertools
import random
import threading
import time

import measure
import redis
import wire
from harness.cluster import key_slot
from processes import Failed
from replay import Traffic, replaying
from rows import BEFORE, OURS, Group, Row
from systems_cluster import DurableCluster, DurableClusterBefore

WHERE = "proxy + 3 durable shards of one replica"
KEYS_OF_A_SHARD = 2_000
LONG_LIST = 1_000_000
IDLE_WAITERS = 500
JOBS = 100_000  # more than one client takes in a round


def groups():
    rows = [
        Row("across.multi", f"two SETs on two shards in MULTI, beside one SET: latency of one client, CPU of 50; {WHERE}", multi_beside_set),
        Row("across.pipeline", f"one client's pipelines of 100 such transactions on unrelated keys, beside single ones; {WHERE}", pipelined),
        Row("across.lmove", f"LMOVE between lists of {LONG_LIST:,} items on two shards, beside lists of ten; {WHERE}", long_beside_short),
        Row("across.hot", f"50 clients' transactions on the same two slots; {WHERE}", hot_slots),
        Row("across.brpop", f"BRPOP on four slots beside one, when the last has a job, with {IDLE_WAITERS} idle clients in BRPOP; {WHERE}", four_beside_one),
        *(Row(f"across.{name}", f"{what}; {WHERE}", functools.partial(on_random_keys, **load)) for name, (what, load) in LOADS.items()),
    ]
    slow = Row("across.mset100.slow", f"MSET of 100 keys, each sync 2 ms slower; {WHERE}", functools.partial(on_random_keys, count=100, pipeline_of=mset))
    cold = [
        group([Row(f"across.cold.s{shards}", f"such transactions on random keys of {shards} shards: CPU of one shard", cold_keys)], shards=shards)
        for shards in (2, 6)
    ]
    kill = Row("across.kill", "the longest wait for a slot whose transaction's home loses its leader; proxy + 2 × 3 replicas", killed_home)
    slow_group = group([slow], shards=3, preload="slow_sync")
    return [group(rows, shards=3), slow_group, *cold, Group((OURS,), lambda bench, _: contextlib.nullcontext(), [kill], rounds_max=3)]


def group(rows, **options):
    kinds = {OURS: DurableCluster, BEFORE: DurableClusterBefore}
    return Group(tuple(kinds), lambda bench, name: replaying(bench, kinds[name], keys_by_shard, replicas=1, **options), rows)


def client_of(system, port=None):
    certs = system.bench.certs
    files = {"ssl_ca_certs": certs.ca, "ssl_certfile": certs.cert("client"), "ssl_keyfile": certs.key("client")}
    return redis.Redis("127.0.0.1", port or system.port, ssl=True, **files)


@functools.cache
def keys_by_shard(system):
    with client_of(system, system.ports_of_shards[0][0]) as client:
        client.response_callbacks.clear()
        ranges = client.execute_command("CLUSTER", "SLOTS")
    ports = {slot: leader[1] for first, last, leader, *_ in ranges for slot in range(first, last + 1)}
    names = [f"key:{number}" for number in range(KEYS_OF_A_SHARD * len(system.ports_of_shards))]
    return [[name for name in names if ports[key_slot(name)] in own] for own in system.ports_of_shards]


def pairs_of(system):
    """Keys of two shards; each shard comes first as often as any other."""
    shards = keys_by_shard(system)
    return [(row[i], row[i - 1]) for number, row in enumerate(zip(*shards)) for i in [number % len(shards)]]


def transaction(first, second):
    return [("MULTI",), ("SET", first, 1), ("SET", second, 1), ("EXEC",)]


def timed(replay, pipelines, clients=1):
    """A sample for each pipeline, not for each command."""
    pipelines = list(pipelines)
    sample = replay.measure(Traffic(pipelines), clients, 0.1 if replay.bench.quick else 1)
    return {**sample, "cpu_us": sample["cpu_us"] * len(pipelines[0]), "ops_per_s": sample["ops_per_s"] / len(pipelines[0])}


def latency_ratio(sample, base):
    return {"p50_ratio": sample["p50_ms"] / base["p50_ms"], "p50_ms": sample["p50_ms"]}


def multi_beside_set(bench, replay):
    pairs = pairs_of(replay.system)
    kinds = ([transaction(*pair) for pair in pairs], [[("SET", key, 1)] for key, _ in pairs])
    many, many_sets = (timed(replay, pipelines, bench.connections) for pipelines in kinds)
    ratios = latency_ratio(*(timed(replay, pipelines) for pipelines in kinds))
    return {**ratios, "cpu_ratio": many["cpu_us"] / many_sets["cpu_us"], "ops_per_s": many["ops_per_s"]}


def mget(keys):
    return [("MGET", *keys)]


def mset(keys):
    return [("MSET", *(word for key in keys for word in (key, 1)))]


LOADS = {
    "mget10": ("MGET of 10 keys", {"count": 10, "pipeline_of": mget}),
    "mget100": ("MGET of 100 keys", {"count": 100, "pipeline_of": mget}),
    "mset10": ("MSET of 10 keys", {"count": 10, "pipeline_of": mset}),
    "mset10.multi": ("MSET of 10 keys in MULTI", {"count": 10, "pipeline_of": lambda keys: [("MULTI",), *mset(keys), ("EXEC",)]}),
    "zipf": ("MSET and MGET of 10 keys, some hot", {"count": 20, "pipeline_of": lambda keys: mset(keys[:10]) + mget(keys[10:]), "is_skewed": True}),
}


def on_random_keys(bench, replay, count, pipeline_of, is_skewed=False):
    """Pipelines on `count` of a million keys. If `is_skewed`, their popularity follows Zipf's law."""
    rng = random.Random(1)

    def key():
        return f"any:{int(1_000_000 ** rng.random()) if is_skewed else rng.randrange(1_000_000)}"

    drawn = [[key() for _ in range(count)] for _ in range(100 if bench.quick else 20_000 // count * 10)]
    with client_of(replay.system) as client:
        for first in range(0, len(drawn), 50):
            client.mset({name: 1 for keys in drawn[first : first + 50] for name in keys})
    return timed(replay, map(pipeline_of, drawn), bench.connections)


def pipelined(_bench, replay):
    single = [transaction(*pair) for pair in pairs_of(replay.system)[:100]]
    return latency_ratio(timed(replay, [list(itertools.chain(*single))]), timed(replay, single))


def long_beside_short(bench, replay):
    samples = []
    for size in (1000 if bench.quick else LONG_LIST, 10):
        first, second = (f"{{{key}}}:{size}" for key in pairs_of(replay.system)[0])
        with client_of(replay.system) as client:
            for key in (first, second):
                while client.llen(key) < size:
                    client.rpush(key, *["item"] * min(size, 10_000))
        samples.append(timed(replay, [[("LMOVE", first, second, "LEFT", "RIGHT")], [("LMOVE", second, first, "LEFT", "RIGHT")]]))
    return latency_ratio(*samples)


def hot_slots(bench, replay):
    sample = timed(replay, [transaction(*pairs_of(replay.system)[0])], bench.connections)
    return {"commits": sample["commits"] / bench.connections, "ops_per_s": sample["ops_per_s"], "p99_ms": sample["p99_ms"]}


def four_beside_one(bench, replay):
    queues = [f"{{{key}}}:queue" for pair in pairs_of(replay.system)[:2] for key in pair]
    with contextlib.ExitStack() as stack:
        # They wait at the first three, so they take nothing.
        for _ in range(5 if bench.quick else IDLE_WAITERS):
            stack.enter_context(replay.system.connect()).sendall(wire.encode("BRPOP", *queues[:-1], 0))
        stack.enter_context(client_of(replay.system)).rpush(queues[-1], *["job"] * JOBS)
        return latency_ratio(*(timed(replay, [[("BRPOP", *keys, 1)]]) for keys in (queues, queues[-1:])))


def cold_keys(bench, replay):
    system = replay.system
    before = measure.cpu_ns(system.pids), measure.cpu_ns(system.front_pids)
    sample = timed(replay, (transaction(*pair) for pair in pairs_of(system)), bench.connections)
    share_of_shards = 1 - (measure.cpu_ns(system.front_pids) - before[1]) / (measure.cpu_ns(system.pids) - before[0])
    return {"cpu_us": sample["cpu_us"] * share_of_shards / len(system.ports_of_shards), "ops_per_s": sample["ops_per_s"]}


def killed_home(bench, _):
    """Eight clients keep two slots locked, and a ninth reads the one at the other shard."""
    with DurableCluster(bench, shards=2) as system:
        home, other = (keys[0] for keys in keys_by_shard(system))
        waits, errors, until = [], [], time.monotonic() + 3

        def repeat(step):
            with client_of(system) as client:
                while time.monotonic() < until and not errors:
                    began = time.monotonic()
                    try:
                        step(client)
                    except redis.RedisError as error:
                        errors.append(error)
                    waits.append((step is read, time.monotonic() - began))

        def read(client):
            client.get(other)

        steps = [lambda client: client.pipeline().incr(home).incr(other).execute()] * 8 + [read]
        threads = [threading.Thread(target=repeat, args=(step,)) for step in steps]
        for thread in threads:
            thread.start()
        time.sleep(0.5)
        system.kill(next(filter(system.leads_all, system.ports_of_shards[0])))
        for thread in threads:
            thread.join()
    if errors:
        raise Failed(f"a client got an error: {errors[0]}")
    return {"longest_ms": 1000 * max(wait for is_read, wait in waits if is_read), "longest_reply_ms": 1000 * max(wait for _, wait in waits)}

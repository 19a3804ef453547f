"""crowd.*: hundreds of clients whose transactions cross shards, workers on many queues, and what a bystander sees of them."""

import contextlib
import functools
import random
import signal
import threading
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

import measure
from processes import Failed
from program_driver import KINDS
from rows import BEFORE, OURS, Group, Row
from rows_across import client_of, keys_by_shard, pairs_of, timed, transaction
from rows_mixed import SLOW_SYNCS, beside_redis
from rows_programs import beside_whole
from surge import Crowd
from systems_cluster import REPLICATED

WHERE = "proxy + 3 × 3 replicas, each sync 2 ms slower"
CLIENTS = 300
BURST = 2000
PROGRAM_WORKERS = 32
QUEUE_WORKERS = 100
QUEUES = [f"queue:{number}" for number in range(50)]
SHAPES = {
    "enqueue": "SADD and LPUSH on two hot keys in MULTI",
    "read": "SINTER of a hot set and the client's own",
    "own": "300 SETs of the client's own keys in MULTI",
    "tally": "SET of the client's own key and INCR of a hot one in MULTI",
}


def groups():
    rows = [
        Row("crowd.lone.multi", f"one client's two SETs on two shards in MULTI; {WHERE}", lone_transaction, warm_up=open_links),
        Row("crowd.lone.plain", f"50 clients' SETs that meet no lock; {WHERE}", plain_commands, warm_up=plain_commands),
    ]
    for shape, what in SHAPES.items():
        rows.append(Row(f"crowd.rate.{shape}", f"{what}, by {CLIENTS} clients; {WHERE}", functools.partial(rate_beside_whole, shape=shape), open_links))
        for clients in (CLIENTS, BURST):
            about = f"{what}, once by each of {clients:,} clients, and the longest GET meanwhile; {WHERE}"
            rows.append(Row(f"crowd.burst.{shape}.c{clients}", about, functools.partial(burst, shape=shape, clients=clients), open_links))
    stall = Row("crowd.stall", f"the longest GET on a slot of transactions that also name a shard that stands still; {WHERE}", stalled_shard)
    workers = Row("crowd.workers", f"CPU time of a job for {QUEUE_WORKERS} workers in BRPOP on {len(QUEUES)} queues; {WHERE}", cost_of_a_job)
    return [group([*rows, *job_rows(3), stall]), group(job_rows(12), shards=12), group([workers], beside_redis(REPLICATED))]


def group(rows, systems=(OURS, BEFORE), shards=3):
    return Group(systems, lambda bench, name: REPLICATED[name](bench, **SLOW_SYNCS, shards=shards), rows, rounds_max=3)


def job_rows(shards):
    rows = []
    for name in ("celery", "rq"):
        producer, worker = KINDS[name].commands[:2]
        workers = [(*worker, f"workers={PROGRAM_WORKERS}")] if name == "celery" else [worker] * PROGRAM_WORKERS
        kind = replace(KINDS[name], commands=((*producer, f"threads={PROGRAM_WORKERS}"), *workers), in_flight_max=2 * PROGRAM_WORKERS)
        what = f"{kind.what}, {PROGRAM_WORKERS} workers, in database 0 and in a whole one; proxy + {shards} × 3 replicas, each sync 2 ms slower"
        rows.append(Row(f"crowd.jobs.{name}.s{shards}", what, functools.partial(beside_whole, program=name, kind=kind)))
    return rows


def crowd_at(system, pipelines, clients, port=None, **options):
    return Crowd(system.bench.tool("surge"), port or system.port, system.bench.certs, pipelines, clients, **options)


def hot_key(system, name, shard=0):
    """All of one shard are in one slot."""
    return f"{{{keys_by_shard(system)[shard][0]}}}:{name}"


def transactions(system, shape, count=BURST):
    draw = random.Random(0)
    for client in range(count):
        if shape == "read":
            yield [("SINTER", hot_key(system, "popular"), f"user:{client}")]
        elif shape == "enqueue":
            yield in_multi(("SADD", hot_key(system, "queues"), "default"), ("LPUSH", hot_key(system, "queue", shard=1), client))
        elif shape == "tally":
            yield in_multi(("SET", f"vote:{client}", 1), ("INCR", hot_key(system, "votes")))
        else:
            yield in_multi(*(("SET", f"{client}:{draw.getrandbits(32)}", 1) for _ in range(300)))


def in_multi(*commands):
    return [("MULTI",), *commands, ("EXEC",)]


def queue_workers(system):
    pushes = [[("LPUSH", queue, "job")] for queue in random.Random(0).choices(QUEUES, k=1000)]
    return crowd_at(system, pushes, clients=20, workers=(QUEUE_WORKERS, [[("BRPOP", *QUEUES, 0)]]))


def seconds_of(bench):
    return 0.5 if bench.quick else 3


def open_links(_bench, system):
    with crowd_at(system, (transaction(*pair) for pair in pairs_of(system)), 10) as crowd:
        crowd.peak(0.5, 10)


def lone_transaction(_bench, system):
    sample = timed(system.replay, (transaction(*pair) for pair in pairs_of(system)))
    return {name: sample[name] for name in ("p50_ms", "cpu_us", "commits")}


def plain_commands(bench, system):
    sample = timed(system.replay, ([("SET", key, 1)] for key, _ in pairs_of(system)), bench.connections)
    return {name: sample[name] for name in ("cpu_us", "p50_ms", "ops_per_s")}


def rate_beside_whole(bench, system, shape):
    pipelines = list(transactions(system, shape, 2 * CLIENTS))
    with crowd_at(system, pipelines, CLIENTS, database=1) as crowd:
        whole = crowd.peak(seconds_of(bench), CLIENTS)
    if crowd.errors:
        raise Failed(f"errors in a whole database: {dict(crowd.errors)}")
    with crowd_at(system, pipelines, CLIENTS) as crowd:
        spread = crowd.peak(seconds_of(bench), CLIENTS)
    return {"whole_ratio": spread / whole, "whole_requests_per_s": whole, **crowd.failures()}


@contextlib.contextmanager
def bystander(system):
    """Reads a key in the hot slot during the block. Yields a sample that is filled in afterwards."""
    key, sample, ended = hot_key(system, "bystander"), {"longest_ms": 0}, threading.Event()
    with client_of(system) as client:
        client.set(key, 1)

    def read(reader):
        while not ended.wait(0.01):
            sample["longest_ms"] = max(sample["longest_ms"], 1000 * (reader.phase(0, at_once=1)["seconds"] + reader.drain()["seconds"]))

    with crowd_at(system, [[("GET", key)]], 1) as reader, ThreadPoolExecutor() as pool:
        reading = pool.submit(read, reader)
        try:
            yield sample
        finally:
            ended.set()
        reading.result()
    sample["errors"] = reader.errors.total()


def burst(_bench, system, shape, clients):
    with crowd_at(system, transactions(system, shape, clients), clients) as crowd, bystander(system) as gets:
        seconds = crowd.phase(0, at_once=clients)["seconds"] + crowd.drain()["seconds"]
    return {**crowd.failures(), "errors": crowd.errors.total() + gets["errors"], "seconds": seconds, "longest_ms": gets["longest_ms"]}


def stalled_shard(bench, system):
    """The transactions must fail, so only the errors of the GETs count."""
    with crowd_at(system, transactions(system, "enqueue"), 10) as crowd, contextlib.ExitStack() as stopped, bystander(system) as gets:
        for port in system.ports_of_shards[1]:
            system.kill(port, signal.SIGSTOP)
            stopped.callback(system.kill, port, signal.SIGCONT)
        crowd.phase(3 if bench.quick else 12, at_once=10)
    system.wait_serving()
    return gets


def cost_of_a_job(bench, system):
    """Fewer jobs than workers are under way, so most workers wait."""
    with queue_workers(system) as crowd:
        crowd.peak(0, QUEUE_WORKERS)
        before = crowd.succeeded
        with measure.usage_of(system) as usage:
            rate = crowd.peak(seconds_of(bench), 20)
    if crowd.errors:
        raise Failed(f"clients got errors: {dict(crowd.errors)}")
    return {"cpu_us": usage.cpu_ns / 1000 / (crowd.succeeded - before), "ops_per_s": rate}

"""programs.*: real programs at their peak, through a proxy and at Redis. They run on the load generator's core, and are often
the slower side themselves."""

import contextlib
import functools
import time

import measure
from processes import Failed
from program_driver import KINDS, PEAK, Program
from rows import OURS, Group, Row
from rows_mixed import CACHED, DURABLE, SLOW_SYNCS, beside_redis
from systems_cluster import CACHES, REPLICATED, DurableCluster

SECONDS = 2


def groups():
    storages = (
        ("durable", DURABLE, REPLICATED, SLOW_SYNCS),
        ("slow_writes", "proxy + 3 replicas, each write to the disk 2 ms slower", REPLICATED, {"preload": "slow_write"}),
        ("cache", CACHED, CACHES, {}),
    )
    beside = [
        Group(beside_redis(kinds), functools.partial(open_running, kinds=kinds, program=name, **options), [row], rounds_max=3)
        for storage, where, kinds, options in storages
        for name, kind in KINDS.items()
        for row in [Row(f"programs.{storage}.{name}", f"{kind.what}, {kind.in_flight_max} at a time, {where}", at_peak)]
    ]
    where = "in database 0 and in a whole one; proxy + 3 durable shards of one replica"
    spread = [
        Row(f"programs.spread.{name}", f"{kind.what}, {where}", functools.partial(beside_whole, program=name))
        for name, kind in KINDS.items()
        if name != "bullmq"  # its scripts make up the names of keys
    ]
    what = f"{KINDS['bullmq'].what}, in database 0 and in a whole one; proxy + 1 durable shard of one replica"
    together = [Row("programs.one_shard.bullmq", what, functools.partial(beside_whole, program="bullmq"))]
    return [
        *beside,
        Group((OURS,), lambda bench, _: DurableCluster(bench, shards=3, replicas=1), spread, rounds_max=3),
        Group((OURS,), lambda bench, _: DurableCluster(bench, shards=1, replicas=1), together, rounds_max=3),
    ]


@contextlib.contextmanager
def open_running(bench, name, kinds, program, **options):
    with kinds[name](bench, **options) as system, Program(program, system.port, bench.certs, system.folder / f"{program}.log") as running:
        running.warm_up()
        yield system, running


def beside_whole(bench, system, program, kind=None):
    samples = []
    for database in (0, 1):
        with Program(program, system.port, bench.certs, system.folder / f"{program}.log", database, kind=kind) as running:
            running.warm_up()
            samples.append(at_peak(bench, (system, running)))
    spread, whole = (sample["requests_per_s"] for sample in samples)
    return {**samples[0], "whole_requests_per_s": whole, "whole_ratio": spread / whole, "whole_cpu_us": samples[1]["cpu_us"]}


def at_peak(bench, target):
    system, program = target
    errors = program.take_tally().errors
    syncs = system.commits()
    with measure.usage_of(system) as usage:
        program.rate = PEAK
        time.sleep(0.2 if bench.quick else SECONDS)
        program.stop_sending()
        tally = program.take_tally()
    if errors or tally.errors:
        raise Failed(f"{program.name} got an error: {(errors or tally.errors)[0]}")
    cpu_us = usage.cpu_ns / 1000 / len(tally.waits)
    sample = {"requests_per_s": tally.rate(), "cpu_us": cpu_us, "p50_ms": tally.wait_ms(0.5), "p99_ms": tally.wait_ms(0.99)}
    if syncs:
        sample["syncs_per_s"] = max(after - before for before, after in zip(syncs, system.commits())) / tally.seconds
    return sample

"""A whole cluster, proxy included, beside a Redis or Valkey that has no proxy: CPU time, and the latency of durable writes."""

import functools
from dataclasses import replace

from processes import Failed
from rows import BEFORE, OURS, Group, Row
from rows_speed import DEPTHS, Load, open_filled, row_of, run_ours, warm_up
from systems_cluster import CACHES, REPLICATED

COMMANDS = ("set", "get")
VALUE_BYTES = 64
WRITE = Load("set", 1, VALUE_BYTES)
LONE = replace(WRITE, connections=1, divisor=25)
CACHED = "proxy + 3 caches; the others: one server"
PACED_SECONDS = 2


def groups():
    return [synced_group(), replicated_group(3), replicated_group(1), *cache_groups(), *slow_groups()]


def group(kinds, load, rows, **options):
    return Group(tuple(kinds), functools.partial(open_filled, kinds=kinds, size=load.size, load=load, **options), rows)


def cache_groups():
    small = [Load(command, depth, VALUE_BYTES) for depth in DEPTHS for command in COMMANDS]
    medium = [Load(command, 16, 1024, divisor=2) for command in COMMANDS]
    large = [Load(command, 1, 100 * 1024, divisor=5) for command in COMMANDS]
    made = [group(CACHES, loads[0], [cache_row(load) for load in loads]) for loads in (small, medium, large)]
    # With servers of their own: load.cpp checks the values that it reads, and redis-benchmark writes others.
    return [*made, group(CACHES, WRITE, [paced_row("cluster", CACHED, load) for load in small if load.depth == 1])]


def cache_row(load):
    what = f"{load.command.upper()}, depth {load.depth}, values of {load.size} bytes, {CACHED}"
    return row_of(f"cluster.{load.command}.d{load.depth}.v{load.size}", what, load)


def durable_rows(mode, shards, where):
    loads = [Load(command, depth, VALUE_BYTES) for command in COMMANDS for depth in (1, 16)]
    rows = [row_of(f"{mode}.{load.command}.d{load.depth}.s{shards}", f"{load.command.upper()}, depth {load.depth}, {where}", load) for load in loads]
    return [*rows, row_of(f"{mode}.lone.s{shards}", f"SET by one client, {where}", LONE)]


def synced_group():
    """What cluster/up starts by default."""
    where = "proxy + 3 durable shards of one replica; the others: appendfsync always"
    rows = [*durable_rows("synced", 3, where), row_of("synced.lone_get.s3", f"GET by one client, {where}", replace(LONE, command="get"))]
    return group(REPLICATED, WRITE, rows, shards=3, replicas=1)


def replicated_group(shards):
    where = f"proxy + {shards} × 3 replicas; the others: appendfsync always, two replicas"
    paced = [paced_row("replicated", where, WRITE)] if shards == 1 else []
    return group(REPLICATED, WRITE, [*durable_rows("replicated", shards, where), *waiting_rows(shards, where), *paced], shards=shards)


def waiting_rows(shards, where):
    """The others make the nearest promise to Ringhold's, whose clients need no WAITAOF for it."""
    return [
        row_of(f"replicated.waitaof.d{depth}.s{shards}", f"SET, depth {depth}, {where}, WAITAOF 1 1", replace(WRITE, depth=depth, waits=True))
        for depth in (1, 16)
    ]


def slow_groups():
    load = replace(WRITE, ours=True, divisor=10)
    steps = (functools.partial(queueing, load=load), functools.partial(warm_up, load=load))
    what = "SET by 50 clients and by one, proxy + 3 replicas"
    # The others do not wait for their replicas, so a delay would not show.
    ours = {name: REPLICATED[name] for name in (OURS, BEFORE)}
    return [
        group(REPLICATED, load, [Row("slow.sync", f"{what}, each sync 2 ms slower", *steps)], preload="slow_sync"),
        group(ours, load, [Row("slow.network", f"{what}, 1 ms each way between the replicas", *steps)], preload="via_relay"),
    ]


def queueing(bench, system, load):
    """How much longer a write takes when other clients write too."""
    requests = load.requests(bench)
    alone = run_ours(bench, system, replace(load, connections=1), requests // 40)["p50_ms"]
    seen = run_ours(bench, system, load, requests)
    return {"p50_growth": seen["p50_ms"] / alone, "lone_p50_ms": alone, **seen}


def paced_row(mode, where, load):
    paced = Paced(load)
    return Row(f"paced.{mode}.{load.command}", f"{load.command.upper()} at half of Ringhold's peak, {where}", paced.measure, paced.warm_up)


class Paced:
    """Latency at one rate for all systems and rounds, counted from when a request was due."""

    def __init__(self, load):
        self.load = load
        self.rate = None

    def warm_up(self, bench, system):
        requests = self.load.requests(bench)
        run_ours(bench, system, self.load, requests // 10)
        if system.name == OURS:
            self.rate = run_ours(bench, system, self.load, requests)["ops_per_s"] / 2

    def measure(self, bench, system):
        if self.rate is None:
            raise Failed("Ringhold's peak could not be measured")
        seconds = 0.2 if bench.quick else PACED_SECONDS
        seen = run_ours(bench, system, self.load, round(self.rate * seconds), self.rate)
        return {"paced_p99_ms": seen.pop("p99_ms"), **seen}

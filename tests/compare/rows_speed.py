"""CPU per operation, throughput and latency: SET and GET at several depths and value sizes, direct and proxied.

CPU is that of all processes of a system. redis-benchmark and load.cpp connect anew for each run, so the CPU time of a run of one batch per
connection is subtracted. redis-benchmark also counts its handshakes in throughput and latency. The manual quotes both, so its rows are loaded
by replay.cpp, which stays connected.
"""

import contextlib
import functools
import json
import random
from dataclasses import dataclass

import client_tls
import measure
import wire
from processes import Failed, run_load
from replay import Traffic
from rows import BEFORE, Group, Row
from systems import DIRECT, PROXIED, Floor, RingholdCluster, RingholdOnTwoCores

DEPTHS = (1, 16, 64)
SIZES = (16, 64, 512, 4096)
LARGE_BYTES = 4096
HUGE_BYTES = 16 * 1024  # more than fits into a TLS record
MGET_KEYS = 100
REPLAY_SECONDS = 1.5
LONE_SECONDS = 0.5  # for one client, of whom the manual quotes only the median latency
WARM_UP_SECONDS = 0.3
# The cheapest is subtracted. A disturbance only adds CPU time, and with --quick it can add as much as all requests take.
BASELINE_RUNS = 3


@dataclass(frozen=True)
class Load:
    command: str  # set, get, mget or mix; with `sent`, only a name
    depth: int
    size: int
    ours: bool = False  # load.cpp rather than redis-benchmark
    connections: int = 0  # 0: the bench's
    many_keys: bool = False
    times: int = 1  # as long as others
    divisor: int = 1  # of the number of requests, where each takes long
    sent: tuple = ()  # what tells redis-benchmark the commands
    commands: int = 1  # that it sends for each of its requests
    waits: bool = False  # until a replica has synced each batch

    def is_replayed(self, bench):
        return self.waits or bench.replays

    def clients(self, bench):
        wanted = self.connections or bench.connections
        return min(wanted, bench.connections) if bench.quick else wanted

    def requests(self, bench):
        count = bench.counts.requests[self.depth] * (1 if bench.quick else self.times) // self.divisor
        return count // 2 if self.size >= LARGE_BYTES or self.command == "mget" else count

    def keys(self, bench):
        if self.size >= HUGE_BYTES:
            return bench.counts.keys // 100
        return bench.counts.many_keys if self.many_keys else bench.counts.keys

    def words(self):
        """As redis-benchmark wants them."""
        return ("MGET", *["key:__rand_int__"] * MGET_KEYS) if self.command == "mget" else self.sent or ("-t", self.command)


def groups():
    made = [group("direct", size, direct_systems(size), DIRECT) for size in SIZES]
    made.append(group("memcached", 64, ("ringhold", "valkey", "memcached"), DIRECT, ours=True))
    made += [group("proxied", size, tuple(PROXIED), PROXIED) for size in SIZES]
    made.append(group("many", 64, ("ringhold", BEFORE, "valkey", "redis"), DIRECT))
    cores = {kind.name: kind for kind in (RingholdCluster, RingholdOnTwoCores)}
    made.append(group("cores", 64, tuple(cores), cores))
    return made


def direct_systems(size):
    # Whether the version of OpenSSL matters, one size tells.
    ours = ("ringhold", "ringhold-their-openssl") if size == 64 else ("ringhold",)
    return ("floor", *ours, BEFORE, "valkey", "redis")


def group(mode, size, names, kinds, ours=False):
    rows = []
    for depth in DEPTHS:
        for command in ("set", "get", "mget") if depth == 1 and mode == "direct" else ("set", "get"):
            load = Load(command, depth, size, ours, many_keys=mode == "many")
            name = f"MGET of {MGET_KEYS} keys" if command == "mget" else command.upper()
            what = f"{name}, depth {depth}, values of {size} bytes, " + ("our own load generator" if ours else mode)
            rows.append(row_of(f"{mode}.{command}.d{depth}.v{size}", what, load))
    return Group(names, functools.partial(open_filled, kinds=kinds, size=size, load=load), rows)


def row_of(name, what, load):
    return Row(name, what, functools.partial(measure_load, load=load), functools.partial(warm_up, load=load))


@contextlib.contextmanager
def open_filled(bench, name, kinds, size, load, **options):
    with kinds[name](bench, **options) as system:
        if not isinstance(system, Floor):
            value = b"x" * size
            with system.filled(("SET", b"key:%012d" % number, value) for number in range(load.keys(bench))):
                pass
        yield system


def warm_up(bench, system, load):
    if load.is_replayed(bench):
        run_replay(bench, system, load, WARM_UP_SECONDS)
        return
    if isinstance(system, Floor):
        key = b"key:%012d" % 0
        if load.command == "set":
            system.expect(wire.encode("SET", key, b"x" * load.size), "ok")
        elif load.command == "get":
            system.expect(wire.encode("GET", key), load.size)
        else:
            raise Failed("the floor knows replies of one value")
    if benchmark_may_hang(bench, load):
        bench.library.say(f"SKIP redis-benchmark {bench.redis_benchmark.version} for {system.name}: {load.size} bytes need 8.8; using load.cpp")
    run(bench, system, load, max(load.requests(bench) // 10, bench.connections * load.depth))


def benchmark_may_hang(bench, load):
    """The redis-benchmark of Redis 7.0 hangs on huge values over TLS; that of 8.8 does not. With `sent`, the values stay in the server."""
    return not load.sent and load.size >= HUGE_BYTES and [int(part) for part in bench.redis_benchmark.version.split(".")[:2]] < [8, 8]


def measure_load(bench, system, load):
    if load.is_replayed(bench):
        return run_replay(bench, system, load, LONE_SECONDS if load.connections == 1 else REPLAY_SECONDS)
    few = load.clients(bench) * load.depth
    many = max(load.requests(bench), 2 * few)
    short_cpu, short_front = min(run(bench, system, load, few)[:2] for _ in range(BASELINE_RUNS))
    cpu, front, seen = run(bench, system, load, many)
    operations = (many - few) * load.commands
    sample = {"cpu_us": (cpu - short_cpu) / operations / 1000}
    if system.front_pids:
        sample["front_cpu_us"] = (front - short_front) / operations / 1000
    return {**sample, **seen}


def run(bench, system, load, requests):
    """One run of the load generator: (CPU of all, CPU of the front, what the generator saw)."""
    with measure.usage_of(system) as usage:
        seen = (run_ours if load.ours or benchmark_may_hang(bench, load) else run_redis_benchmark)(bench, system, load, requests)
    return usage.cpu_ns, usage.front_cpu_ns, seen


def run_replay(bench, system, load, seconds):
    traffic = traffic_of(load.command, load.depth, load.size, load.keys(bench))
    return system.replay.measure(traffic, load.clients(bench), 0.1 if bench.quick else seconds, waits=load.waits and system.needs_waitaof)


@functools.cache
def traffic_of(command, depth, size, key_count):
    """A GET or a SET of each key, in random order."""
    rest = {"get": (), "set": (b"x" * size,)}[command]
    commands = [(command.upper(), b"key:%012d" % number, *rest) for number in random.Random(0).sample(range(key_count), key_count)]
    return Traffic(commands[start : start + depth] for start in range(0, key_count - depth + 1, depth))


def run_redis_benchmark(bench, system, load, requests):
    certs = bench.certs
    tls = ("--tls", "--cacert", certs.ca, "--cert", certs.cert("client"), "--key", certs.key("client"))
    where = ("-h", "127.0.0.1", "-p", system.port, "-c", load.clients(bench), "-n", requests, "-P", load.depth)
    what = ("-d", load.size, "-r", load.keys(bench), "--csv", "--precision", 3)
    said = run_load((*bench.redis_benchmark.command, *where, *what, *tls, *load.words()), bench.load_core, client_tls.environment())
    problem = next((line for line in said.splitlines() if line.startswith("Error")), None)
    # It does not escape the quotes of the command in the first field.
    rows = [row for row in (line.strip('"').rsplit('","', 7) for line in said.splitlines()) if len(row) == 8 and row[0] != "test"]
    if problem or not rows:
        raise Failed(f"redis-benchmark says: {problem or said.strip()[-200:]}")
    return {"ops_per_s": float(rows[-1][1]), "p50_ms": float(rows[-1][4]), "p99_ms": float(rows[-1][6])}


def run_ours(bench, system, load, requests, rate=0):
    """`rate`: requests per second; 0: as fast as they are answered."""
    protocol = "memcached" if system.name == "memcached" else "resp"
    certs = bench.certs
    numbers = (system.port, load.clients(bench), load.depth, requests, load.keys(bench), load.size)
    files = (certs.cert("client"), certs.key("client"), certs.ca)
    seen = json.loads(run_load((bench.tool("load"), protocol, load.command, *numbers, *files, rate), bench.load_core, client_tls.environment()))
    return {"ops_per_s": seen["rps"], "p50_ms": seen["p50_ms"], "p99_ms": seen["p99_ms"]}

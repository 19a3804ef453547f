"""A fourth shard comes and goes, with its share of the keys: while nobody asks for any, and under load.

Beside Valkey Cluster, whose atomic slot migration is told which slots to move: as many, from each of the three. Ringhold's figures
include noticing that servers.json was saved, and working out what moves.
"""

import concurrent.futures
import contextlib
import json
import time

import client_tls
import measure
import wire
from harness import workspace
from harness.cluster import key_slot
from harness.wait import eventually
from processes import Failed, run_load
from rows import Group, Row
from rows_memory import key
from systems import Redis, Ringhold

SLOTS = 16384
LIMIT_SECONDS = 60
VALUE = b"x" * 100
CONNECT_SECONDS = 0.5
PEAK_SECONDS = 4
CONTROL_SECONDS = 10
REQUESTS_MAX = 10_000_000  # of one load generator; it is stopped long before


def groups():
    return [
        Group(("ringhold", "valkey"), opened({"ringhold": Caches, "valkey": ValkeyCluster}), rows("caches")),
        Group(("ringhold",), opened({"ringhold": Durable}), rows("durable")),
        Group(("ringhold",), opened({"ringhold": Replicated}), rows("replicated")),
        Group(("ringhold",), opened({"ringhold": Loaded}), rows_under_load()),
    ]


def rows_under_load():
    what = "3 to 4 shards of three replicas, 1,000,000 keys; clients of two proxies, 20% writes"
    return [
        Row("resize.loaded.half", f"{what}, at half of what the cluster can take", under_half_load),
        Row("resize.loaded.full", f"{what}, as fast as they are answered", under_full_load),
    ]


def rows(kind):
    what = f"1,000,000 keys (--quick: 20,000) with values of 100 bytes, {kind}"
    return [
        Row(f"resize.{kind}.grow", f"3 to 4 shards: {what}", lambda bench, cluster: timed(cluster, cluster.grow, cluster.shrink)),
        Row(f"resize.{kind}.shrink", f"4 to 3 shards: {what}", lambda bench, cluster: timed(cluster, cluster.shrink, before=cluster.grow)),
    ]


def opened(kinds):
    @contextlib.contextmanager
    def open_filled(bench, name):
        with kinds[name](bench) as cluster:
            cluster.fill(bench.counts.memory_keys)
            yield cluster

    return open_filled


def timed(cluster, action, after=None, before=None):
    if before:
        before()
    cpu = measure.cpu_ns(cluster.pids)
    started = time.monotonic()
    action()
    seconds = time.monotonic() - started
    used = (measure.cpu_ns(cluster.pids) - cpu) / 1e9
    if cluster.count() != cluster.filled_with:
        raise Failed(f"{cluster.count()} of {cluster.filled_with} keys are left")
    if after:
        after()
    return {"seconds": seconds, "cpu_s": used}


def under_half_load(bench, cluster):
    rate = throughput(cluster.load_during(lambda: time.sleep(PEAK_SECONDS))) / 2
    quiet = cluster.load_during(lambda: time.sleep(CONTROL_SECONDS), rate)
    seconds, seen = cluster.grow_under(rate)
    return {
        "p99_ms": worst(seen, "p99_ms"),
        "quiet_p99_ms": worst(quiet, "p99_ms"),
        "longest_ms": worst(seen, "longest_ms"),
        "longest_reply_ms": worst(seen, "longest_reply_ms"),
        "quiet_longest_reply_ms": worst(quiet, "longest_reply_ms"),
        "seconds": seconds,
        "ops_per_s": throughput(seen),
    }


def under_full_load(bench, cluster):
    before = throughput(cluster.load_during(lambda: time.sleep(PEAK_SECONDS)))
    seconds, seen = cluster.grow_under(0)
    return {"share_left": 100 * throughput(seen) / before, "seconds": seconds}


def throughput(seen):
    return sum(one["rps"] for one in seen)


def worst(seen, figure):
    return max(one[figure] for one in seen)


class Caches(Ringhold):
    """Shards a, b and c behind a proxy, and d, which is not listed yet."""

    replicas = 1
    poll_seconds = 0.01

    def start(self):
        self.entries = []
        for shard in "abcd":
            ports = [workspace.free_port() for _ in range(self.replicas)]
            for port in ports:
                flags = ("--name", shard, "--log-level", "warn", *self.flags(port))
                self.launch(f"{shard}-{port}", self.dataserver(port, *flags), port)
            self.entries.append({"name": shard, "replicas": [f"127.0.0.1:{port}" for port in ports]})
        self.file = self.folder / "servers.json"
        self.save(3)
        command = (self.program("ringhold-proxy"), "--addr", f"127.0.0.1:{self.port}", *self.bench.certs.server_flags())
        self.launch("proxy", (*command, "--servers", self.file, "--threads", 1, "--log-level", "warn"), self.port)
        # One connection for all questions: a handshake for each would take most of the proxy's time.
        self.watcher = self.connect()
        eventually(lambda: self.slots() == [5461, 5461, 5462], "three shards serve", LIMIT_SECONDS, 0.05)
        eventually(lambda: self.count() == 0, "all of them answer", LIMIT_SECONDS, 0.05)

    def flags(self, port):
        return ()

    def save(self, shards):
        aside = self.file.with_name("aside")
        aside.write_text(json.dumps({"servers": self.entries[:shards]}))
        aside.replace(self.file)

    def status(self):
        self.watcher.sendall(wire.encode("CLUSTER", "STATUS"))
        reply = b""
        while not reply.endswith(b"}\r\n"):
            reply += self.watcher.recv(65536)
            if reply[:1] == b"-":
                return {"shards": []}
        return json.loads(reply[reply.index(b"{") :])

    def slots(self):
        """By the topology, in which slots belong to whoever serves them."""
        return sorted(shard["slots"] for shard in self.status()["shards"])

    def count(self):
        with self.connect() as connection:
            reply = wire.ask(connection, wire.encode("DBSIZE"))
            return int(reply[1:]) if reply[:1] == b":" else -1

    def fill(self, keys):
        self.filled_with = keys
        with self.filled((b"SET", key(number), VALUE) for number in range(keys)):
            pass

    def grow(self):
        self.save(4)
        eventually(lambda: self.slots() == [4096] * 4, "four shards share the slots", LIMIT_SECONDS, self.poll_seconds)

    def shrink(self):
        self.save(3)
        eventually(lambda: self.slots() == [5461, 5461, 5462], "three shards share the slots", LIMIT_SECONDS, self.poll_seconds)


class Durable(Caches):
    def flags(self, port):
        return ("--data-dir", self.folder / f"data-{port}")


class Replicated(Durable):
    replicas = 3


class Loaded(Replicated):
    """With a second proxy; all processes share both cores with their clients."""

    poll_seconds = 0.2
    # Its processes connect to the new shard while clients are measured: with the agreed group, whatever this machine prefers.
    environment = client_tls.environment()

    def start(self):
        super().start()
        self.second = workspace.free_port()
        command = (self.program("ringhold-proxy"), "--addr", f"127.0.0.1:{self.second}", *self.bench.certs.server_flags())
        self.launch("second", (*command, "--servers", self.file, "--threads", 1, "--log-level", "warn"), self.second)
        self.use_both_cores()

    def load_during(self, action, rate=0):
        """What a load generator at each proxy has seen while `action` ran. `rate`: operations per second of both; 0: no limit."""
        certs = self.bench.certs
        files = (certs.cert("client"), certs.key("client"), certs.ca)
        stop = self.folder / "stop"
        stop.unlink(missing_ok=True)
        program = self.bench.tool("load")

        def one(port):
            numbers = (port, self.bench.connections, 1, REQUESTS_MAX, self.filled_with, len(VALUE))
            return json.loads(run_load((program, "resp", "mix", *numbers, *files, rate / 2, stop), self.bench.load_core, self.environment))

        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            seen = pool.map(one, (self.port, self.second))
            try:
                time.sleep(CONNECT_SECONDS)
                action()
            finally:
                stop.touch()
            return list(seen)

    def grow_under(self, rate):
        """(the seconds that it took, what the clients saw meanwhile). Afterwards there are three shards again."""
        took = []

        def grow():
            started = time.monotonic()
            self.grow()
            took.append(time.monotonic() - started)

        seen = self.load_during(grow, rate)
        self.shrink()
        return took[0], seen


class ValkeyCluster(Redis):
    """Four primaries; the last one has no slots yet."""

    name = "valkey"
    programs = ("valkey",)

    def start(self):
        self.ports = [self.port, *(workspace.free_port() for _ in range(3))]
        for port in self.ports:
            folder = self.folder / f"node-{port}"
            folder.mkdir()
            # Else the fourth follows another one as soon as it has no slots.
            alone = ("--cluster-allow-replica-migration", "no")
            cluster = ("--cluster-enabled", "yes", "--tls-cluster", "yes", "--tls-replication", "yes", *alone)
            self.launch(f"valkey-{port}", (*self.server("valkey", folder), *self.tls(port), *cluster), port)
        self.ids = [self.ask(port, "CLUSTER", "MYID").split(b"\r\n")[1].decode() for port in self.ports]
        bounds = [0, 5461, 10923, SLOTS]
        self.ranges = list(zip(bounds, (bound - 1 for bound in bounds[1:])))
        # Of each, the last quarter goes to the fourth.
        self.moving = [(last - (last - first + 1) // 4 + 1, last) for first, last in self.ranges]
        for number, port in enumerate(self.ports):
            self.ask(port, "CLUSTER", "SET-CONFIG-EPOCH", number + 1)
        for port, bounds in zip(self.ports, self.ranges):
            self.ask(port, "CLUSTER", "ADDSLOTSRANGE", *bounds)
            self.ask(self.ports[3], "CLUSTER", "MEET", "127.0.0.1", port)
        eventually(lambda: all(self.serves(port) for port in self.ports), "the cluster serves", LIMIT_SECONDS, 0.1)

    def ask(self, port, *words):
        with wire.connect(port, self.bench.context()) as connection:
            reply = wire.ask(connection, wire.encode(*words))
        if reply[:1] == b"-":
            raise Failed(f"{' '.join(map(str, words))}: {reply.decode(errors='replace').strip()}")
        return reply

    def serves(self, port):
        said = self.ask(port, "CLUSTER", "INFO")
        return b"cluster_state:ok" in said and b"cluster_known_nodes:4" in said

    def count(self):
        return sum(int(self.ask(port, "DBSIZE")[1:]) for port in self.ports)

    def fill(self, keys):
        self.filled_with = keys
        of_node = [[] for _ in self.ranges]
        for number in range(keys):
            slot = key_slot(key(number))
            of_node[next(node for node, (_, last) in enumerate(self.ranges) if slot <= last)].append(number)
        for port, numbers in zip(self.ports, of_node):
            with wire.connect(port, self.bench.context()) as connection:
                wire.fill(connection, (wire.encode(b"SET", key(number), VALUE) for number in numbers))

    def owned(self, port):
        """How many slots that node serves by its own account."""
        line = next(line for line in self.ask(port, "CLUSTER", "NODES").split(b"\n") if b"myself" in line)
        bounds = [part.split(b"-") for part in line.split()[8:] if not part.startswith(b"[")]
        return sum(int(bound[-1]) - int(bound[0]) + 1 for bound in bounds)

    def wait_owned(self, *expected):
        """Until each node serves so many slots."""

        def have_moved():
            return [self.owned(port) for port in self.ports] == list(expected)

        try:
            eventually(have_moved, "the slots have moved", LIMIT_SECONDS, 0.01)
        except AssertionError as late:
            said = self.ask(self.ports[0], "CLUSTER", "GETSLOTMIGRATIONS").decode(errors="replace")
            raise Failed(f"{late}; {[self.owned(port) for port in self.ports]}; {' '.join(said.split())}") from None

    def grow(self):
        for port, (first, last) in zip(self.ports, self.moving):
            self.ask(port, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", first, last, "NODE", self.ids[3])
        sizes = [last - first + 1 for first, last in self.moving]
        self.wait_owned(*(last - first + 1 - size for (first, last), size in zip(self.ranges, sizes)), sum(sizes))

    def shrink(self):
        jobs = []
        for node, bounds in enumerate(self.moving):
            jobs += ["SLOTSRANGE", *bounds, "NODE", self.ids[node]]
        self.ask(self.ports[3], "CLUSTER", "MIGRATESLOTS", *jobs)
        self.wait_owned(*(last - first + 1 for first, last in self.ranges), 0)

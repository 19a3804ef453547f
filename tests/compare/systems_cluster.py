"""Whole clusters behind a proxy, and the replicated Redis that durable ones are compared with."""

import json
import signal
import statistics
import sys

import wire
from bench import HERE
from harness import workspace
from harness.wait import eventually
from processes import Process
from systems import Before, Redis, RingholdCluster, Valkey

REPLICAS = 3
LIMIT_SECONDS = 30
REPLICATION = ("--tls-replication", "yes", "--repl-diskless-sync-delay", 0)
SNAPSHOT_LOG_MB = 256  # kSnapshotLogBytes of common/base/limits.h


def replicas_of(system):
    return system.options.get("replicas", REPLICAS)


class Caches(RingholdCluster):
    """A proxy and `shards` caches."""

    @property
    def shards(self):
        return [f"s{index}" for index in range(self.options.get("shards", 3))]


class CachesBefore(Before, Caches):
    pass


class DurableCluster(RingholdCluster):
    """A proxy and `shards` shards of `replicas` replicas. `preload` names a library of this folder for the data servers."""

    relay = None

    def start(self):
        shards = {f"s{index}": [workspace.free_port() for _ in range(replicas_of(self))] for index in range(self.options.get("shards", 1))}
        preload = self.options.get("preload")
        if preload == "via_relay":
            # It stands for the network, so it is not among the processes whose CPU time counts.
            command = (sys.executable, HERE / "relay.py", *(port for ports in shards.values() for port in ports))
            self.relay = Process("relay", command, self.bench.load_core, self.folder)
        for name, ports in shards.items():
            for port in ports:
                own = ("--name", name, "--data-dir", self.folder / f"data-{port}", "--log-level", "warn")
                self.launch(f"{name}-{port}", self.dataserver(port, *own), port, preload)
        entries = [{"name": name, "replicas": [f"127.0.0.1:{port}" for port in ports]} for name, ports in shards.items()]
        servers = self.folder / "servers.json"
        servers.write_text(json.dumps({"servers": entries}))
        self.start_proxy(servers)
        self.ports_of_shards = list(shards.values())
        for name, ports in shards.items():
            eventually(lambda: any(map(self.leads_all, ports)), f"shard {name} has a leader and all followers", LIMIT_SECONDS, 0.1)

    def commits(self):
        """The mean of a shard's replicas, so that it does not matter which of them leads."""
        syncs = "ringhold_replica_log_syncs_total"
        return [statistics.mean(wire.metric(self.kept_connection(port), syncs) for port in ports) for ports in self.ports_of_shards]

    def terms(self):
        """The sum of the shards' terms, which each election raises."""
        return sum(max(wire.metric(self.kept_connection(port), "ringhold_replica_term") for port in ports) for ports in self.ports_of_shards)

    def kill(self, port, how=signal.SIGKILL):
        next(one for one in self.processes if one.name.endswith(f"-{port}")).process.send_signal(how)

    def leads_all(self, port):
        with wire.connect(port, self.bench.context()) as connection:
            info = wire.info(connection)
        return info["role"] == "master" and int(info["connected_slaves"]) == replicas_of(self) - 1

    def stop(self):
        super().stop()
        if self.relay:
            self.relay.end()


class DurableClusterBefore(Before, DurableCluster):
    pass


def start_with_proxy(system, *flags):
    """Starts one data server that also runs the proxy, and returns the data server's own port."""
    port, servers = workspace.free_port(), system.folder / "servers.json"
    servers.write_text(json.dumps({"servers": [{"name": "a", "replicas": [f"127.0.0.1:{port}"]}]}))
    own = ("--name", "a", *flags, "--log-level", "warn", "--proxy", f"127.0.0.1:{system.port}", "--servers", servers)
    system.launch("single", system.dataserver(port, *own), system.port, system.options.get("preload"))
    system.wait_serving()
    return port


class Single(DurableCluster):
    """One durable shard and its proxy in one process, as `cluster/up --single` starts them."""

    def start(self):
        self.ports_of_shards = [[start_with_proxy(self, "--data-dir", self.folder / "data")]]


class SingleBefore(Before, Single):
    pass


class SingleCache(Caches):
    """One cache and its proxy in one process."""

    def start(self):
        start_with_proxy(self)


class SingleCacheBefore(Before, SingleCache):
    pass


def synced_log(shards):
    """The flags of a Redis that syncs each write. Between two compactions, it may write as much log as so many of Ringhold's shards
    together. Its default is 64 MB."""
    return ("--appendonly", "yes", "--appendfsync", "always", "--auto-aof-rewrite-min-size", f"{SNAPSHOT_LOG_MB * shards}mb")


class ReplicatedRedis(Redis):
    """One primary, whatever `shards` says, and `replicas` - 1 replicas that it does not wait for. All sync each write."""

    needs_waitaof = True

    def start(self):
        durable = (*synced_log(self.options.get("shards", 1)), *REPLICATION)
        replicas = [workspace.free_port() for _ in range(replicas_of(self) - 1)]
        self.ports_of_shards = [[self.port, *replicas]]
        for port in (self.port, *replicas):
            folder = self.folder / f"data-{port}"
            folder.mkdir()
            role = ("--replicaof", "127.0.0.1", self.port) if port in replicas else ()
            command = (*self.server(self.name, folder), *self.tls(port), *durable, *role)
            self.launch(f"{self.name}-{port}", command, port, self.options.get("preload"))
        eventually(lambda: all(map(self.follows, replicas)), "all replicas follow and write their logs", LIMIT_SECONDS, 0.1)

    def follows(self, port):
        with wire.connect(port, self.bench.context()) as connection:
            info = wire.info(connection)
        return (info["master_link_status"], info["aof_enabled"], info["aof_rewrite_in_progress"]) == ("up", "1", "0")


class ReplicatedValkey(ReplicatedRedis, Valkey):
    pass


CACHES = {kind.name: kind for kind in (Caches, CachesBefore, Redis, Valkey)}
REPLICATED = {kind.name: kind for kind in (DurableCluster, DurableClusterBefore, ReplicatedRedis, ReplicatedValkey)}

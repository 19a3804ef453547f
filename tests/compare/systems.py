"""The systems that are compared: how each is started, alike in everything that they have in common.

TLS 1.3 with client certificates, the same certificate and key, one thread that serves, no persistence unless a row is about it, and
loopback addresses only.
"""

import contextlib
import json
import os
from pathlib import Path

import measure
import wire
from harness import workspace
from harness.cluster import knows_no_backup
from harness.wait import eventually
from peers import CONDA_FORGE, Missing
from processes import Process
from replay import Replay
from rows import BEFORE

CATCH_UP_SECONDS = 60
COMPACTING = ("rdb_bgsave_in_progress", "aof_rewrite_in_progress", "aof_rewrite_scheduled")


class System:
    """Started by `with`. `front_pids`: of what stands before the servers that hold the data, if anything does."""

    name = ""
    programs = ()  # what it needs of peers.PEERS
    encode = staticmethod(wire.encode)
    environment = None  # of its processes; None: this one's
    ports_of_shards = ()  # for each shard that keeps a log, the ports of its replicas
    needs_waitaof = False  # whether it acknowledges a write before a replica has synced it
    compact_command = "BGSAVE"  # makes a server compact its log
    compactions_field = "rdb_saves"  # the field of INFO that counts these compactions

    def __init__(self, bench, **options):
        self.bench = bench
        self.options = options
        self.folder = workspace.new_folder(self.name.split("+")[0])
        self.port = workspace.free_port()
        self.processes = []
        self.front_pids = []
        self.replay = Replay(bench, self)
        self._kept = {}  # connections, by port

    def __enter__(self):
        try:
            self.start()
            if self.name not in self.bench.checked:
                wire.check_tls(self.port, self.bench.context(), self.bench.certs.cert("server"))
                self.bench.checked[self.name] = self.describe()
        except BaseException:
            self.stop()
            raise
        return self

    def __exit__(self, *_):
        self.stop()

    def start(self):
        raise NotImplementedError

    def stop(self):
        self.replay.close()
        while self._kept:
            self._kept.popitem()[1].close()
        for process in self.processes:
            process.end()
        self.processes = []

    def launch(self, name, command, port, preload=None):
        if preload:
            command = ("env", f"LD_PRELOAD={self.bench.tool(preload, shared=True)}", *command)
        process = Process(name, command, self.bench.server_core, self.folder, self.environment)
        self.processes.append(process)
        process.wait_listening(port)
        return process.pid

    @property
    def pids(self):
        return [process.pid for process in self.processes]

    @property
    def client_ports(self):
        """Each client has a connection to all of these."""
        return [self.port]

    def connect(self):
        return wire.connect(self.port, self.bench.context())

    def kept_connection(self, port):
        """For questions between measurements, which must not cost a handshake each."""
        if port not in self._kept:
            self._kept[port] = wire.connect(port, self.bench.context())
        return self._kept[port]

    def commits(self):
        """For each durable shard of Ringhold, how often its log has been synced."""
        return []

    def catch_up(self):
        """Waits until every replica has applied all writes and none compacts its log, so that this work counts for the load that caused it."""
        for ports in self.ports_of_shards:
            infos = {port: wire.info(self.kept_connection(port)) for port in ports}
            offset = max(int(info["master_repl_offset"]) for info in infos.values())

            def is_done(info):
                return int(info["master_repl_offset"]) >= offset and all(info.get(name, "0") == "0" for name in COMPACTING)

            for port in ports:
                if not is_done(infos[port]):
                    eventually(lambda: is_done(wire.info(self.kept_connection(port))), f"the server at port {port} catches up", CATCH_UP_SECONDS)

    def use_both_cores(self):
        """From now on its processes share the load generator's core, too."""
        for process in self.processes:
            for thread in Path(f"/proc/{process.pid}/task").iterdir():
                os.sched_setaffinity(int(thread.name), {self.bench.server_core, self.bench.load_core})

    def describe(self):
        known = [self.bench.library.program(name) for name in self.programs]
        said = [{"name": program.name, "version": program.version, "origin": program.origin} for program in known]
        fronts = self.front_pids or self.pids
        return {"programs": said or [self.own_version()], "tls_library": measure.tls_library(fronts[-1])}

    def own_version(self):
        return {"name": self.name, "version": self.bench.version, "origin": "this checkout"}

    @contextlib.contextmanager
    def filled(self, commands):
        """A connection after these commands (tuples of words)."""
        with self.connect() as connection:
            wire.fill(connection, (self.encode(*words) for words in commands))
            yield connection


class Floor(System):
    """floor.cpp: knows how long requests are instead of reading them, so each kind of request needs a floor of its own."""

    name = "floor"

    def start(self):
        self.expect(self.options.get("request", wire.encode("GET", "x")), self.options.get("reply", "nil"))

    def expect(self, request, reply):
        """`reply`: 'ok', 'nil', or the size of a value."""
        self.stop()
        certs = self.bench.certs
        files = (certs.cert("server"), certs.key("server"), certs.ca)
        command = (self.bench.tool("floor"), self.port, *files, len(request), reply)
        self.launch("floor", command, self.port)


class Ringhold(System):
    name = "ringhold"

    def start(self):
        flags = ["--log-level", "warn", *self.options.get("flags", ())]
        self.launch("dataserver", self.dataserver(self.port, *flags), self.port)

    def program(self, name):
        return workspace.DATASERVER.with_name(name)

    def dataserver(self, port, *flags):
        program = self.program("ringhold-dataserver")
        if "--data-dir" not in flags and "--backup" not in flags and knows_no_backup(program):
            flags += ("--no-backup",)
        return (program, "--addr", f"127.0.0.1:{port}", *self.bench.certs.server_flags(), *flags)


class Before:
    """The same of another build (--before), to see what a change has brought."""

    name = BEFORE

    def program(self, name):
        return self.bench.before / name


class RingholdBefore(Before, Ringhold):
    pass


class RingholdCluster(Ringhold):
    """A proxy with one worker thread, and two data servers."""

    threads = 1
    shards = "ab"

    def start(self):
        ports = [workspace.free_port() for _ in self.shards]
        entries = []
        for name, port in zip(self.shards, ports):
            self.launch(name, self.dataserver(port, "--name", name, "--log-level", "warn"), port)
            entries.append({"name": name, "weight": 1, "replicas": [f"127.0.0.1:{port}"]})
        servers = self.folder / "servers.json"
        servers.write_text(json.dumps({"servers": entries}))
        self.start_proxy(servers)

    def start_proxy(self, servers):
        command = (self.program("ringhold-proxy"), "--addr", f"127.0.0.1:{self.port}", *self.bench.certs.server_flags())
        command += ("--servers", servers, "--threads", self.threads, "--log-level", "warn")
        self.front_pids = [self.launch("proxy", command, self.port)]
        self.wait_serving()

    def wait_serving(self):
        def serves():
            with self.connect() as connection:
                return wire.ask(connection, wire.encode("DBSIZE"))[:1] == b":"

        eventually(serves, "all shards answer through the proxy", 30)


class RingholdOnTwoCores(RingholdCluster):
    name = "ringhold-two-cores"
    threads = 2

    def start(self):
        super().start()
        self.use_both_cores()


class RingholdClusterBefore(Before, RingholdCluster):
    pass


class RingholdWithTheirTls(Ringhold):
    """Ringhold with the OpenSSL that was unpacked for Valkey (from Debian: with its C library too), where the version of OpenSSL decides."""

    name = "ringhold-their-openssl"

    def dataserver(self, port, *flags):
        program = self.bench.library.program("valkey")
        if program.origin == "installed":
            raise Missing("the others use this machine's own OpenSSL")
        if program.origin == CONDA_FORGE:
            folder = Path(program.command[0]).parents[1] / "lib"
            return ("env", f"LD_PRELOAD={folder}/libssl.so.3:{folder}/libcrypto.so.3", *super().dataserver(port, *flags))
        *loader, libraries, _ = program.command
        return (*loader, f"{libraries}:{own_libraries()}", *super().dataserver(port, *flags))


def own_libraries():
    """Where this machine has the libraries that Ringhold needs besides."""
    return ":".join(str(path) for path in Path("/usr/lib").glob("*-linux-gnu"))


class Redis(System):
    """Redis and Valkey take the same settings."""

    name = "redis"
    programs = ("redis",)
    compact_command = "BGREWRITEAOF"
    compactions_field = "aof_rewrites"

    def start(self):
        command = (*self.server(self.name, self.folder), *self.tls(self.port), *self.options.get("flags", ()))
        self.launch(self.name, command, self.port)

    def tls(self, port):
        certs = self.bench.certs
        tls = ("--port", 0, "--tls-port", port, "--tls-cert-file", certs.cert("server"), "--tls-key-file", certs.key("server"))
        return (*tls, "--tls-ca-cert-file", certs.ca, "--tls-auth-clients", "yes", "--tls-protocols", "TLSv1.3")

    def server(self, program, folder):
        quiet = ("--bind", "127.0.0.1", "--io-threads", 1, "--save", "", "--appendonly", "no", "--daemonize", "no", "--maxclients", 20000)
        return (*self.bench.library.program(program).command, *quiet, "--dir", folder, "--loglevel", "warning")


class Valkey(Redis):
    name = "valkey"
    programs = ("valkey",)


class Kvrocks(Redis):
    """It keeps its keys in RocksDB, here without a write-ahead log."""

    name = "kvrocks"
    programs = ("kvrocks",)

    def start(self):
        tls = self.tls(self.port)[2:]
        quiet = ("--bind", "127.0.0.1", "--port", workspace.free_port(), "--workers", 1, "--dir", self.folder, "--log-level", "warning")
        self.launch(self.name, (*self.bench.library.program(self.name).command, *quiet, *tls, "--rocksdb.write_options.disable_wal", "yes"), self.port)


class Memcached(System):
    name = "memcached"
    programs = ("memcached",)
    encode = staticmethod(wire.encode_memcached)

    def start(self):
        certs = self.bench.certs
        tls = f"ssl_chain_cert={certs.cert('server')},ssl_key={certs.key('server')},ssl_ca_cert={certs.ca}"
        tls += ",ssl_verify_mode=2,ssl_session_cache"
        command = (*self.bench.library.program("memcached").command, "-l", "127.0.0.1", "-p", self.port, "-U", 0)
        command += ("-t", 1, "-m", 8192, "-c", 20000, "-u", "root", "-Z", "-o", tls)
        self.launch(self.name, command, self.port)


class Chain(Redis):
    """What stands in for a proxied cluster elsewhere: haproxy ends TLS, nutcracker shards, two Valkeys hold the keys. Only the
    first hop is encrypted."""

    name = "haproxy+nutcracker+valkey"
    programs = ("haproxy", "nutcracker", "valkey")

    def start(self):
        ports = [workspace.free_port() for _ in range(2)]
        for index, port in enumerate(ports):
            folder = self.folder / f"data{index}"
            folder.mkdir()
            self.launch(f"valkey{index}", (*self.server("valkey", folder), "--port", port), port)
        shards = workspace.free_port()
        self.front_pids = [self.start_nutcracker(shards, ports), self.start_haproxy(shards)]

    def start_nutcracker(self, port, servers):
        lines = ["pool:", f"  listen: 127.0.0.1:{port}", "  hash: fnv1a_64", "  distribution: ketama", "  redis: true", "  servers:"]
        lines += [f"   - 127.0.0.1:{server}:1" for server in servers]
        settings = self.write("nutcracker.yml", lines)
        # Unless told otherwise, its page of figures listens on all addresses, and its files belong where only its package has
        # made folders.
        own = ("-c", settings, "-a", "127.0.0.1", "-s", workspace.free_port())
        own += ("-o", self.folder / "nutcracker.log", "-p", self.folder / "nutcracker.pid")
        return self.launch("nutcracker", (*self.bench.library.program("nutcracker").command, *own), port)

    def start_haproxy(self, shards):
        certs = self.bench.certs
        both = self.write("server.pem", [Path(certs.cert("server")).read_text(), Path(certs.key("server")).read_text()])
        both.chmod(0o600)
        lines = ["global", "  nbthread 1", "  maxconn 4000", "defaults", "  mode tcp"]
        lines += ["  timeout connect 5s", "  timeout client 300s", "  timeout server 300s", "frontend tls"]
        lines += [f"  bind 127.0.0.1:{self.port} ssl crt {both} ca-file {certs.ca} verify required ssl-min-ver TLSv1.3"]
        lines += ["  default_backend shards", "backend shards", f"  server nutcracker 127.0.0.1:{shards}"]
        settings = self.write("haproxy.cfg", lines)
        command = (*self.bench.library.program("haproxy").command, "-db", "-f", settings)
        return self.launch("haproxy", command, self.port)

    def write(self, name, lines):
        path = self.folder / name
        path.write_text("\n".join(lines) + "\n")
        return path


class RingholdShard(Ringhold):
    """Three replicas with their logs on this machine's disk; clients ask the one that leads."""

    def start(self):
        founder = (workspace.PROXY, "--addr", f"127.0.0.1:{workspace.free_port()}", *self.bench.certs.server_flags())
        proxy = Process("proxy", (*founder, "--servers", self.start_replicas(), "--log-level", "warn"), self.bench.server_core, self.folder)
        try:
            self.port = self.wait_leader()
        finally:
            proxy.end()

    def start_replicas(self):
        """Returns their servers.json."""
        self.ports = [workspace.free_port() for _ in range(3)]
        self.ports_of_shards = [self.ports]
        for index, port in enumerate(self.ports):
            own = ("--name", "a", "--data-dir", self.folder / f"data{index}", "--log-level", "warn")
            self.launch(f"a{index}", self.dataserver(port, *own), port)
        servers = self.folder / "servers.json"
        servers.write_text(json.dumps({"servers": [{"name": "a", "replicas": [f"127.0.0.1:{port}" for port in self.ports]}]}))
        return servers

    def wait_leader(self):
        """Its port."""
        return eventually(self.leader, "three replicas, one of which leads", 30)

    def leader(self):
        for port in self.ports:
            with wire.connect(port, self.bench.context()) as connection:
                if b"role:master" in (said := wire.ask(connection, wire.encode("INFO", "replication"))):
                    return b"connected_slaves:2" in said and port


class RingholdProxiedShard(RingholdShard, RingholdCluster):
    """The same behind a proxy with one worker thread."""

    def start(self):
        self.start_proxy(self.start_replicas())
        self.wait_leader()


class RingholdLeader(RingholdShard):
    """The same, but of the CPU time only the leader's counts."""

    name = "ringhold-leader"

    @property
    def pids(self):
        return [self.processes[self.ports.index(self.port)].pid]


class Etcd(System):
    """Three members. Without TLS, which is to its advantage."""

    name = "etcd"
    programs = ("etcd", "etcdctl")

    def __enter__(self):
        self.start()
        self.bench.checked[self.name] = self.describe()
        return self

    def start(self):
        members = [(f"m{index}", workspace.free_port(), workspace.free_port()) for index in range(3)]
        cluster = ",".join(f"{name}=http://127.0.0.1:{peers}" for name, _, peers in members)
        commands = []
        for name, clients, peers in members:
            own = ("--name", name, "--data-dir", self.folder / name, "--log-level", "error", "--initial-cluster", cluster)
            for flag in ("--listen-client-urls", "--advertise-client-urls"):
                own += (flag, f"http://127.0.0.1:{clients}")
            for flag in ("--listen-peer-urls", "--initial-advertise-peer-urls"):
                own += (flag, f"http://127.0.0.1:{peers}")
            command = (*self.bench.library.program("etcd").command, *own)
            self.processes.append(Process(name, command, self.bench.server_core, self.folder))
            commands.append(clients)
        for process, port in zip(self.processes, commands, strict=True):
            process.wait_listening(port)
        self.endpoints = ",".join(f"127.0.0.1:{port}" for port in commands)


DIRECT = {kind.name: kind for kind in (Floor, Ringhold, RingholdWithTheirTls, RingholdBefore, Valkey, Redis, Kvrocks, Memcached)}
PROXIED = {kind.name: kind for kind in (RingholdCluster, RingholdClusterBefore, Chain)}
DURABLE = {kind.name: kind for kind in (RingholdShard, Etcd)}
LEADING = {kind.name: kind for kind in (Ringhold, RingholdLeader)}

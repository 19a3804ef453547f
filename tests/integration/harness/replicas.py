"""Shards of several replicas under test, and clients that know what every reply has to be, whoever of them dies."""

import re
import shutil
import threading
import time

from harness import certs as certificates
from harness import workspace
from harness.case import FULL, SANITIZED, MissedLimit
from harness.cluster import Cluster, dataserver, proxy
from harness.resp import ReplyError
from harness.wait import eventually

# How often a case does again what has to go well every time.
ROUNDS = 20 if FULL else 3
SLOWER = 3 if SANITIZED else 1
# Entries that may be on their way to a follower while clients write; one that gets nothing falls behind by more within a moment.
LAG_UNDER_LOAD = 20


class ReplicatedCluster(Cluster):
    """`with ReplicatedCluster() as cluster:` shard a with replicas a1, a2 and a3, shard b if there is one, and a proxy."""

    def __init__(self, replicas=3, shards=1, *proxy_flags, flags=(), spare=0, spare_shards=0, env=None, certs=None):
        """`flags`: of every data server. `spare`: more replicas of each shard that run but are not listed; `spare_shards`:
        more such shards. `env`: by name."""
        self.certs = certs or certificates.good()
        self.folder = workspace.new_folder("replicas")
        self.servers_file = self.folder / "servers.json"
        self.servers = {}
        for shard in "abcdef"[: shards + spare_shards]:
            for number in range(1, replicas + spare + 1):
                name = f"{shard}{number}"
                self.servers[name] = self._replica(name, flags, (env or {}).get(name))
        self.listed = [name for name in self.servers if int(name[1:]) <= replicas and name[0] in "abcdef"[:shards]]
        self.proxy = proxy(self.servers_file, *proxy_flags, folder=self.folder, certs=self.certs)

    def _replica(self, name, flags, env):
        own = ["--data-dir", self.directory(name), "--name", name[0], *flags]
        return dataserver(name, *own, folder=self.folder, certs=self.certs, shard=False, port=workspace.free_port(), env=env)

    def __enter__(self):
        for server in self.servers.values():
            server.start(wait=False)
        for server in self.servers.values():
            server.wait_ready()
        self.write(self.entries(*self.listed))
        self.proxy.start()
        self.wait_whole()
        return self

    def entries(self, *names, **weights):
        """What servers.json lists: entries("a1", "a2", "b1") are two shards."""
        shards = {}
        for name in names:
            shards.setdefault(name[0], []).append(self.address(name))
        return [{"name": shard, "weight": weights.get(shard, 1), "replicas": addrs} for shard, addrs in shards.items()]

    def address(self, name):
        command = self.servers[name].command
        return command[command.index("--addr") + 1]

    def directory(self, name):
        return self.folder / f"{name}.data"

    # --- Who leads, who follows ---

    def replicas(self, shard="a"):
        """Name → what `ringhold status` says of that replica, asked through the proxy."""
        # A server that is no longer listed may have left its address to one that is.
        names = {self.address(name): name for name in [*self.servers, *self.listed]}
        for found in self.status()["shards"]:
            if found["name"] == shard:
                return {names.get(replica["addr"], replica["addr"]): replica for replica in found["replicas"]}
        return {}

    def leader(self, shard="a"):
        """The server that leads, once there is one that lives."""

        def find():
            leaders = [name for name, replica in self.replicas(shard).items() if replica["role"] == "leader"]
            return len(leaders) == 1 and self.servers[leaders[0]].alive() and self.servers[leaders[0]]

        return eventually(find, f"one replica of {shard} leads", 15 * SLOWER)

    def followers(self, shard="a"):
        leader = self.leader(shard)
        return [self.servers[name] for name in self.listed if name[0] == shard and self.servers[name] is not leader]

    def members(self, shard="a"):
        """Address → what the leader itself says of that replica: who has no vote yet is a learner there."""
        lines = self.ask(self.address(self.leader(shard).name), "MEMBER", "LIST", shard)
        found = [dict(re.findall(r"(\w+)=(\S+)", line.decode())) for line in lines]
        return {member["addr"]: {**member, "lag": int(member["lag"])} for member in found}

    def wait_joined(self, name, leader, since=0):
        """Until the leader has taken that replica in, as its log tells."""
        leader.wait_log(f"adding replica .* at {self.address(name)}", since, 15 * SLOWER)

    def start_anew(self, server):
        """With an empty directory, until its leader, which is returned, has taken it in as a new replica."""
        leader = self.leader(server.name[0])
        mark = leader.log_size()
        server.start()
        self.wait_joined(server.name, leader, mark)
        return leader

    def wait_whole(self, timeout=20, lag_max=LAG_UNDER_LOAD):
        """Until every listed replica is up and has what its leader has; returns the seconds that it took."""
        started = time.monotonic()
        last = {}

        def is_whole():
            for shard in sorted({name[0] for name in self.listed}):
                listed = {self.address(name) for name in self.listed if name[0] == shard}
                last[shard] = (self.replicas(shard), self.members(shard))
                for found in last[shard]:
                    roles = sorted(replica["role"] for replica in found.values())
                    if roles != ["follower"] * (len(listed) - 1) + ["leader"]:
                        return False
                    if {replica["addr"] for replica in found.values()} != listed:
                        return False
                    if not all(is_current(replica, lag_max) for replica in found.values()):
                        return False
            return True

        try:
            eventually(is_whole, "every replica is up and has everything", timeout * SLOWER, 0.1)
        except AssertionError as error:
            raise type(error)(f"{error}; the status and the leader say {last}") from None
        return time.monotonic() - started

    def wipe(self, name):
        """What a new disk does to a replica that has been ended."""
        assert not self.servers[name].alive()
        shutil.rmtree(self.directory(name))


def is_current(replica, lag_max=0):
    return replica["state"] == "up" and replica["lag"] <= lag_max


class Counting:
    """`with Counting(node) as load:` each client increments a counter, and sets and gets a key, of its own: it knows every reply
    beforehand. `load.check(cluster.proxy)` at the end. An error is a problem, unless `may_fail`: then what it left open may
    have happened or not, and everything that was acknowledged must still be there."""

    def __init__(self, node, clients=4, prefix="count", may_fail=False):
        self.node = node
        self.may_fail = may_fail
        self.problems = []
        self.clients = [Client(self, f"{prefix}:{number}") for number in range(clients)]
        self.stopping = threading.Event()

    def __enter__(self):
        for client in self.clients:
            client.start()
        self.flows()
        return self

    def __exit__(self, kind, *_):
        self.stopping.set()
        for client in self.clients:
            client.join(30)
            if client.is_alive():
                self.problems.append(f"{client.key}: the client hangs")
        if kind is MissedLimit:
            self.check_replies()  # a second try must not hide a wrong reply

    def flows(self, timeout=15):
        """Until every client has had an answer to something that it asked from now on; returns the seconds."""
        started = time.monotonic()

        def all_answered():
            return self.problems and not self.may_fail or all(client.answered > started for client in self.clients)

        eventually(all_answered, "every client gets answers", timeout * SLOWER, 0.005)
        self.check_replies()
        return time.monotonic() - started

    def check_replies(self):
        assert not self.problems, f"{len(self.problems)} bad replies, the first: {self.problems[:5]}"

    def check(self, node):
        """No reply was wrong, and `node` has what the replies promised."""
        self.check_replies()
        assert all(client.written > 10 for client in self.clients), [client.written for client in self.clients]
        with node.connect() as connection:
            for client in self.clients:
                counted, value = (connection.command("GET", f"{{{client.key}}}:{what}") for what in ("n", "v"))
                assert client.fits(counted), f"{client.key}: {counted} in the end, {client.count} acknowledged"
                assert value in client.values, f"{client.key}: {value} in the end, not one of {client.values}"

    @property
    def writes(self):
        return sum(client.written for client in self.clients)

    @property
    def slowest(self):
        """The longest time that three requests of one client took together."""
        return max(client.slowest for client in self.clients)

    @property
    def errors(self):
        return [error for client in self.clients for error in client.errors]


class Client(threading.Thread):
    def __init__(self, load, key):
        super().__init__(daemon=True)
        self.load, self.key = load, key
        self.count = self.open = 0  # increments that were acknowledged; and, since then, that may have happened
        self.values = [None]  # what the other key may hold
        self.written = 0
        self.answered = 0.0  # when the last request that was answered well had been made
        self.slowest = 0.0
        self.errors = []

    def run(self):
        connection = None
        # The pause leaves the processors of a small machine to the servers.
        while not self.load.stopping.wait(0.002) and len(self.load.problems) < 100:
            started = time.monotonic()
            try:
                connection = connection or self.load.node.connect(timeout=60)
                if self.step(connection):
                    self.answered = started
            except (OSError, EOFError) as error:
                self.on_error(repr(error))
                connection = connection and connection.close()
            self.slowest = max(self.slowest, time.monotonic() - started)
        if connection:
            connection.close()

    def step(self, connection):
        """One increment, one SET, one GET; False after an error."""
        self.open += 1
        reply = connection.command("INCR", f"{{{self.key}}}:n")
        if isinstance(reply, ReplyError):
            return self.on_error(reply)
        if not self.fits(b"%d" % reply) or reply <= self.count:
            self.load.problems.append(f"{self.key}: INCR gave {reply} after {self.count} and {self.open - 1} open ones")
        self.count, self.open = reply, 0
        value = b"%d" % reply
        self.values.append(value)
        reply = connection.command("SET", f"{{{self.key}}}:v", value)
        if isinstance(reply, ReplyError):
            return self.on_error(reply)
        self.values = [value]
        self.written += 2
        reply = connection.command("GET", f"{{{self.key}}}:v")
        if isinstance(reply, ReplyError):
            return self.on_error(reply)
        if reply != value:
            self.load.problems.append(f"{self.key}: GET gave {reply}, not {value}")
        return True

    def fits(self, counted):
        return self.count <= int(counted or 0) <= self.count + self.open

    def on_error(self, error):
        self.errors.append(f"{time.strftime('%H:%M:%S')} {self.key}: {error}")
        if not self.load.may_fail:
            self.load.problems.append(self.errors[-1])
        return False

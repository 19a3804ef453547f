"""The two sides of an import or export, with random data, and the faults that can strike each side."""

import types

from harness import workspace
from harness.caches import Caches
from harness.clocks import Clocks
from harness.keyspace import LIBRARY, ask, every_type, select, send
from harness.redis_releases import RealRedis
from harness.relay import Relay
from harness.replicas import ReplicatedCluster
from harness.wait import eventually

MOVED_DATABASES = (0, 3)
# The bytes of a data set that no compression makes smaller.
BULK_BYTES = 3_000_000
RIGHTS = ("info", "select", "scan", "dump", "psync", "replconf", "restore", "flushdb", "function", "time", "config", "dbsize", "del", "pexpiretime")


def bulk(chance, prefix):
    """Commands that write BULK_BYTES in values of all sizes."""
    commands, left = [], BULK_BYTES
    while left > 0:
        size = min(left, chance.choice([10, 300, 5000, 40_000, 200_000]))
        commands.append(("SET", f"{prefix}:{len(commands)}", chance.randbytes(size)))
        left -= size
    return commands


def random_values(chance, has_field_deadlines):
    """Commands that write values of each type. Some expire, but none within half an hour."""

    def word():
        return chance.choice([chance.randrange(-99, 99), chance.getrandbits(63), chance.randbytes(chance.choice([0, 3, 70, 300]))])

    commands = []
    for number in range(120):
        key, size = b"%d:%s" % (number, chance.randbytes(3)), chance.choice([1, 2, 10, 150])
        kind = chance.choice(["SET", "RPUSH", "SADD", "HSET", "ZADD", "XADD"])
        if kind == "XADD":
            commands += [(kind, key, f"{entry + 1}-{entry % 2}", word(), word()) for entry in range(size)]
            commands += [("XGROUP", "CREATE", key, "group", 0), ("XREADGROUP", "GROUP", "group", "reader", "COUNT", 2, "STREAMS", key, ">")]
        elif kind in ("HSET", "ZADD"):
            commands.append((kind, key, *(one for place in range(size) for one in (place if kind == "HSET" else chance.uniform(-9, 9), word()))))
        else:
            commands.append((kind, key, *(word() for _ in range(1 if kind == "SET" else size))))
        if kind == "HSET" and has_field_deadlines and chance.random() < 0.5:
            commands.append(("HEXPIRE", key, chance.randrange(1800, 6000), "FIELDS", 1, 0))
        elif chance.random() < 0.4:
            commands.append(("EXPIRE", key, chance.choice([1800, 5000, 900_000])))
    return commands


def fill_randomly(server, chance, has_field_deadlines):
    first, second = MOVED_DATABASES
    send(server, *every_type(large=chance.choice([10, 600])), *random_values(chance, has_field_deadlines), *bulk(chance, "bulk"), database=first)
    send(server, *random_values(chance, has_field_deadlines), ("FUNCTION", "LOAD", LIBRARY), database=second)


class RedisSide:
    """A Redis behind a relay. If it is to fail over, it has a replica and a sentinel."""

    def __init__(self, stack, release, fault):
        self.clocks, self.skew, self.release = Clocks("redis"), 0, release
        self.server = self.node = RealRedis(release, "--repl-diskless-sync-delay", 0)
        if fault == "clock":
            self.server.env.update(self.clocks.env()["redis"])
        stack.enter_context(self.server)
        send(self.server, ("ACL", "SETUSER", "mover", "on", ">secret", "~*", "&*", "+@all"))
        self.relay = stack.enter_context(Relay(types.SimpleNamespace(port=self.server.port, certs=None)))
        self.url = f"redis://{'mover:secret@' if fault == 'right' else ''}127.0.0.1:{self.relay.port}"
        self.replica = None
        if fault == "failover":
            self.add_sentinel(stack)

    def add_sentinel(self, stack):
        self.replica = stack.enter_context(RealRedis(self.release, "--repl-diskless-sync-delay", 0, "--replicaof", "127.0.0.1", self.server.port))
        eventually(lambda: b"state=online" in ask(self.server, "INFO", "replication"), "the replica has its copy", 20)
        config = workspace.new_folder("sentinel") / "sentinel.conf"
        config.write_text(f"sentinel monitor shop 127.0.0.1 {self.relay.port} 1\n")
        self.sentinel = stack.enter_context(RealRedis(self.release, "--sentinel", config=config))
        self.url = f"redis+sentinel://127.0.0.1:{self.sentinel.port}/shop"

    def settle(self):
        """What it has now survives a kill or a failover."""
        self.server.save()
        if self.replica:
            assert send(self.server, ("SET", "mark", 1), ("DEL", "mark"), ("WAIT", 1, 20_000))[-1] == 1

    def kill(self, _chance):
        self.server.kill()
        self.relay.cut()
        self.server.start()

    def failover(self, _chance):
        eventually(lambda: ask(self.sentinel, "SENTINEL", "FAILOVER", "shop") == "OK", "the sentinel begins a failover", 30, 0.1)
        eventually(lambda: int(ask(self.sentinel, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", "shop")[1]) == self.replica.port, "the replica takes over", 30)
        self.node = self.replica

    def memory(self, room, policy):
        with self.server.redis() as client:
            send(self.server, ("CONFIG", "SET", "maxmemory-policy", policy, "maxmemory", client.info("memory")["used_memory"] + room))

    def clock(self, seconds):
        self.skew = seconds
        self.clocks.shift("redis", seconds)

    def right(self, chance):
        send(self.server, ("ACL", "SETUSER", "mover", "-" + chance.choice(RIGHTS)))

    def stop_limiting(self):
        send(self.server, ("CONFIG", "SET", "maxmemory", 0))


class RingholdSide:
    """Caches with backup files, or durable shards, behind a relay."""

    def __init__(self, stack, is_durable, fault):
        self.skew, self.who = 0, "admin"
        self.cluster = ReplicatedCluster(3, 1) if fault == "failover" else ReplicatedCluster(1, 2) if is_durable else Caches(2)
        self.node = self.cluster.proxy
        self.processes = {**self.cluster.servers, "proxy": self.node}
        self.clocks = Clocks(*self.processes)
        for name, env in self.clocks.env().items() if fault == "clock" else ():
            self.processes[name].env.update(env)
        stack.enter_context(self.cluster)
        self.relay = stack.enter_context(Relay(self.node))

    def settle(self):
        if isinstance(self.cluster, Caches):
            self.cluster.save()

    def kill(self, chance):
        victim = self.processes[chance.choice(sorted(self.processes))]
        victim.kill()
        victim.start()

    def failover(self, _chance):
        self.cluster.leader().kill()

    def memory(self, room, policy):
        for server in self.cluster.servers.values():
            with server.redis("admin") as client:
                client.config_set("maxmemory-policy", policy)
                client.config_set("maxmemory", client.info("memory")["used_memory"] + room // len(self.cluster.servers))

    def clock(self, seconds):
        self.skew = seconds
        for name in self.processes:
            self.clocks.shift(name, seconds)

    def right(self, _chance):
        self.who = "client"

    def stop_limiting(self):
        for server in self.cluster.servers.values():
            with server.connect("admin") as admin:
                assert admin.command("CONFIG", "SET", "maxmemory", 0) == "OK"

    def wait_serving(self):
        self.cluster.wait_serving(30)
        with self.node.connect() as connection:
            select(connection, MOVED_DATABASES[-1])

"""The files of tests/golden/clusters, for the script that makes them and the cases that open them."""

from harness import golden_archives, workspace
from harness.cluster import dataserver
from harness.replicas import ReplicatedCluster
from harness.users import ask

FOLDER = workspace.ROOT / "tests" / "golden" / "clusters"
STATES = ("logs", "snapshots", "moving")
LEVEL_OF_LOCKS = 13
# Topologies hold addresses, so these cannot change. They are below those of workspace.free_port().
PORTS = {"a1": 11701, "b1": 11702, "c1": 11703}
# A script whose reply is large, and different each time that it runs.
MARK = b"kept reply "
STAMPED = f"redis.call('SET', KEYS[1], 1) return '{MARK.decode()}' .. table.concat(redis.call('TIME'), '.') .. string.rep('.', 150000)"
STAMPS = 16


class GoldenCluster(ReplicatedCluster):
    """Shards a, b and c of one replica each, of which a is listed, and a proxy with a file of users."""

    def __init__(self, env=None, certs=None):
        super().__init__(1, 1, "--acl-file", "users.acl", spare_shards=2, env=dict.fromkeys(PORTS, env), certs=certs)
        self.proxy.env.update(env or {})

    def _replica(self, name, flags, env):
        own = ["--data-dir", self.directory(name), "--name", name[0]]
        server = dataserver(name, *own, folder=self.folder, certs=self.certs, shard=False, port=PORTS[name], env=env)
        server.port = PORTS[name]  # The topology names it before it has started.
        return server


def states_of(level):
    return STATES + ("locked",) * (level >= LEVEL_OF_LOCKS)


def stamped_reply(node, key, sequence, deadline):
    """The beginning and the length of the reply. Nothing is acknowledged, so the shard keeps it."""
    with node.connect() as connection:
        assert connection.command("CLIENT", "STAMP", 7, sequence, 1, deadline) == "OK"
        reply = connection.command("EVAL", STAMPED, 1, key)
    assert isinstance(reply, bytes), reply
    return f"{reply.rstrip(b'.').decode()} {len(reply)}"


def users_of(node):
    return [line.decode() for line in ask(node, "ACL LIST") + ask(node, "ACL REVOKED")]


def contents_of(node):
    return golden_archives.contents_as_text(node, has_tenant=True)

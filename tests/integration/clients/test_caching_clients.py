"""Libraries with a client-side cache, while a leader is killed and a shard is added. node-redis is in test_node_clients.py."""

import json
import subprocess
from pathlib import Path

from harness.aside import from_conda
from harness.case import case
from harness.resp import encode
from harness.upheaval import growing_cluster, through_failover_and_resize
from harness.wait import eventually

KEYS = [f"key:{number}" for number in range(50)]


@case(timeout=600)
def redis_py():
    command = [from_conda("redis-py", "redis-py=7") / "python", Path(__file__).parent / "applications" / "redis_py_cache.py"]
    with growing_cluster("--deadline", "20s") as cluster, cluster.proxy.redis() as writer:
        settings = json.dumps({"port": cluster.proxy.port, "socket_timeout": 30, **cluster.certs.redis_py()})
        with subprocess.Popen([*command, settings], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1) as reader:

            def read():
                reader.stdin.write("\n")
                return reader.stdout.readline().strip()

            def step(number):
                writer.mset(dict.fromkeys(KEYS, number))
                eventually(lambda: read() == str(number), "the cache has the new values", 20)

            def gets():
                return writer.info("commandstats")["cmdstat_get"]["calls"]

            last = str(through_failover_and_resize(cluster, step))
            eventually(lambda: (gets(), read()) == (gets(), last), "the cache answers every read")


class LikeRueidis:
    """Sends the commands of rueidis with its defaults. Like it, it ignores an invalidation that precedes the reply."""

    def __init__(self, connection):
        self.connection, self.cache = connection, {}
        hello, *others = self.ask("HELLO 3", "CLIENT TRACKING ON OPTIN", "CLIENT SETINFO LIB-NAME rueidis", "CLIENT SETINFO LIB-VER 1.0")
        assert hello[b"proto"] == 3 and hello[b"version"].startswith(b"7.") and others == ["OK"] * 3
        [self.slots] = self.ask("CLUSTER SLOTS")

    def ask(self, *lines):
        self.connection.send(b"".join(encode(*line.split()) for line in lines))
        replies = []
        while len(replies) < len(lines):
            reply = self.connection.reply()
            if not isinstance(reply, list) or reply[0] != b"invalidate":
                replies.append(reply)
                continue
            self.cache = {key: value for key, value in self.cache.items() if reply[1] is not None and key.encode() not in reply[1]}
        return replies

    def get(self, key):
        if key not in self.cache:
            *_, (_, value) = self.ask("CLIENT CACHING YES", "MULTI", f"PTTL {key}", f"GET {key}", "EXEC")
            self.cache[key] = value
        return self.cache[key]


@case(timeout=180)
def the_commands_of_rueidis():
    with growing_cluster("--deadline", "20s") as cluster, cluster.proxy.redis() as writer, cluster.proxy.connect(timeout=30) as connection:
        client = LikeRueidis(connection)
        assert [(first, last, node[1]) for first, last, node in client.slots] == [(0, 16383, cluster.proxy.port)]

        def step(number):
            writer.mset(dict.fromkeys(KEYS, number))
            eventually(lambda: client.ask("PING") and {int(client.get(key)) for key in KEYS} == {number}, "the cache has the new values", 20)

        through_failover_and_resize(cluster, step)

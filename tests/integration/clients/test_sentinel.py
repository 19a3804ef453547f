"""`ringhold-proxy --sentinel`: clients find the one-redis address there, and nothing else."""

import contextlib
import socket

from redis.sentinel import Sentinel

from harness import workspace
from harness.case import case
from harness.cluster import Cluster, proxy
from harness.processes import run
from harness.resp import Connection, encode
from harness.second_door import cluster_with_second_door
from harness.upheaval import growing_cluster, through_failover_and_resize

WHERE = ("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster")


@contextlib.contextmanager
def with_sentinel(*flags, make=lambda *flags: Cluster(1, *flags)):
    port = workspace.free_port(4, step=10)
    with cluster_with_second_door(lambda *more: make("--sentinel", f"127.0.0.1:{port}", *flags, *more)) as (cluster, door):
        yield cluster, door, port


def instances(client, kind):
    """Of SENTINEL SENTINELS and the like, in either version of the protocol."""
    lists = [one if isinstance(one, dict) else dict(zip(one[::2], one[1::2])) for one in client.command("SENTINEL", kind, "mymaster")]
    return [{name.decode(): value.decode() for name, value in fields.items()} for fields in lists]


def address_of(instance):
    return instance["ip"], int(instance["port"])


@case(timeout=180)
def redis_py_follows_a_failover_and_a_resize():
    with with_sentinel("--deadline", "20s", make=growing_cluster) as (cluster, door, port):
        tls = {**cluster.certs.redis_py(), "socket_timeout": 30}
        sentinel = Sentinel([("127.0.0.1", port)], sentinel_kwargs=tls, **tls)
        master, reader = sentinel.master_for("mymaster"), sentinel.slave_for("mymaster")

        def step(number):
            assert sentinel.discover_master("mymaster") == ("127.0.0.1", door.port)
            assert master.incr("n") == int(reader.get("n")) == number

        through_failover_and_resize(cluster, step)


@case()
def it_answers_as_a_sentinel_and_shows_no_data():
    with with_sentinel("--sentinel-master", "localhost:6380") as (cluster, door, port), door.connect() as writer:
        assert writer.command("ROLE")[0] == b"master"
        with Connection(port, cluster.certs.context("admin")) as client:
            assert client.command(*WHERE) == [b"localhost", b"6380"]
            assert client.command(*WHERE[:2], "other") is None
            assert "No such master" in str(client.command("SENTINEL", "MASTER", "other"))
            assert "unknown subcommand" in str(client.command("SENTINEL", "FAILOVER", "mymaster"))
            assert [address_of(replica) for replica in instances(client, "REPLICAS")] == [("localhost", 6380)], "no other port is known to be open"
            assert client.command("ROLE") == [b"sentinel", [b"mymaster"]]
            assert b"redis_mode:sentinel" in client.command("INFO")
            known = """auth hello ping echo quit info role subscribe psubscribe unsubscribe punsubscribe
                client|id client|getname client|setname client|setinfo client|tracking""".split()
            for name, arity, *_ in (row for command in writer.command("COMMAND") for row in command[9] or [command]):
                words = name.split(b"|")
                assert name.decode() in known or "Sentinel address" in str(client.command(*words, *["1"] * (abs(arity) - len(words)))), name
            assert client.command("PSUBSCRIBE", "*") == [b"psubscribe", b"*", 1]
            assert writer.command("PUBLISH", "news", "secret") == 0
            assert client.command("PING") == [b"pong", b""]
            assert "at most 64" in str(client.command("SUBSCRIBE", *range(64)))
            assert client.command("PUNSUBSCRIBE") == [b"punsubscribe", b"*", 0]
            assert client.command("HELLO", 3)[b"mode"] == b"sentinel"
            client.send(encode("SENTINEL", "MASTER", "mymaster") * 1000)
            assert all(client.reply()[b"flags"] == b"master" for _ in range(1000))
            assert "Protocol error" in str(client.command("ECHO", "x" * 20_000)) and client.closed_within(5)


@case()
def it_answers_what_redisson_asks():
    """As its SentinelConnectionManager does, at the start and at each scan: it needs two sentinels that it can connect to."""
    with with_sentinel() as (cluster, door, port):
        found, unasked = set(), {("127.0.0.1", port)}
        while unasked:
            host, number = unasked.pop()
            found.add((host, number))
            with Connection(number, cluster.certs.context(), host=host) as client:
                assert client.command("PING") == "PONG" and client.command(*WHERE) == [b"127.0.0.1", b"%d" % door.port]
                (replica,), others = instances(client, "SLAVES"), instances(client, "SENTINELS")
                assert (replica["flags"], replica["master-link-status"]) == ("slave", "ok")
                assert (replica["master-host"], int(replica["master-port"])) == ("127.0.0.1", door.port)
                assert [other["flags"] for other in others] == ["sentinel"] * 2 and (host, number) not in map(address_of, others)
                assert b"slaves=1,sentinels=3" in client.command("INFO")
                unasked |= set(map(address_of, others)) - found
        assert len(found) == 3
        # It reads and subscribes at the replica. Its locks wait for as many replicas as the master's INFO counts.
        with door.connect() as master, Connection(int(replica["port"]), cluster.certs.context(), host=replica["ip"]) as reader:
            assert master.command("SET", "k", "v") == "OK" and reader.command("GET", "k") == b"v"
            assert reader.command("SUBSCRIBE", "lock") == [b"subscribe", b"lock", 1]
            master.command("PUBLISH", "lock", "free")
            assert reader.reply() == [b"message", b"lock", b"free"]
            assert b"connected_slaves:0" in master.command("INFO", "replication")


@case()
def it_answers_what_rueidis_asks():
    """As its sentinel.go does. To read from a replica, it needs one without `s-down-time` whose ROLE is `slave`."""
    channels = ("+sentinel", "+slave", "-sdown", "+sdown", "+switch-master", "+reboot")

    def connect(host, port):
        client = Connection(int(port), cluster.certs.context(), host=host)
        client.hello = client.command("HELLO", 3)
        assert client.command("CLIENT", "TRACKING", "ON", "OPTIN") == client.command("CLIENT", "SETINFO", "LIB-NAME", "rueidis") == "OK"
        return client

    with with_sentinel("--threads", "2") as (cluster, door, port), connect("127.0.0.1", port) as sentinel:
        sentinel.send(encode("UNSUBSCRIBE", *channels) + encode("PING") + encode("SUBSCRIBE", *channels))
        replies = [sentinel.reply() for _ in range(2 * len(channels) + 1)]
        assert replies[len(channels)] == "PONG" and list(replies[-1]) == [b"subscribe", b"+reboot", len(channels)]
        (replica,) = instances(sentinel, "REPLICAS")
        assert "s-down-time" not in replica and len(instances(sentinel, "SENTINELS")) == 2
        with connect(*sentinel.command(*WHERE)) as master:
            assert master.command("ROLE")[0] == master.hello[b"role"] == b"master"
        # Each thread of the proxy gets some of them.
        for _ in range(8):
            with connect(*address_of(replica)) as reader:
                assert reader.command("ROLE")[:4] == [b"slave", b"127.0.0.1", door.port, b"connected"] and reader.hello[b"role"] == b"replica"
                assert b"role:slave" in reader.command("INFO", "replication")


@case()
def behind_a_load_balancer_it_names_the_given_addresses():
    replica = workspace.free_port()
    flags = ("--sentinel-master", "localhost:6380", "--sentinel-replica", f"127.0.0.1:{replica}", "--sentinel-peers", "localhost:26380,[::1]:26381")
    with with_sentinel(*flags) as (cluster, door, port), Connection(port, cluster.certs.context()) as client:
        assert list(map(address_of, instances(client, "SENTINELS"))) == [("localhost", 26380), ("::1", 26381)]
        assert list(map(address_of, instances(client, "REPLICAS"))) == [("localhost", replica)]
        with Connection(replica, cluster.certs.context()) as reader:
            assert reader.command("ROLE")[:3] == [b"slave", b"localhost", 6380]


@case()
def its_addresses_outlast_a_restart():
    def named():
        with Connection(port, cluster.certs.context()) as client:
            replica, *others = map(address_of, instances(client, "REPLICAS") + instances(client, "SENTINELS"))
        with Connection(replica[1], cluster.certs.context()) as reader, Connection(others[0][1], cluster.certs.context()) as other:
            assert reader.command("ROLE")[0] == b"slave"
            assert other.command(*WHERE) == [b"localhost", b"%d" % door.port]
        return [replica, *others]

    with with_sentinel("--advertise", "localhost:6380", "--threads", "2") as (cluster, door, port):
        usual = [("localhost", port + step) for step in (10, 20, 30)]
        assert named() == usual
        cluster.proxy.stop()
        cluster.proxy.start()
        assert named() == usual
        cluster.proxy.stop()
        with socket.create_server(("127.0.0.1", port + 10)), socket.create_server(("127.0.0.1", port + 20)):
            cluster.proxy.start()
            assert set(named()) & set(usual) == {usual[2]}
            cluster.proxy.wait_log(f"cannot use port {port + 10}")


@case()
def rules_for_sentinels_are_taken():
    of_server = "+multi +slaveof +ping +exec +subscribe +config|rewrite +role +publish +info +client|setname +client|kill +script|kill"
    of_client = "+auth +hello +command -sentinel +sentinel|masters +sentinel|get-master-addr-by-name +sentinel|myid"
    with with_sentinel() as (cluster, door, port), cluster.proxy.connect("admin") as admin:
        for name, rules in (("watcher", of_server), ("finder", of_client)):
            assert admin.command("ACL", "SETUSER", name, "on", ">secret", *rules.split()) == "OK", name
        assert any(line.decode().endswith(of_client) for line in admin.command("ACL", "LIST"))
        with Connection(port, cluster.certs.context()) as client:
            assert client.command("AUTH", "finder", "secret") == "OK" and len(client.command("SENTINEL", "MASTERS")) == 1


@case()
def it_needs_a_password_or_a_certificate_that_is_not_revoked():
    passwords = workspace.new_folder("passwords") / "passwords"
    passwords.touch(0o600)
    passwords.write_text("shop:client:secret\n")
    with with_sentinel("--client-auth", "optional", "--password-file", passwords) as (cluster, door, port):
        answer = [b"127.0.0.1", b"%d" % door.port]
        with Connection(port, cluster.certs.context(None)) as client:
            assert "WRONGPASS" in str(client.command("AUTH", "shop", "wrong"))
            assert "NOAUTH" in str(client.command(*WHERE))
            assert client.command("AUTH", "shop", "secret") == "OK" and client.command(*WHERE) == answer
        assert cluster.proxy.ringhold("ACL", "SETUSER", "default", "off", who="admin").returncode == 0
        with Connection(port, cluster.certs.context()) as client:
            assert client.command(*WHERE) == answer
            assert cluster.proxy.ringhold("revoke", cluster.certs.cert("client"), who="admin").returncode == 0
            assert client.closed_within(5)
        with Connection(port, cluster.certs.context()) as client:
            assert "revoked" in str(client.command(*WHERE))
        cluster.proxy.stop()
        cluster["a"].pause()
        cluster.proxy.start()
        with Connection(port, cluster.certs.context()) as client:
            assert "CLUSTERDOWN" in str(client.command(*WHERE))
        cluster["a"].resume()


@case()
def flags_that_cannot_work_are_refused():
    both = ["--one-redis", "127.0.0.1:0", "--sentinel", "127.0.0.1:0"]
    for flags, text in (
        (both[2:], "needs --one-redis"),
        (["--sentinel-name", "shop"], "need --sentinel"),
        (["--sentinel-peers", "localhost:1"], "need --sentinel"),
        ([*both, "--sentinel-peers", "localhost:1,nowhere"], "--sentinel-peers: "),
        ([*both, "--sentinel-name", "a b"], "one word"),
        ([*both, "--sentinel-master", "127.0.0.1:0"], "give --sentinel-master"),
    ):
        done = run(proxy("servers.json", *flags).command)
        assert done.returncode != 0 and text in done.stderr, done.stderr

"""`ringhold-proxy --sentinel`: clients find the one-redis address there, and nothing else."""

import contextlib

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
    port = workspace.free_port()
    with cluster_with_second_door(lambda *more: make("--sentinel", f"127.0.0.1:{port}", *flags, *more)) as (cluster, door):
        yield cluster, door, port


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
            assert [client.command("SENTINEL", word, "mymaster") for word in ("REPLICAS", "SLAVES", "SENTINELS")] == [[]] * 3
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
        ([*both, "--sentinel-name", "a b"], "one word"),
        ([*both, "--sentinel-master", "127.0.0.1:0"], "give --sentinel-master"),
    ):
        done = run(proxy("servers.json", *flags).command)
        assert done.returncode != 0 and text in done.stderr, done.stderr

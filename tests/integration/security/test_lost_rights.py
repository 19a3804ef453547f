"""Rights that are taken away stay away: at a process that hears of it late, and when the users have filled their space."""

import contextlib
import hashlib
import os
import time

from harness import certs as certificates
from harness import keyspace, workspace
from harness.case import case
from harness.cluster import Cluster, standalone
from harness.redis_releases import RealRedis
from harness.replicas import Counting, ReplicatedCluster
from harness.resp import ReplyError, encode
from harness.users import ask, define, file_with, logged_in, says
from harness.wait import eventually

# By user.
LOSSES = {
    "deleted": "DELUSER deleted",
    "off": "SETUSER off off",
    "password": "SETUSER password resetpass >another",
    "commands": "SETUSER commands -@write",
    "keys": "SETUSER keys resetkeys ~other:*",
}
ATTEMPTS = {
    "plain": lambda key: [("SET", key, 1)],
    "script": lambda key: [("EVAL", "return redis.call('SET', KEYS[1], 1)", 1, key)],
    "transaction": lambda key: [("MULTI",), ("SET", key, 1), ("EXEC",)],
}


def freeze(node):
    """Returns when all its threads have stopped."""
    node.pause()
    os.waitid(os.P_PID, node.process.pid, os.WSTOPPED)


def last_reply(connection, count):
    """None if the connection ends before."""
    with contextlib.suppress(EOFError):
        return [connection.reply() for _ in range(count)][-1]
    return None


@case(timeout=60, slow=True)
def a_server_that_was_down_gets_nothing_past_the_leader():
    """All others are stopped until it has taken the commands, so it judges them by the users that it had."""
    certs = certificates.make_certs(workspace.new_folder("certs"), "--user", "leaked")
    with ReplicatedCluster(flags=("--election-timeout", "2s", "--deadline", "10s"), certs=certs) as cluster, contextlib.ExitStack() as stack:
        late = cluster.followers()[0]
        define(cluster.proxy, "default off", "leaked on cert ~* +@all", "boss on >secret admin ~* +@all")
        define(cluster.proxy, *(f"{name} on >secret ~* +@all" for name in (*LOSSES, "widened", "rotated")))
        eventually(lambda: b"rotated" in (cluster.directory(late.name) / "users").read_bytes(), "it has stored the users")
        late.stop()
        assert cluster.proxy.ringhold("revoke", certs.cert("leaked"), who="admin").returncode == 0
        for change in (*LOSSES.values(), "DELUSER boss", "SETUSER widened &*", "SETUSER rotated >another"):
            assert ask(cluster.proxy, f"ACL {change}") in ("OK", 1)
        others = [node for node in (cluster.proxy, *cluster.servers.values()) if node is not late]
        for node in others:
            freeze(node)
        late.start()
        sent = {}
        for name in (*LOSSES, "leaked", "widened", "rotated"):
            for kind, attempt in ATTEMPTS.items():
                connection = stack.enter_context(late.connect(name) if name == "leaked" else logged_in(late, name))
                commands = attempt(f"{name}:{kind}")
                connection.send(b"".join(encode(*words) for words in commands))
                sent[name, kind] = connection, len(commands)
        boss = stack.enter_context(logged_in(late, "boss"))
        boss.send_command("ACL", "SETUSER", "backdoor", "on")
        assert ask(late, "PING") == "PONG"
        for node in others:
            node.resume()
        for (name, kind), (connection, count) in sent.items():
            reply = last_reply(connection, count)
            assert reply in ("OK", ["OK"]) if name in ("widened", "rotated") else isinstance(reply, ReplyError), (name, kind, reply)
        assert says(boss.reply(), "NOPERM") and b"backdoor" not in ask(cluster.proxy, "ACL USERS")
        assert {key.split(b":")[0] for key in ask(cluster.proxy, "KEYS *")} == {b"widened", b"rotated"}
        assert sent["password", "plain"][0].closed_within(5) and sent["off", "plain"][0].closed_within(5)


@case(timeout=60, variants={"cache": lambda: Cluster(1), "durable": lambda: ReplicatedCluster(1)}, slow=True)
def a_proxy_that_was_stopped_gets_nothing_past_the_leader(make):
    """A client's command is the first thing that the proxy reads when it goes on."""
    with make() as cluster:
        server, node = next(iter(cluster.servers.values())), cluster.proxy
        for name in ("deleted", "commands", "keys"):
            for kind, attempt in ATTEMPTS.items():
                define(node, f"{name} reset on >secret ~* +@all")
                with logged_in(node, name) as connection:
                    assert connection.command("GET", "k") is None
                    freeze(node)
                    commands = attempt(f"{name}:{kind}")
                    connection.send(b"".join(encode(*words) for words in commands))
                    assert ask(server, f"ACL {LOSSES[name]}") in ("OK", 1)
                    node.resume()
                    last_reply(connection, len(commands))
                assert ask(node, "KEYS *") == []
                # A leader checks a link's users at most four times a second.
                time.sleep(0.26)


@case(timeout=60)
def a_series_of_changes_costs_other_clients_neither_a_reply_nor_their_order():
    with ReplicatedCluster(1, 2) as cluster, cluster["b1"].connect("admin") as admin:
        define(cluster.proxy, "early on >secret ~* +@all")
        with logged_in(cluster.proxy, "early") as early, Counting(cluster.proxy) as load:
            define(cluster.proxy, "early off resetpass")
            for number in range(100):
                early.send(encode("INCR", "n") * 50)
                assert admin.command("ACL", *(("DELUSER", "job") if number % 2 else ("SETUSER", "job", "on"))) in ("OK", 1)
                assert [early.reply() for _ in range(50)] == list(range(number * 50 + 1, number * 50 + 51))
        load.check(cluster.proxy)


@case(timeout=60, slow=True)
def rights_can_be_taken_away_when_the_users_have_filled_their_space():
    path = file_with("")
    patterns = " ".join(f"~{number:0100}" for number in range(100))
    with ReplicatedCluster(1, 1, "--acl-file", path) as cluster, cluster.proxy.connect("admin") as admin:
        names = []
        for rules in (patterns, ""):
            while (reply := admin.command("ACL", "SETUSER", f"u{len(names)}", "on", ">secret", "+@all", *rules.split())) == "OK":
                names.append(f"u{len(names)}")
            assert says(reply, "limited to 256 KB")
        hashes = [f"sha256:{hashlib.sha256(bytes([number])).hexdigest()}" for number in range(20)]
        keyspace.pipelined(admin, [*(("ACL", "REVOKE", one) for one in hashes), *(("ACL", "SETUSER", name, "off", "-@dangerous") for name in names[:20])])
        keyspace.pipelined(admin, [("ACL", "SETUSER", "default", "-flushall"), ("ACL", "DELUSER", names[-1]), ("ACL", "SAVE")])
        expected = admin.command("ACL", "LIST"), admin.command("ACL", "REVOKED")
        assert len(expected[1]) == len(hashes) and path.stat().st_size > 256 << 10
        for node in (cluster.proxy, cluster["a1"]):
            node.stop()
        for node in (cluster["a1"], cluster.proxy):
            node.start()
            eventually(lambda node=node: (ask(node, "ACL LIST"), ask(node, "ACL REVOKED")) == expected, "it has the users")
    # The file alone founds a cluster, too.
    with Cluster(1, "--acl-file", path) as cluster:
        assert ask(cluster["a"], "ACL REVOKED") == expected[1]


@case(timeout=240, variants={release: release for release in ("redis8", "valkey9")})
def a_file_from_another_server_may_name_all_of_its_commands(release):
    path = file_with("")
    with RealRedis(release, "--aclfile", path) as peer, peer.connect() as theirs:
        names = [*theirs.command("COMMAND", "LIST"), *(b"@" + name for name in theirs.command("ACL", "CAT"))]
        rules = {sign: [sign + name for name in names] for sign in (b"+", b"-")}
        keyspace.pipelined(theirs, [("ACL", "SETUSER", b"user" + sign, "+@all" if sign == b"-" else "-@all", *rules[sign]) for sign in rules])
        keyspace.pipelined(theirs, [("ACL", "SETUSER", f"u{number}", "-@all", b"+" + name) for number, name in enumerate(names)])
        assert theirs.command("ACL", "SAVE") == "OK"
    with standalone("--acl-file", path) as server:
        listed = ask(server, "ACL LIST")
        assert {b"-" + name.lower() for name in names if b"|" not in name} <= set(b" ".join(listed).split())
        assert ask(server, "ACL SAVE") == ask(server, "ACL LOAD") == "OK" and ask(server, "ACL LIST") == listed

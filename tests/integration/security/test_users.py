"""Users: their rules hold at every door and every server, and no edit or restart undoes a change."""

import contextlib
import json
import random
import re
import statistics
from pathlib import Path

from harness import certs as certificates
from harness import http, workspace
from harness.case import case
from harness.cluster import Cluster, dataserver, entry, proxy, standalone
from harness.redis_releases import RealRedis
from harness.replicas import Counting, ReplicatedCluster
from harness.users import ask, command_table, define, file_with, logged_in, over_http, says
from harness.wait import eventually


@case(timeout=120, variants=http.BOTH)
def every_command_is_refused_at_every_door_to_a_user_who_lacks_it(place):
    script = "return redis.pcall(unpack(ARGV))"
    with place() as node:
        define(node, "none on >secret admin ~* &*", "doors on >secret admin ~* &* +multi +exec +eval")
        table = [row for row in command_table(node) if "no_auth" not in row[1] and row[0] != "client|stamp"]
        assert len(table) > 300
        with logged_in(node, "none") as none, logged_in(node, "doors") as doors:
            for name, flags, words in table:
                reply = none.command(*words)
                assert says(reply, "NOPERM"), (name, reply)
                if name in ("multi", "exec", "eval"):
                    continue
                assert doors.command("MULTI") == "OK"
                reply = doors.command(*words)
                assert says(reply, "NOPERM"), (name, reply)
                assert says(doors.command("EXEC"), "EXECABORT"), name
                reply = doors.command("EVAL", script, 1, "1", *words)
                assert says(reply, "no permissions") or says(reply, "not allowed from script"), (name, flags, reply)
        for method, body in (("GET", None), ("HEAD", None), ("PUT", b"v"), ("DELETE", None)):
            assert http.once(node, method, "/key/1", body, over_http("none")).status == 403, method
        assert ask(node, "DBSIZE") == 0


RULES = """+@all -@all +@read +@write -@write -@dangerous +@pubsub +@sortedset -@slow +get -get +set +sort +config|get -object|freq
    ~* ~a* ~b %R~b* %W~b* %R~* %W~c resetkeys &* &a* resetchannels clearselectors +nothing +@nothing %X~a""".split()
SELECTORS = ["(+@all ~c &b)", "(+@read %R~*)", "(+set %W~a)"]
COMMANDS = """get a; get b; set a 1; set b 1; set b 1 get; set c 1; mget a b; mset a 1 c 2; del b; exists c; strlen c; incr b; getdel b;
    copy b c; rename a b; lpush c 1; lpop c; lmove a c left left; blpop a b 1; sinterstore c a b; zunionstore c 2 a b; zadd c 1 m;
    xread streams a b 0 0; xadd c * f v; bitfield b get u8 0; bitfield b set u8 0 1; sort b store c; eval return 1 b;
    eval_ro return 1 b; object freq a; object encoding c; georadius b 0 0 1 m store c; expire c 1; keys *; flushall; config get x;
    publish a m; publish b m; subscribe a1 b; psubscribe a*; psubscribe ab*; spublish a m; ping""".split(";")


@case(timeout=240)
def random_rules_decide_as_in_redis():
    draw = random.Random(46)
    verdicts = set()
    with standalone() as server, RealRedis("redis8") as peer, server.connect("admin") as ours, peer.connect() as theirs:
        for _ in range(300):
            rules = draw.choices(RULES + SELECTORS, k=draw.randint(2, 9))
            questions = [["SETUSER", "u", "reset"], *(["SETUSER", "u", rule] for rule in rules), ["GETUSER", "u"]]
            for words in questions + [["DRYRUN", "u", *command.split()] for command in COMMANDS]:
                got, expected = ours.command("ACL", *words), theirs.command("ACL", *words)
                assert repr(got) == repr(expected), (rules, words, got, expected)
                verdicts.add(repr(got))
    assert len(verdicts) > 200


@case(timeout=240)
def categories_have_the_commands_of_redis():
    with standalone() as server, RealRedis("redis8") as peer, peer.connect() as theirs:
        names = [name.decode() for name in ask(server, "ACL CAT")]
        names.remove("json")  # this Redis comes without its modules
        members = {name: (set(ask(server, f"ACL CAT {name}")), set(theirs.command("ACL", "CAT", name))) for name in names}
        known = set.intersection(*(members["fast"][side] | members["slow"][side] for side in (0, 1)))
        assert len(known) > 300
        differences = {name: (ours ^ others) & known for name, (ours, others) in members.items()}
        assert not any(differences.values()), {name: rows for name, rows in differences.items() if rows}
        documents = {name for name in members["fast"][0] | members["slow"][0] if name.startswith(b"json.")}
        documents.remove(b"json.debug")  # as with XINFO, only its subcommands are in the category of its type
        assert len(documents) > 20 and set(ask(server, "ACL CAT json")) == documents


@case(timeout=60, variants=http.BOTH)
def keys_and_databases_hold_in_scripts_functions_and_over_http(place):
    library = "#!lua name=l\nredis.register_function('put', function(k, a) return redis.call('set', a[1], 'x') end)"
    with place() as node:
        define(node, "shop on >secret ~{t}shop:* db=0,3 +@all -del")
        with logged_in(node, "shop") as shop:
            assert shop.command("FUNCTION", "LOAD", library) == b"l"
            for call in (["EVAL", "return redis.call('set', ARGV[1], 'x')"], ["FCALL", "put"]):
                assert shop.command(*call, 1, "{t}shop:1", "{t}shop:2") == "OK"
                assert says(shop.command(*call, 1, "{t}shop:1", "{t}other"), "permissions")
            assert shop.command("EVAL", "return redis.acl_check_cmd('get', 'other')", 0) is None
            assert says(shop.command("SELECT", 1), "NOPERM") and says(shop.command("FLUSHALL"), "NOPERM")
            assert says(shop.command("SHUTDOWN"), "needs the role admin")
            assert says(shop.command("GET", "other"), "NOPERM")
            assert b"user=shop" in ask(node, "CLIENT LIST")
        assert {b"shop", b"other"} <= set(ask(node, "ACL LOG 1")[0])
        own = http.path_of("{t}shop:2")
        with http.connect(node) as web:
            for method, path, status in (("GET", own, 200), ("DELETE", own, 403), ("GET", own + "?db=1", 403), ("GET", "/key/x", 403)):
                assert web.request(method, path, fields=over_http("shop")).status == status, (method, path)
            define(node, "shop resetpass >another")
            assert web.request("GET", own, fields=over_http("shop")).status == 401
        assert ask(node, "KEYS *") == [b"{t}shop:2"]


@case(timeout=60, variants=http.BOTH)
def open_connections_follow_a_change(place):
    with place() as node:
        define(node, "u on >secret ~* &* +@all")
        with logged_in(node, "u") as queued, logged_in(node, "u") as blocked, logged_in(node, "u") as listening:
            assert [queued.command("MULTI"), queued.command("SET", "k", "v")] == ["OK", "QUEUED"]
            assert listening.command("SUBSCRIBE", "news")[2] == 1
            blocked.send_command("BLPOP", "jobs", 0)
            eventually(lambda: b"blocked_clients:1" in ask(node, "INFO clients"), "it waits")
            define(node, "u resetkeys resetchannels")
            assert says(queued.command("EXEC"), "NOPERM")
            assert blocked.closed_within(5) and listening.closed_within(5)
            assert ask(node, "ACL DELUSER u") == 1
            assert queued.closed_within(5)
        assert ask(node, "DBSIZE") == 0


@case(timeout=120)
def a_certificate_logs_in_until_it_is_revoked_and_restarts_forget_nothing():
    certs = certificates.make_certs(workspace.new_folder("certs"), "--user", "shop", "--user", "billing")
    with ReplicatedCluster(certs=certs) as cluster:
        nodes = [*cluster.servers.values(), cluster.proxy]
        define(cluster.followers()[0], "default off", "billing on cert ~* +@all", "shop on cert ~shop:* +@all")
        eventually(lambda: all(ask(node, "ACL WHOAMI", "shop") == b"shop" for node in nodes), "every server knows the user")
        connections = [node.connect("shop") for node in nodes]
        assert all(connection.command("PING") == "PONG" for connection in connections)
        done = cluster.proxy.ringhold("revoke", certs.cert("shop"), who="admin")
        assert done.returncode == 0, done.stderr
        assert all(connection.closed_within(5) for connection in connections)
        eventually(lambda: all(b"revoke" in (cluster.directory(name) / "users").read_bytes() for name in cluster.servers), "it is stored")
        for node in nodes:
            node.kill()
        for node in nodes:  # the first one has no majority yet
            node.start()
            reply = ask(node, "GET shop:1", "client")
            assert says(reply, "NOAUTH"), (node.name, reply)
            reply = ask(node, "GET shop:1", "shop")
            assert says(reply, "revoked"), (node.name, reply)
        assert ask(cluster.proxy, "SET k v", "billing") == "OK"
        assert cluster.proxy.ringhold("unrevoke", certs.cert("shop"), who="admin").returncode == 0
        assert ask(cluster.proxy, "SET shop:1 v", "shop") == "OK"


@case(timeout=120)
def changes_during_a_resize_and_a_failover_lose_no_user_and_no_write():
    with ReplicatedCluster(spare_shards=1) as cluster:
        cluster.fill(5000)
        with Counting(cluster.proxy, may_fail=True) as load:
            cluster.write(cluster.entries(*cluster.servers))
            for number in range(40):
                if number == 20:
                    cluster.leader().kill()
                define(cluster.proxy, f"u{number} on")
                load.flows()
            cluster.wait_shards("ab")
        load.check(cluster.proxy)
        eventually(lambda: len(ask(cluster["b2"], "ACL USERS")) == 41, "the new shard has every user")


@case(timeout=60)
def a_lone_server_keeps_a_revocation_and_brings_it_into_its_cluster():
    folder = workspace.new_folder("lone")
    server = dataserver("a", "--data-dir", folder / "data", shard=False).start()
    assert ask(server, "SET k v") == "OK"
    assert server.ringhold("revoke", server.certs.cert("client"), who="admin").returncode == 0
    eventually((folder / "data" / "users").exists, "it is stored")
    server.kill()
    assert says(ask(server.start(), "GET k", "client"), "revoked")
    (folder / "servers.json").write_text(json.dumps({"servers": [entry("a", server.port)]}))
    front = proxy(folder / "servers.json").start()
    eventually(lambda: says(ask(front, "GET k", "client"), "revoked"), "the proxy refuses it, too")
    front.stop()
    server.stop()


@case(timeout=60)
def an_edit_of_an_older_file_does_not_bring_a_user_back():
    first = "user leaked on >secret ~* +@all\n"
    path = file_with(first)
    with Cluster(2, "--acl-file", path) as cluster:
        front = cluster.proxy
        eventually(lambda: b"leaked" in ask(cluster["b"], "ACL USERS"), "the file is applied")
        assert ask(cluster["b"], "ACL DELUSER leaked") == 1
        path.write_text(first + "user new on\n")
        front.wait_log("would undo .* user 'leaked'")
        assert "leaked" in cluster.status_text()
        front.stop()
        front.start()
        assert ask(front, "ACL USERS") == [b"default"]
        assert ask(front, "ACL SAVE") == "OK"
        path.write_text(path.read_text() + "user new on\n")
        eventually(lambda: ask(cluster["b"], "ACL USERS") == [b"default", b"new"], "the edit is applied")


@case(timeout=60, variants=http.BOTH)
def files_as_people_save_them(place):
    path = file_with("user first on\n")
    with place("--acl-file", path) as node:
        for number, (encoding, line_end) in enumerate([("utf-8-sig", "\r\n"), ("utf-16", "\r\n"), ("utf-8", "\r")]):
            path.write_bytes(f"# who\n\n\tuser u{number}  on >größe +ping \nuser last on".replace("\n", line_end).encode(encoding))
            eventually(lambda name=f"u{number}": ask(node, f"AUTH {name} größe") == "OK", f"{encoding} is applied")
        before = ask(node, "ACL LIST")
        path.write_text("user a on >hunter2\nuser b +gett\n")
        node.wait_log(r"users\.acl.*line 2.*\+gett")
        assert says(ask(node, "ACL LOAD"), "line 2")
        assert ask(node, "ACL LIST") == before and "hunter2" not in node.log()


@case()
def a_proxy_does_not_get_many_users_on_each_of_its_links():
    links = 16
    users = "".join(f"user u{number} on >secret ~app{number}:* +@read\n" for number in range(1000))
    with Cluster(1, "--acl-file", file_with(users), "--conns", links, "--threads", 2) as cluster:
        server = cluster["a"]
        eventually(lambda: len(ask(server, "ACL USERS")) > 1000, "the file is applied")
        users_bytes = sum(map(len, ask(server, "ACL LIST")))

        def sent_bytes():
            return int(re.search(r"wchar: (\d+)", Path(f"/proc/{server.process.pid}/io").read_text())[1])

        with contextlib.ExitStack() as stack:
            clients = [stack.enter_context(logged_in(cluster.proxy, "u1")) for _ in range(links)]
            assert [client.command("GET", "app1:k") for client in clients] == [None] * links
            costs = []
            for denies in (True, False, True, False, True):
                before = sent_bytes()
                define(cluster.proxy, "u1 -get" if denies else "u1 +get")
                for client in clients:
                    eventually(lambda client=client, denies=denies: says(client.command("GET", "app1:k"), "NOPERM") == denies, "each worker has the change")
                costs.append(sent_bytes() - before)
            # A worker whose pings leave just before it has the change gets it on all its links, as if it had missed it.
            assert users_bytes < statistics.median(costs) < links / 2 * users_bytes, costs

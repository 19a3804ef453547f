"""The cluster's events: who did what, once, through any door, and after restarts. Also the usage and the progress in the status."""

import json
import os
import re
import subprocess

from harness import workspace
from harness.case import case
from harness.cluster import Cluster, standalone
from harness.relay import Relay
from harness.replicas import ReplicatedCluster
from harness.resp import encode
from harness.second_proxy import second_proxy
from harness.transfer import Transfer, done
from harness.users import add_tenant, ask, define, file_with, logged_in, says
from harness.wait import eventually


def events(node, options="", who="admin"):
    """The oldest first."""
    return json.loads(ask(node, f"EVENTS COUNT 9999 {options}", who))["events"][::-1]


def texts(node, kind, who="admin"):
    return [event["text"] for event in events(node, f"KIND {kind}", who)]


def expect(node, kind, *patterns):
    """Until the events of that kind are exactly these, in any order. Returns them in the order of the patterns."""

    def match():
        found = events(node, f"KIND {kind}")
        matches = [event for pattern in patterns for event in found if re.fullmatch(pattern, event["text"])]
        assert len(found) == len(matches) == len(patterns), [event["text"] for event in found]
        return matches

    return eventually(match, f"{node.name} has the events {patterns}")


def send_all(connection, *lines):
    return [connection.command(*(line.split() if isinstance(line, str) else line)) for line in lines]


@case(variants={"caches": lambda: Cluster(2), "durable": lambda: ReplicatedCluster(1, 2)})
def who_flushed_is_known_whatever_way_it_came(make):
    with make() as cluster:
        server = next(iter(cluster.servers.values()))
        add_tenant(cluster.proxy, "shop")
        define(cluster.proxy, "alice on >secret ~* &* +@all")
        script = ["EVAL", "return redis.call('flushdb')", 0]
        with second_proxy(cluster) as there, logged_in(there.proxy, "alice") as alice, logged_in(there.proxy, "shop") as shop:
            send_all(alice, "CLIENT SETNAME cleanup")
            send_all(alice, "SELECT 1", "FLUSHDB", "SELECT 2", "MULTI", "FLUSHDB", "EXEC", "MULTI", "SELECT 3", "FLUSHDB", "EXEC", "SELECT 4", script)
            # None of these flushes anything.
            send_all(alice, "SELECT 9", "FLUSHDB NOW", "MULTI", "FLUSHDB", "DISCARD", "MULTI", "FLUSHDB NOW", "EXEC", "MULTI", "FLUSHDB", "NONSENSE", "EXEC")
            assert send_all(alice, "WATCH k", "SET k v", "MULTI", "FLUSHDB", "EXEC")[-1] is None
            assert shop.command("FLUSHALL") == "OK"
            eventually(lambda: any("script" in event["text"] and event["by"] for event in events(there.proxy)), "the script's client is known")
        with logged_in(server, "alice") as direct:
            send_all(direct, "CLIENT SETNAME " + "x" * 999, "FLUSHDB", "SELECT 5", "FLUSHDB", "SELECT 6", script)
        assert ask(cluster.proxy, "FLUSHALL", "client") == "OK"
        expected = [f"FLUSHDB of database {rest}" for rest in (
            "1", "2, in a transaction", "3, in a transaction", "4, in a script", "0, only at shard 'a'", "5", "6, in a script")]
        expected += ["FLUSHALL of tenant 'shop'", "FLUSHALL"]
        eventually(lambda: all(event["by"] for event in expect(server, "flush", *expected)), "a data server has them all")
        cluster.proxy.kill()
        cluster.proxy.start()
        found = expect(cluster.proxy, "flush", *expected)
        assert [event["by"]["user"] for event in found] == ["alice"] * 7 + ["shop", "default"]
        assert [event["by"]["name"] for event in found] == ["cleanup"] * 4 + ["x" * 125 + "..."] * 3 + [None] * 2
        assert "client 'cleanup', from" in cluster.proxy.ringhold("events").stdout
        assert [event["database"] for event in found] == [*"1234056", "all", "all"]
        for event in found:
            assert event["by"]["certificate"] == "ringhold-client" and event["by"]["address"].startswith("127.0.0.1:") and not event["uncertain"], event


@case()
def durable_servers_keep_them_over_a_restart_of_everything():
    with ReplicatedCluster(1, 2) as cluster:
        assert ask(cluster.proxy, "FLUSHALL") == "OK"
        flush = expect(cluster.proxy, "flush", "FLUSHALL")
        files = [cluster.directory(name) / "events" for name in ("a1", "b1")]
        eventually(lambda: all(file.exists() and b"FLUSHALL" in file.read_bytes() for file in files), "the servers have saved it")
        for node in (cluster.proxy, *cluster.servers.values()):
            node.kill()
        # One file is damaged, and cannot be replaced.
        files[0].write_bytes(files[0].read_bytes()[:-1])
        aside = files[0].with_name("events.new")
        aside.unlink(missing_ok=True)
        (aside / "in the way").mkdir(parents=True)
        for node in (*cluster.servers.values(), cluster.proxy):
            node.start()
        cluster.wait_whole()
        assert expect(cluster.proxy, "flush", "FLUSHALL") == flush == expect(cluster["a1"], "flush", "FLUSHALL")
        cluster["a1"].wait_log("events is ignored.*checksum")
        cluster["a1"].wait_log("keeps its events only in memory")
        with cluster["b1"].connect("admin") as admin:
            admin.send(encode("FLUSHDB") + encode("SHUTDOWN"))
            assert cluster["b1"].wait_end() == 0
        assert b"FLUSHDB" in files[1].read_bytes()
        cluster["b1"].start()


@case(slow=True)
def two_proxies_show_a_failover_once():
    with ReplicatedCluster(3) as cluster, second_proxy(cluster) as there:
        leader = cluster.leader()
        address = cluster.address(leader.name)
        leader.kill()
        eventually(lambda: address not in texts(there.proxy, "leader")[-1], "another replica leads")
        leader.start()
        cluster.wait_whole()
        for proxy in (cluster.proxy, there.proxy):
            lost, back = expect(proxy, "server", f"{address} of shard 'a' was lost: .+", f"{address} of shard 'a' is back")
            assert (lost["severity"], back["severity"], lost["by"]) == ("error", "good", None) and lost["time_ms"] < back["time_ms"]
        terms = [re.fullmatch(r"\S+ leads shard 'a' in term (\d+)", text)[1] for text in texts(cluster.proxy, "leader")]
        assert len(terms) == len(set(terms)) >= 2, terms


@case()
def edits_and_moves_are_shown_once():
    with Cluster(1, spare=1) as cluster, second_proxy(cluster) as there:
        cluster.fill(100)
        address = f"127.0.0.1:{cluster['b'].port}"
        assert ask(cluster.proxy, "CLUSTER PAUSE") == "OK"
        ask(cluster.proxy, f"CLUSTER ADD b {address}")
        assert says(ask(cluster.proxy, "CLUSTER REMOVE nowhere"), "no such shard")
        moving = eventually(lambda: (there.status()["migration"] or {}).get("total_slots"), "the move has begun")
        assert ask(cluster.proxy, "CLUSTER RESUME") == "OK"
        expect(there.proxy, "move", f"{moving} slots begin to move from a to b", "all slots are where they belong")
        cluster.write(json.dumps({**json.loads(cluster.servers_file.read_text()), "servers": cluster.entries("a")}))
        eventually(lambda: "shard 'b' has left the cluster" in texts(there.proxy, "move"), "shard b has left")
        cluster.write("{")
        effect = "an edit of servers.json is in effect: "
        commands = [f"CLUSTER ADD b {address}", "CLUSTER PAUSE", "CLUSTER RESUME"]
        found = expect(there.proxy, "edit", *commands, rf"{effect}\+ b .*", f"{effect}- b .*", ".* was refused: .*")
        assert found[0]["by"]["certificate"] == "ringhold-admin" and len(texts(cluster.proxy, "move")) == 5


@case()
def each_sees_what_its_rights_allow_and_nobody_a_secret():
    file = file_with("")
    with Cluster(1, "--acl-file", file) as cluster:
        node, digest = cluster.proxy, "c0ffee" * 10 + "beef"
        file.write_text("user filed on >secret\n")
        eventually(lambda: texts(node, "users") == ["an edit of --acl-file is in effect: user 'filed'"], "the file is applied")
        add_tenant(node, "shop", "memory=1mb rate=5000 databases=0,2")
        add_tenant(node, "other")
        define(node, f"app on >secret #{digest} ~* +@all -@admin")
        for line in (f"ACL REVOKE sha256:{digest}", "ACL DELUSER filed >secret", "ACL DELUSER nobody", "ACL SETUSER broken >secret ?", "FLUSHDB"):
            ask(node, line)
        assert ask(node, "CONFIG SET slowlog-log-slower-than 987654") == "OK"
        with logged_in(node, "shop") as shop, logged_in(node, "other") as other, logged_in(node, "app") as app:
            send_all(other, "FLUSHDB", "SET k v")
            send_all(shop, "SELECT 2", "FLUSHDB", "MSET a 1 b 2")
            [own] = json.loads(shop.command("EVENTS"))["events"]
            assert (own["text"], own["database"], own["tenant"], own["via"]) == ("FLUSHDB of database 2 of tenant 'shop'", "2", "shop", None)
            assert says(app.command("EVENTS"), "NOPERM") and app.command("INFO", "tenant") == b""
            info = dict(line.split(":") for line in shop.command("INFO", "tenant").decode().splitlines()[1:])
        wanted = {"name": "shop", "keys": "2", "database_memory_max": "1048576", "ops_per_sec_max": "5000", "clients": "1", "db0": "keys=0,bytes=0"}
        assert {name: info[f"tenant_{name}"] for name in wanted} == wanted and info["tenant_db2"].startswith("keys=2,") and "tenant_db1" not in info
        assert len(texts(node, "flush")) == 3 and texts(node, "flush", "client") == ["FLUSHDB of database 0"] and not texts(node, "users", "client")
        assert json.loads(ask(node, "EVENTS", "client"))["restricted"] and texts(node, "config") == ["CONFIG SET slowlog-log-slower-than"]
        changes = texts(node, "users")
        assert {"ACL SETUSER app", "ACL REVOKE of a certificate", "ACL DELUSER filed ?"} <= set(changes) and len(changes) == 8, changes
        assert not re.search("secret|c0ffee|987654", json.dumps([event["text"] for event in events(node)]))
        for line, error in (("COUNT", "syntax"), ("COUNT -1", "integer"), ("KIND rain", "flush, leader"), ("FROM 1", "syntax")):
            assert says(ask(node, f"EVENTS {line}"), error), line


@case()
def a_flush_without_a_reply_is_uncertain():
    with Cluster(2) as cluster:
        cluster["b"].pause()
        with cluster.proxy.connect() as client:
            client.send_command("FLUSHALL")
            eventually(lambda: re.search(rb'requests_in_flight{shard="[ab]"} [1-9]', ask(cluster.proxy, "METRICS")), "the flush has left")
        assert expect(cluster.proxy, "flush", r"FLUSHALL \(its outcome is unknown\)")[0]["uncertain"]
        cluster["b"].resume()


@case()
def backups_and_loads_are_shown_once():
    with ReplicatedCluster(1, 2) as cluster:
        archive = workspace.new_folder("archive")
        cluster.fill(500)
        done(cluster.proxy, "backup", archive)
        assert ask(cluster.proxy, "FLUSHALL") == "OK"
        done(cluster.proxy, "undo-flush", "--yes")
        done(cluster.proxy, "restore", archive, "--replace")

        def ended():
            found = [event for event in events(cluster.proxy) if event["text"].endswith("is complete")]
            return len(found) == 3 and all(event["by"] for event in found) and found

        found = eventually(ended, "all three are complete")
        assert [(event["kind"], re.match("`ringhold ([a-z-]+)", event["text"])[1], event["by"]["certificate"]) for event in found] == [
            (kind, verb, "ringhold-admin") for kind, verb in (("backup", "backup"), ("restore", "undo-flush"), ("restore", "restore"))]
        assert (found[0]["archive"], found[0]["continuous"]) == (str(archive), False) and 0 < found[0]["covers_from_ms"] <= found[0]["time_ms"]


@case()
def the_status_has_the_progress_of_backups_and_loads():
    with ReplicatedCluster(1) as cluster, cluster.proxy.connect("admin") as admin:
        archive = workspace.new_folder("archive")
        for number in range(40):
            assert admin.command("SET", f"key {number}", os.urandom(100_000)) == "OK"
        done(cluster.proxy, "backup", archive)
        eventually(lambda: "copies" not in cluster.status()["backup"], "no backup is copying")
        shard = ask(cluster["a1"], "CLUSTER MYSHARDID")[:32]
        assert admin.command("ARCHIVE", "SNAPSHOT", shard, "reader", "one", "NEWEST") == "OK"

        def copy():
            admin.command("ARCHIVE", "READ", shard, "reader", "one", 0)
            return [one for one in cluster.status()["backup"].get("copies", []) if one["bytes"]]

        [first] = eventually(copy, "a part is copied")
        assert first["shard"] == "a" and first["bytes"] < 4_000_000 < first["total_bytes"]
        send_all(admin, "FLUSHALL")
        with Relay(cluster.proxy, up=2_000_000) as relay:
            restore = Transfer(relay, "restore", archive, "--merge", "keep").start()
            restore.wait_until(lambda: any(job["keys"] for job in cluster.status().get("jobs", [])), "some keys are loaded")
            [job] = cluster.status()["jobs"]
            assert job["keys"] < job["total_keys"] == 40
            restore.kill()
        assert expect(cluster.proxy, "restore", "`ringhold restore .*` has begun")
        done(cluster.proxy, "restore", "--abort")
        eventually(lambda: texts(cluster.proxy, "restore")[-1].endswith("was given up"), "its end is an event")


@case()
def the_status_has_the_usage_of_each_server():
    with ReplicatedCluster(1) as cluster:
        assert ask(cluster.proxy, "CONFIG SET maxmemory 64mb") == "OK"
        cluster.fill(100)

        def busy():
            with cluster.proxy.connect() as client:
                assert client.command("EVAL", "for i = 1, 2e6 do end", 0) is None
            usage = cluster.status()["shards"][0]["replicas"][0]["usage"]
            return usage["cpu"] > 0.02 and usage

        usage = eventually(busy, "the server reports its processor time")
        assert 0 < usage["used_bytes"] < usage["memory_bytes"] < usage["machine_memory_bytes"] and usage["max_bytes"] == 64 << 20 and usage["cpu"] < 3


@case()
def the_client_prints_and_follows_them():
    with standalone() as server:
        with server.connect() as client:
            send_all(client, "SELECT 3", *["FLUSHDB"] * 50)
        define(server, "alice")
        lines = server.ringhold("events", who="admin").stdout.splitlines()
        who = r"by user 'default', certificate 'ringhold-client', from 127\.0\.0\.1:\d+"
        assert len(lines) == 6, lines
        assert any(re.fullmatch(rf"\S+ \S+ UTC  flush    FLUSHDB of database 3; 46 times since .* UTC; {who}", line) for line in lines), lines
        assert json.loads(server.ringhold("events", "--json", "--count", "1", "--since", "1h", who="admin").stdout)["text"] == "ACL SETUSER alice"
        restricted = server.ringhold("events", "--kind=users")
        assert (restricted.returncode, restricted.stdout) == (0, "") and "need the role admin" in restricted.stderr
        assert [server.ringhold("events", *words).returncode for words in (["--since", "5"], ["--kind", "rain"])] == [2, 1]
        output = workspace.new_folder("follow") / "output"
        command = [workspace.CLIENT, "events", "--follow", "--count", "1", "--addr", f"127.0.0.1:{server.port}", *server.certs.client_flags("admin")]
        with output.open("w") as file, subprocess.Popen(command, stdout=file, stderr=subprocess.DEVNULL) as follower:
            try:
                eventually(lambda: "alice" in output.read_text(), "it prints the newest")
                define(server, "bob")
                eventually(lambda: "bob" in output.read_text(), "it prints the next")
            finally:
                follower.terminate()
        assert len(output.read_text().splitlines()) == 2

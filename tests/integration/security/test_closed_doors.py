"""Taking a right away, or recovering from an accident, gives nobody more rights and shows no secret."""

import functools
import http.client
import shutil
import subprocess
import time
from pathlib import Path

from harness import certs as certificates
from harness import workspace
from harness.case import case
from harness.cluster import Cluster, dataserver, standalone
from harness.keyspace import ballast, send
from harness.processes import Server
from harness.relay import Relay
from harness.replicas import ReplicatedCluster
from harness.transfer import Transfer, at, done, now_ms, refused
from harness.users import AsUser, add_tenant, ask, define, file_with, logged_in, says
from harness.wait import eventually

SHOP = "shop on >secret ~shop:* +@all"
REVOKED = "sha256:" + "b" * 64
GOLDEN = workspace.ROOT / "tests" / "golden"


def password_flags(text):
    path = workspace.new_folder("passwords") / "passwords"
    path.write_text(text)
    path.chmod(0o600)
    return ["--client-auth", "optional", "--password-file", path]


@functools.cache
def named_certs():
    return certificates.make_certs(workspace.new_folder("certs"), "--user", "shop")


def is_shut_out(node, name="shop"):
    return says(ask(node, f"AUTH {name} secret", None), "WRONGPASS")


def is_closed(node, who="client"):
    return says(ask(node, "GET k", who), "NOAUTH")


# --- Names that are removed ---


@case(variants={way: way for way in ("command", "tenant", "file", "load")})
def a_removed_user_does_not_fall_back_to_the_password_file(way):
    users = file_with(f"tenant t\nuser {SHOP}{' tenant=t' if way == 'tenant' else ''}\n")
    with Cluster(1, "--acl-file", users, *password_flags("shop:client:secret\nother:client:secret\n")) as cluster:
        node = cluster.proxy
        eventually(lambda: b"shop" in ask(cluster["a"], "ACL USERS"), "the file is applied")
        if way in ("command", "tenant"):
            assert ask(cluster["a"], "ACL DELUSER shop" if way == "command" else "ACL DELTENANT t") == 1
        else:
            users.write_text("")
            assert way == "file" or ask(node, "ACL LOAD") == "OK"
        eventually(lambda: b"shop" not in ask(node, "ACL USERS"), "the user is gone")
        assert is_shut_out(node) and not is_shut_out(node, "other") and ask(node, "ACL SAVE") == "OK"
        node.stop()
        cluster["a"].stop()
        # The saved file alone keeps the name shut out.
        with standalone("--acl-file", users, *password_flags("shop:client:secret\n")) as server:
            assert is_shut_out(server)
            define(server, SHOP)
            assert not is_shut_out(server)
        cluster["a"].start()
        node.start()


@case(variants={"proxy": lambda cluster: cluster.proxy, "dataserver": lambda cluster: cluster["a"]})
def connections_follow_the_password_file(choose):
    flags = password_flags("gone:client:secret\nboss:admin:secret\nnamed:client:secret\n")
    with Cluster(1, *flags, dataserver_flags=flags) as cluster:
        node = choose(cluster)
        gone, boss, named = (logged_in(node, name, who=None) for name in ("gone", "boss", "named"))
        flags[-1].write_text("boss:client:another\nnamed:client:secret\n")
        assert gone.closed_within(10)
        eventually(lambda: says(boss.command("ACL", "LIST"), "NOPERM"), "it has lost its role")
        assert boss.command("PING") == named.command("PING") == "PONG"
        assert [ask(node, "ACL DELUSER named") for _ in range(2)] == [1, 0]
        assert named.closed_within(10) and is_shut_out(node, "named")


@case()
def a_certificate_that_has_lost_its_user_gains_nothing():
    with standalone(*password_flags("root:admin:secret\n"), certs=named_certs()) as server, logged_in(server, "root", who=None) as root:
        define(server, "default off", "shop on cert +ping", "ringhold-admin on cert +acl")
        assert says(ask(server, "ACL SETUSER ringhold-admin nocert"), "locked out")
        for words in ("DELUSER shop", "SETUSER ringhold-admin reset", "SETUSER default on"):
            assert root.command("ACL", *words.split()) in (1, "OK")
        assert is_closed(server, "shop") and is_closed(server, "admin") and not is_closed(server)
        assert says(ask(server, "AUTH default any", "shop"), "WRONGPASS")


@case()
def the_certificate_of_a_tenant_is_never_the_default_user():
    with Cluster(1, certs=named_certs()) as cluster, cluster.proxy.connect("shop") as early:
        node = cluster.proxy
        assert early.command("SET", "k", "v") == "OK"
        add_tenant(node, "shop")
        assert says(early.command("GET", "k"), "NOAUTH")
        assert says(early.command("AUTH", "default", "any"), "WRONGPASS") and early.command("AUTH", "shop", "secret") == "OK"
        for verb in ("DELTENANT", "DROPTENANT"):
            assert ask(node, f"ACL {verb} shop") == 1 and is_closed(node, "shop")
        assert ask(node, "GET k", "client") == b"v"


# --- Restarts ---


@case(variants={"durable": "--data-dir", "cache": "--backup"})
def a_restart_gives_nothing_back(flag):
    users = file_with(f"user default off\nuser {SHOP}\n")
    server = dataserver("a", "--acl-file", users, flag, workspace.new_folder("data") / "keys", *password_flags(""), shard=False).start()
    assert ask(server, "ACL DELUSER shop") == 1
    server.kill()
    assert is_shut_out(server.start())
    users.write_text("")
    assert says(ask(server, "ACL LOAD"), "no line for the user 'default'")
    server.stop()
    assert is_closed(server.start())
    server.stop()


@case()
def a_cache_that_leaves_its_cluster_keeps_the_users():
    backup = workspace.new_folder("cache") / "keys.rh"
    with Cluster(1, dataserver_flags=("--backup", backup)) as cluster:
        assert ask(cluster.proxy, "SET k v") == "OK"
        define(cluster.proxy, "default off")
    with standalone("--backup", backup) as server:
        assert is_closed(server) and ask(server, "GET k") == b"v"


# --- Restores ---


def close(node):
    assert ask(node, "SET k v") == ask(node, f"ACL REVOKE {REVOKED}") == "OK"
    define(node, SHOP, "gone on", "default off")
    assert ask(node, "ACL DELUSER gone") == 1


def expect_closed(node):
    assert is_closed(node) and ask(node, "ACL REVOKED") == [REVOKED.encode()]
    assert not is_shut_out(node) and is_shut_out(node, "gone")


@functools.cache
def closed_archive():
    """Returns an archive, a data directory, and a time before the revocation."""
    archive = workspace.new_folder("archive")
    with ReplicatedCluster(1, 1) as source:
        node = source.proxy
        send(node, *ballast(3), database=3)
        add_tenant(node, "blog")
        assert AsUser(node, "blog").redis().set("k", "blog")
        time.sleep(0.05)
        moment = now_ms()
        time.sleep(0.05)
        close(node)
        done(node, "backup", archive, "--no-snapshot")
    return archive, source.directory("a1"), at(moment)


@case(timeout=90, variants={way: way for way in ("archive", "directory", "earlier", "database")})
def users_are_in_force_before_the_restored_keys(way):
    archive, directory, moment = closed_archive()
    words = {"archive": [archive], "directory": [directory], "earlier": [archive, "--to", moment], "database": [archive, "--database", 3]}[way]
    with Cluster(1, *password_flags("gone:client:secret\n")) as cluster:
        with Relay(cluster.proxy, up=1_000_000) as relay:
            restore = Transfer(relay, "restore", *words).start()
            restore.wait_until(relay.is_holding, "it is loading")
            expect_closed(cluster.proxy)
            restore.kill()
            relay.cut()
        assert done(cluster.proxy, "restore", *words)["loaded"]
        expect_closed(cluster.proxy)


@case(timeout=90)
def a_restore_admits_nobody_to_the_keys_of_a_cluster_that_has_its_own_users():
    archive = closed_archive()[0]
    with Cluster(1, *password_flags("")) as cluster:
        node = cluster.proxy
        define(node, "default on")
        assert "--no-users" in refused(node, "restore", archive)["error"] and ask(node, "DBSIZE") == 0
        define(node, "default off", "own on")
        assert done(node, "restore", archive, "--tenant", "blog")["users"] == 1
        assert AsUser(node, "blog").redis().get("k") == b"blog" and ask(node, "ACL REVOKED") == [REVOKED.encode()]
        assert done(node, "restore", archive, "--replace")["users_left_out"] == 1 and is_shut_out(node)


@case(timeout=90)
def the_user_who_restores_is_changed_last():
    archive = closed_archive()[0]
    with Cluster(1, *password_flags("shop:admin:secret\n")) as cluster:
        words = ["restore", archive, "--user", "shop", "--cert", "", "--key", ""]
        assert Transfer(cluster.proxy, *words, env={"RINGHOLD_PASSWORD": "secret"}).start().report()["loaded"]
        with logged_in(cluster.proxy, "shop", who=None) as shop:
            assert says(shop.command("GET", "k"), "NOPERM")


@case(timeout=90, variants={"durable": "--data-dir", "cache": "--backup"})
def the_users_of_a_lone_server_come_with_its_keys(flag):
    archive, files = workspace.new_folder("archive"), workspace.new_folder("data") / "keys"
    with standalone(flag, files) as source:
        close(source)
        done(source, "backup", archive)
    for place in (archive, files):
        with standalone(*password_flags("gone:client:secret\n")) as target:
            assert done(target, "restore", place)["keys"] == 1
            expect_closed(target)


def copy_of(file):
    return shutil.copyfile(file, workspace.new_folder("copy") / "keys.rh")


def expect_closed_copies(file):
    """Starts a cache from a copy of the file, writes it anew, and restores that. No FILE.users comes along."""
    flags, copy = password_flags("gone:client:secret\n"), copy_of(file)
    with standalone("--backup", copy, *flags) as server:
        expect_closed(server)
        assert ask(server, "GET k") == b"v" and ask(server, "SET more v") == "OK"
    for place, keys in ((file, 1), (copy, 2)):
        with standalone(*flags) as target:
            assert done(target, "restore", copy_of(place))["keys"] == keys
            expect_closed(target)


@case(timeout=90)
def a_copy_of_the_file_of_a_lone_cache_has_its_users():
    file = workspace.new_folder("cache") / "keys.rh"
    with standalone("--backup", file) as source:
        assert ask(source, "SET k v") == ask(source, "SAVE") == "OK"
        # Only the users change after the SAVE, so they alone cause the backup at the stop.
        assert ask(source, f"ACL REVOKE {REVOKED}") == "OK"
        define(source, SHOP, "gone on", "default off")
        assert ask(source, "ACL DELUSER gone") == 1
    expect_closed_copies(file)


@case()
def the_users_beside_a_backup_are_newer_than_those_in_it():
    file = copy_of(GOLDEN / "backups" / "own-users.rh")
    server = dataserver("a", "--backup", file, *password_flags(""), shard=False).start()
    assert not is_shut_out(server) and ask(server, "ACL DELUSER shop") == 1
    server.kill()
    with standalone(*password_flags("")) as target:
        assert done(target, "restore", file)["keys"] == 1 and is_closed(target) and is_shut_out(target)
    assert is_shut_out(server.start())
    server.stop()


@case(timeout=90)
def the_golden_backup_of_a_lone_cache_has_its_users():
    expect_closed_copies(GOLDEN / "backups" / "own-users.rh")


@case(timeout=90)
def the_golden_archive_of_a_lone_server_has_its_users():
    archive = workspace.new_folder("archive")
    subprocess.run(["tar", "--extract", "--file", GOLDEN / "backups" / "own-users.tar.xz", "-C", archive], check=True)
    with standalone(*password_flags("gone:client:secret\n")) as target:
        assert done(target, "restore", archive)["keys"] == 1
        expect_closed(target)


# --- Names and secrets ---


@case()
def the_health_port_names_no_tenant_and_no_key():
    ports = workspace.free_port(), workspace.free_port()
    with Cluster(1, "--health-addr", f"127.0.0.1:{ports[0]}", dataserver_flags=("--health-addr", f"127.0.0.1:{ports[1]}")) as cluster:
        add_tenant(cluster.proxy, "acme")
        for node, port in zip((cluster.proxy, cluster["a"]), ports):
            with node.connect() as client:
                assert says(client.command("EVAL", "return redis.error_reply(KEYS[1] .. ' is locked')", 1, "token.4711"), "token.4711")
                metrics = client.command("METRICS")
                assert b'tenant="acme"' in metrics and b"token.4711" not in metrics
            page = http.client.HTTPSConnection("127.0.0.1", port, context=cluster.certs.context(None))
            page.request("GET", "/metrics")
            text = page.getresponse().read()
            assert b'ringhold_tenant_clients{tenant="#17"}' in text and b"acme" not in text


@case()
def no_password_stays_in_the_list_of_processes():
    with standalone() as server:
        define(server, "joe on >swordfish +@all")
        waits = ["-r", "1000", "-i", "1"]
        for words in (["--user", "joe", "-a", "swordfish", *waits, "PING"], ["--user", "joe", "--pass=swordfish", *waits, "PING"],
                      ["--url=rediss://joe:swordfish@", *waits, "PING"], [*waits, "AUTH", "joe", "swordfish"],
                      [*waits, "ACL", "SETUSER", "joe", ">swordfish"]):
            arguments = ["--addr", f"127.0.0.1:{server.port}", *server.certs.client_flags("admin"), *words]
            client = Server("client", workspace.CLIENT, arguments, workspace.new_folder("client")).start(wait=False)
            eventually(lambda client=client: client.output_path.read_text().startswith(("PONG", "OK")), "it has logged in")
            assert b"swordfish" not in Path(f"/proc/{client.process.pid}/cmdline").read_bytes(), words
            client.kill()

"""A cache keeps its keys whenever it meets a topology: when it founds, joins and leaves a cluster, and at new addresses."""

import json
import shutil
import time

from harness.caches import Caches
from harness.case import case
from harness.cluster import Cluster, dataserver, entry, keys_of
from harness.keyspace import ask, send
from harness.wait import eventually


def alone_with_keys(cluster, name):
    server = cluster.readdress(name, is_named=False)
    server.start()
    cluster.fill_databases(via=server)
    return server


@case(variants={"first": "a", "last": "c"})
def keys_of_a_lone_cache_move_when_it_founds_a_cluster(name):
    cluster = Caches(3)
    alone_with_keys(cluster, name)
    cluster.write(cluster.entries(*"abc"))
    cluster.start_all()
    eventually(lambda: sorted(cluster.slots().values()) == [5461, 5461, 5462], "the slots have moved")
    cluster.expect_keys()


@case(slow=True)
def two_lone_caches_with_keys_are_not_combined():
    cluster = Caches(2)
    servers = [alone_with_keys(cluster, name) for name in "ab"]
    cluster.write(cluster.entries(*"ab"))
    cluster.start_all()
    cluster.wait_pending("has keys already")
    assert [ask(server, "DBSIZE") for server in servers] == [300, 300]
    send(servers[0], ("FLUSHALL",))
    cluster.expect_keys()


@case(variants={"running": False, "listed_while_down": True}, slow=True)
def cache_with_keys_from_outside_does_not_join(is_down):
    with Caches(1) as cluster:
        outsider = alone_with_keys(cluster, "b")
        if is_down:
            outsider.stop()
        cluster.write(cluster.entries(*"ab"))
        if is_down:
            eventually(lambda: "b" in cluster.slots(), "the edit is applied")
            outsider.start()
        eventually(lambda: "has keys from outside this cluster" in cluster.status_text(), "the status says why")
        assert [ask(outsider, "DBSIZE", database=database) for database in (0, 1)] == [300, 300]
        eventually(lambda: cluster.proxy.ringhold("status", "--check").returncode == 1, "it needs attention", interval=0.2)


@case(variants={"other": "c", "authority": "a", "all": "abc"})
def caches_keep_their_keys_at_new_addresses(names):
    with Caches(3) as cluster:
        cluster.fill_databases()
        for name in names:
            cluster[name].stop()
            cluster.readdress(name).start()
        cluster.write(cluster.entries(*"abc"))
        cluster.expect_keys()


@case(variants={"proxy_runs": False, "proxy_restarts": True})
def caches_may_take_each_others_addresses(restarts_proxy):
    with Caches(3) as cluster:
        cluster.fill_databases()
        ports = [cluster[name].port for name in "bca"]
        for server in (*([cluster.proxy] if restarts_proxy else []), *cluster.servers.values()):
            server.stop()
        for name, port in zip("abc", ports):
            cluster.readdress(name, port).start()
        cluster.write(cluster.entries(*"abc"))
        cluster.start_all()
        cluster.expect_keys()


@case(variants={"all": "abc", "one": "b"}, slow=True)
def resized_cluster_restarts_at_new_addresses_with_its_users(names):
    with Caches(2, spare=1) as cluster:
        cluster.fill_databases()
        cluster.write(cluster.entries(*"abc", b=3))
        cluster.wait_shards("abc")
        cluster.proxy.redis("admin").execute_command("ACL", "SETUSER", "ada", "on", ">a-long-enough-password", "+get", "~*")
        for server in (cluster.proxy, *cluster.servers.values()):
            server.stop()
        for name in names:
            cluster.readdress(name)
        cluster.write(cluster.entries(*"abc", b=3))
        cluster.start_all()
        cluster.expect_keys()
        assert "ada" in cluster.proxy.redis("admin").execute_command("ACL", "USERS")


@case()
def short_form_restarts_at_new_addresses():
    with Caches(3, short=True) as cluster:
        cluster.fill_databases()
        for server in (cluster.proxy, *cluster.servers.values()):
            server.stop()
        for name in "abc":
            cluster.readdress(name)
        cluster.write(cluster.short_entries(*"abc"))
        cluster.start_all()
        cluster.expect_keys()


@case()
def new_cluster_waits_for_a_backup_that_was_not_copied():
    with Caches(3) as cluster:
        cluster.fill_databases()
        for server in (cluster.proxy, *cluster.servers.values()):
            server.stop()
        aside = cluster.move_backup_aside("b")
        for name in "abc":
            cluster.readdress(name)
        cluster.write(cluster.entries(*"abc"))
        cluster.start_all()
        cluster.wait_pending("none has the keys of its shard 'b'")
        cluster["b"].stop()
        aside.rename(cluster.file("b"))
        cluster["b"].start()
        cluster.expect_keys()


@case()
def copied_backups_do_not_lead_into_the_running_cluster():
    with Caches(2) as original:
        original.fill_databases()
        original.save()
        copy = Caches(2)
        for name in "ab":
            shutil.copy(original.file(name), copy.file(name))
        with copy:
            copy.keys = original.keys
            copy.expect_keys()
            send(copy.proxy, ("FLUSHALL",))
        original.expect_keys()


@case()
def empty_server_does_not_replace_a_stopped_cache():
    with Caches(2) as cluster:
        cluster.fill_databases()
        cluster["b"].stop()
        empty = dataserver("b")
        empty.start()
        cluster.write([*cluster.entries("a"), entry("b", empty.port)])
        cluster.wait_pending("because its keys are not at")
        empty.stop()
        cluster.readdress("b", empty.port).start()
        cluster.expect_keys()


@case(variants={"removed": ("ab", {}), "outweighed": ("abc", {"a": 5})}, slow=True)
def slots_wait_for_a_cache_that_is_down(edit):
    names, weights = edit
    with Caches(3) as cluster:
        cluster.fill_databases()
        cluster["c"].stop()
        time.sleep(3.5)  # after 3 s, the proxy counts the cache as absent
        cluster.write(cluster.entries(*names, **weights))
        eventually(lambda: "shard 'c' has no leader to hand over its slots" in cluster.status_text(), "the status says why")
        cluster["c"].start()
        cluster.wait_shards(names)
        cluster.expect_keys()


@case(variants={"other": "c", "authority": "a"}, slow=True)
def lost_cache_is_given_up_by_forget(name):
    with Caches(3) as cluster:
        cluster.fill_databases()
        kept = 300 - send(cluster[name], ("READONLY",), ("DBSIZE",))[1]
        slots = str(cluster.slots()[name])
        others = "abc".replace(name, "")
        cluster[name].kill()
        cluster.write(cluster.entries(*others))
        eventually(lambda: f"ringhold cluster forget {name}" in cluster.status_text(), "the status gives the advice")
        eventually(lambda: cluster.proxy.ringhold("cluster", "forget", name, slots, who="admin").returncode == 0, "it is forgotten", 20, 0.5)
        cluster.wait_shards(others)
        assert eventually(lambda: send(cluster.proxy, ("DBSIZE",)), "the others serve") == [kept]


@case(slow=True)
def paused_cache_without_a_backup_file_is_not_replaced_by_an_empty_one():
    with Cluster(2) as cluster:
        pairs = cluster.fill(100)
        empty = dataserver("b").start()
        cluster["b"].pause()
        eventually(lambda: "down: " in json.dumps(cluster.status()["shards"]), "the proxy misses it", 30, 0.2)
        cluster.write([*cluster.entries("a"), entry("b", empty.port)])
        eventually(lambda: "may still have its keys" in json.dumps(cluster.status()["pending"]), "the edit waits", interval=0.1)
        cluster["b"].resume()
        assert eventually(lambda: send(cluster.proxy, ("DBSIZE",)), "it serves again") == [len(pairs)]
        empty.stop()


@case(slow=True)
def restarted_proxy_does_not_give_up_a_cache_that_it_has_not_heard():
    cluster = Caches(2)
    cluster.servers["a"] = dataserver("a", folder=cluster.folder)
    with cluster:
        cluster.fill_databases()
        cluster["b"].stop()
        cluster.proxy.stop()
        cluster.proxy.start()
        time.sleep(3.5)  # after 3 s, the proxy counts the cache as absent
        cluster.write(cluster.entries("a"))
        eventually(lambda: "ringhold cluster forget b" in cluster.status_text(), "the status gives the advice")
        cluster["b"].start()
        cluster.wait_shards("a")
        cluster.expect_keys()


@case()
def empty_lone_cache_gets_all_slots_first():
    """It may get keys between its report to the proxy and the first topology."""
    cluster = Caches(2)
    cluster.readdress("b", is_named=False)
    cluster.write(cluster.entries(*"ab"))
    cluster.start_all()
    cluster["b"].wait_log("slots move to shard 'a'")


@case(slow=True)
def moved_cache_names_the_keys_that_it_took_for_other_shards():
    with Caches(2) as cluster:
        cluster.fill_databases()
        (stray,) = keys_of(cluster.owners(), "a", 1, prefix="stray")
        cluster["b"].stop()
        cluster.readdress("b", is_named=False).start()
        send(cluster["b"], ("SET", stray, "v"))
        cluster.write(cluster.entries(*"ab"))
        eventually(lambda: f"delete them at that server, such as '{stray}'" in cluster.status_text(), "the status gives the advice")
        send(cluster["b"], ("DEL", stray))
        cluster.expect_keys()


@case()
def start_without_the_backup_file_needs_attention():
    with Caches(1) as cluster:
        cluster.fill_databases()
        eventually(lambda: cluster.status()["shards"][0]["keys"] == 900, "the proxy has counted the keys")
        cluster["a"].stop()
        aside = cluster.move_backup_aside("a")
        cluster["a"].start()
        eventually(lambda: "had 900 keys, and has started without" in cluster.proxy.ringhold("status", "--check").stdout, "a warning")
        cluster["a"].stop()
        aside.rename(cluster.file("a"))
        cluster["a"].start()
        cluster.expect_keys()
        eventually(lambda: cluster.proxy.ringhold("status", "--check").returncode == 0, "the warning ends")

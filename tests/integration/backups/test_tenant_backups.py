"""Tenants in backups, restores, exports and imports."""

import time

from harness import workspace
from harness.case import case
from harness.cluster import Cluster
from harness.redis_releases import RealRedis
from harness.replicas import Counting, ReplicatedCluster
from harness.transfer import Transfer, at, done, now_ms, printed, refused
from harness.users import AsUser, add_tenant, ask, define
from harness.wait import eventually

PLACES = [("shop", 0), ("shop", 3), ("blog", 0), ("default", 0)]


def client(node, name, number=0):
    return AsUser(node, name).redis(db=number)


def populate(node):
    add_tenant(node, "shop", "databases=0,3 memory=50mb")
    add_tenant(node, "blog")
    for name, number in PLACES:
        assert client(node, name, number).set("k", f"{name}{number}")


def expect_all(node):
    assert [client(node, *place).get("k") for place in PLACES] == [f"{name}{number}".encode() for name, number in PLACES]


@case(timeout=180)
def one_tenant_goes_back_in_time_while_the_others_go_on():
    archive = workspace.new_folder("archive")
    with ReplicatedCluster(1, 2) as cluster:
        node = cluster.proxy
        populate(node)
        add_tenant(node, "busy")
        define(node, "reports tenant=blog")
        time.sleep(0.05)
        moment = now_ms()
        with Counting(AsUser(node, "busy")) as load:
            load.flows()
            for name in ("default", "shop", "blog"):
                assert client(node, name).flushall() and client(node, name).set("later", 1)
            done(node, "backup", archive, "--no-snapshot")
            assert "--replace" in refused(node, "restore", archive, "--tenant", "shop", "--to", "before-flush")["error"]
            assert "blog, busy, shop" in refused(node, "restore", archive, "--tenant", "shpo")["error"]
            assert done(node, "restore", archive, "--tenant", "shop", "--to", "before-flush", "--replace")["keys"] == 2
            assert [client(node, name).keys() for name in ("shop", "blog", "default")] == [[b"k"], [b"later"], [b"later"]]
            # The last flush of all is that of a tenant, which this one does not mean.
            assert done(node, "restore", archive, "--to", "before-flush", "--replace")["keys"] == 1
            done(node, "restore", archive, "--to", at(moment), "--match", "k", "--merge", "overwrite")
            done(node, "restore", archive, "--to", at(moment), "--database", "1=5", "--replace")
            assert client(node, "blog").keys() == [b"later"]
            define(node, "reports tenant=shop")
            assert [ask(node, f"ACL {verb} blog") for verb in ("DELTENANT", "DROPTENANT")] == [1, 1]
            assert done(node, "restore", archive, "--tenant", "blog", "--to", at(moment), "--users")["users"] == 1
            done(node, "restore", archive, "--tenant", "shop=copy", "--to", at(moment), "--database", "3")
        load.check(AsUser(node, "busy"))
        expect_all(node)
        add_tenant(node, "copy")
        assert [client(node, "copy", number).get("k") for number in (0, 3)] == [None, b"shop3"]


@case(timeout=180, variants={"caches": lambda: Cluster(2), "durable": lambda: ReplicatedCluster(1, 1)})
def a_whole_restore_matches_tenants_by_name(make):
    archive = workspace.new_folder("archive")
    with make() as source:
        populate(source.proxy)
        done(source.proxy, "backup", archive)
        assert done(source.proxy, "backup", "check", archive)["keys"] == len(PLACES)
    for place in [archive, *([source.directory("a1")] if isinstance(source, ReplicatedCluster) else [])]:
        with Cluster(3) as target:
            node = target.proxy
            add_tenant(node, "native")  # it has the database that shop had
            assert client(node, "native").set("k", "native") and ask(node, f"ACL REVOKE sha256:{'a' * 64}") == "OK"
            assert "would define `tenant shop" in printed(node, "restore", place, "--dry-run")[1] and len(ask(node, "ACL TENANTS")) == 1
            assert done(node, "restore", place, "--replace")["keys"] == len(PLACES)
            assert ask(node, "AUTH shop secret") == "OK" and b"memory=50mb" in ask(node, "ACL TENANTS")[-1]
            assert done(node, "restore", place, "--replace", "--users")["users"] == 2
            expect_all(node)
            assert client(node, "native").get("k") == b"native" and len(ask(node, "ACL REVOKED")) == 1


@case(timeout=180)
def a_redis_moves_into_a_tenant_and_out_again():
    file = workspace.new_folder("export") / "dump.rdb"
    with Cluster(2) as cluster, RealRedis("redis7") as old, old.connect() as writer:
        node, url = cluster.proxy, f"redis://127.0.0.1:{old.port}"
        populate(node)
        add_tenant(node, "new", "databases=0,3")
        assert "no tenant 'none'" in refused(node, "import", url, "--tenant", "none")["error"]
        assert writer.command("SET", "first", 1) == "OK"
        importer = Transfer(node, "import", url, "--follow", "--tenant", "new").start()
        importer.wait_until(lambda: (cluster.status()["job"] or {}).get("phase") == "readable", "it follows")
        assert [writer.command(*line.split()) for line in ("FLUSHALL", "SELECT 3", "SET k old")] == ["OK"] * 3
        eventually(lambda: client(node, "new", 3).get("k") == b"old", "the write arrives")
        expect_all(node)
        assert client(node, "blog").flushall() and client(node, "default").flushall()
        done(node, "verify", url, "--tenant", "new")
        done(node, "import", "--finish")
        importer.end()
        assert "--tenant" in printed(node, "export", file)[1]
        assert done(node, "export", file, "--tenant", "new", "--replace")["keys"] == 1
        assert "database" in refused(node, "import", file, "--tenant", "blog")["error"]
        done(node, "import", file, "--tenant", "blog", "--database", "3=0")
        assert client(node, "blog").get("k") == b"old"
        assert writer.command("SET", "large", "v" * 100_000) == "OK" and ask(node, "ACL TENANT new memory=10kb") == "OK"
        assert "quota" in refused(node, "import", url, "--tenant", "new", "--replace", "--again")["error"]


LARGE = "v" * 100_000


@case(timeout=120, variants={"timed_hash": ("HSETEX", "EX", 9999, "FIELDS", 1, "f", LARGE), "stream": ("XADD", "*", "f", LARGE),
                             "list": ("RPUSH", *["a rather short text"] * 5000)})
def what_cannot_fit_is_refused_before_anything_is_replaced(write):
    file = workspace.new_folder("export") / "dump.rdb"
    with Cluster(1) as cluster:
        node = cluster.proxy
        for key in range(60):
            client(node, "default").execute_command(write[0], key, *write[1:])
        done(node, "export", file, "--format", "redis")
        assert client(node, "default").flushall()
        populate(node)
        for change, cause in (("CONFIG SET maxmemory 3mb", "--max-memory"), ("ACL TENANT blog memory=2mb", "quota")):
            assert ask(node, change) == "OK"
            assert cause in refused(node, "import", file, "--tenant", "blog", "--replace")["error"]
            expect_all(node)

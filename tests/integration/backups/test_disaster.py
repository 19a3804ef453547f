"""After a disaster: users come back, stuck jobs show, loads run side by side, and refusals say what works."""

import contextlib
import functools
import re
import shutil
import time

from harness import http, workspace
from harness.case import case
from harness.cluster import Cluster, standalone
from harness.keyspace import LIBRARY, ask, ballast, expect_untouched, send
from harness.mock_aws import MockAws
from harness.redis_releases import RealRedis
from harness.relay import Relay
from harness.replicas import ReplicatedCluster
from harness.scraping import scrape
from harness.transfer import Transfer, at, done, expect_words, ms_of, now_ms, periods, refused
from harness.users import AsUser, add_tenant, define, file_with, over_http, says
from harness.wait import eventually

MB = 1_000_000
REVOKED = "sha256:" + "a" * 64


def warnings(cluster, kind):
    return [warning["text"] for warning in cluster.status()["warnings"] if warning["kind"] == kind]


def follow(node, source, *flags):
    importer = Transfer(node, "import", source.url, "--follow", *flags).start()
    importer.wait_until(lambda: "in step with" in importer.log(), "it is in step")
    return importer


@functools.cache
def archive_with_users():
    """It has 3 MB in database 3, a user, the tenant `shop` with a user, and a revocation. No case changes it."""
    archive = workspace.new_folder("archive")
    with Cluster(1) as source:
        node = source.proxy
        send(node, ("SET", "card", 4111))
        send(node, *ballast(3), database=3)
        define(node, "app on >secret ~* +@all")
        add_tenant(node, "shop")
        assert AsUser(node, "shop").redis().set("cart", 1)
        with node.connect("admin") as admin:
            assert admin.command("ACL", "REVOKE", REVOKED) == "OK"
        done(node, "backup", archive)
    return archive


@contextlib.contextmanager
def stalled_restore(node):
    """A restore of database 3 that stands still halfway."""
    with Relay(node, up=MB) as relay:
        restore = Transfer(relay, "restore", archive_with_users(), "--database", 3).start()
        restore.wait_until(relay.is_holding, "it is loading")
        yield restore, relay


# --- Users ---


@case(timeout=90)
def users_are_left_out_only_on_request():
    archive = archive_with_users()
    with Cluster(1) as cluster:
        node = cluster.proxy
        assert not done(node, "restore", archive, "--no-users")["warnings"]
        assert says(ask(node, "AUTH", "app", "secret"), "WRONGPASS") and not warnings(cluster, "users")
        assert not done(node, "restore", "--no-users")["waived"]
        report = done(node, "restore", archive)
        assert (report["loaded"], report["users"], report["revocations"]) == (False, 2, 1), report
        assert AsUser(node, "app").redis().get("card") == b"4111"


@case()
def users_that_are_there_already_stay_those_of_the_file():
    archive, file = workspace.new_folder("archive"), file_with("user app on >secret ~* +@all\n")
    with Cluster(1, "--acl-file", file) as cluster:
        node = cluster.proxy
        eventually(lambda: AsUser(node, "app").redis().set("key", 1), "the user is there")
        done(node, "backup", archive)
        assert not done(node, "restore", archive, "--replace", "--users")["warnings"]
        file.write_text("user other on >secret ~* +@all\n")
        eventually(lambda: says(ask(node, "AUTH", "app", "secret"), "WRONGPASS"), "the file removes the user")


# --- Warnings ---


@case(timeout=120)
def a_dead_job_is_told_from_a_slow_one():
    """The slow one waits for its archive, and has as little to send as the dead one."""
    archive = archive_with_users()
    with Cluster(2) as cluster, MockAws() as aws, stalled_restore(cluster.proxy) as (restore, _):
        node, answer, waits = cluster.proxy, aws.answer, True
        aws.objects = {f"prod/{path.relative_to(archive)}": path.read_bytes() for path in archive.rglob("*") if path.is_file()}

        def answer_slowly(*request):
            for _ in range(600):
                if not waits or not says(ask(node, "DBSIZE"), "LOADING"):
                    break
                time.sleep(0.1)
            return answer(*request)

        aws.answer = answer_slowly
        slow = Transfer(node, "restore", "s3://b/prod", "--database", 0, env=aws.env_with_keys()).start()
        slow.wait_until(lambda: says(ask(node, "DBSIZE"), "LOADING"), "it has begun")
        time.sleep(1)
        restore.kill()
        began = time.monotonic()
        eventually(lambda: time.monotonic() > began + 16 and len(warnings(cluster, "job")) == 1, "the status warns of one job", 50, 0.5)
        [warning] = warnings(cluster, "job")
        expect_words(warning, "--database 3", "repeat that command")
        assert node.ringhold("status", "--check").returncode == 1 and scrape(node).value("ringhold_load_jobs_stuck") == 1
        assert done(node, *re.search(r"`ringhold (restore --abort .*?)`", warning)[1].split())["aborted"]
        waits = False
        assert slow.report()["keys"] == 1 and cluster.status()["job"] is None


@case()
def a_tenant_at_its_quota():
    with Cluster(1) as cluster:
        node = cluster.proxy
        for name, eviction in (("shop", "noeviction"), ("cache", "allkeys-lru")):
            add_tenant(node, name, f"memory=200kb eviction={eviction}")
            with AsUser(node, name).connect() as tenant:
                assert any(says(reply, "OOM") for reply in [tenant.command(*words) for words in ballast(1)]) == (name == "shop")
        [warning] = eventually(lambda: warnings(cluster, "quota"), "the status warns")
        expect_words(warning, "tenant shop", "tenant set")
        assert [scrape(node).value("ringhold_tenant_full", tenant=name, database="0") for name in ("shop", "cache")] == [1, 0]
        assert http.once(node, "GET", "/cluster", None, over_http("shop")).status == 403
        add_tenant(node, "shop", "memory=2mb")
        eventually(lambda: not warnings(cluster, "quota"), "the warning ends")


# --- Side by side ---


@case(timeout=120)
def a_tenant_is_restored_while_others_move_in():
    archive = archive_with_users()
    with ReplicatedCluster(1, 2) as cluster, RealRedis("redis7", "--repl-diskless-sync", "no") as source:
        node = cluster.proxy
        send(source, ("SET", "key", "old"))
        for name in ("one", "two"):
            add_tenant(node, name)
        one, two = (follow(node, source, "--tenant", name) for name in ("one", "two"))
        with stalled_restore(node) as (restore, relay):
            restore.kill()
            relay.cut()
            assert done(node, "restore", archive, "--tenant", "shop", "--users")["keys"] == 1
            expect_words(refused(node, "restore", archive, "--database", 3, "--merge", "keep")["error"], "also loads database 3")
            for server in cluster.servers.values():
                with server.connect("admin") as admin:
                    assert admin.command("SAVE") == "OK"
                server.kill()
                server.start()
            cluster.wait_whole()
            eventually(lambda: len(cluster.status().get("jobs", [])) == 3, "the status has all jobs")
            expect_words(refused(node, "restore", "--abort")["error"], "several jobs", "--tenant one", "--database 3")
            expect_words(refused(node, "import", "--finish")["error"], "several jobs", "--tenant two")
            expect_words(refused(node, "restore", archive, "--tenant", "shop", "--abort")["error"], "no such job")
            assert done(node, "import", "--abort", "--tenant", "two")["aborted"] and two.report(1)
            send(source, ("SET", "key", "new"))
            assert done(node, "import", "--finish", "--tenant", "one")["finished"]
            expect_words(refused(node, "import", "--finish", "--tenant", "one")["error"], "--tenant one` was finished already")
            one.report()
            assert says(ask(node, "DBSIZE", database=3), "LOADING")
            assert restore.start().report()["keys"] == 60
        assert [AsUser(node, name).redis().mget("key", "cart") for name in ("one", "two", "shop")] == [[b"new", None], [None, None], [None, b"1"]]
        assert not done(node, "restore", archive, "--tenant", "shop")["loaded"], "each database remembers its last load"


# --- The id of an archive ---


@case(timeout=120)
def one_bucket_name_at_two_services():
    url = "s3://b/prod"
    with ReplicatedCluster(1, 1) as cluster, MockAws() as first, MockAws() as second:
        node, envs = cluster.proxy, [first.env_with_keys(), second.env_with_keys()]
        send(node, ("SET", "key", 1))
        archivers = []
        for env in (*envs, envs[1]):
            archivers.append(Transfer(node, "backup", url, "--follow", env=env).start())
            archivers[-1].wait_until(lambda: "following" in archivers[-1].log(), "it follows")
        expect_words(archivers[1].report(1)["error"], "taken over")
        archivers[2].terminate()
        done(node, "backup", url, "--abort", env=envs[1])
        archivers[0].terminate()
        assert cluster.status()["backup"]["follows"]
        # An archive that is gone can still be given up.
        first.objects.clear()
        done(node, "backup", url, "--abort", env=envs[0])
        eventually(lambda: not cluster.status()["backup"]["follows"], "no archive is expected")


# --- Messages ---


def nearest(error):
    return re.findall(r"\d{4}-\S+Z", error.partition("nearest: ")[2])


@case(timeout=90)
def a_refused_time_names_the_nearest_that_work():
    archive = workspace.new_folder("archive")
    with ReplicatedCluster(1, 2) as cluster, standalone() as target:
        node = cluster.proxy
        send(node, ("SET", "key", 1))
        with stalled_restore(node) as (restore, relay):
            eventually(lambda: cluster.status()["job"]["phase"] == "loading", "it has cleared the database")
            time.sleep(0.05)
            moment = now_ms()
            time.sleep(0.05)
            relay.release()
            restore.report()
        done(node, "backup", archive, "--no-snapshot")
        before, after = nearest(refused(target, "restore", archive, "--to", at(moment))["error"])
        assert [done(target, "restore", archive, "--to", to, "--replace")["keys"] for to in (before, after)] == [1, 61]
        for to in (at(ms_of(before) + 1), at(ms_of(after) - 1)):
            assert nearest(refused(target, "restore", archive, "--to", to, "--replace")["error"]) == [before, after]
        [first] = nearest(refused(target, "restore", archive, "--to", "2001-01-01 00:00", "--replace")["error"])
        done(target, "restore", archive, "--to", first, "--replace", "--dry-run")


@case(timeout=90)
def a_dry_run_fails_where_the_real_run_would():
    archive = archive_with_users()
    with Cluster(1) as cluster, RealRedis("redis7", "--repl-diskless-sync", "no") as source:
        node = cluster.proxy

        def expect_refusal(words, *parts):
            expect_words(expect_untouched(node, lambda: refused(node, *words, "--dry-run"))["error"], *parts)

        # An import that follows also needs the chosen databases in which the source has no keys yet.
        send(node, ("SET", "mine", 1), database=7)
        expect_refusal(("import", source.url, "--follow", "--database", "0,7"), "database 7")
        send(node, ("FLUSHALL",), ("FUNCTION", "LOAD", LIBRARY))
        expect_refusal(("import", source.url, "--follow"), "library")
        # The keys of a tenant that the cluster lacks are checked, too.
        assert done(node, "restore", archive, "--dry-run")["source_keys"] == 62
        assert done(node, "restore", archive, "--tenant", "shop", "--users", "--dry-run")["users"] == 1
        send(node, *ballast(2), database=7)
        with node.connect("admin") as admin:
            assert admin.command("CONFIG", "SET", "maxmemory", "4mb") == "OK"
            expect_refusal(("restore", archive), "--max-memory")
            for name in ("first", "second"):
                add_tenant(node, name, "databases=" + ",".join(map(str, range(16))))
            expect_refusal(("restore", archive, "--replace"), "ACL TENANT shop")


@case(timeout=90)
def an_export_takes_an_older_snapshot():
    archive, second, file = workspace.new_folder("archive"), workspace.new_folder("archive"), workspace.new_folder("export") / "dump.rdb"
    with ReplicatedCluster(1, 1) as source:
        node = source.proxy
        with Transfer(node, "backup", archive, "--follow") as archiver:
            archiver.wait_until(lambda: "following" in archiver.log(), "it follows")
            send(node, *ballast(1))
            done(node, "backup", second)
        [(_, moment)] = periods(node, second)
        snapshot = max((path for path in second.rglob("*") if path.is_file()), key=lambda path: path.stat().st_size)
        snapshot.write_bytes(snapshot.read_bytes()[:-3])
        shutil.copytree(second, archive, dirs_exist_ok=True)
        report = done(node, "export", file, "--from", archive, "--to", at(moment))
        expect_words(" ".join(report["warnings"]), "older snapshot")
        assert done(node, "import", file, "--replace")["keys"] == report["keys"] == 20

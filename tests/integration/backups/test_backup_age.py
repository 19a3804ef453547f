"""What status, INFO and metrics say of the newest backup, and of a restore or import that has not ended."""

import os
import time

from harness import transfer, workspace
from harness.case import case
from harness.cluster import Cluster
from harness.redis_releases import RealRedis
from harness.relay import Relay
from harness.replicas import ReplicatedCluster
from harness.scraping import scrape
from harness.wait import eventually

AGE, FOLLOWS = "ringhold_archive_age_seconds", "ringhold_archive_follows"


def info(node):
    with node.redis() as client:
        fields = client.info("ringhold")
    return fields["archive_age_seconds"], fields["archive_follows"], fields["load_job_open"]


@case(timeout=120, variants={"caches": lambda: Cluster(2), "durable": lambda: ReplicatedCluster(1, 2)})
def a_backup_has_an_age(make):
    with make() as cluster:
        nodes = [cluster.proxy, *cluster.servers.values()]
        assert cluster.status()["backup"] == {"age_ms": None, "follows": False} and "backup: none yet" in cluster.status_text()
        for node in nodes:
            assert (scrape(node).value(AGE), scrape(node).value(FOLLOWS), info(node)) == (None, 0, (-1, 0, 0)), node.name
        begun = time.time()
        transfer.done(cluster.proxy, "backup", workspace.new_folder("archive"))
        backup = cluster.status()["backup"]
        assert 0 <= backup["age_ms"] <= (time.time() - begun) * 1000 and not backup["follows"], backup
        assert "backup: the newest is" in cluster.status_text()
        for node in nodes:
            eventually(lambda: scrape(node).value(AGE) >= 1 and info(node)[0] >= 1, f"the backup grows older at {node.name}")
            assert scrape(node).value(AGE) <= time.time() - begun


@case(timeout=120)
def a_dead_archiver_is_still_expected_after_a_failover():
    with ReplicatedCluster(3) as cluster:
        archiver = transfer.Transfer(cluster.proxy, "backup", workspace.new_folder("archive"), "--follow").start()
        archiver.wait_until(lambda: "the continuous backup is" in cluster.status_text(), "the status shows it")
        archiver.kill()
        killed = time.time()
        assert all(FOLLOWS not in scrape(follower).names() for follower in cluster.followers())
        cluster.leader().kill()
        for node in (cluster.leader(), cluster.proxy):
            eventually(lambda: scrape(node).value(FOLLOWS) == 1, f"{node.name} knows the archive")
            silence = time.time() - killed
            assert scrape(node).value(AGE) >= silence and info(node)[1] == 1


@case(timeout=120)
def a_continuous_backup_is_not_behind_while_it_makes_its_first_copy():
    with ReplicatedCluster(1) as cluster, Relay(cluster.proxy, down=500_000) as relay:
        cluster.proxy.redis().set("large", os.urandom(5_000_000))
        transfer.done(cluster.proxy, "backup", workspace.new_folder("single"))
        with transfer.Transfer(relay, "backup", workspace.new_folder("followed"), "--follow") as archiver:
            archiver.wait_until(relay.is_holding, "the copy is under way")
            assert not cluster.status()["backup"]["follows"]
            relay.release()
            archiver.wait_until(lambda: cluster.status()["backup"]["follows"], "the copy is complete")


@case(timeout=120)
def an_open_job_is_named_until_it_is_given_up():
    with Cluster(2) as cluster, RealRedis(password="s3cret") as source:
        url = f"redis://:s3cret@127.0.0.1:{source.port}"
        importer = transfer.Transfer(cluster.proxy, "import", url, "--follow").start()
        importer.wait_until(lambda: (cluster.status()["job"] or {}).get("phase") == "readable", "the first copy is complete")
        importer.kill()
        shown = cluster.status_text()
        transfer.expect_words(shown, f"127.0.0.1:{source.port}", "the same command resumes it", "--abort")
        assert "s3cret" not in shown and info(cluster.proxy)[2] == info(cluster["a"])[2] == 1, shown
        transfer.done(cluster.proxy, "import", url, "--abort")
        assert cluster.status()["job"] is None and info(cluster.proxy)[2] == 0

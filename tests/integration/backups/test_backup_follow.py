"""`backup --follow` over a long life: renewed certificates, lasting failures, idle times."""

import shutil
import time

from harness import certs, workspace
from harness.authority import Authority
from harness.case import case
from harness.cluster import standalone
from harness.keyspace import ask, send
from harness.relay import Relay
from harness.replicas import ReplicatedCluster
from harness.transfer import Transfer, done, expect_words, periods, wait_archived
from harness.wait import holds_for


def following(node, archive, *flags):
    archiver = Transfer(node, "backup", archive, "--follow", *flags).start()
    archiver.wait_until(lambda: "following" in archiver.log(), "it follows")
    return archiver


@case(timeout=90)
def new_connections_use_a_changed_certificate():
    """One with too low a role is not taken. The next one is revoked, which shows that it is used. Being refused for good ends the process."""
    own = certs.CertSet(shutil.copytree(certs.good().folder, workspace.new_folder("certs"), dirs_exist_ok=True))
    with standalone("--data-dir", "data") as server, Relay(server) as relay:
        relay.certs = own
        archiver = following(relay, workspace.new_folder("archive"), "--give-up-after", "1s")
        shutil.copy(own.cert("client"), own.cert("admin"))
        shutil.copy(own.key("client"), own.key("admin"))
        archiver.wait_log("the previous ones stay in use: .*needs the role admin")
        Authority.of().issue(role="admin").install(own, "admin")
        archiver.wait_log("certificates reloaded")
        assert server.ringhold("revoke", own.cert("admin"), who="admin").returncode == 0
        relay.cut()
        expect_words(archiver.report(1, timeout=20)["error"], "revoked", "Giving up")


@case(timeout=240, full_only=True)
def an_idle_cluster_writes_little():
    archive = workspace.new_folder("archive")
    with ReplicatedCluster(1, 2) as cluster, standalone() as target:
        node = cluster.proxy
        archiver = following(node, archive)
        time.sleep(80)  # the archiver must have been idle for a minute
        objects = len(list(archive.glob("data/*/*")))
        holds_for(lambda: cluster.status()["backup"]["age_ms"] < 12_000, "the backup counts as recent", 45)
        assert 2 <= len(list(archive.glob("data/*/*"))) - objects <= 6, "each shard would have uploaded 9 objects"
        send(node, ("SET", "woken", 1))
        wait_archived(archiver, node, archive, timeout=8)
        archiver.kill()
        assert len(periods(node, archive)) == 1
        done(target, "restore", archive)
        assert ask(target, "GET", "woken") == b"1"

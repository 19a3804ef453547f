"""The Backups view and `status` say what can be restored, and say so if they do not know it."""

import re

from harness import transfer, workspace
from harness.case import case
from harness.dashboard import check_clean, check_looks, dashboard, go, shows, url_of
from harness.replicas import ReplicatedCluster
from harness.s3 import S3


def end_of(page, archive):
    """The last time in the archive's row."""
    rows = page.evaluate("[...document.querySelectorAll('#archives tbody tr')].map(row => row.innerText)")
    return re.findall(r"\d{4}-[\d-]+ [\d:.]+ UTC", next(row for row in rows if str(archive) in row))[-1]


@case(timeout=120)
def a_stopped_backup_has_an_end():
    with ReplicatedCluster(3) as cluster, dashboard(cluster) as page:
        client, followed, single = cluster.proxy.redis(), workspace.new_folder("followed"), workspace.new_folder("single")
        client.set("k", "v")
        with transfer.Transfer(cluster.proxy, "backup", followed, "--follow"):
            go(page, "backups")
            shows(page, "#archives", "continuous", "until at least")
        stopped = cluster.status()["backup"]["until_ms"]
        transfer.done(cluster.proxy, "backup", single)
        assert cluster.status()["backup"]["until_ms"] == stopped, "a single backup hides that the continuous one has stopped"
        transfer.done(cluster.proxy, "backup", followed, "--abort")
        client.flushall()
        shows(page, "#archives", "given up", "single backup")
        assert "Keys" not in page.text("#backup-shards")
        check_looks(page)
        for archive in (followed, single):
            assert transfer.done(cluster.proxy, "restore", archive, "--to", end_of(page, archive), "--dry-run")["source_keys"] == 1
        *majority, last = cluster.servers.values()
        for server in majority:
            server.kill()
        shows(page, "#problems", "is down")
        shows(page, "#backup-state", "The newest backup is")
        last.kill()
        shows(page, "#backup-state", "Whether there is a backup is not known")
        assert "backup: not known" in cluster.status_text()
        for server in (*majority, last):
            server.start()


@case(timeout=180, full_only=True)
def an_archive_on_s3_is_shown():
    with S3() as s3, ReplicatedCluster(1) as cluster, dashboard(cluster) as page:
        cluster.proxy.redis().set("k", "v")
        transfer.done(cluster.proxy, "backup", s3.url("nightly"), env=s3.env())
        go(page, "backups")
        shows(page, "#archives", s3.url("nightly"), "single backup")
        assert s3.secret not in page.text()
        transfer.done(cluster.proxy, "restore", s3.url("nightly"), "--to", end_of(page, s3.url("nightly")), "--replace", "--dry-run", env=s3.env())
        check_clean(page, url_of(cluster.proxy.port))

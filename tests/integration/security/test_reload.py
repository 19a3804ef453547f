"""Certificates replaced on disk under load: new ones take effect, old connections live on, nobody loses a request."""

import os
import shutil
import ssl
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness import certs as certificates
from harness import workspace
from harness.case import case
from harness.cluster import Cluster, standalone
from harness.http import once
from harness.load import Load
from harness.refusal import refused
from harness.replicas import Counting, ReplicatedCluster
from harness.resp import Connection
from harness.wait import eventually


@case(timeout=120, variants={"dataserver": "dataserver", "proxy": "proxy"})
def certificates_are_reloaded(which):
    """New certificates on disk are shown to new connections; old connections live on; nobody loses a request."""
    mine = certificates.CertSet(workspace.new_folder("reload"))
    shutil.copytree(certificates.good().folder, mine.folder, dirs_exist_ok=True)
    with Cluster(2, certs=mine) as cluster:
        node = cluster.proxy if which == "proxy" else cluster["a"]
        old = shown_certificate(node.port, mine)
        with node.connect() as kept, Load(node) as load:
            assert kept.command("PING") == "PONG"
            renew(mine)
            new = eventually(lambda: (now := shown_certificate(node.port, mine)) != old and now, "the new certificate", 15, 0.1)
            assert kept.command("SET", "k", "v") == "OK"
            # A key without its certificate, and a file that is none: the good pair stays, and the log complains.
            mark = node.log_size()
            (mine.folder / "server.crt").write_text("not a certificate\n")
            node.wait_log("certificate|server.crt", mark, timeout=15)
            assert shown_certificate(node.port, mine) == new
            done = load.requests
            eventually(lambda: load.requests > done + 100, "requests go on")
            renew(mine)
            eventually(lambda: shown_certificate(node.port, mine) not in (old, new), "the third certificate", 15, 0.1)
            assert kept.command("GET", "k") == b"v"
        load.check()


@case(variants={"dataserver": "dataserver", "proxy": "proxy"}, slow=True)
def the_end_of_a_certificate_is_told(which):
    """In the log, and as a metric that follows when it is renewed."""
    mine = certificates.make_certs(workspace.new_folder("ending"), "--days", "10")
    with Cluster(1, certs=mine) as cluster:
        node = cluster.proxy if which == "proxy" else cluster["a"]
        days = lambda: (ends_of(node)[mine.cert("server")] - time.time()) / 86400  # noqa: E731
        assert 9 < days() < 10 and set(ends_of(node)) == {mine.cert("server"), mine.ca}, ends_of(node)
        node.wait_log(r"server\.crt \(CN=ringhold-server\) expires on 20\d\d-\d\d-\d\d, in (9|10) days")
        renew(mine)
        eventually(lambda: days() > 800, "the new certificate's end", 15)


def hand_out(cluster, certs, files):
    marks = {node: node.log_size() for node in (cluster.proxy, *cluster.servers.values())}
    for name, text in files.items():
        (certs.folder / name).write_text(text)
    for node, mark in marks.items():
        node.wait_log("certificates reloaded", mark)


@case(timeout=90, variants={"after_the_wait": (16, True), "without_the_wait": (2, False)})
def the_ca_is_replaced(setting):
    """In the three steps of operations.md. Without the wait of step 2, all links are cut at once. Each thread of the proxy has
    its own links, so with many threads, the handshakes of all four processes can take one small machine longer than the deadline."""
    threads, waits = setting
    old, new = (certificates.make_certs(workspace.new_folder(name)) for name in ("old", "new"))
    servers = certificates.CertSet(shutil.copytree(old.folder, workspace.new_folder("servers"), dirs_exist_ok=True))
    new_ca = Path(new.ca).read_text()
    both = Path(old.ca).read_text() + new_ca

    with ReplicatedCluster(3, 1, "--threads", threads, certs=servers) as cluster:
        for path in (old.ca, new.ca):
            Path(path).write_text(both)
        hand_out(cluster, servers, {"ca.crt": both})
        cluster.proxy.certs = new
        with Counting(cluster.proxy) as load, Connection(cluster.proxy.port, old.context()) as forgotten:
            if waits:
                renew_links(cluster, servers, new)
                wait_until_links_have_settled(cluster)
            else:
                hand_out(cluster, servers, {name: (new.folder / name).read_text() for name in ("server.crt", "server.key")})
            assert forgotten.command("PING") == "PONG"
            hand_out(cluster, servers, {"ca.crt": new_ca})
            assert forgotten.closed_within(5) and "no longer trusted" in cluster.proxy.log()
            load.flows()
        load.check(cluster.proxy)


@case()
def every_thread_has_the_certificates_when_the_log_says_so():
    servers, new = (certificates.make_certs(workspace.new_folder(name)) for name in ("servers", "new"))
    old_ca = Path(servers.ca).read_text()
    both = old_ca + Path(new.ca).read_text()
    Path(new.ca).write_text(both)
    context = new.context()
    with Cluster(1, "--threads", "64", certs=servers) as cluster:
        for _ in range(4):
            mark, shard_mark = cluster.proxy.log_size(), cluster["a"].log_size()
            Path(servers.ca).write_text(both)
            eventually(lambda mark=mark: "certificates reloaded" in cluster.proxy.log_since(mark), "the proxy reloads", 10, 0)
            with Connection(cluster.proxy.port, context) as client:
                assert client.command("PING") == "PONG"
            cluster["a"].wait_log("certificates reloaded", shard_mark)  # otherwise the old file would be no change for it
            hand_out(cluster, servers, {"ca.crt": old_ca})


def links_to(servers):
    """The local and remote addresses of the established connections to these servers."""
    ports = {server.port for server in servers}
    rows = [line.split() for line in Path("/proc/net/tcp").read_text().splitlines()[1:]]
    return {(row[1], row[2]) for row in rows if row[3] == "01" and int(row[2].split(":")[1], 16) in ports}


def sets_that_trust_each_other():
    """Returns two sets of certificates, and the CA of the second."""
    servers, new = (certificates.make_certs(workspace.new_folder(name)) for name in ("servers", "new"))
    new_ca = Path(new.ca).read_text()
    both = Path(servers.ca).read_text() + new_ca
    for path in (servers.ca, new.ca):
        Path(path).write_text(both)
    return servers, new, new_ca


def renew_links(cluster, servers, new):
    old_links = links_to(cluster.servers.values())
    assert old_links
    hand_out(cluster, servers, {name: (new.folder / name).read_text() for name in ("server.crt", "server.key")})
    eventually(lambda: not old_links & links_to(cluster.servers.values()), "all links are new", 30, 0.2)


def wait_until_links_have_settled(cluster):
    """A link is renewed twice if one of its ends gets its certificate late."""

    def has_settled():
        links = links_to(cluster.servers.values())
        time.sleep(0.5)
        return links == links_to(cluster.servers.values())

    eventually(has_settled, "no more links are renewed", 25)


@case(timeout=90, variants={"durable": True, "cache": False})
def links_are_renewed_before_the_old_ca_goes(is_durable):
    """Even a cache, which cannot repeat a write, gives no error."""
    servers, new, new_ca = sets_that_trust_each_other()
    with ReplicatedCluster(certs=servers) if is_durable else Cluster(2, certs=servers) as cluster:
        cluster.proxy.certs = new
        with Counting(cluster.proxy) as load:
            marks = {node: node.log_size() for node in (cluster.proxy, *cluster.servers.values())}
            renew_links(cluster, servers, new)
            wait_until_links_have_settled(cluster)
            hand_out(cluster, servers, {"ca.crt": new_ca})
            load.flows()
        load.check(cluster.proxy)
        for node, mark in marks.items():
            assert "no longer trusted" not in node.log_since(mark) and "is down" not in node.log_since(mark)


@case(timeout=90)
def transactions_and_waiting_clients_outlast_a_renewal():
    servers, new, _ = sets_that_trust_each_other()
    keys = [f"account:{number}" for number in range(9)]
    stopping = threading.Event()

    def transact(first):
        count = 0
        with cluster.proxy.connect() as connection:
            while not stopping.wait(0.005):
                assert connection.command("EVAL", "for i = 1, 3 do redis.call('INCR', KEYS[i]) end", 3, *keys[first:first + 3]) is None
                count += 3
        return count

    with ReplicatedCluster(1, 3, certs=servers) as cluster, cluster.proxy.connect() as worker, ThreadPoolExecutor(7) as pool:
        worker.send_command("BLPOP", "jobs", 0)
        counts = pool.map(transact, range(7))
        try:
            with cluster.proxy.connect() as connection:
                eventually(lambda: connection.command("EXISTS", *keys) == len(keys), "transactions run")
                renew_links(cluster, servers, new)
                stopping.set()
                assert sum(counts) == sum(map(int, connection.command("MGET", *keys)))
                connection.command("RPUSH", "jobs", "job")
        finally:
            stopping.set()
        assert worker.reply() == [b"jobs", b"job"]


@case()
def passwords_as_kubernetes_mounts_them():
    """Readable by the group, behind a link that is swapped."""
    folder = workspace.new_folder("secret")

    def mount(name, text):
        (folder / name).mkdir()
        (folder / name / "passwords").write_text(text)
        (folder / name / "passwords").chmod(0o640)
        (folder / "..data_tmp").symlink_to(name)
        (folder / "..data_tmp").rename(folder / "..data")

    def logs_in(password):
        with server.connect(None) as connection:
            return connection.command("AUTH", "shop", password) == "OK"

    mount("first", "shop:client:one\n")
    (folder / "passwords").symlink_to("..data/passwords")
    with standalone("--client-auth", "optional", "--password-file", folder / "passwords") as server:
        assert logs_in("one")
        mount("second", "shop:client:two\n")
        server.wait_log("passwords reloaded")
        mount("third", "shop\n")
        server.wait_log("the previous passwords stay in use")
        assert logs_in("two") and not logs_in("one")


def ends_of(node):
    """File → when its first certificate expires."""
    lines = [line for line in once(node, "GET", "/metrics").text.splitlines() if line.startswith("ringhold_certificate_expiry")]
    return {line.split('"')[1]: float(line.rsplit(" ", 1)[1]) for line in lines}


@case(timeout=120)
def a_new_authority_is_taken_up():
    """The whole set is replaced: who has a certificate of the old authority is refused from then on."""
    mine = certificates.CertSet(workspace.new_folder("rotate"))
    shutil.copytree(certificates.good().folder, mine.folder, dirs_exist_ok=True)
    with Cluster(2, certs=mine) as cluster:
        with cluster.proxy.connect() as kept:
            assert kept.command("SET", "k", "v") == "OK"
            old = certificates.good().context()
            certificates.make_certs(mine.folder, "--force")
            eventually(lambda: cluster.proxy.redis().ping(), "clients of the new authority are served", 15, 0.2)
            eventually(lambda: cluster.proxy.redis().dbsize() >= 0, "the shards are reached with the new certificates", 15, 0.2)
            assert kept.closed_within(5) and cluster.proxy.redis().get("k") == "v"
            old.check_hostname = False
            old.verify_mode = ssl.CERT_NONE
            refused(cluster.proxy, old, "certificate|issuer|verify")


def renew(certs):
    """A new server certificate by the same authority, both files replaced by rename."""
    fresh = workspace.new_folder("renewed")
    for name in ("ca.crt", "ca.key"):
        shutil.copy(certs.folder / name, fresh)
    certificates.make_certs(fresh)
    for name in ("server.key", "server.crt"):
        os.replace(fresh / name, certs.folder / name)


def shown_certificate(port, certs):
    with Connection(port, certs.context()) as connection:
        return connection.socket.getpeercert()["serialNumber"]

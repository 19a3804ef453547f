"""Moving in does no harm to the source, and works with what hosted services allow; moving out works for older releases."""

import contextlib
import re
import shutil
import socket
import socketserver
import threading
import types

from harness import certs, workspace
from harness.case import case
from harness.cluster import Cluster, standalone
from harness.keyspace import ask, compare, fill, plain_keys, send
from harness.redis_releases import RealRedis
from harness.transfer import Transfer, done, expect_words, refused
from harness.wait import eventually

AT_ONCE = ("--repl-diskless-sync-delay", 0)


def follow(node, url, *flags, **options):
    importer = Transfer(node, "import", url, "--follow", *flags, **options).start()
    importer.wait_until(lambda: "in step with" in importer.log(), "it is in step")
    return importer


@contextlib.contextmanager
def cluster_of_one(release, *options):
    with RealRedis(release, *AT_ONCE, "--cluster-enabled", "yes", "--cluster-port", workspace.free_port(), *options) as node:
        send(node, ("CLUSTER", "ADDSLOTSRANGE", 0, 16383))
        eventually(lambda: b"cluster_state:ok" in ask(node, "CLUSTER", "INFO"), "the cluster serves")
        yield node


@contextlib.contextmanager
def without_keyspace(source):
    """A proxy whose INFO has no keyspace. INFO is never part of a pipeline, so it arrives by itself."""

    class Handler(socketserver.BaseRequestHandler):
        def handle(self):
            with socket.create_connection(("127.0.0.1", source.port)) as server:
                threading.Thread(target=self.pass_replies, args=(server,), daemon=True).start()
                while request := self.request.recv(1 << 16):
                    server.sendall(b"INFO server replication cluster\r\n" if request == b"*1\r\n$4\r\nINFO\r\n" else request)

        def pass_replies(self, server):
            with contextlib.suppress(OSError):
                while reply := server.recv(1 << 16):
                    self.request.sendall(reply)

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler) as proxy:
        proxy.daemon_threads = True
        threading.Thread(target=proxy.serve_forever, args=(0.05,), daemon=True).start()
        yield types.SimpleNamespace(url=f"redis://127.0.0.1:{proxy.server_address[1]}")
        proxy.shutdown()


@case(slow=True)
def the_importer_is_no_replica_to_rely_on():
    """FAILOVER chooses by the same offsets as WAIT."""
    with RealRedis("redis7", *AT_ONCE) as source, standalone() as target:
        importer = follow(target, source.url)
        assert send(source, ("SET", "key", 1), ("WAIT", 1, 2500)) == ["OK", 0]
        assert ask(target, "GET", "key") == b"1"
        importer.terminate()


@case(slow=True)
def a_source_that_lists_no_databases():
    with RealRedis() as source, without_keyspace(source) as proxy, standalone() as target:
        send(source, *plain_keys(300))
        send(source, ("SET", "other", 1), database=3)
        assert refused(target, "verify", proxy.url)["difference_count"] == 301
        report = done(target, "import", proxy.url, "--scan")
        assert report["keys"] == 301 and not report["warnings"], report
        compare(target, source)


@case()
def the_rights_of_the_manual_are_enough():
    page = (workspace.ROOT / "docs" / "import.md").read_text()
    rules = [found.replace("\\|", "|").split() for found in re.findall(r"^\|.*\| `([~+].*)` \|$", page, re.MULTILINE)]
    with RealRedis("redis7", *AT_ONCE) as source, standalone() as target:
        fill(source, keys=20, large=20)
        for name, own in zip(("follower", "scanner"), rules, strict=True):
            send(source, ("ACL", "SETUSER", name, "on", ">secret", *own))
        env = {"RINGHOLD_SOURCE_PASSWORD": "secret"}
        importer = follow(target, source.url, "--source-user", "follower", env=env)
        assert done(target, "import", "--finish")["finished"] and importer.report()["finished"]
        for words in (("verify",), ("import", "--scan", "--replace", "--again")):
            warnings = done(target, *words, source.url, "--source-user", "scanner", env=env)["warnings"]
            # Debian 13 has Redis 8, whose streams have more.
            assert [text for text in warnings if not text.startswith("streams lose")] == []
        compare(target, source)


@case(slow=True)
def a_cluster_whose_certificate_has_no_address():
    folder, port = workspace.new_folder("tls"), workspace.free_port()
    key, cert = folder / "key.pem", folder / "cert.pem"
    names = ("-subj", "/CN=source", "-addext", "subjectAltName=DNS:localhost")
    certs.openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", *names, "-keyout", key, "-out", cert)
    tls = ("--tls-port", port, "--tls-cert-file", cert, "--tls-key-file", key, "--tls-ca-cert-file", cert, "--tls-auth-clients", "no", "--tls-cluster", "yes")
    with cluster_of_one("redis7", *tls, "--cluster-announce-ip", "127.0.0.1") as source, standalone() as target:
        send(source, ("SET", "key", 1))
        expect_words(refused(target, "import", f"rediss://127.0.0.1:{port}", "--source-ca", cert)["error"], "not valid for 127.0.0.1")
        assert done(target, "import", f"rediss://localhost:{port}", "--source-ca", cert)["keys"] == 1


@case(timeout=120, full_only=True)
def a_cluster_of_valkey_with_databases():
    with cluster_of_one("valkey9", "--cluster-databases", 16) as source, Cluster(2) as target:
        node = target.proxy
        send(source, *plain_keys(50))
        send(source, *plain_keys(30), database=3)
        importer = follow(node, source.url)
        send(source, ("FLUSHDB",), ("SET", "later", 1), database=3)
        send(source, ("SET", "first", 1), database=7)
        assert done(node, "import", "--finish")["finished"] and importer.report()["finished"]
        assert [ask(node, "DBSIZE", database=number) for number in (0, 3, 7)] == [50, 1, 1]
        assert done(node, "verify", source.url)["keys"] == 52
        for database in (7, 9):  # the source does not use the second
            send(node, ("SET", "extra", 1), database=database)
        assert refused(node, "verify", source.url)["difference_count"] == 1
        assert done(node, "import", source.url, "--scan", "--replace", "--again")["keys"] == 52
        assert [ask(node, "EXISTS", "extra", database=number) for number in (7, 9)] == [0, 1]


@case()
def redis_7_0_loads_an_export_without_deadlines_of_fields():
    file, folder = workspace.new_folder("export") / "dump.rdb", workspace.new_folder("redis7")
    with standalone() as source:
        send(source, ("HSET", "hash", "lasting", 1, "expiring", 2, "due", 3), ("HEXPIRE", "hash", 1000, "FIELDS", 1, "expiring"))
        send(source, ("HPEXPIRE", "hash", 1, "FIELDS", 1, "due"))
        expect_words(refused(source, "export", file)["error"], "--no-field-deadlines")
        assert not done(source, "export", file, "--no-field-deadlines")["warnings"]
    shutil.copy(file, folder)
    with RealRedis(folder=folder) as reader:
        assert reader.redis().hgetall("hash") == {"lasting": "1", "expiring": "2"}

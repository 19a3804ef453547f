"""A watched file that is refused: it is tried again, it is shown, and the next start does not accept it silently."""

import contextlib
import functools
import re
import resource
import shutil
import signal
import ssl
from pathlib import Path

from harness import certs as certificates
from harness import workspace
from harness.authority import Authority, second_root
from harness.case import case
from harness.cluster import Cluster, dataserver, standalone
from harness.keyspace import ask
from harness.processes import Server
from harness.resp import Connection
from harness.wait import eventually

KEPT = "the previous ones stay in use: "
TIME = r"20\d\d-\d\d-\d\d \d\d:\d\d:\d\d UTC"
USERS = "user default on nopass ~* &* +@all\n"


def own_certs():
    """A copy of the good set, which also trusts second_root()."""
    certs = certificates.CertSet(shutil.copytree(certificates.good().folder, workspace.new_folder("own"), dirs_exist_ok=True))
    trust(certs, second_root())
    return certs


def trust(certs, authority):
    Path(certs.ca).write_text(Path(certs.ca).read_text() + authority.pair.cert)


def shown_by(node):
    """The certificate that a new connection gets, whether or not it is valid."""
    context = certificates.good().context()
    context.verify_mode = ssl.CERT_NONE
    with Connection(node.port, context) as connection:
        return connection.socket.getpeercert(binary_form=True)


def first_of(pem):
    footer = "-----END CERTIFICATE-----"
    return ssl.PEM_cert_to_DER_cert(pem.partition(footer)[0] + footer)


def private_file(name, text):
    path = workspace.new_folder("files") / name
    path.write_text(text)
    path.chmod(0o600)
    return path


@case(
    slow=True,
    variants={
        "certificate": lambda ca: ca.issue(starts_in=4),
        "intermediate": lambda ca: ca.intermediate(starts_in=4).issue(),
    },
)
def an_early_certificate_is_taken_when_it_becomes_valid(make):
    certs = own_certs()
    with standalone(certs=certs) as server:
        old, early = shown_by(server), make(second_root())
        early.install(certs)
        line = server.wait_log(KEPT + ".*not valid")
        assert re.search(TIME, line) and "wait until" in line and "delete" not in line, line
        assert shown_by(server) == old
        eventually(lambda: shown_by(server) == first_of(early.cert), "the certificate is taken")
        assert ask(server, "PING") == "PONG" and server.log().count("warning cannot load the certificates") == 1


@case(slow=True)
def an_early_ca_is_taken_when_it_becomes_valid():
    certs = own_certs()
    with standalone(certs=certs) as server:
        early = Authority.of().intermediate(is_sent=False, starts_in=4)
        pair = early.issue()
        Path(certs.ca).write_text(early.pair.cert)
        pair.install(certs)
        server.wait_log(KEPT + f".*listed in --ca.* is not valid yet; wait until {TIME}")
        assert shown_by(server) != first_of(pair.cert)
        eventually(lambda: shown_by(server) == first_of(pair.cert), "the certificate is taken")


@functools.cache
def weak_ca():
    return second_root().intermediate("weak", is_sent=False, key_type=("RSA", "rsa_keygen_bits:768"))


FLAWS = {
    "role": (lambda ca: ca.issue(role="client"), "has the role client, but needs the role node"),
    "no_client_auth": (lambda ca: ca.issue(uses="serverAuth"), "lacks clientAuth"),
    "no_server_auth": (lambda ca: ca.issue(uses="clientAuth"), "lacks serverAuth"),
    "missing_intermediate": (lambda ca: ca.intermediate(is_sent=False).issue(), "a CA that --ca does not list"),
    "expired_intermediate": (lambda ca: ca.intermediate(ends_in=-60).issue(), rf"has expired \(on {TIME}\)"),
    "host": (lambda ca: ca.issue(hosts="DNS:localhost"), r"is not valid for 127\.0\.0\.1"),
    "weak_ca": (lambda ca: weak_ca().issue(), "too weak"),
    "curve": (lambda ca: ca.issue(key_type=("EC", "ec_paramgen_curve:secp256k1")), "does not work in a handshake"),
}


@case(variants=FLAWS, slow=True)
def a_certificate_that_peers_refuse_is_reported_at_reload_and_start(flaw):
    make, words = flaw
    certs = own_certs()
    trust(certs, weak_ca())
    with standalone(certs=certs) as server:
        old = shown_by(server)
        make(second_root()).install(certs)
        reason = server.wait_log(KEPT + ".*" + words).partition(KEPT)[2]
        assert shown_by(server) == old
        mark = server.log_size()
        server.signal(signal.SIGHUP)
        server.wait_log(KEPT + ".*" + words, mark)
        server.stop()
        mark = server.log_size()
        server.start()
        server.wait_log("warning " + re.escape(reason), mark)


@case()
def a_proxy_refuses_a_wrong_role_at_reload_as_at_its_start():
    with Cluster(1) as cluster:
        certs = own_certs()
        cluster.proxy.stop()
        cluster.proxy.command = [word.replace(str(cluster.certs.folder), str(certs.folder)) for word in cluster.proxy.command]
        cluster.proxy.start()
        old = shown_by(cluster.proxy)
        Authority.of().issue(role="client").install(certs)
        cluster.proxy.wait_log(KEPT + ".*a proxy needs one with the role node")
        assert shown_by(cluster.proxy) == old


@case()
def a_server_that_has_only_clients_goes_on_taking_renewals():
    """Its certificate comes from a public CA, which stops giving clientAuth."""
    certs, public = own_certs(), Authority.of().intermediate(is_sent=False)
    public.issue(role="web").install(certs)
    with standalone(certs=certs) as server:
        renewed = public.issue(role="web", uses="serverAuth", hosts="IP:127.0.0.1")
        renewed.install(certs)
        eventually(lambda: shown_by(server) == first_of(renewed.cert), "the certificate is taken")
        server.wait_log("lacks clientAuth")
        server.wait_log("is no longer valid for localhost")


@case(slow=True)
def a_refused_certificate_is_better_than_an_expired_one():
    certs, authority = own_certs(), Authority.of()
    flawed = authority.issue(uses="serverAuth")
    authority.issue(ends_in=5).install(certs)
    with standalone(certs=certs) as server:
        server.wait_log(f"expires on {TIME}")
        flawed.install(certs)
        server.wait_log(KEPT + ".*lacks clientAuth")
        eventually(lambda: shown_by(server) == first_of(flawed.cert), "the certificate is taken")


@case()
def a_tunnel_keeps_the_certificate_that_servers_accept():
    certs = own_certs()
    with standalone() as server:
        arguments = ["--addr", f"127.0.0.1:{server.port}", *certs.client_flags(), "tunnel", "--port=0"]
        tunnel = Server("tunnel", workspace.CLIENT, arguments, workspace.new_folder("tunnel")).start(wait=False)
        port = eventually(lambda: int(tunnel.output_path.read_text().split()[2].rpartition(":")[2]), "the tunnel listens")
        Authority.of().issue(role="client", uses="serverAuth").install(certs, "client")
        with Connection(port, plain=True) as program:
            assert program.command("PING") == "PONG"
        tunnel.wait_log("lacks clientAuth.*the previous certificates stay in use")
        tunnel.stop()
        tunnel.start(wait=False).wait_log("warning: servers will refuse this client: .*lacks clientAuth")
        tunnel.stop()


@contextlib.contextmanager
def without_descriptors(node):
    before = resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE)
    resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE, (3, before[1]))
    yield
    resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE, before)


@case(slow=True)
def files_that_could_not_be_opened_are_read_again():
    certs, users, passwords = own_certs(), private_file("users.acl", USERS), private_file("passwords", "")
    renewed = Authority.of().issue()
    with Cluster(1, "--acl-file", users, "--password-file", passwords, spare=1, certs=certs) as cluster:
        proxy = cluster.proxy
        with without_descriptors(proxy):
            renewed.install(certs)
            users.write_text(USERS + "user shop on >secret ~* +@all\n")
            passwords.write_text("backup:client:word\n")
            cluster.write(cluster.entries("a", "b"))
            for name in ("server.crt", "users.acl", "passwords", "servers.json"):
                assert "create" not in proxy.wait_log(f"{name} cannot be read: Too many open files")
        eventually(lambda: shown_by(proxy) == first_of(renewed.cert), "the certificate is taken")
        eventually(lambda: ask(proxy, "AUTH", "shop", "secret") == "OK", "the users are taken")
        eventually(lambda: ask(proxy, "AUTH", "backup", "word") == "OK", "the passwords are taken")
        cluster.wait_shards("ab")


@case()
def a_password_file_that_the_next_start_refuses_is_reported_at_once():
    passwords = private_file("passwords", "shop:client:secret\n")
    with standalone("--password-file", passwords) as server:
        passwords.chmod(0o644)
        server.wait_log("is open to other users.*the previous passwords stay in use")
        assert ask(server, "AUTH", "shop", "secret") == "OK"
        passwords.chmod(0o600)
        server.wait_log("passwords reloaded")


@case(
    variants={
        "truncated": ("", "it has no line for the user 'default'"),
        "older": ("# revision 1\n" + USERS, "it has revision 1, .* differs in user 'shop'"),
    }
)
def a_users_file_that_was_refused_is_refused_at_the_next_start(text_and_warning):
    text, warning = text_and_warning
    users = private_file("users.acl", USERS)
    with standalone("--acl-file", users, "--data-dir", workspace.new_folder("data")) as server:
        users.write_text("# revision 2\n" + USERS + "user shop on >secret ~* +@all\n")
        eventually(lambda: ask(server, "AUTH", "shop", "secret") == "OK", "the users are taken")
        assert "users.acl" not in server.log()
        users.write_text(text)
        server.wait_log("users.acl is not applied")
        server.stop()
        mark = server.log_size()
        server.start().wait_log("users.acl is not applied: " + warning, mark)
        assert ask(server, "AUTH", "shop", "secret") == "OK"
        users.write_text("# revision 3\n" + USERS)
        eventually(lambda: ask(server, "AUTH", "shop", "secret") != "OK", "the corrected file is applied")


def expect_in_status(cluster, node, words):
    def complaints():
        return cluster.proxy.ringhold("status", "--check").stdout

    line = re.compile(rf"127\.0\.0\.1:{node.port}.* \(refused-file\): .*{words}")
    eventually(lambda: line.search(complaints()), f"the status says {words!r}", 15, 0.3)


def expect_nothing_in_status(cluster):
    eventually(lambda: cluster.proxy.ringhold("status", "--check").returncode == 0, "nothing needs attention", 15, 0.3)


@case(slow=True, variants={"proxy": lambda cluster: cluster.proxy, "dataserver": lambda cluster: cluster["a"]})
def refused_certificates_and_passwords_are_shown_in_the_status(choose):
    certs, passwords = own_certs(), private_file("passwords", "")
    flags = ("--password-file", passwords)
    with Cluster(1, *flags, dataserver_flags=flags, certs=certs) as cluster:
        Authority.of().issue(uses="serverAuth").install(certs)
        expect_in_status(cluster, choose(cluster), "lacks clientAuth")
        Authority.of().issue().install(certs)
        expect_nothing_in_status(cluster)
        passwords.write_text("shop\n")
        expect_in_status(cluster, choose(cluster), "the previous passwords stay in use")
        passwords.write_text("")
        expect_nothing_in_status(cluster)


@case(slow=True)
def the_refused_users_file_of_a_data_server_is_shown_in_the_status():
    users = private_file("users.acl", USERS)
    with Cluster(1, dataserver_flags=("--acl-file", users)) as cluster:
        users.write_text("usr shop\n")
        expect_in_status(cluster, cluster["a"], "users.acl: line 1")
        users.write_text(USERS)
        expect_nothing_in_status(cluster)


@case()
def a_start_with_an_early_certificate_says_how_long_to_wait():
    certs = own_certs()
    Authority.of().issue(starts_in=3600).install(certs)
    server = dataserver("early", certs=certs).start(wait=False)
    assert server.wait_end() == 1
    assert re.search(f"is not valid before {TIME}; wait until then", server.log()), server.log()

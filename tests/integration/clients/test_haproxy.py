"""The HAProxy file of docs/production.md sends clients to the proxies that are ready."""

import contextlib
import csv
import re
import signal
import socket
import subprocess

from harness import aside, workspace
from harness.case import case
from harness.cluster import Cluster
from harness.resp import Connection
from harness.wait import eventually


def documented_file(port, proxy, check_port, check):
    """With one server, on loopback."""
    page = (workspace.ROOT / "docs" / "production.md").read_text()
    text = re.search(r"```\n(listen ringhold\n.*?)  server b ", page, re.DOTALL).group(1)
    changes = {
        "bind :9443": f"bind 127.0.0.1:{port}",
        "10.0.0.1:9443": f"127.0.0.1:{proxy.port} inter 200ms",
        "port 9441": f"port {check_port}",
        "ca.crt": str(proxy.certs.ca),
        "option httpchk": f"option httpchk {check}",
    }
    for theirs, ours in changes.items():
        assert text.count(theirs) == 1, theirs
        text = text.replace(theirs, ours)
    return text


@contextlib.contextmanager
def haproxy(text):
    """Yields a function that returns the server's state, and the HTTP status of its last check."""
    folder = workspace.new_folder("haproxy")
    (folder / "haproxy.cfg").write_text(f"global\n  maxconn 100\n  stats socket {folder}/stats\n{text}")
    command = [aside.program("haproxy", "haproxy", "sbin"), "-db", "-f", "haproxy.cfg"]

    def state():
        with socket.socket(socket.AF_UNIX) as stats:
            stats.settimeout(10)
            stats.connect(str(folder / "stats"))
            stats.sendall(b"show stat\n")
            return next((row["status"], row["check_code"]) for row in csv.DictReader(stats.makefile()) if row["svname"] == "a")

    with open(folder / "log", "wb") as log:
        process = subprocess.Popen(command, cwd=folder, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
    try:
        yield state
    except AssertionError as error:
        error.args = (f"{error}\nHAProxy said: {(folder / 'log').read_text()}",)
        raise
    finally:
        process.kill()
        process.wait()


# Whether the check goes to --health-addr, and what follows `option httpchk`.
CHECKS = {"documented": (True, ""), "clients_port": (False, ""), "path": (True, "/readyz/self"), "get": (True, "GET /readyz/self")}


# The package may have to be fetched first.
@case(timeout=180, full_only=True, variants=CHECKS)
def it_uses_a_proxy_until_that_stops(variant):
    uses_health_port, check = variant
    port, health = workspace.free_port(), workspace.free_port()
    passwords = workspace.new_folder("passwords") / "passwords"
    passwords.touch(0o600)
    passwords.write_text("shop:client:secret\n")
    flags = ("--health-addr", f"127.0.0.1:{health}") if uses_health_port else ("--client-auth", "optional", "--password-file", passwords)
    with Cluster(1, "--stop-delay", "30s", *flags) as cluster:
        with haproxy(documented_file(port, cluster.proxy, health if uses_health_port else cluster.proxy.port, check)) as state:
            eventually(lambda: state() == ("UP", "200"), "the check passes")
            with Connection(port, cluster.certs.context()) as client:
                assert client.command("SET", "k", "v") == "OK"
                cluster.proxy.signal(signal.SIGTERM)
                eventually(lambda: state() == ("DOWN", "503"), "HAProxy takes the proxy out")
                assert client.command("GET", "k") == b"v"
        cluster.proxy.kill()

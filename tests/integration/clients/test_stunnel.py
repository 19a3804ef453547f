"""The stunnel file of docs/applications.md gives a program without TLS a way in."""

import contextlib
import re
import subprocess

from harness import aside, workspace
from harness.case import case
from harness.cluster import Cluster
from harness.resp import Connection
from harness.wait import eventually


def documented_file(port, proxy):
    """As it stands there, but for the two ports."""
    page = (workspace.ROOT / "docs" / "applications.md").read_text()
    text = re.search(r"```ini\n(; ringhold\.conf.*?)```", page, re.DOTALL).group(1)
    for setting, ours in (("accept = 127.0.0.1:", port), ("connect = localhost:", proxy.port)):
        text, count = re.subn(rf"^{re.escape(setting)}\d+$", f"{setting}{ours}", text, flags=re.MULTILINE)
        assert count == 1, f"the file has no line {setting}PORT"
    return text


@contextlib.contextmanager
def through_stunnel(proxy, left_out=()):
    """A connection without TLS. `left_out`: names of settings."""
    folder, port = workspace.new_folder("stunnel"), workspace.free_port()
    (folder / "certs").mkdir()
    for name, path in (("ca.crt", proxy.certs.ca), ("client.crt", proxy.certs.cert("client")), ("client.key", proxy.certs.key("client"))):
        (folder / "certs" / name).symlink_to(path)
    lines = documented_file(port, proxy).splitlines(keepends=True)
    (folder / "ringhold.conf").write_text("".join(line for line in lines if line.split(" =")[0] not in left_out))
    command = [aside.program("stunnel", "stunnel4"), "ringhold.conf"]
    with open(folder / "log", "wb") as log:
        process = subprocess.Popen(command, cwd=folder, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
    try:
        with eventually(lambda: Connection(port, plain=True), "stunnel listens") as connection:
            yield connection
    except (AssertionError, EOFError) as error:
        raise AssertionError(f"{error}\nstunnel said: {(folder / 'log').read_text()}") from error
    finally:
        process.kill()
        process.wait()


def with_passwords():
    passwords = workspace.new_folder("passwords") / "passwords"
    passwords.write_text("shop:client:secret\n")
    passwords.chmod(0o600)
    return Cluster(2, "--client-auth", "optional", "--password-file", passwords)


# The package may have to be fetched first.
@case(timeout=180, full_only=True)
def by_certificate_and_by_password():
    with with_passwords() as cluster:
        with through_stunnel(cluster.proxy) as program:
            assert program.command("MSET", "a", 1, "b", 2) == "OK"
        with through_stunnel(cluster.proxy, left_out=("cert", "key")) as program:
            assert str(program.command("GET", "a")).startswith("NOAUTH ")
            assert program.command("AUTH", "shop", "secret") == "OK"
            assert program.command("MGET", "a", "b") == [b"1", b"2"]

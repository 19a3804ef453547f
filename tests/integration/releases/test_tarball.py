"""The tarball of scripts/package: what it holds, and how an ordinary user runs it on a system that has nothing else."""

import contextlib
import platform
import re
import shlex
import shutil
import socketserver
import ssl
import tarfile
import threading

from harness import certs, readme, tarball, workspace
from harness.case import Skip, case, expect_limit, note
from harness.debian import bootstrap, essential_root, require_root_on_debian, run_inside
from harness.namespaces import loopback_only
from harness.processes import run

INSTALL_PAGE = workspace.ROOT / "docs" / "install.md"
USER = 12345
HOME = "/srv/a folder"
# As docs/install.md says.
SYSTEM_LIBRARIES = {"libc", "libdl", "libm", "libresolv"}
COMPILER_RUNTIME = {"libgcc_s.so.1", "libstdc++.so.6"}
START_SECONDS_MAX = 10


@case(timeout=180)
def holds_no_secret_and_every_licence():
    with tarfile.open(tarball.made()) as archive:
        members = {member.name.partition("/")[2]: member for member in archive}
    assert {(member.uid, member.gid, member.mode) for member in members.values() if not member.issym()} == {(0, 0, 0o644), (0, 0, 0o755)}
    assert [name for name in members if name.startswith(("certs/", "build/"))] == ["build/bin", "certs/make-certs"]
    assert "containers/servers.json" not in members
    assert {f"docs/{page.name}" for page in (workspace.ROOT / "docs").glob("*.md")} <= set(members)
    libraries = {name.removeprefix("lib/ringhold/") for name in members if name.startswith("lib/ringhold/")} - COMPILER_RUNTIME
    assert members["licenses/gcc-runtime/copyright"].size
    owners = run(["dpkg-query", "--search", *(f"*-linux-gnu/{name}" for name in libraries)], 60).stdout
    packages = re.findall(r"^([^ :]+):", owners, re.MULTILINE)
    assert len(packages) >= len(libraries) > 0, owners
    for package in (*packages, "liblua5.1-0-dev", "openssl"):
        assert members[f"licenses/{package}/copyright"].size and members[f"licenses/{package}/source"].size


@case(timeout=180)
def its_pages_name_only_what_it_has():
    top = tarball.unpacked()
    links = [(page, link) for page in (*top.glob("*.md"), *top.glob("docs/*.md")) for link in re.findall(r"\]\(([\w./-]+)[#)]", page.read_text())]
    assert links and not [(page.name, link) for page, link in links if not (page.parent / link).exists()]
    scripts = re.findall(r"\b(?:bin|cluster|scripts|tests)/[\w-]+", (top / "README.md").read_text())
    assert scripts and not [script for script in scripts if not (top / script).exists()]


@case(timeout=180)
def programs_load_its_libraries_before_those_of_the_system():
    top = tarball.unpacked()
    loaded = re.findall(r"(\S+)\.so\S* => (.*)", run(["ldd", *top.glob("bin/*"), *top.glob("libexec/*")]).stdout)
    assert {name for name, path in loaded if not path.startswith(f"{top}/")} <= SYSTEM_LIBRARIES
    assert "libstdc++" in dict(loaded)
    if platform.freedesktop_os_release().get("VERSION_CODENAME") == "bookworm":
        needs = run(["objdump", "--private-headers", *top.glob("bin/*"), *top.glob("libexec/*"), *top.glob("lib/*/*")]).stdout
        newest = max(map(int, re.findall(r"GLIBC_2\.(\d+)", needs)))
        assert newest <= int(re.search(r"glibc 2\.(\d+)", INSTALL_PAGE.read_text())[1])


@case(timeout=400, full_only=True)
def two_runs_give_the_same_bytes():
    first, second = tarball.make(), tarball.make()
    assert first.read_bytes() == second.read_bytes()
    note(f"{first.name}: {first.stat().st_size / 1e6:.1f} MB")


def as_user(root, script):
    """The output of lines of bash, which run beside the tarball. Not even the umask protects their files."""
    home = root / HOME[1:]
    home.mkdir(parents=True, exist_ok=True)
    shutil.chown(home, USER, USER)
    shutil.copy(tarball.made(), home)
    command = ["setpriv", f"--reuid={USER}", f"--regid={USER}", "--clear-groups", "env", "-C", HOME, f"HOME={HOME}", "bash", "-e", "-c", script]
    result = run_inside(root, f"umask 0; {shlex.join(command)}", 120)
    assert result.returncode == 0, result.stdout[-3000:] + result.stderr[-3000:]
    return result.stdout


# After the manual's lines. A backup runs ringhold-transfer; the folder moves with its data, and is upgraded in place.
FURTHER_STEPS = """
cluster/add
cluster/kill --leader a
cluster/start
build/bin/ringhold backup archive
cluster/down
mv "$PWD" ../moved && cd ../moved
tar xf ../ringhold-*.tar* --strip-components=1
cluster/up --detach
echo "kept: $(bin/ringhold GET greeting)"
cluster/down
"""


def walk_in(root):
    assert not any((root / "usr" / "bin" / name).exists() for name in ("c++", "cmake", "python3", "openssl"))
    first_steps = readme.block(INSTALL_PAGE.read_text().partition("## Unpack and run")[2], "sh")
    with loopback_only():
        said = as_user(root, "\n".join([*first_steps, 'echo "seconds: $SECONDS"', FURTHER_STEPS]).replace(".tar.gz", ".tar*"))
    assert "kept: hello\n" in said, said
    top = root / HOME[1:] / "moved"
    secrets = [*top.glob("certs/*.key"), top / "certs" / "client.p12", *top.glob("build/cluster/data/*")]
    assert len(secrets) > 5 and not [path for path in secrets if path.stat().st_mode & 0o077]
    # They were made without an openssl.cnf, and Python 3.13 checks strictly.
    assert run(["openssl", "verify", "-x509_strict", "-CAfile", "ca.crt", "server.crt", "client.crt"], cwd=top / "certs").returncode == 0
    seconds = int(re.search(r"^seconds: (\d+)$", said, re.MULTILINE)[1])
    note(f"from tar to the first write: {seconds} s")
    expect_limit(seconds <= START_SECONDS_MAX)


@case(timeout=240)
def a_cluster_on_essential_packages():
    walk_in(essential_root())


@case(timeout=900, full_only=True, variants={"12": "bookworm", "13": "trixie"})
def a_cluster_on_a_fresh_debian(suite):
    require_root_on_debian("debootstrap")
    if suite == "bookworm" and platform.freedesktop_os_release()["VERSION_CODENAME"] != suite:
        raise Skip("the programs were built for a newer system")
    root = workspace.new_folder("debian") / "root"
    bootstrap(suite, root)
    walk_in(root)


@contextlib.contextmanager
def refusing_server(refusal):
    """Yields its port, and a list of the requests that have come through a handshake."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certs.good().cert("server"), certs.good().key("server"))
    requests = []

    def serve(connection, *_):
        connection.settimeout(20)
        with contextlib.suppress(OSError), context.wrap_socket(connection, server_side=True) as secured:
            requests.append(secured.recv(65536))
            secured.sendall(refusal)

    with socketserver.TCPServer(("127.0.0.1", 0), serve) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield server.server_address[1], requests
        finally:
            server.shutdown()


@case(timeout=240)
def trusts_the_cas_of_a_system_that_keeps_them_elsewhere():
    """Debian's libcurl and OpenSSL know only Debian's places. This is Fedora's."""
    root = essential_root()
    bundle = root / "etc/pki/tls/certs/ca-bundle.crt"
    bundle.parent.mkdir(parents=True)
    forbidden = b"HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n"
    with loopback_only(), refusing_server(forbidden) as (s3, at_s3), refusing_server(b"-NOAUTH no\r\n") as (redis, at_redis):
        as_user(root, "tar xf ringhold-*.tar*")
        # The two commands may fail: the case asks only whether they trust the servers' certificate.
        script = f"""cd ringhold-*/; cluster/up --shards 1 --detach
            export AWS_ACCESS_KEY_ID=id AWS_SECRET_ACCESS_KEY=secret AWS_REGION=test
            bin/ringhold backup list s3://bucket --s3-endpoint https://127.0.0.1:{s3} 2>&1 || true
            bin/ringhold import rediss://127.0.0.1:{redis} --dry-run 2>&1 || true
            cluster/down"""
        for authority, is_trusted in ((next((root / HOME[1:]).glob("*/containers/public-cas.pem")), False), (certs.good().ca, True)):
            shutil.copyfile(authority, bundle)
            said = as_user(root, script)
            assert (any(at_s3), any(at_redis)) == (is_trusted, is_trusted), said

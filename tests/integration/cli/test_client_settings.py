"""Where the client finds its address and its certificates, and what it knows of redis-cli's options."""

import os
import shutil

from harness import certs as certificates
from harness import workspace
from harness.case import case
from harness.cluster import standalone
from harness.processes import run

NO_SETTINGS = {"XDG_CONFIG_HOME": "/nonexistent"}


class Installed:
    """A client under a prefix of its own, with PREFIX/etc/ringhold."""

    def __init__(self, certs=None):
        self.prefix = workspace.new_folder("prefix")
        self.etc = self.prefix / "etc" / "ringhold"
        self.etc.mkdir(parents=True)
        (self.prefix / "bin").mkdir()
        self.program = self.prefix / "bin" / "ringhold"
        shutil.copy2(workspace.CLIENT, self.program)
        if certs:
            shutil.copytree(certs.folder, self.etc / "certs")

    def __call__(self, *words, cwd=None, input="", **env):
        return run([self.program, *words], env={**NO_SETTINGS, **env}, cwd=cwd or self.prefix, input=input)


def own_file(text):
    """The folder for $XDG_CONFIG_HOME."""
    folder = workspace.new_folder("config")
    (folder / "ringhold.toml").write_text(text)
    return str(folder)


def password_file():
    path = workspace.new_folder("passwords") / "passwords"
    path.write_text("default:client:secret\njoe:client:other\n")
    path.chmod(0o600)
    return path


@case()
def each_place_in_its_turn():
    """Options, environment, the user's file, the machine's: the first that has an option decides."""
    with standalone() as server:
        client = Installed(server.certs)
        here = f"127.0.0.1:{server.port}"
        nowhere = "127.0.0.1:1"
        assert client("--addr", here, "PING").stdout == "PONG\n"
        assert client("PING", RINGHOLD_ADDR=here).stdout == "PONG\n"
        (client.etc / "client.toml").write_text(f'addr = "{here}"\n')
        assert client("PING").stdout == "PONG\n"
        wrong = own_file(f'addr = "{nowhere}"\n')
        assert nowhere in client("PING", XDG_CONFIG_HOME=wrong).stderr
        assert client("PING", XDG_CONFIG_HOME=wrong, RINGHOLD_ADDR=here).stdout == "PONG\n"
        assert nowhere in client("--addr", nowhere, "PING", RINGHOLD_ADDR=here).stderr
        assert client("--config", client.etc / "client.toml", "PING", XDG_CONFIG_HOME=wrong).stdout == "PONG\n"
        home = workspace.new_folder("home")
        (home / ".config").mkdir()
        (home / ".config" / "ringhold.toml").write_text(f'addr = "{nowhere}"\n')
        assert nowhere in client("PING", XDG_CONFIG_HOME="", HOME=str(home)).stderr
        broken = client("PING", RINGHOLD_ADDR="nonsense")
        assert broken.returncode == 2 and "RINGHOLD_ADDR" in broken.stderr, broken
        assert client("--help", RINGHOLD_ADDR="nonsense").returncode == 0, "help is there whatever is wrong"
        broken = client("PING", XDG_CONFIG_HOME=own_file("adr = 1\n"))
        assert broken.returncode == 2 and "ringhold.toml: line 1" in broken.stderr, broken


@case()
def certificates_in_the_working_directory_come_first():
    """As ever in a checkout, whatever is installed on the machine."""
    with standalone() as server:
        client = Installed(certificates.foreign())
        address = {"RINGHOLD_ADDR": f"127.0.0.1:{server.port}"}
        assert client("PING", **address).returncode == 1
        checkout = workspace.new_folder("checkout")
        shutil.copytree(server.certs.folder, checkout / "certs")
        assert client("PING", cwd=checkout, **address).stdout == "PONG\n"
        assert client("PING", RINGHOLD_CERTS=str(server.certs.folder), **address).stdout == "PONG\n"


@case(variants={"tarball": "bin", "checkout": "build/bin", "preset": "build/dev/bin"})
def certificates_of_the_local_cluster_are_found_from_any_folder(place):
    root, elsewhere = workspace.new_folder("root") / "a space", workspace.new_folder("elsewhere")
    for folder in (place, "cluster"):
        (root / folder).mkdir(parents=True)
    (elsewhere / "ringhold").symlink_to(shutil.copy2(workspace.CLIENT, root / place))
    with standalone("--client-auth", "optional", "--password-file", password_file()) as server:

        def client(*words):
            return run([elsewhere / "ringhold", "-p", server.port, *words], env=NO_SETTINGS, cwd=elsewhere)

        shutil.copytree(server.certs.folder, root / "certs")
        assert client("PING").returncode == 1, "a folder of another project does not count"
        (root / "cluster" / "up").touch()
        assert client("PING").stdout == "PONG\n"
        if os.geteuid() == 0:
            os.chown(root / "certs", 1, 1)
            assert client("PING").returncode == 1, "nor does that of another user"
        shutil.rmtree(root / "certs")
        shutil.copytree(certificates.foreign().folder, root / "certs")
        assert client("--ca", server.certs.ca, "--user", "joe", "-a", "other", "PING").stdout == "PONG\n"
        shutil.copytree(server.certs.folder, elsewhere / "certs")
        assert client("PING").stdout == "PONG\n"


@case()
def missing_certificates_are_told_in_the_words_of_an_installation():
    client = Installed()
    result = client("PING")
    assert result.returncode == 1 and len(result.stderr.splitlines()) == 1, result
    assert f"{client.etc}/certs/client.crt" in result.stderr and "ringhold-make-certs" in result.stderr, result


@case()
def options_of_redis_cli():
    """A command line that was written for redis-cli."""
    with standalone("--client-auth", "optional", "--password-file", password_file()) as server:
        certs = server.certs
        port = str(server.port)
        assert run([workspace.CLIENT, *certs.redis_cli_flags(), "-h", "127.0.0.1", "-p", port, "PING"]).stdout == "PONG\n"
        assert run([workspace.CLIENT, *certs.client_flags(), "-p", port, "-h", "localhost", "-n", "1", "PING"]).stdout == "PONG\n"
        client = Installed()
        shutil.copytree(certs.folder, client.etc / "certs", ignore=shutil.ignore_patterns("client.*", "admin.*"))
        assert client("-p", port, "-a", "secret", "ACL", "WHOAMI").stdout == "default\n"
        assert client("-p", port, "--user", "joe", "--pass", "other", "ACL", "WHOAMI").stdout == "joe\n"
        assert client("-p", port, "ACL", "WHOAMI", RINGHOLD_PASSWORD="secret").stdout == "default\n"
        assert "WRONGPASS" in client("-p", port, "-a", "wrong", "PING").stderr
        # What the command line says goes before the environment.
        file = workspace.new_folder("password") / "password"
        file.write_text("other\n")
        file.chmod(0o600)
        joe = client("-p", port, "--user", "joe", "--password-file", file, "ACL", "WHOAMI", RINGHOLD_PASSWORD="secret")
        assert joe.stdout == "joe\n", joe


@case()
def help_is_still_help():
    full = run([workspace.CLIENT, "--help"]).stdout
    for words in (["-h"], ["-h", "--json"], ["--json", "-h"], ["-p", "1", "-h"]):
        assert run([workspace.CLIENT, *words]).stdout == full, words
    for words, told in ((["-h", "a b", "PING"], "illegal character"), (["-p", "x", "PING"], "port"), (["-p", "99999", "PING"], "65535")):
        result = run([workspace.CLIENT, *words])
        assert result.returncode == 2 and told in result.stderr and len(result.stderr.splitlines()) == 1, result
    ipv6 = run([workspace.CLIENT, *certificates.good().client_flags(), "-h", "::1", "-p", "1", "PING"])
    assert "[::1]:1" in ipv6.stderr, ipv6


@case()
def completion_asks_the_client():
    """The words behind --complete are those of Tab at the prompt, without the words of the prompt itself."""

    def offered(line):
        result = run([workspace.CLIENT, "--complete", line], env={"PATH": os.environ["PATH"]})
        assert result.returncode == 0 and result.stderr == "", result
        return result.stdout.split()

    assert {"get", "getrange", "getset"} <= set(offered("get")) and "status" in offered("st")
    assert "NX" in offered("SET k v N") and "whoami" in offered("acl ")
    assert offered("clea") == [] and "plan" in offered("cluster p")

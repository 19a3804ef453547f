"""`ringhold backup` and its like: what the client hands to ringhold-transfer, and what stays a command of Redis."""

import json
import shutil
import termios

from harness import certs as certificates
from harness import workspace
from harness.case import case
from harness.cluster import standalone
from harness.processes import run
from harness.terminal import Terminal
from harness.wait import eventually

NO_SETTINGS = {"XDG_CONFIG_HOME": "/nonexistent"}
RECORDER = """#!/usr/bin/python3
import json, os, sys
print(json.dumps({"program": sys.argv[0], "words": sys.argv[1:], "password": os.environ.get("RINGHOLD_PASSWORD")}))
sys.exit(7)
"""
CLIENT_FILES = ["--ca", "certs/ca.crt", "--cert", "certs/client.crt", "--key", "certs/client.key"]


def put_recorder(folder):
    (folder / "ringhold-transfer").write_text(RECORDER)
    (folder / "ringhold-transfer").chmod(0o755)


class Client:
    """A copy of the client, beside a ringhold-transfer that prints how it was started."""

    def __init__(self, with_recorder=True):
        self.folder = workspace.new_folder("prefix") / "bin"
        self.folder.mkdir()
        shutil.copy2(workspace.CLIENT, self.folder / "ringhold")
        if with_recorder:
            put_recorder(self.folder)

    def run(self, *words, **env):
        return run([self.folder / "ringhold", *words], env={**NO_SETTINGS, **env}, cwd=self.folder)

    def hands_over(self, *words, **env):
        result = self.run(*words, **env)
        assert result.returncode == 7, result
        return json.loads(result.stdout)


@case()
def connection_options_before_and_after_the_verb():
    client = Client()
    rest = ["--database", "3", "a dir", "--match", "cart:*", "--scan"]
    for before, after in ((["-h", "db", "-p", "1", "--json"], []), ([], ["--addr=db:1", "--tls", "--json"]), (["--host", "db"], ["--json", "-p", "1"])):
        started = client.hands_over(*before, "restore", *rest[:2], *after, *rest[2:])
        assert started["words"] == ["restore", "--addr", "db:1", *CLIENT_FILES, "--json", *rest] and started["password"] is None, started
    config = client.folder / "other.toml"
    config.write_text('addr = "db:2"\nca = "my.crt"\n')
    assert client.hands_over("export", "x", "--config", config)["words"][:5] == ["export", "--addr", "db:2", "--ca", "my.crt"]
    assert client.hands_over("verify", "x", RINGHOLD_ADDR="db:3")["words"][:3] == ["verify", "--addr", "db:3"]


@case()
def a_database_before_the_verb_is_not_ignored():
    """All databases would be replaced."""
    result = Client().run("-n", "3", "restore", "dir", "--replace")
    assert result.returncode == 2 and "-n cannot stand before 'restore'" in result.stderr, result


@case()
def passwords_stay_off_the_command_line():
    client = Client()
    file = client.folder / "password"
    file.write_text("s3cret\n")
    file.chmod(0o600)
    for words, env in ((["-a", "s3cret"], {}), (["--pass=s3cret"], {}), (["--password-file", file], {"RINGHOLD_PASSWORD": "other"}),
                       ([], {"RINGHOLD_PASSWORD": "s3cret"})):  # fmt: skip
        started = client.hands_over("backup", "dir", "--user", "joe", *words, **env)
        assert started["words"][3:] == ["--ca", "certs/ca.crt", "--cert", "", "--key", "", "--user", "joe", "dir"], started
        assert started["password"] == "s3cret", started
    with Terminal([client.folder / "ringhold", "backup", "dir", "--user", "joe"], env=NO_SETTINGS, columns=400) as terminal:
        terminal.shows("Password of joe:")
        eventually(lambda: not termios.tcgetattr(terminal.fd)[3] & termios.ECHO, "what is typed is hidden")
        terminal.type("s3cret\r")
        terminal.shows('"dir"], "password": "s3cret"')


@case()
def the_certificate_of_the_role_admin_is_the_default():
    client = Client()

    def shown(*words, **env):
        passed = client.hands_over("backup", "dir", *words, **env)["words"]
        return passed[passed.index("--cert") + 1], passed[passed.index("--key") + 1]

    good = certificates.good().folder
    assert shown(RINGHOLD_CERTS=str(good)) == (f"{good}/admin.crt", f"{good}/admin.key")
    installed = client.folder.parent / "etc" / "ringhold" / "certs"
    shutil.copytree(good, installed)
    assert shown() == (f"{installed}/admin.crt", f"{installed}/admin.key")
    shutil.copytree(good, client.folder / "certs")
    assert shown() == ("certs/admin.crt", "certs/admin.key")
    for words in (CLIENT_FILES, ["-a", "s3cret"]):
        assert shown(*words) == ("certs/client.crt", "certs/client.key"), words


@case()
def help_and_archives_need_no_certificates():
    client = Client()
    (client.folder.parent / "etc" / "ringhold").mkdir(parents=True)
    assert client.run("backup", "dir").returncode == 1
    for words in (["backup", "list", "dir"], ["backup", "check", "dir"], ["export", "dump.rdb", "--from", "dir"]):
        assert client.hands_over(*words)["words"][-2:] == words[-2:]
    for words in (["backup", "--help"], ["backup", "-h"], ["--user", "joe", "backup", "dir", "--help"]):
        assert client.hands_over(*words, RINGHOLD_ADDR="nonsense")["words"] == ["backup", "--help"]
    offered = client.run("--complete", "").stdout.split()
    for verb in ("backup", "restore", "import", "verify", "export"):
        assert f"\nringhold {verb} " in client.run("--help").stdout and offered.count(verb) == 1, verb


@case()
def the_program_is_found_beside_the_client_or_on_the_path():
    client, elsewhere = Client(with_recorder=False), workspace.new_folder("path")
    missing = client.run("backup", "dir", PATH=str(elsewhere))
    assert missing.returncode == 1 and f"ringhold-transfer, which is neither in {client.folder} nor on the PATH" in missing.stderr, missing
    for folder in (elsewhere, client.folder):
        put_recorder(folder)
        assert client.hands_over("backup", "dir", PATH=str(elsewhere))["program"] == str(folder / "ringhold-transfer")


@case()
def restore_with_a_ttl_is_the_command_of_redis():
    with standalone() as server:
        client = Client()
        flags = ["-p", server.port, *server.certs.client_flags()]
        for words in (["restore", "k", "0", "junk"], ["-x", "restore", "k", "0"], ["restore", "k", "0", "junk", "REPLACE"]):
            assert "DUMP payload" in client.run(*flags, *words).stdout, words
        for words in (["RESTORE", "dir"], ["--", "restore", "dir"]):
            assert "wrong number of arguments" in client.run(*flags, *words).stdout, words


@case()
def a_mistyped_verb_shows_no_password():
    with standalone() as server:
        flags = [workspace.CLIENT, "-p", server.port, *server.certs.client_flags()]
        # The server cuts the second one off before its @.
        for url in ("redis://joe:s3cret@old:6379", f"redis://:s3cret{'x' * 200}@old"):
            results = [run([*flags, *words]) for words in (["imprt", url], ["IMPORT", url], [url], ["--follow", "import", url], ["--follow", url])]
            for result in (*results, run(flags, input=f"import {url}\n")):
                assert result.returncode != 0 and "s3cret" not in result.stdout + result.stderr, result
            assert "unknown command 'imprt'" in results[0].stdout, results[0]

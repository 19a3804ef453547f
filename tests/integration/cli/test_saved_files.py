"""Files as people save them: with a byte-order mark, in UTF-16, with the line ends of other systems."""

import re
from pathlib import Path

from harness import certs as certificates
from harness import workspace
from harness.case import case
from harness.cluster import dataserver, proxy, standalone
from harness.processes import run
from harness.resp import Connection

# How Notepad, PowerShell and old editors save text.
FORMS = {
    "bom": lambda text: b"\xef\xbb\xbf" + text.encode(),
    "utf16": lambda text: b"\xff\xfe" + text.replace("\n", "\r\n").encode("utf-16-le"),
    "cr": lambda text: text.replace("\n", "\r").encode(),
}


def save(folder, name, content, mode=0o600):
    path = folder / name
    path.write_bytes(content)
    path.chmod(mode)
    return path


@case(variants=FORMS)
def everything_that_a_server_reads(form):
    folder = workspace.new_folder("saved")
    certs = certificates.good()
    port = workspace.free_port()
    pem = {
        name: save(folder, name, form(Path(path).read_text()))
        for name, path in (("server.crt", certs.cert("server")), ("server.key", certs.key("server")), ("ca.crt", certs.ca))
    }
    passwords = save(folder, "passwords", form("# users\ndefault:client:geheimnisvolle Tür\n"))
    config = save(folder, "ringhold.toml", form(
        f'# settings\naddr = "127.0.0.1:{port}"\ncert = "{pem["server.crt"]}"\nkey = {pem["server.key"]}\nca = "{pem["ca.crt"]}"\n'
        f'client-auth = "Optional"\npassword_file = "{passwords}"\nmax-memory = 64mb\nlog-level = "WARN"\n'))
    server = dataserver("saved", shard=False)
    server.command = [str(workspace.DATASERVER), "--config", str(config)]
    server.start()
    assert server.port == port
    with Connection(port, certs.context(None)) as connection:
        assert connection.command("AUTH", "geheimnisvolle Tür".encode()) == "OK"
    # The client's files, too.
    secret = save(folder, "password", form("geheimnisvolle Tür\nmore\n"))
    options = save(folder, "client.toml", form(
        f'addr = 127.0.0.1:{port}\nca = "{certs.ca}"\ncert = ""\nkey = ""\npassword-file = "{secret}"\n'))
    result = run([workspace.CLIENT, "--config", options], input=form('SET größe "1 2"\nGET größe\n'))
    assert (result.returncode, result.stdout.decode()) == (0, "OK\n1 2\n"), result
    server.stop()


@case(variants=FORMS)
def servers_json(form):
    content = '{"servers": [\n{"name": "a", "weight": 2.0, "replicas": ["127.0.0.1:1"]}\n]}\n'
    router = proxy(save(workspace.new_folder("saved"), "servers.json", form(content)))
    router.start()
    router.stop()


@case(variants={"little_endian": "utf-16-le", "big_endian": "utf-16-be"})
def utf16_without_a_mark_is_refused(encoding):
    folder = workspace.new_folder("unmarked")
    certs = certificates.good()
    cause = "UTF-16 without a byte-order mark"
    common = [*certs.server_flags(), "--addr", f"127.0.0.1:{workspace.free_port()}"]
    cache = [workspace.DATASERVER, *common, "--no-backup"]
    for command, text in (
        ([*cache, "--config"], "max-memory = 64mb\n"),
        ([*cache, "--password-file"], "default:client:secret\n"),
        ([*cache, "--acl-file"], "user default on nopass ~* &* +@all\n"),
        ([*cache, "--ca"], Path(certs.ca).read_text()),
        ([workspace.PROXY, *common, "--servers"], '[{"addr": "127.0.0.1:1"}]\n'),
    ):
        path = save(folder, "file", text.encode(encoding))
        result = run([*command, path])
        assert result.returncode in (1, 2) and str(path) in result.stderr and cause in result.stderr, result
    with standalone() as server:
        for option, text in (("--password-file", "secret\n"), ("--eval", "return 1\n")):
            result = server.ringhold(option, save(folder, "file", text.encode(encoding)))
            assert result.returncode in (1, 2) and cause in result.stderr, result
        for commands in ("SET a 1\nSET b 2\n", 'SET a "b c"\r\n'):
            result = server.ringhold(input=commands.encode(encoding))
            assert result.returncode == 1 and cause.encode() in result.stderr, result
        with server.redis() as client:
            assert client.dbsize() == 0


@case()
def a_line_in_another_encoding():
    """PowerShell's >> adds UTF-16 to a file in UTF-8."""
    with standalone() as server:
        result = server.ringhold(input=b"SET a 1\n" + "SET a 2\n".encode("utf-16-le") + b"GET a\n")
        assert result.returncode == 1 and b"line 2: a zero byte in the command's name" in result.stderr, result
        result = server.ringhold(input="SET\u00a0a 2\n")
        assert result.returncode == 1 and "line 1: in the command's name is a no-break space" in result.stderr, result
        with server.redis() as client:
            assert client.get("a") == "1"


@case()
def a_name_that_servers_json_cannot_hold():
    folder = workspace.new_folder("named")
    common = ["--data-dir", folder / "data", *certificates.good().server_flags(), "--addr", f"127.0.0.1:{workspace.free_port()}"]
    for words in (["--bootstrap"], [], ["--join", "127.0.0.1:1"]):
        name = "x" * 200 if words else "my shard"
        result = run([workspace.DATASERVER, *common, "--name", name, *words])
        assert result.returncode == 2 and f"--name '{name[:60]}" in result.stderr, result
    assert not (folder / "data").exists()
    founded = run([workspace.DATASERVER, *common, "--name", "a", "--bootstrap"])
    assert re.search("created shard 'a'", founded.stdout), founded
    # A directory that an earlier version has filled goes on with the name that it was given.
    server = dataserver("named", "--data-dir", folder / "data", "--name", "my shard", shard=False)
    server.start()
    with server.redis() as client:
        assert client.set("k", "v")
    server.stop()


@case()
def one_place_given_for_another():
    folder = workspace.new_folder("mixed-up")
    common = [workspace.DATASERVER, *certificates.good().server_flags(), "--addr", f"127.0.0.1:{workspace.free_port()}"]
    data, backup = folder / "data", save(folder, "dump.rh", b"RINGHOLD\x02\0\0\0")
    assert run([*common, "--data-dir", data, "--name", "a", "--bootstrap"]).returncode == 0
    for words, message in (
        (["--data-dir", data / "raft"], f"{data}/raft is a subdirectory of a data directory"),
        (["--data-dir", backup], f"--data-dir: {backup} is not a directory"),
        (["--backup", data], f"{data} is the --data-dir of a durable server, not a backup"),
        (["--check-backup", data], f"{data} is the --data-dir of a durable server, not a backup"),
        (["--config", backup], f"{backup}: line 1: there is a zero byte"),
    ):
        result = run([*common, *words])
        assert result.returncode in (1, 2) and message in result.stderr, result
    assert not (data / "raft" / "raft").exists()

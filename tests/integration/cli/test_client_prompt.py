"""The client's prompt: key names, hashes, FLUSHDB and subcommands."""

import re
import termios

from harness import users, workspace
from harness.case import case
from harness.cluster import Cluster, standalone
from harness.processes import run
from harness.replicas import ReplicatedCluster
from harness.terminal import Prompt

NOT_DONE = "Not all keys were searched yet; Tab goes on."


@case()
def key_names():
    names = {"my key": "get my", "a*b": "get a*", "a[1]?": "get a[", "back\\slash": "get back\\", "c\x1b[2J\n\0": "get c", "it's": 'get "it',
             "grüße": "get gr", "two words 1": "get 'two words 1", "two words 2": "get tw\t2"}  # fmt: skip
    with Cluster(3) as cluster, cluster.proxy.redis() as client, Prompt(cluster.proxy) as prompt:
        cluster.fill(300)
        client.mset({name: number for number, name in enumerate(names)} | {"axb": "x", "a1": "x"})
        for number, typed in enumerate(names.values()):
            assert prompt.enter(f"{typed}\t") == [f'"{number}"'], (typed, prompt.screen.text())
        assert b"\x1b[2J" not in prompt.raw
        prompt.type("get k\t\t")
        prompt.shows("More keys begin like this")
        assert prompt.enter("299\t") == ['"value 299"']
        # The search joins no transaction, and follows SELECT.
        assert [prompt.enter(line) for line in ("multi", "get my\t", "exec")] == [["OK"], ["QUEUED"], ['1) "0"']]
        assert [prompt.enter(line) for line in ("select 2", "set mine v", "get m\t")] == [["OK"], ["OK"], ['"v"']]
        assert "cmdstat_scan" in client.info("commandstats") and "cmdstat_keys" not in client.info("commandstats")
        users.define(cluster.proxy, "joe on >secret ~* +@all -scan")
        prompt.enter("auth joe secret")
        prompt.type("get m\t")
        prompt.shows("Keys cannot be completed: SCAN was refused: NOPERM")


@case(timeout=180, full_only=True)
def key_names_among_a_million():
    with Cluster(3) as cluster, cluster.proxy.redis() as client, Prompt(cluster.proxy) as prompt:
        for first in range(0, 1_000_000, 10_000):
            client.mset({f"user:{number}": "" for number in range(first, first + 10_000)})
        client.set("needle", "found")
        prompt.type("get u\t")
        prompt.shows("More keys begin like this")
        assert client.info("commandstats")["cmdstat_scan"]["calls"] <= 4
        prompt.type("\x15get nee")
        for tabs in range(1, 50):
            prompt.type("\t")
            prompt.until(lambda lines, tabs=tabs: lines[-1].endswith("get needle") or prompt.raw.count(NOT_DONE.encode()) == tabs, "Tab does nothing")
            if prompt.screen.text()[-1].endswith("get needle"):
                break
        assert prompt.enter("") == ['"found"']


@case()
def hashes_as_pairs():
    pair = '1# "f" => "v"'
    with standalone() as server, Prompt(server) as prompt:
        prompt.enter("hset h f v")
        for version in ("2", "3"):
            prompt.enter(f"hello {version}")
            assert prompt.enter("HGETALL h") == prompt.enter("hrandfield h 1 withvalues") == [pair]
            assert prompt.enter("hgetall none") == ["(empty hash)"]
            assert prompt.enter("hscan h 0 match f") == ['1) "0"', f"2) {pair}"]
            assert prompt.enter("hrandfield h -2") == ['1) "f"', '2) "f"']
            assert [prompt.enter(line) for line in ("multi", "hmget h f f", "hgetall h", "exec")][-1] == ['1) 1) "v"', '   2) "v"', f"2) {pair}"]
        for words, given in ((["HGETALL", "h"], None), ([], "HGETALL h\n")):
            assert server.ringhold("--no-raw", *words, input=given).stdout == '1) "f"\n2) "v"\n'


@case()
def flushdb_asks_first():
    with standalone() as server, server.redis(db=3) as client, Prompt(server, "-n", "3") as prompt:
        client.set("k", "v")
        for line in ("multi", "select 4", "discard"):
            prompt.enter(line)
        for answer, last, keys in (("no", "Nothing was deleted.", 1), ("yes", "OK", 0)):
            prompt.type("flushdb async\r")
            prompt.ends_with(f"FLUSHDB deletes all keys of database 3 at 127.0.0.1:{server.port}.", "Delete them? (yes/no)")
            assert prompt.enter(answer) == [last] and client.dbsize() == keys
        assert server.ringhold("FLUSHDB").stdout == server.ringhold(input="FLUSHDB\n").stdout == "OK\n"


@case()
def subcommands():
    with ReplicatedCluster(1, 1) as cluster, Prompt(cluster.proxy) as prompt:
        # Whatever --help lists is no unknown command.
        names = set(re.findall(r"^ringhold (?:\[OPTIONS\] )?([a-z][a-z-]+) ", run([workspace.CLIENT, "--help"]).stdout, re.MULTILINE))
        assert {"tenant", "backup", "tunnel", "unrevoke"} <= names
        for name in names - {"cluster"}:
            said = "\n".join(prompt.enter(f"{name} --nonsense"))
            assert "ringhold" in said and "unknown command" not in said, said
            assert f" {name} " in "\n".join(prompt.enter(f"help {name}"))
        assert "1 of 1 server" in prompt.enter("status")[0] and "servers" in "\n".join(prompt.enter("cluster show"))
        prompt.type("status --watch\r")
        prompt.until(lambda _: prompt.screen.main is not None, "status does not watch")
        prompt.type("\x03")
        prompt.until(lambda lines: prompt.screen.main is None and lines[-1].endswith(">"), "no prompt after Ctrl-C")
        assert not prompt.modes() & termios.ECHO
        url = next(line.split()[1] for line in prompt.enter("TENANT ADD shop") if line.startswith("url "))
        assert prompt.enter("ringhold tenant list")[0].startswith("tenant shop ")
        prompt.enter("set k v")
        prompt.enter("backup ~/archive")
        assert any((workspace.folder() / "archive").iterdir()), prompt.screen.text()
        prompt.enter("select 1")
        prompt.type("restore ~/archive --replace\r")
        prompt.ends_with("SELECT does not limit restore to database 1; only its own options do.", "Go on? (yes/no)")
        assert prompt.enter("no") == ["Nothing was done."]
        # A subcommand has the rights of the prompt's user.
        assert prompt.enter(f"connect {url}") == [] and prompt.enter("acl whoami") == ['"shop"']
        assert "NOPERM" in prompt.enter("tenant list")[0]
        prompt.enter("backup --help -a s3cret")
        history = prompt.history.read_text()
        assert "tenant list" in history and "s3cret" not in history and "rediss://" not in history

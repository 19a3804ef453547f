"""Messages name the cause, show names as they are, and advise commands that work when they are pasted."""

import re
import shlex

from harness import transfer, workspace
from harness.case import case
from harness.cluster import Cluster
from harness.users import define
from harness.wait import eventually


@case()
def a_database_that_fills_its_shard_is_named():
    with Cluster(3, dataserver_flags=("--max-memory", "8mb", "--eviction", "noeviction")) as cluster:
        cluster.proxy.redis().mset({f"session:{number}": "x" for number in range(300)})
        cluster.proxy.redis(db=1).set("queue", "x" * 7_700_000)
        warnings = eventually(lambda: [one["text"] for one in cluster.status()["warnings"] if one["kind"] == "memory"], "the warning")
        assert "database 1 takes" in warnings[0], warnings
        assert "also keys in database 1: repeat with -n 1" in cluster.proxy.ringhold("--bigkeys").stderr


@case()
def a_name_is_escaped_once():
    with Cluster(1) as cluster:
        define(cluster.proxy, "CORP\\jürgen on")
        assert "ACL SETUSER CORP\\jürgen;" in transfer.printed(cluster.proxy, "events")[0]


@case()
def advised_commands_quote_their_paths():
    folder = workspace.new_folder("advice") / "it's $HOME"
    folder.mkdir()
    password = folder / "password"
    password.write_text("secret\n")
    password.chmod(0o644)
    with Cluster(1) as cluster:
        said = cluster.proxy.ringhold("--password-file", password, "PING").stderr
        assert shlex.split(re.search(r"run: (.*)", said)[1]) == ["chmod", "600", str(password)], said
        cluster.proxy.redis().set("k", "v")
        transfer.done(cluster.proxy, "backup", folder / "archive")
        transfer.done(cluster.proxy, "restore", folder / "archive", "--replace", "--yes")
        commands = lambda: [shlex.split(found) for found in re.findall(r"`(.*)` is complete", cluster.proxy.ringhold("events").stdout)]
        eventually(lambda: [words[1:3] for words in commands()] == [[verb, str(folder / "archive")] for verb in ("backup", "restore")], "both commands")

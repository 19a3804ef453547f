"""Advice in messages must work when it is followed."""

import functools
import re
import shlex
import time

from harness import workspace
from harness.case import case
from harness.cluster import Cluster
from harness.processes import run
from harness.replicas import ReplicatedCluster
from harness.transfer import Transfer, at, done, expect_words, now_ms, printed, refused, wait_archived
from harness.users import add_tenant, ask, define, logged_in

SERVERS = ("ringhold-dataserver", "ringhold-proxy")
LOADS = ("ringhold restore", "ringhold import", "ringhold undo-flush")
TRANSFERS = (*LOADS, "ringhold backup", "ringhold verify", "ringhold export")
# The commands that print the messages of a file or folder. The first row that matches counts.
SPEAKERS = {
    "transfer/commands/backup": ("ringhold backup", "ringhold restore"),
    "transfer/commands/export": ("ringhold export",),
    "transfer/export/": ("ringhold export",),
    "transfer/commands/import": ("ringhold import",),
    "transfer/commands/restore": ("ringhold restore",),
    "transfer/commands/users": ("ringhold restore",),
    "transfer/commands/undo_flush": ("ringhold undo-flush",),
    "transfer/commands/flush_choice": ("ringhold undo-flush",),
    "transfer/archive/": ("ringhold backup", "ringhold restore"),
    "transfer/redis/": ("ringhold import",),
    "transfer/load/": LOADS,
    "transfer/": TRANSFERS,
    "client/modes/transfer_mode": ("ringhold", "cluster/up"),
    "client/": ("ringhold", "ringhold events", "ringhold tenant add", "ringhold tenant drop", "ringhold tunnel", *TRANSFERS),
    "common/cli/command_line": ("ringhold", *TRANSFERS),
    # These messages of the servers are about a restore or an import.
    "cluster/admin/cluster_warnings": ("ringhold", "ringhold restore"),
    "dataserver/load/": LOADS,
    "dataserver/migration/slot_migrator": LOADS,
    "": ("ringhold", "certs/make-certs"),
}
# These name the options of other programs.
OF_OTHER_PROGRAMS = ("client/text/redis_cli_options.cpp",)
FLAG = re.compile(r"(?<![\w-])--[a-z][a-z0-9-]*[a-z0-9](?![\w-])")
LITERALS = re.compile(r"""//.*|'(?:\\.|[^'\\])'|R"\((?s:(.*?))\)"|((?:"(?:\\.|[^"\\\n])*"\s*)+)""")


@functools.cache
def help_of(command):
    program, *words = command.split()
    said = run([workspace.ROOT / program if "/" in program else workspace.BIN / program, *words, "--help"], cwd=workspace.folder())
    return said.stdout if said.returncode == 0 else ""


@functools.cache
def flags_of(*commands):
    return {flag for command in commands for flag in FLAG.findall(help_of(command))}


def messages():
    """The file and the text of each string literal of the programs that has several words."""
    for folder in ("client", "cluster", "common", "dataserver", "proxy", "transfer"):
        for path in sorted((workspace.ROOT / folder).rglob("*")):
            for raw, pieces in LITERALS.findall(path.read_text()) if path.suffix in (".cpp", ".h") else ():
                text = raw or "".join(re.findall(r'"((?:\\.|[^"\\])*)"', pieces))
                if " " in text.strip():
                    yield str(path.relative_to(workspace.ROOT)), text


def mistakes_in_command(words):
    """`words` follow "ringhold" in a message."""
    if not re.fullmatch(r"[a-z-]+", words[0]) or words[0].startswith("-"):
        return []
    has_verb = words[0] in ("cluster", "tenant") and re.fullmatch(r"[a-z]+", "".join(words[1:2]))
    command = " ".join(["ringhold", *words[: 2 if has_verb else 1]])
    if f"\n  {command}" not in help_of(command):
        return [command]
    return [f"{command} {flag}" for flag in set(FLAG.findall(" ".join(words))) - flags_of(command) - {"--help"}]


@case()
def named_options_and_subcommands_exist():
    mistakes, checked = [], 0
    for path, text in messages():
        for quoted in re.findall(r"`ringhold ([^`]+)`", text):
            mistakes += [(path, mistake) for mistake in mistakes_in_command(quoted.split())]
            checked += 1
        if path not in OF_OTHER_PROGRAMS:
            speakers = next(commands for prefix, commands in SPEAKERS.items() if path.startswith(prefix))
            named = set(FLAG.findall(re.sub(r"`(ringhold|redis-\S+|aws) [^`]*`", "", text)))
            mistakes += [(path, flag) for flag in named - flags_of(*speakers, *SERVERS)]
            checked += len(named)
    assert not mistakes and checked > 300, (mistakes, checked)


def filled_and_backed_up(cluster):
    archive = workspace.new_folder("archive")
    assert cluster.proxy.redis().mset({"a:1": "old", "b:1": "old"})
    done(cluster.proxy, "backup", archive)
    return archive


@case(variants={"all_keys": (), "matching_keys": ("--match", "a:*"), "one_database": ("--database", "0")})
def each_way_into_a_cluster_with_keys_works(selection):
    with ReplicatedCluster(1, 1) as cluster, cluster.proxy.redis() as client:
        archive, file = filled_and_backed_up(cluster), workspace.new_folder("export") / "dump.rdb"
        done(cluster.proxy, "export", file)
        for command in (["restore", archive, *selection], ["import", file, *selection]):
            client.set("a:1", "new")
            ways = re.findall(r"--replace|--merge \w+", refused(cluster.proxy, *command)["error"])
            assert len(ways) >= 2, ways
            for way in ways:
                client.set("a:1", "new")
                assert done(cluster.proxy, *command, *way.split())["loaded"]
                assert client.get("a:1") == ("new" if way == "--merge keep" else "old"), way


@case(variants={"cluster": (), "tenant": ("--tenant", "shop")})
def the_advised_undo_takes_a_restore_back(selection):
    with ReplicatedCluster(1, 1) as cluster:
        add_tenant(cluster.proxy, "shop")
        with logged_in(cluster.proxy, "shop") if selection else cluster.proxy.connect() as client:
            client.command("SET", "k", "old")
            archive = filled_and_backed_up(cluster)
            client.command("SET", "k", "new")
            output, _ = printed(cluster.proxy, "restore", archive, "--replace", *selection)
            assert client.command("GET", "k") == b"old"
            done(cluster.proxy, *shlex.split(re.search(r"`ringhold (.*?)` brings it back", output)[1]), "--yes")
            assert client.command("GET", "k") == b"new"


@case(variants={"all_keys": (), "matching_keys": ("--match", "a:*")})
def the_advice_on_keys_that_were_written_since_a_flush_works(selection):
    with ReplicatedCluster(1, 1) as cluster, cluster.proxy.redis() as client:
        assert client.set("a:1", "old") and client.flushall() and client.set("a:1", "new")
        output, log = printed(cluster.proxy, "undo-flush", "--yes", *selection)
        done(cluster.proxy, *shlex.split(re.search(r"^  ringhold (.*)", output, re.MULTILINE)[1]), "--yes")
        assert cluster.proxy.redis(db=15).get("a:1") == "old" and client.get("a:1") == "new"
        done(cluster.proxy, "undo-flush", "--yes", "--flush", "1", *selection, *re.search(r"(--[a-z ]+) would put the old state", log)[1].split())
        assert client.get("a:1") == "old"


@case()
def users_come_back_as_advised():
    with ReplicatedCluster(1, 1) as cluster:
        define(cluster.proxy, "shop on >secret ~* +@all")
        archive = filled_and_backed_up(cluster)
        assert ask(cluster.proxy, "ACL DELUSER shop") == 1
        _, log = printed(cluster.proxy, "restore", archive, "--replace")
        done(cluster.proxy, "restore", archive, "--replace", re.search(r"repeat the command with (--\w+)", log)[1])
        logged_in(cluster.proxy, "shop").close()


@case()
def a_shard_with_weight_0_is_emptied_as_advised():
    with Cluster(2) as cluster:
        cluster.fill(100)
        mark = cluster.proxy.log_size()
        cluster.write(cluster.entries("a", "b", b=0))
        cluster.proxy.wait_log("To empty a shard, remove it from the list", mark)
        cluster.write(cluster.entries("a"))
        cluster.wait_shards("a")
        assert cluster.proxy.redis().dbsize() == 100


@case()
def a_plan_repeats_the_point_in_time():
    """In UTC, whatever the zone of --to and of the machine is."""
    with ReplicatedCluster(1, 1) as cluster, cluster.proxy.redis() as client:
        archive = filled_and_backed_up(cluster)
        with Transfer(cluster.proxy, "backup", archive, "--follow") as archiver:
            wait_archived(archiver, cluster.proxy, archive)
            moment = now_ms()
            wait_archived(archiver, cluster.proxy, archive)
        client.set("a:1", "new")
        utc, in_new_york = (time.strftime("%FT%T", time.gmtime(moment // 1000 - hours * 3600)) + f".{moment % 1000:03}" for hours in (0, 5))
        for to in (at(moment), f"{in_new_york}-05:00"):
            output, _ = printed(cluster.proxy, "restore", archive, "--to", to, "--replace", "--dry-run", env={"TZ": "EST5"})
            assert re.search(rf"^point in time: {utc}Z \(UTC\), \d+ s ago$", output, re.MULTILINE), output
        _, plan = printed(cluster.proxy, "restore", archive, "--to", at(moment), "--replace")
        expect_words(plan, "the plan:", f"point in time: {utc}Z (UTC)")

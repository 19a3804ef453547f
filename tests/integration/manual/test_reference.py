"""The pages of docs that are for looking things up say what the programs say; links between pages lead somewhere.

After a change of the command table, of flags or of CONFIG parameters, this brings commands.md and configuration.md up to date:

    PYTHONPATH=tests/integration /usr/bin/python3 tests/integration/manual/test_reference.py --rewrite

RINGHOLD_TEST_BIN=FOLDER before it names the programs, if they are not in build/bin."""

import contextlib
import re
import sys

from harness import metric_names, workspace
from harness import reference_tables as reference
from harness.case import Skip, case
from harness.cluster import Cluster
from harness.keyspace import fields
from harness.real_redis import redis_server
from harness.redis_releases import NEWER, RealRedis
from harness.resp import ReplyError

REWRITE = f"RINGHOLD_TEST_BIN={workspace.BIN} PYTHONPATH=tests/integration /usr/bin/python3 tests/integration/manual/test_reference.py --rewrite"
PROGRAMS = ("common", "cluster", "dataserver", "proxy", "client")
LINK = re.compile(r"\]\(([^)\s]+)\)")


@contextlib.contextmanager
def connections():
    """To a data server and to a proxy, as an administrator."""
    with Cluster(1) as cluster, cluster["a"].connect("admin") as dataserver, cluster.proxy.connect("admin") as proxy:
        yield dataserver, proxy


def expect_up_to_date(page, tables):
    names = reference.table_names(page)
    assert set(names) == set(tables), f"{page.name} has the tables {names}, and should have {list(tables)}"
    now, wanted = page.read_text(), reference.with_tables(page, tables)
    missing = [line for line in wanted.splitlines() if line not in now.splitlines()]
    assert now == wanted, "\n".join([f"{page.name} is out of date; run: {REWRITE}", "It lacks these lines:", *missing])


@case()
def commands_page():
    with connections() as (_, proxy):
        expect_up_to_date(reference.COMMANDS, reference.command_tables(proxy))


@case()
def configuration_page():
    with connections() as (dataserver, proxy):
        expect_up_to_date(reference.CONFIGURATION, configuration_tables(dataserver, proxy))


def configuration_tables(dataserver, proxy):
    return {**reference.flag_tables(), "parameters": reference.parameter_table(dataserver, proxy)}


@case()
def compatibility_page_names_commands_that_exist():
    with connections() as (_, proxy):
        for command in reference.differing_commands():
            reply = proxy.command("HELP", *command.split())
            assert not isinstance(reply, ReplyError), f"{reference.COMPATIBILITY.name} names {command}: {reply}"


@case()
def missing_commands_are_refused_and_listed():
    """Each command of Redis 7.0 is known, or the page says that it is missing."""
    missing = missing_commands()
    with connections() as (_, proxy):
        for command in missing:
            reply = str(proxy.command(*command.split()))
            assert re.match(r"ERR unknown (sub)?command '[^']+': ", reply), f"{command} is listed as missing: {reply}"
        known = {name.decode().upper() for name in proxy.command("COMMAND", "LIST")}
        for command in commands_of_redis():
            container = command.split("|")[0]
            described = command in known or {command.replace("|", " "), container} & missing
            # Redis's own tools use these, and no client.
            assert described or container in ("REPLCONF", "PSYNC"), f"{command} is on no page"


@case(timeout=600, variants={name: name for name in NEWER})
def commands_and_options_of_newer_servers_are_there_or_listed(release):
    with RealRedis(release) as server, server.connect() as theirs, connections() as (_, proxy):
        wanted, ours = (options_by_command(connection.command("COMMAND", "DOCS")) for connection in (theirs, proxy))
        listed, unlisted = missing_commands(), []
        rows = reference.section_names(reference.COMPATIBILITY)["Options that are missing"].splitlines()
        for command, options in wanted.items():
            container = command.split()[0]
            if command in ours:
                named = {word for row in rows if f"`{command}`" in row.split(" | ")[0] for word in re.findall(r"`([^`]+)`", row)}
                unlisted += [f"{command} {option}" for option in sorted(options - ours[command] - named)]
                unlisted += [f"{command} has {option}" for option in sorted(named & ours[command])]
            elif {command, container} & listed:
                reply = str(proxy.command(*command.split()))
                assert re.match(r"ERR unknown (sub)?command '[^']+': ", reply), f"{command} is listed as missing: {reply}"
            elif container not in ("REPLCONF", "PSYNC"):
                unlisted.append(command)
        assert len(wanted) > 350 and not unlisted, unlisted


def options_by_command(docs):
    """Of a reply to COMMAND DOCS, subcommands included."""

    def tokens(arguments):
        return {word for one in map(fields, arguments) for word in (one.get(b"token", b"").decode().upper(), *tokens(one.get(b"arguments", []))) if word}

    found = {}
    for name, entry in fields(docs).items():
        found[name.decode().upper().replace("|", " ")] = tokens(fields(entry).get(b"arguments", []))
        found.update(options_by_command(fields(entry).get(b"subcommands", [])))
    return found


def missing_commands():
    text = reference.section_names(reference.COMPATIBILITY)["Commands that are missing"]
    return {command for cell in reference.first_cells(text) for command in reference.commands_in(cell)}


def commands_of_redis():
    with redis_server() as (redis, _):
        if not (version := redis.info("server")["redis_version"]).startswith("7.0."):
            raise Skip(f"needs Redis 7.0.x, here is {version}")
        docs = redis.execute_command("COMMAND DOCS")
    docs = dict(zip(docs[::2], docs[1::2], strict=True))
    names = [*docs]
    for entry in docs.values():
        subcommands = dict(zip(entry[::2], entry[1::2], strict=True)).get(b"subcommands", [])
        names += subcommands[::2]
    return sorted(name.decode().upper() for name in names)


@case()
def client_page_has_every_option():
    page = (reference.PAGES / "client.md").read_text()
    missing = [name for name in reference.flags_of(workspace.CLIENT) if f"--{name}" not in page]
    assert not missing, f"docs/client.md lacks {missing}"


@case()
def metrics_page_has_every_metric():
    page = (reference.PAGES / "metrics.md").read_text()
    kinds = ("COMMON", "WAITS", "DATASERVER", "REPLICA", "LEADER", "DISK", "BACKUP", "ARCHIVE", "PROXY")
    names = [name for kind in kinds for name in getattr(metric_names, kind)]
    missing = [name for name in names if not re.search(rf"`{name}\b", page)]
    assert not missing, f"docs/metrics.md lacks {missing}"


@case()
def errors_page_quotes_the_programs():
    """Whatever stands between two `…` of a quoted message is in the source."""
    source = "".join(path.read_text() for folder in PROGRAMS for path in (workspace.ROOT / folder).rglob("*.[ch]*"))
    source = re.sub(r'"\s*\n\s*"', "", source).replace('\\"', '"')
    messages = "\n".join(reference.first_cells((reference.PAGES / "errors.md").read_text()))
    unknown = [
        quote
        for quote in re.findall(r"`([^`]+)`", messages)
        if not all(part.strip() in source for part in quote.split("…"))
    ]
    assert not unknown, f"docs/errors.md quotes what no program says: {unknown}"


@case()
def the_index_lists_each_page_once():
    index = reference.PAGES / "README.md"
    _, *groups = reference.section_names(index).values()
    listed = [name for group in groups for name in LINK.findall(group)]
    pages = [page.name for page in reference.PAGES.glob("*.md") if page != index]
    assert sorted(listed) == sorted(pages), f"docs/README.md lacks, repeats or invents {set(listed) ^ set(pages) or listed}"


@case()
def links_lead_somewhere():
    folders = [reference.PAGES, *(workspace.ROOT / folder for folder in PROGRAMS)]
    pages = [*workspace.ROOT.glob("*.md"), *(page for folder in folders for page in folder.rglob("*.md"))]
    broken = []
    for page in pages:
        for link in LINK.findall(page.read_text()):
            path, _, fragment = link.partition("#")
            target = (page.parent / path).resolve() if path else page
            if "://" in link:
                continue
            headings = map(reference.anchor, reference.section_names(target)) if fragment and target.exists() else ()
            if not target.exists() or (fragment and fragment not in headings):
                broken.append(f"{page.name}: {link}")
    assert not broken, "\n".join(broken)


def rewrite():
    with connections() as (dataserver, proxy):
        tables = {
            reference.COMMANDS: reference.command_tables(proxy),
            reference.CONFIGURATION: configuration_tables(dataserver, proxy),
        }
    for page, its_tables in tables.items():
        page.write_text(reference.with_tables(page, its_tables))


if __name__ == "__main__":
    if sys.argv[1:] != ["--rewrite"]:
        sys.exit(__doc__)
    try:
        rewrite()
    finally:
        workspace.remove()

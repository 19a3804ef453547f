"""The tables of docs/commands.md and docs/configuration.md, made from what the programs say about themselves.

A page holds each table between `<!-- table NAME -->` and `<!-- /table -->`; all around it is written by hand."""

import re

from harness import workspace
from harness.processes import run
from harness.resp import ReplyError

PAGES = workspace.ROOT / "docs"
COMMANDS = PAGES / "commands.md"
CONFIGURATION = PAGES / "configuration.md"
COMPATIBILITY = PAGES / "redis-compatibility.md"

_BLOCK = re.compile(r"(<!-- table ([\w -]+) -->\n).*?(<!-- /table -->)", re.DOTALL)
# CLI11 2.1 writes a default as --name=value, later versions as --name [value].
_FLAG = re.compile(r"^  (?:-\w,)?--([\w-]+)(?:(?:=| \[)(\S+?)\]?(?=\s))?(?: FILE)?\s+(.+)$", re.MULTILINE)
_SHARDS = {"request_policy:multi_shard": "keys of several shards", "request_policy:all_shards": "all shards"}
# The version whose commands the page does not mark as new.
_REDIS = (7, 4)
# What ringhold-transfer sends. The READMEs of dataserver/archive and dataserver/load describe these.
_INTERNAL = ("ARCHIVE", "LOAD")


def table_names(page):
    return [name for _, name, _ in _BLOCK.findall(page.read_text())]


def with_tables(page, tables):
    """The text of the page with its tables as they should be."""
    return _BLOCK.sub(lambda block: block[1] + tables[block[2]] + block[3], page.read_text())


def markdown(header, rows):
    lines = [header, ["---"] * len(header), *rows]
    return "".join("| " + " | ".join(cell.replace("|", "\\|") for cell in line) + " |\n" for line in lines)


def section_names(page):
    """Each heading of the page with its text, up to the next heading."""
    parts = re.split(r"^#+ (.+)$", page.read_text(), flags=re.MULTILINE)
    return dict(zip(parts[1::2], parts[2::2], strict=True))


def anchor(heading):
    """What GitHub makes of a heading."""
    return re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-")


def first_cells(text):
    return [line.split(" | ")[0] for line in text.splitlines() if line.startswith("| `")]


def commands_in(cell):
    return re.findall(r"`([A-Z][A-Z_]*(?:\.[A-Z]+)?(?: [A-Z][A-Z-]*)?)", cell)


def differing_commands():
    """Command → the heading of docs/redis-compatibility.md under which a row begins with its name."""
    found = {}
    for heading, text in section_names(COMPATIBILITY).items():
        if heading != "Commands that are missing":
            found.update({command: heading for cell in first_cells(text) for command in commands_in(cell)})
    return found


def groups_of(connection):
    """Group → its commands, as HELP lists them."""
    lines = connection.command("HELP")[1:]
    return {group: commands.split() for group, commands in (line.split(": ") for line in lines)}


def command_tables(connection):
    """Group → the table of its commands."""
    differing = differing_commands()
    header = ["command", "what it does", "notes"]
    return {
        group: markdown(header, [row for command in commands if command not in _INTERNAL for row in command_rows(connection, command, differing)])
        for group, commands in groups_of(connection).items()
    }


def command_rows(connection, command, differing):
    help_lines = connection.command("HELP", *command.split())
    if isinstance(help_lines, ReplyError):
        raise AssertionError(f"HELP {command}: {help_lines}")
    usages = [line for line in help_lines if not line.startswith(" ")]
    if container := next((line for line in usages if line.endswith("Subcommands are:")), None):
        subcommands = [line.split()[0] for line in usages[usages.index(container) + 1 :]]
        own = [command_row(connection, command, help_lines, differing)] if usages[0] != container else []
        return own + [
            row
            for subcommand in subcommands
            if subcommand != "HELP"
            for row in command_rows(connection, f"{command} {subcommand}", differing)
        ]
    rows = [command_row(connection, command, help_lines, differing)]
    # The short forms of the same name follow.
    for usage in usages[1:]:
        rows.append([f"`{usage}`", help_lines[help_lines.index(usage) + 1].strip(), "not in Redis 7.4"])
    return rows


def command_row(connection, command, help_lines, differing):
    usage, summary = help_lines[0], help_lines[1].strip()
    since = next(line for line in help_lines if line.startswith("    Since ")).split()[1].rstrip(";")
    tips = connection.command("COMMAND", "INFO", command.replace(" ", "|"))[0][7]
    notes = [_SHARDS[tip.decode()] for tip in tips if tip.decode() in _SHARDS]
    if "    Needs the role admin" in help_lines:
        notes.append("role `admin`")
    if since == "ringhold" or tuple(map(int, since.split(".")[:2])) > _REDIS:
        notes.append("not in Redis 7.4")
    if command in differing:
        notes.append(f"[differs](redis-compatibility.md#{anchor(differing[command])})")
    return [f"`{usage}`", summary, ", ".join(notes)]


def flags_of(program):
    """Flag → (default, help text)."""
    unwrapped = re.sub(r"\n {4,}", " ", run([program, "--help"]).stdout)
    return {name: (default, text) for name, default, text in _FLAG.findall(unwrapped)}


def flag_tables():
    proxy, dataserver = flags_of(workspace.PROXY), flags_of(workspace.DATASERVER)
    # A data server's help ends with the flags of the proxy that it can run.
    of_its_proxy = list(dataserver)[list(dataserver).index("one-redis") :]
    dataserver = {name: row for name, row in dataserver.items() if name not in of_its_proxy}
    both = {name: row for name, row in proxy.items() if dataserver.get(name) == row}
    return {
        "flags of both": flag_table(both),
        "flags of the proxy": flag_table({name: row for name, row in proxy.items() if name not in both}),
        "flags of the data server": flag_table({name: row for name, row in dataserver.items() if name not in both}),
    }


def flag_table(flags):
    # A default that depends on something is told by the text.
    rows = [
        [f"`--{name}`", f"`{default}`" if default and "default:" not in text else "", text]
        for name, (default, text) in flags.items()
    ]
    return markdown(["flag", "default", "meaning"], rows)


ONLY_AT_DATA_SERVERS = "memory-shared-by"


def parameter_table(dataserver, proxy):
    """What CONFIG GET shows, and whether CONFIG SET changes it."""
    at_dataserver, at_proxy = (
        [[f"`{name}`", *value_cells(connection, name, value)] for name, value in sorted(parameters_of(connection).items()) if name != ONLY_AT_DATA_SERVERS]
        for connection in (dataserver, proxy)
    )
    assert at_dataserver == at_proxy, "a cache and a proxy differ in CONFIG, so the table needs columns for each"
    return markdown(["parameter", "default", "can be set"], at_proxy)


def parameters_of(connection):
    words = [word.decode() for word in connection.command("CONFIG", "GET", "*")]
    return dict(zip(words[::2], words[1::2], strict=True))


def value_cells(connection, name, value):
    refusal = connection.command("CONFIG", "SET", name, "?,")  # which none takes
    fixed = isinstance(refusal, ReplyError) and "immutable" in str(refusal)
    shown = "derived from the machine" if name == "maxmemory" else f"`{value or '(empty)'}`"
    return shown, "no" if fixed else "yes"

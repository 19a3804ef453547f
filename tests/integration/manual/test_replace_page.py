"""Follows docs/replace-a-server.md, as test_start_page.py follows its page."""

import re

from harness import workspace
from harness.case import case
from harness.reader import Reader
from harness.wait import eventually

PAGE = workspace.ROOT / "docs" / "replace-a-server.md"
VARYING = (
    (r"\b[0-9a-f]{32}\b", "ID"),
    (r"\b(leader|follower)(?= +up)", "REPLICA"),
    (r"%  █.*", "% FIGURES"),
    (r"^(shard +address.* share).*", r"\1 FIGURES"),
    (r"\s+", " "),
)


def steady(lines):
    for pattern, replacement in VARYING:
        lines = [re.sub(pattern, replacement, line).strip() for line in lines]
    return [line for line in lines if line]


def check(reader, command, shown):
    printed = reader.type(command)
    pattern = "".join(r"(?:.*\n)*?" if line == "..." else re.escape(line) + r"\n" for line in steady(shown))
    assert re.fullmatch(pattern, "".join(line + "\n" for line in steady(printed))), "\n".join([f"$ {command}", *printed, "but the page shows:", *shown])
    return True


@case(timeout=120)
def a_dead_server_is_replaced_as_the_page_says():
    page = PAGE.read_text()
    steps = [step.splitlines() for block in re.findall(r"```console\n(.*?)```", page, re.DOTALL) for step in re.split(r"(?m)^\$ ", block)[1:]]
    assert len(steps) == page.count("\n$ ") > 10
    with Reader() as reader:
        for command, *shown in steps:
            if command.startswith(("ringhold status", "ringhold GET")):  # an election may be under way
                eventually(lambda: check(reader, command, shown), f"{command} prints what the page shows", 20, 0.3)
            else:
                check(reader, command, shown)

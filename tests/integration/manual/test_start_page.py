"""Follows docs/start.md: types its commands into a terminal, and compares what they print with what the page shows.

A line `...` on the page stands for any lines. Ids, times, rates, and which replica was elected may differ."""

import re

from harness import workspace
from harness.case import case
from harness.reader import Reader

PAGE = workspace.ROOT / "docs" / "start.md"
VARYING = (
    (r"\b[0-9a-f]{32}\b", "ID"),
    (r"\d{4}-\d\d-\d\dT[\d:.]+Z", "TIME"),
    (r"(leader|follower) +up +[\d.]+( [KM]?B)?", "REPLICA up"),
    (r"[\d.]+ K?B +\S+ +[\d,]+$", "MEMORY HITS RATE"),
    (r"\ba[123]( on| is running on) 127.0.0.1:944[456]", r"REPLICA\1 ADDRESS"),
    (r"\s+", " "),
)


def steady(lines):
    for pattern, replacement in VARYING:
        lines = [re.sub(pattern, replacement, line).strip() for line in lines]
    return [line for line in lines if line]


def matches(shown, printed):
    pattern = "".join(r"(?:.*\n)*?" if line == "..." else re.escape(line) + r"\n" for line in steady(shown))
    return re.fullmatch(pattern, "".join(line + "\n" for line in steady(printed)))


@case(timeout=90)
def the_walk_goes_as_the_page_says():
    page = PAGE.read_text()
    steps = [step.splitlines() for block in re.findall(r"```console\n(.*?)```", page, re.DOTALL) for step in re.split(r"(?m)^\$ ", block)[1:]]
    assert len(steps) == page.count("\n$ ") > 10
    with Reader() as reader:
        reader.save(*re.search(r"Save this as `(.*?)`:\s+```python\n(.*?)```", page, re.DOTALL).groups())
        for command, *shown in steps:
            printed = reader.type(command)
            if " & " in command:  # two programs print, in either order
                shown, printed = sorted(shown), sorted(printed)
            assert matches(shown, printed), "\n".join([f"$ {command}", *printed, "but the page shows:", *shown])

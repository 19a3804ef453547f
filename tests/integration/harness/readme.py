"""The examples of README.md, for the cases that run them."""

import re
import shlex

from harness import workspace


def text():
    return (workspace.ROOT / "README.md").read_text()


def way(number):
    """The text of one of the five ways of use."""
    return re.search(rf"^\*\*{number}\. .*?(?=^\*\*\d\. |^## )", text(), re.DOTALL | re.MULTILINE)[0]


def block(part, language):
    """The lines of the first block of code in that language."""
    return re.search(rf"```{language}\n(.*?)```", part, re.DOTALL)[1].splitlines()


def compose_commands():
    """The arguments of each line of the fifth way."""
    commands = [shlex.split(line, comments=True) for line in block(way(5), "sh")]
    assert all(command[0] == "docker-compose" for command in commands), commands
    return [command[1:] for command in commands]

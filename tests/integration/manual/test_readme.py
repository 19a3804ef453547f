"""Runs the README's ways of use as they are printed; only the ports differ. test_containers.py runs the fifth."""

import json
import re
import shlex

import yaml
from harness import readme, workspace
from harness.case import case
from harness.reader import PROXY_PORT, Reader
from harness.terminal import Terminal
from harness.wait import eventually


@case()
def prompt_direct_connection_and_resize():
    """On one cluster and in the page's order, since each way uses what the one before has left."""
    with Reader() as reader:
        reader.type(readme.block(readme.text(), "sh")[0])
        run_an_application(reader)
        use_the_prompt(reader)
        open_the_dashboard(reader)
        check_the_diagram(reader)
        connect_directly(reader)
        resize(reader)


@case()
def the_compose_lines_fit_the_file():
    """What can be checked without a container engine."""
    up, status, down = readme.compose_commands()
    assert (up[0], status[0], down[0]) == ("up", "exec", "down")
    services = yaml.safe_load((workspace.ROOT / "docker-compose.yml").read_text())["services"]
    assert status[1] in [name for name, service in services.items() if service["command"][0] == "ringhold-proxy"], status


def run_an_application(reader):
    reader.save("direct.py", "\n".join(readme.block(readme.way(1), "python")))
    assert reader.type("python3 direct.py") == ["1", ""]
    [tunnel] = readme.block(readme.way(1), "sh")
    reader.save("app.py", "import os, redis; print(redis.from_url(os.environ['REDIS_URL']).incr('visits'))")
    assert reader.type(tunnel) == ["2", ""]


def use_the_prompt(reader):
    command, *shown = map(reader.with_own_ports, readme.block(readme.way(2), "console"))
    prompt = reader.with_own_ports(f"127.0.0.1:{PROXY_PORT}> ")
    with Terminal(["env", "-C", reader.folder, *shlex.split(command.removeprefix("$ "))], env=reader.env) as terminal:
        for number, line in enumerate(shown):
            if line.startswith(prompt):
                terminal.ends_with(*shown[:number], prompt)
                terminal.type(line.removeprefix(prompt) + "\r")
        assert terminal.wait() == 0
        assert terminal.screen.text() == shown, terminal.screen.text()


def open_the_dashboard(reader):
    [dashboard] = readme.block(readme.way(2), "sh")
    with Terminal(["env", "-C", reader.folder, *shlex.split(dashboard, comments=True)], env=reader.env) as terminal:
        terminal.shows("http://")
        terminal.type("\x03")
        assert terminal.wait() == 0


def check_the_diagram(reader):
    key, slot, shard = re.search(r'key "(.+?)" .* slot (\d+) .* shard (\w+)', readme.text()).groups()
    assert ask(reader, f"CLUSTER KEYSLOT {key}") == int(slot)
    [address] = next(entry["replicas"] for entry in ask(reader, "cluster show")["servers"] if entry["name"] == shard)
    assert ask(reader, f"--addr {address} KEYS {key}") == [key], f"{key} is not on shard {shard}"


def connect_directly(reader):
    command, *shown = readme.block(readme.way(3), "console")
    printed = reader.type(command.removeprefix("$ "))
    assert printed == [*shown, ""], printed


def resize(reader):
    way = readme.way(4)
    start, file, status, stop = re.findall(r"`((?:cluster|build)/[^`]+)`", way)
    edited = "\n".join(readme.block(way, "json"))
    *old, new = json.loads(reader.with_own_ports(edited))["servers"]
    assert json.loads((reader.folder / file).read_text())["servers"] == old, "the edit adds the last entry, and nothing else"
    reader.type(start)
    reader.save(file, edited)
    share = re.search(r"shows ([\d,]+) slots for each shard", way)[1]

    def slots_by_shard():
        return dict(re.findall(r"^(\w+) .* up +([\d,]+) +[\d.]+%", "\n".join(reader.type(status)), re.MULTILINE))

    wanted = {entry["name"]: share for entry in (*old, new)}
    eventually(lambda: slots_by_shard() == wanted, f"the status shows {wanted}", 30, 0.2)
    connect_directly(reader)  # the key is still there
    reader.type(stop)


def ask(reader, words):
    return json.loads("".join(reader.type(f"build/bin/ringhold --json {words}")))

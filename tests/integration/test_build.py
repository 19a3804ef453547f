"""The build's structure, as CMake generates it for a copy of the sources. Nothing is compiled."""

import json
import os
import re
import shutil
import time
from pathlib import Path

from harness import workspace
from harness.case import case
from harness.processes import run

FOLDERS = ("client", "cluster", "cmake", "common", "dataserver", "docs", "packaging", "proxy", "scripts", "transfer")
FILES = ("CMakeLists.txt", "CMakePresets.json")
PROGRAMS = ("ringhold", "ringhold-dataserver", "ringhold-proxy")


def must(*command, cwd):
    result = run(command, 60, cwd=cwd)
    assert result.returncode == 0, result.stdout[-3000:] + result.stderr[-3000:]
    return result.stdout


def configured_copy(preset, *options):
    """Configured as cluster/up and tests/run do it."""
    root = workspace.new_folder("sources").resolve()
    for name in FOLDERS:
        shutil.copytree(workspace.ROOT / name, root / name)
    for name in FILES:
        shutil.copy(workspace.ROOT / name, root)
    must("bash", "-c", 'root=$PWD; source scripts/build.sh; configure "$@"', "bash", preset, "-DRINGHOLD_TESTS=OFF", *options, cwd=root)
    return root


def compiled_together(root):
    """For each run of the compiler that the three programs need, the set of its sources. Ninja first asks CMake if it has to."""
    must("ninja", "build.ninja", cwd=root / "build")
    runs = set()
    for path in re.findall(r" -c (\S+\.c(?:pp|xx))$", must("ninja", "-t", "commands", *PROGRAMS, cwd=root / "build"), re.MULTILINE):
        included = re.findall(r'^#include "(.+)"$', Path(path).read_text(), re.MULTILINE) if "/Unity/" in path else [path]
        runs.add(frozenset(os.path.relpath(source, root) for source in included))
    return runs


def edit(path):
    time.sleep(0.02)  # times of files are as coarse as the kernel's tick
    path.touch()


@case(slow=True)
def an_edited_source_leaves_its_batch():
    root = configured_copy("release")
    whole = compiled_together(root)
    [batch] = [sources for sources in whole if "dataserver/server.cpp" in sources]

    edit(root / "dataserver/server.cpp")
    first = compiled_together(root)
    assert frozenset({"dataserver/server.cpp"}) in first
    assert whole - first == {batch}, "another batch has changed"
    assert sorted(source for sources in first - whole for source in sources) == sorted(batch)
    assert max(map(len, first - whole)) <= 8

    edit(root / "dataserver/server.cpp")
    assert compiled_together(root) == first

    edit(root / "dataserver/session/server_info.cpp")
    [small] = first - compiled_together(root)
    assert "dataserver/session/server_info.cpp" in small


def library_of(command):
    return re.search(r"([^/ ]+?)(_hot|_broken)?\.dir/", command).group(1)


def links(graph):
    """For each target, all that it links, directly or not."""
    direct = {}
    for user, used in re.findall(r"// (\S+) -> (\S+)$", graph, re.MULTILINE):
        direct.setdefault(user, set()).add(used)
    reached = {}

    def reach(target):
        if target not in reached:
            reached[target] = {target}.union(*(reach(used) for used in direct.get(target, ())))
        return reached[target]

    return {target: reach(target) for target in direct}


@case(slow=True)
def a_layer_includes_only_what_it_links():
    """A whole build merges layers, so its linker does not see a use of a higher one."""
    root = configured_copy("dev", "--graphviz=build/graph.dot")
    linked = links((root / "build/graph.dot").read_text())
    commands = json.loads((root / "build/dev/compile_commands.json").read_text())
    layers = {Path(entry["file"]): library_of(entry["command"]) for entry in commands if "/ringhold_client.dir/" not in entry["command"]}
    assert len(layers) > 300, "preset dev compiles each source by itself"
    wrong = []
    for source, layer in layers.items():
        if not source.exists() or source.is_relative_to(root / "build"):
            continue
        for header in re.findall(r'^#include "(.+)\.h"$', source.read_text(), re.MULTILINE):
            used = layers.get(root / f"{header}.cpp")
            if used and used not in linked[layer]:
                wrong.append(f"{source.relative_to(root)} ({layer}) includes {header}.h ({used})")
    assert not wrong, "\n".join(wrong)

"""No result of a log entry depends on the machine: the code that applies entries uses only arithmetic that has one right answer."""

import json
import re
from pathlib import Path

from harness import workspace
from harness.case import case
from harness.processes import run

# IEEE 754 or C defines each bit of their results.
EXACT = re.compile(r"(sqrt|fabs|copysign|floor|ceil|trunc|l{0,2}round|l{0,2}rint|nearbyint|ldexp|scalbn|frexp|ilogb|modf|fmod|nextafter)[fl]?")
# It serves only the levels before kLevelOfPortableMath.
OF_OLD_ENTRIES = "geo_libm.cpp.o"


def compilations():
    """The options of each object that a data server is made of. Lua is a library, and runs only at the leader."""
    for entry in json.loads((workspace.BIN.parent / "compile_commands.json").read_text()):
        words = entry["command"].split()
        made = words[words.index("-o") + 1]
        if made.startswith(("common/", "cluster/", "dataserver/")) and "_broken" not in made and (path := Path(entry["directory"], made)).exists():
            yield path, words


def output_of(*command):
    result = run(command, 30)
    assert result.returncode == 0, result.stderr
    return result.stdout


@case()
def only_old_entries_use_approximations_of_libm():
    libm = re.search(r"libm\.so\S* => (\S+)", output_of("ldd", workspace.BIN / "ringhold-dataserver"))[1]
    inexact = {name for name in re.findall(r" [TWi] (\w+)", output_of("nm", "-D", libm)) if not EXACT.fullmatch(name)}
    calls = re.findall(r"^(.+): +U (\w+)$", output_of("nm", "-uA", *dict(compilations())), re.MULTILINE)
    found = [(path, name) for path, name in calls if name in inexact]
    assert {Path(path).name for path, _ in found} == {OF_OLD_ENTRIES}, found


@case()
def only_old_entries_may_fuse_multiplications():
    def may_fuse(words):
        return [word for word in words if word.startswith("-ffp-contract=")][-1:] != ["-ffp-contract=off"] or {"-ffast-math", "-Ofast"} & set(words)

    found = [path for path, words in compilations() if may_fuse(words)]
    assert [path.name for path in found] == [OF_OLD_ENTRIES], found

"""clang-tidy over the sources that the build compiles (the fuzz targets are not among them).

Sources of one target are read together: most of a single source's time goes into headers. At full length all are read, otherwise
those that changed last. A batch without findings is remembered in the build tree, by what the compiler sees of it. The static
analyzer takes three times as long as all other checks together, and is a suite of its own.
"""

import hashlib
import json
import re
import shlex
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

from process import CORES, run

# Of the sources that the last hundred commits changed, the latest: two minutes.
COMMITS = 100
SOURCES_MAX = 40
SOURCES_AT_ONCE = 12
# The two uses of clang-tidy, as the names of their cases begin.
LINT = "style.clang_tidy"
ANALYZER = "analyzer"


def checks_of(plan, suite):
    """What to add to the checks of .clang-tidy."""
    if suite == LINT:
        return "-bugprone-suspicious-include,-clang-analyzer-*"
    return ",".join(["-*", *re.findall(r"-?clang-analyzer-[\w.*-]+", (plan.root / ".clang-tidy").read_text())])


def folder_of(plan, suite):
    return plan.build / "tidy" / f"{suite}.{'all' if plan.full else 'changed'}"


def cases(plan, suite, sources):
    """The entry of the compilation database for each batch, by the name of its case."""
    commands = compile_commands(plan.build)
    paths = {str(source) for source in sources} & commands.keys()
    if plan.full:
        paths = sorted(paths)
    else:
        paths = [path for path in (str(plan.root / name) for name in last_changed(plan.root)) if path in paths][:SOURCES_MAX]
    folder = folder_of(plan, suite)
    (folder / "clean").mkdir(parents=True, exist_ok=True)
    return {f"{folder.name}.{name}": entry for name, entry in write_batches(folder, paths, commands).items()}


def header_filter(root, files):
    """Every folder of the tree. A batch includes its sources, so clang-tidy takes them for headers, too."""
    names = sorted({path.relative_to(root).parts[0] for path in files})
    return f"--header-filter=^{re.escape(str(root))}/({'|'.join(map(re.escape, names))})"


def check(plan, report, program, suite, sources):
    """One case per batch, as many at a time as there are processors."""
    wanted = {case: entry for case, entry in cases(plan, suite, sources).items() if report.wants(case)}
    folder = folder_of(plan, suite)
    clean = folder / "clean"
    options = ["--quiet", f"-p={folder}", f"--checks={checks_of(plan, suite)}", header_filter(plan.root, sources)]
    settings = (plan.root / ".clang-tidy").read_bytes() + run([program, "--version"], timeout=10).output.encode() + " ".join(options).encode()

    def tidy(entry):
        started = time.monotonic()
        remembered = clean / digest(settings, entry)
        if remembered.exists():
            return None, time.monotonic() - started
        outcome = run([program, *options, entry["file"]], timeout=1800, cwd=plan.root)
        if outcome.ok:
            remembered.touch()
        return outcome, outcome.seconds

    with ThreadPoolExecutor(CORES) as pool:
        for case, (outcome, seconds) in zip(wanted, pool.map(tidy, wanted.values())):
            if outcome is None or outcome.ok:
                report.passed(case, seconds)
            else:
                report.failed(case, seconds, outcome.output)


def write_batches(folder, paths, commands):
    """Sources that include others, and a compilation database for them. Returns its entries by the batches' names, with the
    targets in the order in which `paths` first has them."""
    by_target = {}  # target -> [(source, command)]
    for path in paths:
        target, entry = commands[path]
        by_target.setdefault(target, []).append((path, entry))
    built_order = list(commands)
    batches = {}
    for target, found in by_target.items():
        found.sort(key=lambda source: built_order.index(source[0]))
        for first in range(0, len(found), SOURCES_AT_ONCE):
            together = found[first : first + SOURCES_AT_ONCE]
            name = f"{target}-{first // SOURCES_AT_ONCE + 1}"
            # The analyzer leaves out what a file includes, unless the file has this word in its name (AnalysisManager::isInCodeFile).
            batch = folder / f"UnifiedSource-{name}.cpp"
            batch.write_text("".join(f'#include "{path}"\n' for path, _ in together))
            path, entry = together[0]
            batches[name] = {**entry, "file": str(batch), "command": entry["command"].replace(path, str(batch))}
    (folder / "compile_commands.json").write_text(json.dumps(list(batches.values())))
    return batches


def last_changed(root):
    """Names of files, the latest first: what is not committed yet, then the last commits. Nothing where there is no history."""
    git = ["git", "-c", f"safe.directory={root}"]
    names = []
    for command in (["diff", "--name-only", "HEAD"], ["log", "--format=", "--name-only", f"-{COMMITS}"]):
        names += subprocess.run([*git, *command], cwd=root, capture_output=True, text=True, check=False).stdout.splitlines()
    return list(dict.fromkeys(name for name in names if name))


def compile_commands(build):
    """Of each source, by its path: a target that it belongs to, and the first command that compiles it, without the precompiled
    headers and the choice of passes, which are another compiler's. Several sources may be compiled as one."""
    commands = {}
    for entry in json.loads((build / "compile_commands.json").read_text()):
        command = re.sub(r" -Winvalid-pch| -fno-\S+| -Wno-maybe-uninitialized| -include \S+", "", entry["command"])
        target = re.search(r"([^/ ]+)\.dir/", command).group(1)
        for path in compiled_sources(entry["file"]):
            commands.setdefault(path, (target, {**entry, "file": path, "command": command.replace(entry["file"], path)}))
    return commands


def compiled_sources(path):
    """The source itself, or those that it only includes, as CMake's unity sources do."""
    if "/Unity/unity_" not in path:
        return [path]
    with open(path, encoding="utf-8") as unity:
        return re.findall(r'^#include "(.+)"$', unity.read(), re.MULTILINE)


def digest(settings, command):
    """Of all that clang-tidy's opinion depends on: comments too, since NOLINT is one."""
    words = shlex.split(command["command"])
    output = words.index("-o")
    preprocess = words[:output] + words[output + 2 :] + ["-E", "-C"]
    seen = run(preprocess, timeout=60, cwd=command["directory"])
    return hashlib.sha256(settings + command["command"].encode() + seen.output.encode()).hexdigest()

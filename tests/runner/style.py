"""The form of the sources: formatting, and what must never be committed."""

import os
import re
import subprocess
import tempfile
import time

import tidy
from process import run

# clang-format's and clang-tidy's opinions change with their version; these are the project's.
CLANG_VERSIONS = {"clang-format": 14, "clang-tidy": 22}
# E203 and W503 contradict the form that the scripts have; E731: a lambda may have a name.
FLAKE8_OPTIONS = ("--max-line-length=160", "--extend-ignore=E203,W503,E731")
PYTHON_SCRIPT = re.compile(rb"#!.*\bpython")
SHELL_SCRIPT = re.compile(rb"#!.*\b(ba)?sh\b")
PRIVATE_KEY = re.compile(rb"-----BEGIN [A-Z ]*PRIVATE KEY-----")
# A path of the machine it was written on.
ABSOLUTE_PATH = re.compile(rb"(?<![\w.$}/])/(?:work|home|root|Users)/[\w.-]+")
# When pytest 8 rewrites an assertion, it evaluates an assignment expression more than once, so a command would be sent twice.
ASSIGNMENT_IN_ASSERTION = re.compile(rb"^\s*assert .* := ")


def run_suite(plan, report):
    files = tracked_files(plan.root)
    if plan.includes(is_slow=False):
        for name, find_offenders in searches(plan, files).items():
            check(report, name, find_offenders)
    # What needs a tool is slow, so that `tests/run` need not install it.
    if plan.includes(is_slow=True):
        for name, check_with_tool in TOOLS.items():
            if report.wants(name):
                check_with_tool(plan, report, name, files)
        run_tidy(plan, report, tidy.LINT)


def parts(plan):
    files = tracked_files(plan.root)
    return [*searches(plan, files), *TOOLS, *tidy.cases(plan, tidy.LINT, files)]


def run_analyzer(plan, report):
    run_tidy(plan, report, tidy.ANALYZER)


def analyzer_parts(plan):
    return list(tidy.cases(plan, tidy.ANALYZER, tracked_files(plan.root)))


def run_tidy(plan, report, suite):
    program = report.wants_any_of(suite + ".") and clang_tool(report, suite + ".program", "clang-tidy")
    if program:
        tidy.check(plan, report, program, suite, tracked_files(plan.root))


def searches(plan, files):
    """For each case that needs no tool, a function that lists what offends."""
    return {
        "style.pragma_once": lambda: without_pragma_once(plan, files),
        "style.no_bugs_in_headers": lambda: headers_with_bugs(plan, files),
        "style.every_bug_is_described": lambda: unmatched_bugs(plan, files),
        "style.fmt_join_has_its_header": lambda: joins_without_header(plan, files),
        "style.no_private_key": lambda: matching(plan, files, PRIVATE_KEY),
        "style.no_absolute_path": lambda: matching(plan, files, ABSOLUTE_PATH),
        "style.no_assignment_in_assertion": lambda: matching(plan, [path for path in files if path.suffix == ".py"], ASSIGNMENT_IN_ASSERTION),
        "style.text_files_end_in_newline": lambda: without_newline(plan, files),
        "style.links": lambda: broken_links(plan, [path for path in files if path.suffix == ".md"]),
    }


def tracked_files(root):
    """Files of the checkout, without what .gitignore names."""
    git = ["git", "-c", f"safe.directory={root}"]
    with tempfile.TemporaryDirectory() as scratch:
        if not (root / ".git").exists():  # an unpacked archive: git needs a repository to apply .gitignore
            git += [f"--git-dir={scratch}", f"--work-tree={root}"]
            subprocess.run([*git, "init"], capture_output=True, check=True)
        listed = subprocess.run([*git, "ls-files", "-z", "--cached", "--others", "--exclude-standard"], cwd=root, capture_output=True, check=True)
    paths = [root / name for name in sorted(set(listed.stdout.decode().split("\0"))) if name]
    return [path for path in paths if path.is_file() and not path.is_symlink()]


def check(report, name, find_offenders):
    if not report.wants(name):
        return
    started = time.monotonic()
    offenders = find_offenders()
    seconds = time.monotonic() - started
    if offenders:
        report.failed(name, seconds, "\n".join(offenders))
    else:
        report.passed(name, seconds)


def matching(plan, files, pattern):
    this_file = "tests/runner/style.py"
    offenders = []
    for path in files:
        name = str(path.relative_to(plan.root))
        for number, line in enumerate(path.read_bytes().splitlines(), 1):
            if name != this_file and pattern.search(line):
                offenders.append(f"{name}:{number}: {line.strip()[:100].decode(errors='replace')}")
    return offenders


def without_pragma_once(plan, sources):
    return [
        str(path.relative_to(plan.root))
        for path in sources
        if path.suffix == ".h" and "#pragma once" not in path.read_text()
    ]


def joins_without_header(plan, sources):
    """Debian 12's fmt declares fmt::join in format.h, but newer versions declare it only in ranges.h."""
    texts = {path: path.read_text() for path in sources if path.suffix in (".h", ".cpp")}
    return [str(path.relative_to(plan.root)) for path, text in texts.items() if "fmt::join" in text and "<fmt/ranges.h>" not in text]


def headers_with_bugs(plan, sources):
    """Only libraries whose sources include bug.h themselves are compiled a second time, with the bugs (cmake/ringhold.cmake)."""
    return [
        str(path.relative_to(plan.root))
        for path in sources
        if path.suffix == ".h" and '#include "common/base/bug.h"' in path.read_text()
    ]


def unmatched_bugs(plan, sources):
    """The compiler does not check the name in broken("NAME"), so a misspelt bug would never be switched on."""
    texts = (path.read_text() for path in sources if path.suffix == ".cpp")
    planted = {name for text in texts for name in re.findall(r'\bbroken\(\s*"([^"]*)"', text)}
    described = set(re.findall(r'\{\s*"([^"]+)",', (plan.root / "tests/sim/known_bugs.h").read_text()))
    return [f"only one of the sources and tests/sim/known_bugs.h has {name}" for name in sorted(planted ^ described)]


def without_newline(plan, files):
    # Seeds of the fuzzers and golden backups are bytes, not text.
    texts = [path for path in files if "corpus" not in path.parts and path.parent != plan.root / "tests" / "golden" / "backups"]
    contents = ((path, path.read_bytes()) for path in texts)
    return [
        str(path.relative_to(plan.root))
        for path, content in contents
        if content and b"\0" not in content and not content.endswith(b"\n")
    ]


def text_lines(page):
    """The lines of a page that are not code, with their numbers; what stands between backticks is left out."""
    is_code = False
    for number, line in enumerate(page.read_text().splitlines(), 1):
        if line.lstrip().startswith("```"):
            is_code = not is_code
        elif not is_code:
            yield number, line


def sections_of(page):
    """As GitHub names them in links."""
    titles = (line.lstrip("#").strip().lower() for _, line in text_lines(page) if line.startswith("#"))
    return {re.sub(r"[^\w -]", "", re.sub(r"\]\([^)]*\)", "", title)).replace(" ", "-") for title in titles}


def broken_links(plan, pages):
    offenders = []
    for page in pages:
        for number, line in text_lines(page):
            for link in re.findall(r"\]\(([^)\s]+)\)", re.sub(r"`[^`]*`", "", line)):
                name, _, section = link.partition("#")
                target = page.parent / name if name else page
                is_there = "://" in link or (target.exists() and (not section or section in sections_of(target)))
                if not is_there:
                    offenders.append(f"{page.relative_to(plan.root)}:{number}: {link}")
    return offenders


def clang_version(program):
    try:
        said = subprocess.run([program, "--version"], capture_output=True, text=True, check=False).stdout
    except OSError:
        return None
    found = re.search(r"version (\d+)", said)
    return int(found.group(1)) if found else None


def clang_tool(report, case, tool):
    """The program of the project's version, or None after having said why the case is skipped."""
    wanted = CLANG_VERSIONS[tool]
    for program in (f"{tool}-{wanted}", tool):
        version = clang_version(program)
        if version == wanted:
            return program
    report.skipped(case, f"needs {tool} {wanted}, here is {version or 'none'}")
    return None


def check_format(plan, report, name, files):
    sources = [path for path in files if path.suffix in (".h", ".cpp")]
    program = clang_tool(report, name, "clang-format")
    if program:
        outcome = run([program, "--dry-run", "--Werror", "--style=file", *sources], timeout=120, cwd=plan.root)
        if outcome.ok:
            report.passed(name, outcome.seconds)
        else:
            # One line per file instead of clang-format's one per place.
            wrong = sorted(set(re.findall(r"^(.+?):\d+:\d+: error:", outcome.output, re.MULTILINE)))
            names = " ".join(os.path.relpath(path, plan.root) for path in wrong)
            report.failed(name, outcome.seconds, f"run: {program} -i {names}" if wrong else outcome.output)


def python_files(files):
    return [path for path in files if path.suffix == ".py" or PYTHON_SCRIPT.match(path.read_bytes()[:80])]


def check_python(plan, report, name, files):
    outcome = run(["/usr/bin/python3", "-m", "flake8", "--isolated", *FLAKE8_OPTIONS, *python_files(files)], timeout=120, cwd=plan.root)
    if outcome.ok:
        report.passed(name, outcome.seconds)
    else:
        report.failed(name, outcome.seconds, outcome.output)


def check_types(plan, report, name, files):
    """All Python outside tests/. Each file is checked by itself, since scripts in different folders may have the same name."""
    command = ["/usr/bin/python3", "-m", "mypy", "--config-file=", "--strict", "--scripts-are-modules", f"--cache-dir={plan.build / 'mypy'}"]

    def find_offenders():
        paths = [path for path in python_files(files) if not path.is_relative_to(plan.root / "tests")]
        outcomes = [run([*command, path], timeout=300, cwd=plan.root) for path in paths]
        return [outcome.describe() for outcome in outcomes if not outcome.ok]

    check(report, name, find_offenders)


def check_javascript(plan, report, name, _files):
    """TypeScript's checker reads the dashboard's modules as they are: unknown names, wrong imports and calls, what is unused."""
    outcome = run(["tsc", "--project", "proxy/dashboard/jsconfig.json"], timeout=120, cwd=plan.root)
    if outcome.ok:
        report.passed(name, outcome.seconds)
    else:
        report.failed(name, outcome.seconds, outcome.output)


def check_scripts(plan, report, name, files):
    scripts = [path for path in files if path.suffix == ".sh" or SHELL_SCRIPT.match(path.read_bytes()[:80])]
    # A sourced file's variables are set and used in others.
    outcome = run(
        ["shellcheck", "--shell=bash", "--exclude=SC1091,SC2034,SC2154,SC2191", *scripts],
        timeout=60,
        cwd=plan.root,
    )
    if outcome.ok:
        report.passed(name, outcome.seconds)
    else:
        report.failed(name, outcome.seconds, outcome.output)


TOOLS = {
    "style.clang_format": check_format,
    "style.shellcheck": check_scripts,
    "style.flake8": check_python,
    "style.mypy": check_types,
    "style.javascript": check_javascript,
}

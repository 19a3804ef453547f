"""tests/runner itself hides nothing. A copy of it runs in a checkout that has only the cases and programs made here."""

import json
import re
import shutil
import sys
import textwrap
from pathlib import Path

from harness import workspace
from harness.case import Skip, case
from harness.processes import run
from harness.wait import eventually

HEAD = """
import os, signal, subprocess, time
from pathlib import Path
from harness.case import Skip, case, expect_limit, only_for_slow_cases
from harness.processes import Server
from harness.wait import eventually

def is_second_try(name):
    return Path(name).exists() or Path(name).touch()
"""

# Seed 3 fails by itself. The bug `shy` shows at 3 and 47, `plain` at 5, `blind` never.
SIMULATOR = """#!/bin/bash
[[ $2 == list ]] && { printf 'shy\\nplain\\nblind\\n'; exit; }
failing=(3)
[[ $4 == shy ]] && failing+=(47)
[[ $4 == plain ]] && failing+=(5)
range=${!#}
for seed in "${failing[@]}"; do
  if ((${range%..*} <= seed && seed <= ${range#*..})); then echo "seed $seed: FAILED"; exit 1; fi
done
"""


class Checkout:
    def __init__(self, **files):
        """`files`: the text of each file of integration cases."""
        self.root = workspace.new_folder("checkout")
        for folder in ("tests/runner", "tests/integration/harness"):
            shutil.copytree(workspace.ROOT / folder, self.root / folder)
        for name in ("conftest.py", "pytest.ini"):
            shutil.copy(workspace.ROOT / "tests" / name, self.root / "tests")
        (self.root / "build").mkdir()
        for name, text in files.items():
            self.write(f"tests/integration/subject/test_{name}.py", HEAD + textwrap.dedent(text))

    def write(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def with_canaries(self, text):
        self.write("build/bin/ringhold-sim", "").chmod(0o755)
        self.write("build/bin/ringhold-sim-broken", SIMULATOR).chmod(0o755)
        return self.write("tests/sim/canaries.txt", text)

    def run(self, *arguments, length="standard"):
        """The lines that it prints. Its exit status must agree with the last."""
        main = [sys.executable, "-B", "tests/runner/main.py", "--length", length, "--build", "build", "--preset", "release"]
        result = run([*main, *arguments], timeout=100, cwd=self.root)
        lines = result.stdout.splitlines()
        assert lines and result.returncode == (0 if lines[-1].endswith(" 0 failed") else 1), result
        return lines


def named(word, lines):
    return sorted(line.removeprefix(word).rpartition(".")[2] for line in lines if line.startswith(word))


@case()
def only_a_missed_limit_gets_a_second_try():
    cases = """
        def ended_server(how):
            Server("server", "/bin/sh", ["-c", "ulimit -c 0; " + how], ".").start(wait=False).process.wait()

        @case(variants={"[1]": 1})
        def slow_once(_):
            measured = "the first " + "figure"
            expect_limit(is_second_try("slow"))

        @case()
        def always_slow():
            expect_limit(False)

        @case()
        def job_lost_once():
            eventually(lambda: is_second_try("job"), "the job arrives", -1)

        @case()
        def reply_lost_once():
            if not is_second_try("reply"):
                raise TimeoutError("timed out")

        @case(timeout=1)
        def hangs_once():
            time.sleep(0 if is_second_try("hang") else 5)

        @case()
        def wrong_once():
            assert is_second_try("wrong")

        @case()
        def wrong_then_slow():
            try:
                assert is_second_try("both")
            except AssertionError:
                expect_limit(False)

        @case()
        def slow_since_a_server_ended():
            if not is_second_try("ended"):
                ended_server("exit 1")
                expect_limit(False)

        @case()
        def crash_that_nobody_looks_at():
            ended_server("kill -ABRT $$")
    """
    lines = Checkout(some=cases).run("integration")
    assert named("second try: ", lines) == ["[1]", "always_slow"], lines
    assert passed(lines) == ["integration.some.slow_once.[1]"], lines
    assert any("'the first figure'" in line for line in lines), lines
    assert lines[-2:] == ["2 needed a second try, 0 skipped", "1 passed, 8 failed"], lines


def has_ended(pid):
    status = Path(f"/proc/{pid}/status")
    return not status.exists() or "zombie" in status.read_text()


@case()
def a_file_that_breaks_fails_and_leaves_no_process():
    hangs = """
        from harness import events
        events.GRACE_SECONDS = 0

        @case(timeout=1)
        def beyond_its_time_limit():
            Path("pid").write_text(str(subprocess.Popen(["sleep", "60"]).pid))
            signal.signal(signal.SIGALRM, signal.SIG_IGN)
            time.sleep(60)
    """
    exits = "@case()\ndef with_status_0():\n    os._exit(0)\n"
    checkout = Checkout(hangs=hangs, exits=exits, unreadable="raise ImportError('at the top')", skipped="raise Skip('all of it')")
    lines = checkout.run("integration")
    assert named("failed: ", lines) == ["(file)", "(file)", "beyond_its_time_limit", "with_status_0"], lines
    assert any("ImportError: at the top" in line for line in lines), lines
    eventually(lambda: has_ended((checkout.root / "pid").read_text()), "the process of the hung case has ended")


@case()
def an_alone_case_runs_after_all_others():
    measures = "@case(alone=True)\ndef measures():\n    assert Path('done').exists()\n"
    checkout = Checkout(a=measures, b="@case()\ndef works():\n    time.sleep(0.5)\n    Path('done').touch()\n")
    assert checkout.run("integration")[-1] == "2 passed, 0 failed"


@case(variants={"npm": "npm.modules(Path('clients'))", "conda": "aside.from_conda('a', 'a')", "debian": "aside.program('absent', 'a')"})
def files_that_run_side_by_side_install_once(install):
    cases = f"""
        from harness import aside, npm

        @case(slow=True)
        def installs():
            os.environ["PATH"] = f"{{Path('tools').resolve()}}:{{os.environ['PATH']}}"
            Path(__name__).touch()
            eventually(lambda: len(list(Path().glob("*test_*"))) == 2, "both files run")
            {install}
    """
    checkout = Checkout(one=cases, other=cases)
    calls = checkout.root / "calls"
    for name in ("package.json", "package-lock.json"):
        checkout.write(f"clients/{name}", "{}")
    installers = {"npm": "", "micromamba": 'mkdir -p "$5"', "apt-get": "mkdir -p unpacked/usr/bin; touch unpacked/usr/bin/absent"}
    for name, action in installers.items():
        checkout.write(f"tools/{name}", f"#!/bin/sh\necho called >>'{calls}'\nsleep 0.5\n{action}\n").chmod(0o755)
    checkout.write("tools/dpkg", "#!/bin/sh\n").chmod(0o755)
    assert checkout.run("integration")[-1] == "2 passed, 0 failed"
    assert calls.read_text() == "called\n"


@case()
def two_files_cannot_share_a_name():
    checkout = Checkout(some="")
    checkout.write("tests/integration/other/test_some.py", "")
    result = run([sys.executable, "-B", *"tests/runner/main.py --length quick --build build --preset release integration".split()], cwd=checkout.root)
    assert result.returncode == 1 and "would have the same names" in result.stderr


@case()
def plain_pytest_shows_values_and_logs_and_ends_the_servers():
    cases = """
        from harness.checks import is_small

        @case()
        def fails():
            server = Server("server", "/bin/sh", ["-c", "echo last $((1 + 1)) words >&2; exec sleep 60"], ".").start(wait=False)
            server.wait_log("words")
            Path("pid").write_text(str(server.process.pid))
            is_small("abc")
    """
    checkout = Checkout(some=cases)
    checkout.write("tests/integration/harness/checks.py", "def is_small(text):\n    assert len(text) < 2\n")
    command = [sys.executable, "-m", "pytest", "tests/integration/subject/test_some.py"]
    result = run(command, env={"PYTHONPATH": "", "PYTEST_DISABLE_PLUGIN_AUTOLOAD": ""}, cwd=checkout.root)
    assert result.returncode == 1 and "assert 3 < 2" in result.stdout and "last 2 words" in result.stdout, result.stdout + result.stderr
    assert has_ended((checkout.root / "pid").read_text())


@case()
def skips_need_a_list():
    cases = """
        @case(variants={"allowed": "needs root", "other_reason": "needs valgrind"})
        def skipped(reason):
            raise Skip(reason)

        @case()
        def fine():
            pass
    """
    checkout = Checkout(some=cases)
    allowed = checkout.write("allowed", "# a comment\nintegration.some.*: needs root*\n")
    lines = checkout.run("--allowed-skips", allowed, "integration")
    assert named("failed: ", lines) == ["other_reason"] and lines[-1] == "1 passed, 1 failed", lines
    assert checkout.run("integration")[-2:] == ["0 needed a second try, 2 skipped", "1 passed, 0 failed"]


def passed(lines):
    return sorted(line.split()[1] for line in lines if line.startswith("ok "))


@case()
def each_case_is_either_quick_or_slow():
    declarations = {"plain": "", "promoted": "timeout=61, slow=False", "long": "timeout=61", "alone": "alone=True", "marked": "slow=True"}
    checkout = Checkout(some="".join(f"@case({options})\ndef {name}():\n    pass\n" for name, options in declarations.items()))
    quick, slow, standard = (passed(checkout.run("integration", length=length)) for length in ("quick", "slow", "standard"))
    assert quick == ["integration.some.plain", "integration.some.promoted"], quick
    assert sorted(quick + slow) == standard and len(standard) == len(declarations), (slow, standard)
    times = (checkout.root / "build/times/quick.tsv").read_text().splitlines()
    assert sorted(line.split("\t")[1] for line in times) == ["[all suites]", "[integration]", *quick], times


@case(slow=True)
def each_file_has_one_turn_and_listed_cases_have_all():
    text = "@case(slow=True)\ndef rare():\n    pass\n@case(slow=True, variants={'x': 1})\ndef vital(_):\n    pass\n"
    checkout = Checkout(**dict.fromkeys("abcd", text))
    checkout.write(".ci/every-run.txt", "# a promise\na.vital\n")
    turns = [passed(checkout.run("--turn", f"{number}/3", "integration", length="slow")) for number in (1, 2, 3)]
    whole = passed(checkout.run("integration", length="slow"))
    assert len(whole) == 8 and sorted(sum(turns, [])) == sorted(whole + 2 * ["integration.a.vital.x"]), turns
    assert passed(checkout.run("--turn", "4/3", "integration", length="slow")) == ["integration.a.vital.x"]
    checkout.write(".ci/every-run.txt", "a.vital\na.renamed\n")
    assert named("failed: ", checkout.run("--turn", "1/3", "integration", length="slow")) == ["renamed"]


@case()
def each_seed_is_either_quick_or_slow():
    checkout = Checkout()
    checkout.write("build/bin/ringhold-sim", "#!/bin/sh\n").chmod(0o755)

    def seeds(length, *options):
        ranges = (re.fullmatch(r"sim.raft.(\d+)-(\d+)", name) for name in passed(checkout.run(*options, "--only", "sim.raft.*", "sim", length=length)))
        return sorted(seed for found in ranges for seed in range(int(found[1]), int(found[2]) + 1))

    quick = seeds("quick")
    assert quick and quick + seeds("slow") == seeds("standard")
    assert [seed for number in (1, 2, 3) for seed in seeds("slow", "--turn", f"{number}/3")] == seeds("slow")


@case()
def a_quick_case_cannot_use_what_is_installed_for_slow_ones():
    checkout = Checkout(some='@case()\ndef a():\n    only_for_slow_cases("x")\n@case(slow=True)\ndef b():\n    only_for_slow_cases("x")\n')
    lines = checkout.run("integration")
    assert named("failed: ", lines) == ["a"] and lines[-1] == "1 passed, 1 failed", lines


# Stands in for tests/run. The build of the part BROKEN fails.
TESTS_RUN = """#!/bin/bash
[[ $1 != "$BROKEN" ]] || exit 1
exec /usr/bin/python3 -B tests/runner/main.py --length "${1/sanitize/standard}" --build build --took build 90 "${@:2}" integration
"""


@case()
def ci_has_one_last_line_and_fails_with_any_part():
    checkout = Checkout(some="@case()\ndef fine():\n    pass\n@case(slow=True)\ndef shaky():\n    assert not Path('wrong').exists()\n")
    shutil.copytree(workspace.ROOT / ".ci", checkout.root / ".ci")
    checkout.write("tests/run", TESTS_RUN).chmod(0o755)

    def ci(*parts, broken=""):
        result = run(["bash", ".ci/run", *parts], env={"BROKEN": broken}, cwd=checkout.root)
        last = result.stdout.splitlines()[-1]
        assert re.findall(r"\d+ passed.*", result.stdout) == [last] and "  1.5 min  slow: build\n" in result.stdout, result
        return result.returncode, last

    assert ci("quick", "slow") == (0, "2 passed, 0 failed")
    assert ci("quick", "slow", broken="quick") == (1, "1 passed, 1 failed")
    checkout.write("wrong", "")
    assert ci("slow", "quick") == (1, "1 passed, 1 failed")


@case()
def ci_runs_the_turn_that_is_asked_for():
    checkout = Checkout()
    shutil.copytree(workspace.ROOT / ".ci", checkout.root / ".ci")
    checkout.write("tests/run", '#!/bin/bash\necho "tests/run $*"\n').chmod(0o755)

    def runs(*arguments):
        return re.findall(r"^tests/run (.*) --allowed-skips", run(["bash", ".ci/run", *arguments], cwd=checkout.root).stdout, re.MULTILINE)

    assert runs("--turn", "2") == ["quick --preset release", "slow --preset release --turn 2"]
    assert runs("--turn=3")[2:] == ["sanitize --preset tsan"]
    assert runs("--turn", "4")[2:] == ["sanitize --preset asan-ubsan"]
    assert runs("threads", "--turn", "1") == ["sanitize --preset tsan"]
    refused = run(["bash", ".ci/run", "--turn", "5"], cwd=checkout.root)
    assert refused.returncode == 2 and "from 1 to 4" in refused.stderr, refused


@case(slow=True)
def the_linter_reports_on_a_new_folder():
    checkout = Checkout()
    shutil.copy(workspace.ROOT / ".clang-tidy", checkout.root)
    checkout.write("novel/thing.h", "#pragma once\nint InHeader();\n")
    source = checkout.write("novel/thing.cpp", '#include "thing.h"\nint InSource() { return 0; }\n').resolve()
    entry = {"directory": str(checkout.root / "build"), "file": str(source), "command": f"c++ -o novel.dir/thing.o -c {source}"}
    checkout.write("build/compile_commands.json", json.dumps([entry]))
    arguments = ["--length", "all", "--build", "build", "--preset", "release", "--only", "style.clang_tidy.*", "style"]
    result = run([sys.executable, "-B", "tests/runner/main.py", *arguments], cwd=checkout.root)
    if skipped := re.search(r"^SKIP \S+: (.*)", result.stdout, re.MULTILINE):
        raise Skip(skipped[1])
    assert result.returncode == 1 and "'InHeader'" in result.stdout and "'InSource'" in result.stdout, result


@case()
def a_canary_counts_only_if_its_seed_passes_without_the_bug():
    checkout = Checkout()
    checkout.with_canaries("shy 3 raft\nplain 4 raft\nblind 9 raft\n")
    lines = checkout.run("--only", "sim.canary.*", "sim")
    assert named("failed: ", lines) == ["blind", "shy"] and lines[-1] == "1 passed, 2 failed", lines


@case()
def lost_seeds_are_found_anew():
    checkout = Checkout()
    path = checkout.with_canaries("# kept\nshy 0 raft\nplain 5 raft\nblind 9 raft\n")
    lines = checkout.run("--find-seeds", "--only", "sim.canary.shy", "--only", "sim.canary.plain", "sim")
    assert path.read_text() == "# kept\nshy 47 raft\nplain 5 raft\nblind 9 raft\n"
    assert "failed: sim.raft.3" in lines and lines[-1] == "2 passed, 1 failed", lines


@case()
def a_run_of_some_minutes_goes_on_where_the_last_stopped():
    names = [f"file{number}" for number in range(3)]
    checkout = Checkout(**dict.fromkeys(names, "@case()\ndef fine():\n    pass\n"))
    # A round has one part for each core.
    checkout.write("tests/runner/process.py", (checkout.root / "tests/runner/process.py").read_text() + "\nCORES = 1\n")
    runs = [checkout.run("--minutes", "0.0001", "integration", length="all") for _ in range(4)]
    assert [[line.split(".")[1] for line in lines if line.startswith("ok ")] for lines in runs] == [[name] for name in [*names, names[0]]], runs

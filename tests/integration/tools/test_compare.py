"""tests/compare measures what it says: a few rows with tiny counts, beside the Redis that came with redis-cli."""

import json
import re
import shutil
import statistics
import sys
import xml.etree.ElementTree as ElementTree

from harness import workspace
from harness.case import case, note
from harness.processes import run

ROW = "direct.set.d16.v64"
FIGURES = workspace.ROOT / "tests" / "compare" / "figures.json"
RUNS = sorted(FIGURES.parent.glob("*.json"))  # all that the pages show
ROUNDS = 3
METRICS = {"cpu_us", "ops_per_s", "p50_ms", "p99_ms"}


def compare(*arguments, timeout=100):
    return run([sys.executable, workspace.ROOT / "tests" / "compare" / "run", *arguments], timeout)


def check_spread(values, where):
    assert len(values["rounds"]) == ROUNDS, (where, values)
    assert values["min"] == min(values["rounds"]) and values["max"] == max(values["rounds"]), (where, values)
    assert abs(values["median"] - statistics.median(values["rounds"])) < 1e-5, (where, values)


@case(timeout=120, alone=True)
def one_row():
    """Every figure is there for every round, ratios are quotients of figures of one round, and the chart shows ours by Redis's."""
    folder = workspace.new_folder("compare")
    file, chart = folder / "figures.json", folder / "chart.svg"
    counts = ("--quick", "--rounds", ROUNDS, "--no-download", "--cache", folder / "cache")
    result = compare(*counts, "--rows", ROW, "--peers", "floor,redis,valkey", "--json", file, "--svg", chart)
    assert result.returncode == 0, result.stdout + result.stderr
    document = json.loads(file.read_text())
    assert document["settings"]["quick"] and document["settings"]["rounds"] == ROUNDS, document["settings"]
    (row,) = document["rows"]
    assert row["name"] == ROW and {"floor", "ringhold", "redis"} <= set(row["systems"]), row
    ours = row["systems"]["ringhold"]["metrics"]
    for name, data in row["systems"].items():
        assert set(data["metrics"]) == METRICS, (name, data)
        for metric, values in data["metrics"].items():
            check_spread(values, (name, metric))
            assert values["min"] > 0, (name, metric, values)
            quotients = [their / our for their, our in zip(values["rounds"], ours[metric]["rounds"])]
            check_spread(data["ratio"][metric], (name, metric, "ratio"))
            shown = data["ratio"][metric]["rounds"]
            assert all(abs(a - b) <= 1e-3 * abs(b) for a, b in zip(shown, quotients)), (name, metric, shown, quotients)
    check_plausible(row)
    check_chart(chart, row)
    check_skipped(document, result.stdout)
    figures = {name: data["metrics"]["cpu_us"]["median"] for name, data in row["systems"].items()}
    note("CPU µs per operation: " + ", ".join(f"{name} {value:.2f}" for name, value in figures.items()))


def check_plausible(row):
    """Figures of the servers, not of nothing: no server is cheaper than a tenth of the floor or takes a millisecond, and what one
    core does in a second is bounded by what an operation costs there."""
    floor = row["systems"]["floor"]["metrics"]["cpu_us"]["median"]
    for name, data in row["systems"].items():
        assert floor / 10 < data["metrics"]["cpu_us"]["min"] < 1000, (name, data)
        possible = 1e6 / data["metrics"]["cpu_us"]["median"]
        assert data["metrics"]["ops_per_s"]["median"] < 3 * possible, (name, data)


def check_chart(path, row):
    (bar,) = [element for element in ElementTree.parse(path).iter() if element.get("class") in ("less", "more")]
    ours, theirs = (row["systems"][name]["metrics"]["cpu_us"]["rounds"] for name in ("ringhold", "redis"))
    ratio = statistics.median(our / their for our, their in zip(ours, theirs))
    assert (bar[0].text, bar.get("class")) == (f"{ratio:.2f}", "more" if ratio > 1 else "less"), (ratio, bar.attrib)


def check_skipped(document, output):
    """What is not installed is named, with the reason."""
    if shutil.which("valkey-server"):
        return
    skipped = [(skip["row"], skip["system"]) for skip in document["skipped"]]
    assert skipped == [(ROW, "valkey")], document["skipped"]
    assert f"SKIP {ROW} valkey: valkey-server is not installed" in output, output


@case(timeout=120, alone=True)
def delay_between_replicas():
    """A durable write cannot be faster than one round trip to a follower: 2 ms."""
    folder = workspace.new_folder("compare")
    file = folder / "figures.json"
    result = compare("--rows", "slow.network", "--quick", "--rounds", 1, "--no-download", "--cache", folder / "cache", "--json", file)
    assert result.returncode == 0, result.stdout + result.stderr
    (row,) = json.loads(file.read_text())["rows"]
    assert list(row["systems"]) == ["ringhold"], row
    figures = {metric: values["median"] for metric, values in row["systems"]["ringhold"]["metrics"].items()}
    assert figures["lone_p50_ms"] >= 2, row
    assert abs(figures["p50_growth"] - figures["p50_ms"] / figures["lone_p50_ms"]) < 1e-3, row


@case(timeout=120, alone=True, full_only=True)
def a_large_document_with_the_installed_benchmark():
    """Only redis-benchmark can send this row's commands, so load.cpp must not replace it, as it does for large strings."""
    folder = workspace.new_folder("compare")
    counts = ("--rounds", 1, "--no-download", "--cache", folder / "cache")  # --quick would measure only noise
    result = compare(*counts, "--rows", "documents.count.100k", "--peers", "ringhold")
    said = result.stdout + result.stderr
    assert result.returncode == 0 and "load.cpp" not in said, said


@case(alone=True)
def rows_of_the_manual():
    """--programs, --choices and --manual measure what the runs behind the pages have: each row once, with its own peers."""
    for document in (json.loads(path.read_text()) for path in RUNS):
        option = next((name for name in ("programs", "choices") if document["settings"].get(name)), "manual")
        lines = compare(f"--{option}", "--list").stdout.splitlines()
        systems = {line.split()[0]: set(line[line.rindex("(") + 1 : -1].split(", ")) for line in lines}
        assert len(systems) == len(lines), lines
        assert systems == {row["name"]: set(row["systems"]) for row in document["rows"]}, systems


@case()
def the_pages_show_the_recorded_runs():
    """Their tables and charts are what the tool makes of the JSON files. A run that lacks a figure changes nothing."""
    copy = workspace.new_folder("pages")
    (copy / "docs" / "images").mkdir(parents=True)
    pages = ("README.md", "docs/comparison.md")
    for name in pages:
        (copy / name).write_text(re.sub(r"(<!-- table .*?\n).*?(?=<!-- /table)", r"\1", (workspace.ROOT / name).read_text(), flags=re.DOTALL))
    for path in RUNS:
        before = {name: (copy / name).read_text() for name in pages}
        document = json.loads(path.read_text())
        (copy / "short.json").write_text(json.dumps({**document, "rows": document["rows"][1:]}))
        refused = compare("--from", copy / "short.json", "--pages", copy)
        assert refused.returncode == 1 and document["rows"][0]["name"] in refused.stderr, refused
        assert before == {name: (copy / name).read_text() for name in pages}
        result = compare("--from", path, "--pages", copy)
        assert result.returncode == 0, result
    charts = [path.relative_to(copy) for path in copy.glob("docs/images/*.svg")]
    assert len(charts) == len(RUNS) - 1, charts  # the programs have none
    for name in (*pages, *charts):
        assert (copy / name).read_text() == (workspace.ROOT / name).read_text(), f"{name}: run tests/compare/run --from FILE --pages . for {RUNS}"


@case()
def pages_refuse_bad_rounds():
    """One impossible round is enough, even of a peer and with a plausible median. So are too few rounds."""
    folder = workspace.new_folder("pages")
    for rounds, words in (([20, 20, -9, 20, 20], "cpu_us = -9 is impossible"), ([20] * 4, "at least 5 rounds")):
        document = json.loads(FIGURES.read_text())
        document["rows"][0]["systems"]["redis"]["metrics"]["cpu_us"]["rounds"] = rounds
        (folder / "figures.json").write_text(json.dumps(document))
        result = compare("--from", folder / "figures.json", "--pages", folder)
        assert result.returncode == 1 and words in result.stderr, result


@case(alone=True)
def usage():
    """One line that says what is wrong, and 2."""
    for arguments, words in (
        (("--rows", "nothing.*"), "no row matches nothing.*"),
        (("--rounds", "0"), "must be a number from 1 to 1000, not '0'"),
        (("--peers",), "expected one argument"),
        (("--colour",), "unrecognized arguments: --colour"),
    ):
        result = compare(*arguments)
        assert result.returncode == 2 and words in result.stderr, (arguments, result)
        assert result.stderr.startswith("tests/compare/run: ") and result.stderr.count("\n") == 1, result.stderr
    listed = compare("--list", "--rows", "memory.*,direct.*.d16.v64")
    assert listed.returncode == 0 and listed.stdout.count("\n") == 8, listed.stdout


@case(alone=True)
def a_file_that_is_none_of_ours():
    """Figures are read again only if they are figures."""
    broken = workspace.new_folder("compare") / "figures.json"
    for content in ("", "[]", '{"format": 2}'):
        broken.write_text(content)
        result = compare("--from", broken)
        assert result.returncode == 1 and "is not a document that --json has written" in result.stderr, (content, result)
        assert result.stderr.count("\n") == 1, result.stderr

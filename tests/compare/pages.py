"""Writes the manual's tables and chart from the document of one run (--pages).

A page holds each table between `<!-- table NAME -->` and `<!-- /table -->`; all around it is written by hand. The tables of
the manual's other runs are left alone."""

import math
import re

import chart
import manual
from results import cost_ratio
from rows import OURS

PAGES = ("docs/comparison.md", "README.md")
BLOCK = re.compile(r"(<!-- table ([\w -]+) -->\n).*?(<!-- /table -->)", re.DOTALL)
# A load generator that is busy for this percentage of the time may be what limits the throughput.
SATURATED_SHARE = 90


def write(root, document):
    """Changes nothing unless the document has every figure."""
    if document["settings"]["quick"]:
        raise ValueError("figures of --quick say nothing about speed, and do not belong in the manual")
    run = manual.run_of(document)
    made = tables(document, run)
    texts = {page: BLOCK.sub(lambda block: block[1] + made[block[2]] + block[3] if block[2] in made else block[0], (root / page).read_text()) for page in PAGES}
    if run.chart:
        texts[run.chart] = chart.draw(document, run)
    for name, text in texts.items():
        (root / name).write_text(text)


def tables(document, run):
    rows = {row["name"]: row["systems"] for row in document["rows"]}
    for table in run.tables.values():
        for line in table.lines:
            if absent := [name for name in (OURS, *table.peers) if name not in rows.get(line.row, {})]:
                raise ValueError(f"the run has no figure of {absent[0]} in {line.row}; measure with {run.option}")
            if any(len(rows[line.row][name]["metrics"][line.metric]["rounds"]) < manual.ROUNDS_MIN for name in (OURS, *table.peers)):
                raise ValueError(f"the manual needs at least {manual.ROUNDS_MIN} rounds, and {line.row} has fewer")
            if line.metric == "cpu_us" and run is not manual.PROGRAMS and "load_share" not in rows[line.row][OURS]["metrics"]:
                raise ValueError(f"the throughput and p99 of {line.row} include handshakes; measure with --manual")
    if run is manual.PROGRAMS:
        facts = circumstances(document, "Ringhold of that day")
        return {"programs": programs(rows), "headlines": headlines(rows), "benchmark": figures(manual.BY_BENCHMARK, rows), "run of the programs": facts}
    forms = {"cpu_us": speeds, "hit_share": hit_ratios}
    made = {name: forms.get(table.lines[0].metric, figures)(table, rows) for name, table in run.tables.items()}
    if run is manual.CHOICES:
        facts = circumstances(document, "Ringhold of that day", rounds_of_choices(rows, document))
        return {**made, "run of the choices": facts}
    # This run is renewed less often, so it names its release.
    facts = circumstances(document, f"Ringhold {document['systems'][OURS]['programs'][0]['version']} as of that day")
    return {**made, "run": facts}


def figures(table, rows):
    names = [manual.NAMES[peer] for peer in table.peers]
    head = [title(table), "Ringhold", *names, *(f"Ringhold ÷ {name}" for name in names)]
    body = []
    for line in table.lines:
        factor, unit = manual.UNITS[line.metric]
        costs = [rows[line.row][name]["metrics"][line.metric]["median"] * factor for name in (OURS, *table.peers)]
        body.append([line.label, *(rounded(cost, 3) + unit for cost in costs), *(ratio(rows, line, peer) for peer in table.peers)])
    return markdown(head, body)


def hit_ratios(table, rows):
    """Each system is followed by an exact LRU list with as many keys as that system held."""
    head = [title(table)]
    for name in ("Ringhold", *(manual.NAMES[peer] for peer in table.peers)):
        head += [name, f"exact LRU with {name}'s number of keys"]
    body = []
    for line in table.lines:
        systems = [rows[line.row][name]["metrics"] for name in (OURS, *table.peers)]
        body.append([line.label, *(f"{metrics[metric]['median']:.1f}%" for metrics in systems for metric in ("hit_share", "exact_hit_share"))])
    return markdown(head, body)


def speeds(table, rows):
    names = (OURS, *table.peers)
    head = [title(table), "thousand requests/s", "p99, ms", "CPU, µs", *(f"CPU ÷ {manual.NAMES[peer]}'s" for peer in table.peers)]
    body = []
    for line in table.lines:
        systems = [rows[line.row][name]["metrics"] for name in names]
        rates = " / ".join(at_least(metrics) + with_range(metrics["ops_per_s"], 1 / 1000) for metrics in systems)
        body.append([line.label, rates, medians(systems, "p99_ms", 2), medians(systems, "cpu_us", 3), *(ratio(rows, line, peer) for peer in table.peers)])
    return markdown(head, body)


def programs(rows):
    """One line for each program, with the rates under the first model of a slow disk, and the ratios under both."""
    first, second = (manual.PROGRAMS.tables[name] for name in ("programs", "slow writes"))
    head = ["requests/s", "Ringhold", "Redis", *(f"Ringhold ÷ Redis, {table.title}" for table in (first, second))]
    return markdown(
        head, [[line.label, *rates(rows, line), ratio(rows, line, "redis"), ratio(rows, other, "redis")] for line, other in zip(first.lines, second.lines)]
    )


def headlines(rows):
    lines = [line for line in manual.PROGRAMS.tables["programs"].lines if line.row.rpartition(".")[2] in manual.HEADLINES]
    body = [[line.label, *rates(rows, line), rounded(cost_ratio(rows[line.row], "redis", line.metric)["median"], 2)] for line in lines]
    return markdown(["requests/s; higher is better", "Ringhold", "Redis", "Ringhold ÷ Redis"], body)


def rates(rows, line):
    return [rounded(rows[line.row][name]["metrics"][line.metric]["median"], 2) for name in (OURS, "redis")]


def rounds_of_choices(rows, document):
    """Further lines for the table of the run: how long a round was, and how well the rounds agree."""
    tables = [table for table in manual.CHOICES.tables.values() if table.lines[0].metric == "cpu_us"]
    ratios = [cost_ratio(rows[line.row], peer, line.metric) for table in tables for line in table.lines for peer in table.peers]
    distances = [max(one["max"] / one["median"] - 1, 1 - one["min"] / one["median"]) for one in ratios]
    close = sum(distance <= 0.1 for distance in distances)
    agreement = f"In {close} of {len(ratios)} ratios of CPU time, every round is within 10% of the median. The farthest round is {max(distances):.0%} away."
    return [["one round", f"{document['settings']['round_seconds']} s of load for each system"], ["agreement", agreement]]


def at_least(metrics):
    return "≥" if metrics["load_share"]["median"] >= SATURATED_SHARE else ""


def medians(systems, metric, digits):
    return " / ".join(rounded(metrics[metric]["median"], digits) for metrics in systems)


def with_range(values, factor=1):
    return "{} ({}–{})".format(*(rounded(values[which] * factor, 2) for which in ("median", "min", "max")))


def circumstances(document, ours, more=()):
    machine, systems = document["machine"], document["systems"]
    said = [f"{ours} with {systems[OURS]['tls_library']}"]
    said += [f"{manual.NAMES[name]} {systems[name]['programs'][0]['version']} with {systems[name]['tls_library']}" for name in manual.BOTH if name in systems]
    if proxied := systems.get(manual.TWEMPROXY[0]):
        versions = {program["name"]: program["version"] for program in proxied["programs"]}
        said += [f"twemproxy {versions['nutcracker']}", f"haproxy {versions['haproxy']} with {proxied['tls_library']}"]
    return markdown(
        ["the run", ""],
        [
            ["when", f"{document['started'][:10]}; {document['settings']['rounds']} rounds; {round(document['seconds'] / 60)} minutes"],
            ["machine", f"{machine['cores']} cores of {machine['cpu']}, Linux {machine['kernel']}"],
            ["programs", ", ".join(said)],
            *more,
        ],
    )


def title(table):
    return f"`{table.title}`" if table.title.startswith("cluster/") else table.title


def ratio(rows, line, peer):
    return with_range(cost_ratio(rows[line.row], peer, line.metric))


def rounded(value, digits):
    """With so many significant digits, or all that are before the point."""
    value = float(f"{value:.{digits}g}") if value < 10**digits else value
    return f"{value:,.{max(0, digits - 1 - math.floor(math.log10(value)))}f}"


def markdown(head, body):
    return "".join("| " + " | ".join(cells) + " |\n" for cells in (head, ["---"] * len(head), *body))

"""The samples, and what is made of them: medians, spread, ratios."""

import math
import statistics
import time

from processes import Impossible
from rows import OURS

# Work takes time, so these are above zero. Others may be zero, and resident memory may even shrink.
POSITIVE = {"cpu_us", "front_cpu_us", "cpu_s", "cpu_ratio", "seconds", "ops_per_s", "pipelines_per_s", "requests_per_s", "handshakes_per_cpu_s", "p99_ms"}
SIGNED = {"rss_per_key", "rss_ratio", "bytes_per_connection"}


def is_possible(metric, value):
    return math.isfinite(value) and (value > 0 if metric in POSITIVE else value >= 0 or metric in SIGNED)


def impossible_rounds(document):
    """Describes each round that a run has refused, or should have."""
    for skip in document["skipped"]:
        if skip.get("impossible"):
            yield f"{skip['row']} {skip['system']}: {skip['reason']}"
    for row in document["rows"]:
        for system, data in row["systems"].items():
            for metric, values in data["metrics"].items():
                yield from (f"{row['name']} {system}: {refusal(metric, value)}" for value in values["rounds"] if not is_possible(metric, value))


def refusal(metric, value):
    return f"a round with {metric} = {value:g} is impossible"


class Results:
    def __init__(self):
        self.started = time.time()
        self.rows = []  # names, in order
        self.what = {}
        self.samples = {}  # row → system → [sample of each round]
        self.skipped = []

    def begin(self, row):
        self.rows.append(row.name)
        self.what[row.name] = row.what
        self.samples[row.name] = {}

    def add(self, row, system, sample):
        for metric, value in sample.items():
            if not is_possible(metric, value):
                raise Impossible(refusal(metric, value))
        self.samples[row].setdefault(system, []).append(sample)

    def skip(self, row, system, reason, impossible):
        self.skipped.append({"row": row, "system": system, "reason": reason, "impossible": impossible})

    def drop(self, row, system):
        self.samples[row].pop(system, None)

    def document(self, machine, settings, systems):
        return {
            "format": 1,
            "started": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(self.started)),
            "seconds": round(time.time() - self.started),
            "machine": machine,
            "settings": settings,
            "systems": systems,
            "rows": [row_document(name, self.what[name], self.samples[name]) for name in self.rows if self.samples[name]],
            "skipped": self.skipped,
        }


def row_document(name, what, samples):
    systems = {}
    for system, rounds in samples.items():
        metrics = {metric: spread([sample[metric] for sample in rounds]) for metric in rounds[0]}
        systems[system] = {"metrics": metrics, "ratio": ratios(rounds, samples.get(OURS, []))}
    return {"name": name, "what": what, "systems": systems}


def ratios(theirs, ours):
    """Theirs by ours, round by round: what both have met in the same minute is compared, and only then the median is taken."""
    pairs = list(zip(theirs, ours))
    common = [metric for metric in theirs[0] if pairs and metric in ours[0]]
    return {
        metric: spread([their[metric] / our[metric] for their, our in pairs if our[metric]])
        for metric in common
        if any(our[metric] for _, our in pairs)
    }


def cost_ratio(systems, peer, metric):
    """Ours by theirs, as the manual has it: the spread of the rounds of a row's document."""
    ours, theirs = (systems[name]["metrics"][metric]["rounds"] for name in (OURS, peer))
    return spread([our / their for our, their in zip(ours, theirs) if their])


def spread(values):
    return {
        "median": round(statistics.median(values), 6),
        "min": round(min(values), 6),
        "max": round(max(values), 6),
        "rounds": [round(value, 6) for value in values],
    }

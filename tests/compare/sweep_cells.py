"""The cells of the sweep: what they are, how they are measured beside Redis, and their table."""

import contextlib
import itertools
import statistics
from dataclasses import dataclass, field

import command_kinds
from processes import Failed
from replay import Traffic, replaying
from rows import OURS
from systems import Redis
from systems_cluster import Caches, DurableCluster, ReplicatedRedis

DEPTH = 100
THEIRS = "redis"
# Ours, theirs, and their options.
STORAGES = {
    "durable": (DurableCluster, ReplicatedRedis, {"shards": 1, "preload": "slow_sync"}),
    "cache": (Caches, Redis, {"shards": 3}),
}
DATABASES = {"db0": 0, "whole": command_kinds.WHOLE_DATABASE}


@dataclass
class Cell:
    storage: str
    clients: str  # "deep": one client, with pipelines of DEPTH; "many": all clients, each with one pair of steps at a time
    database: str
    pair: tuple
    keys: str  # "same" or "other"
    rounds: list = field(default_factory=list)  # of each round, system → sample
    error: str = ""

    @property
    def name(self):
        return f"{self.storage}.{self.clients}.{self.database}.{'+'.join(self.pair)}.{self.keys}"

    @property
    def traffic(self):
        """Equal for cells that send the same."""
        return self.clients, self.pair, self.keys

    def ratio(self, metric):
        return statistics.median(samples[OURS][metric] / samples[THEIRS][metric] for samples in self.rounds)

    def document(self):
        if self.error:
            return {"name": self.name, "error": self.error}
        commits = [samples[OURS]["commits"] for samples in self.rounds if "commits" in samples[OURS]]
        figures = {"speed": self.ratio("ops_per_s"), "cpu": self.ratio("cpu_us"), "commits": statistics.median(commits) if commits else None}
        return {"name": self.name, **figures, "rounds": self.rounds}


def all_cells():
    pairs = list(itertools.combinations_with_replacement(command_kinds.KINDS, 2))
    axes = itertools.product(STORAGES, DATABASES, ("deep", "many"), pairs, ("same", "other"))
    return [Cell(storage, clients, database, pair, keys) for storage, database, clients, pair, keys in axes]


def worst_first(cells):
    """The documents of the cells that were measured; those with an error lead."""
    return sorted((cell.document() for cell in cells if cell.rounds or cell.error), key=lambda cell: cell.get("speed", 0))


class Sweep:
    """Measures cells of one storage. Redis has one kind of database, so one sample of it serves the cells of both of ours."""

    def __init__(self, bench, ours, theirs):
        self.bench, self.ours, self.theirs = bench, ours, theirs

    def measure(self, cells, seconds):
        """Adds a round to each cell."""
        for _, alike in itertools.groupby(sorted(cells, key=lambda cell: cell.traffic), key=lambda cell: cell.traffic):
            self._measure_alike(list(alike), seconds)

    def _measure_alike(self, cells, seconds):
        shape, pair, keys = cells[0].traffic
        clients, depth, count = (1, DEPTH, 10) if shape == "deep" else (self.bench.connections, 1, 500)
        traffic = Traffic(command_kinds.pipelines(*pair, keys == "same", depth, count))
        theirs = self.theirs.measure(traffic, clients, seconds)
        for cell in cells:
            try:
                cell.rounds.append({OURS: self.ours.measure(traffic, clients, seconds, DATABASES[cell.database]), THEIRS: theirs})
            except Failed as reason:
                cell.error = str(reason)
        traffic.path.unlink()


@contextlib.contextmanager
def sweeping(bench, storage, shards=None):
    ours, theirs, options = STORAGES[storage]
    options = {**options, "shards": shards or options["shards"]}
    with replaying(bench, ours, command_kinds.prepare, **options) as at_ours, replaying(bench, theirs, command_kinds.prepare, **options) as at_theirs:
        yield Sweep(bench, at_ours, at_theirs)


def table(cells):
    """Of documents of cells."""
    width = max(len(cell["name"]) for cell in cells)
    lines = [f"{'cell':{width}}  speed ÷ Redis's  commits per pipeline  CPU ÷ Redis's  rounds"]
    for cell in cells:
        if "error" in cell:
            lines.append(f"{cell['name']:{width}}  FAILED: {cell['error']}")
            continue
        commits = "-" if cell["commits"] is None else f"{cell['commits']:.1f}"
        lines.append(f"{cell['name']:{width}}  {cell['speed']:15.2f}  {commits:>20}  {cell['cpu']:13.1f}  {len(cell['rounds']):6}")
    return "\n".join(lines)

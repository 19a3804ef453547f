"""Restore, import and undo-flush do what their plan says, for drawn sources, targets, addresses and flags.

Each value names the place and the time of its writing, so the keys alone show what was deleted, loaded and left."""

import collections
import itertools
import json
import random

from harness import workspace
from harness.case import FULL, case
from harness.keyspace import pipelined, send
from harness.redis_releases import RealRedis
from harness.replicas import ReplicatedCluster
from harness.second_door import cluster_with_second_door
from harness.transfer import Transfer, done, expect_words
from harness.users import AsUser, add_tenant
from harness.wait import eventually

# A place is a tenant, or None, and a database as --database names it.
SHARED = [(None, name) for name in ("0", "one-redis", "2", "5")]
PLACES = SHARED + [("shop", name) for name in ("0", "2", "5")]
KEYS = [f"key:{number}" for number in range(8)]
MODES = [(), ("--replace",), ("--replace",), ("--replace",), ("--merge", "keep"), ("--merge", "overwrite")]
DATABASES = [None, None, None, None, "0", "2", "0,2", "2=5", "2,2=5", "0=5", "2=0", "2,2=0", "0=2,2=0", "0=one-redis", "2,2=one-redis"]
IMPORTS = ("file", "copy", "scan", "follow")
KINDS = (*IMPORTS, "archive", "archive", "flush")


class Site:
    """A cluster with a connection to each place, and a Redis."""

    def __init__(self, cluster, door, redis, chance):
        self.main, self.door, self.redis, self.chance = cluster.proxy, door, redis, chance
        self.turns = itertools.count()
        add_tenant(self.main, "shop", "databases=0,2,5")
        self.connections = {}
        for tenant, name in PLACES:
            node = AsUser(self.main, tenant) if tenant else door if name == "one-redis" else self.main
            self.connections[tenant, name] = node.connect()
            pipelined(self.connections[tenant, name], [("SELECT", 0 if node is door else name)])

    def draw_keys(self, place):
        keys = self.chance.sample(KEYS, self.chance.choice([0, 0, 1, 3, 6]))
        return [("DEL", *KEYS), *(("SET", key, json.dumps([*place, next(self.turns)])) for key in keys)]

    def draw_libraries(self):
        code = "#!lua name={0}\nredis.register_function('{0}', function() return {1} end)"
        names = [name for name in ("first", "second") if self.chance.random() < 0.25]
        return [("FUNCTION", "FLUSH"), *(("FUNCTION", "LOAD", code.format(name, next(self.turns))) for name in names)]

    def fill(self):
        for place, connection in self.connections.items():
            pipelined(connection, self.draw_keys(place))
        pipelined(self.connections[PLACES[0]], self.draw_libraries())

    def keys(self):
        """Place, key and value of each."""
        values = {place: connection.command("MGET", *KEYS) for place, connection in self.connections.items()}
        return {(place, key, value) for place in PLACES for key, value in zip(KEYS, values[place]) if value}

    def libraries(self):
        return {(one[1].decode(), one[-1]) for one in self.connections[PLACES[0]].command("FUNCTION", "LIST", "WITHCODE")}

    def draw_source(self, kind):
        """The first words of a command."""
        if kind in IMPORTS:
            for number in (0, 2):
                send(self.redis, *self.draw_keys((None, str(number))), *self.draw_libraries(), database=number)
            return ["import", self.redis.save() if kind == "file" else self.redis.url, *([f"--{kind}"] if kind in ("scan", "follow") else [])]
        self.fill()
        if kind == "archive":
            archive = workspace.new_folder("archive")
            done(self.main, "backup", archive)
            return ["restore", archive, "--no-users"]
        place = self.chance.choice(PLACES)
        pipelined(self.connections[place], [("SET", KEYS[0], json.dumps([*place, next(self.turns)])), (self.chance.choice(["FLUSHALL", "FLUSHDB"]),)])
        return ["undo-flush", "--flush", self.flushes()[-1]["time"]]

    def flushes(self):
        return done(self.main, "undo-flush", "--list")["flushes"]


def outcome(node, *words):
    """The report, whether the command succeeds or is refused."""
    command = Transfer(node, *words, "--again").start()
    if "--follow" in words and "--dry-run" not in words:
        eventually(lambda: not command.alive() or "in step with" in command.log(), "it follows, or is refused", 30)
        if command.alive():
            done(node, "import", "--finish", "--force")
    assert command.wait_end(60) in (0, 1), command.log()
    return json.loads(command.output())


def place_of(row):
    return row.get("tenant"), row["database"]


def planned(plan, figure):
    return {place_of(row): row[figure] for row in plan if row[figure]}


def by_place(keys):
    return dict(collections.Counter(place for place, _, _ in keys))


class Draw:
    """One command, and the rules of the manual for it."""

    def __init__(self, site):
        chance = site.chance
        self.kind, self.mode, databases = chance.choice(KINDS), chance.choice(MODES), chance.choice(DATABASES)
        self.tenant = "shop" if chance.random() < 0.15 else None
        self.node = chance.choice([site.main, site.main, site.door])
        self.is_redirected = self.node is site.door and self.kind in IMPORTS and not self.tenant
        named = databases.split(",") if databases else []
        self.chosen = [word for word in named if "=" not in word]
        self.renamed = dict(word.split("=") for word in named if "=" in word)
        self.words = site.draw_source(self.kind) + ["--database", databases] * bool(databases) + ["--tenant", "shop"] * bool(self.tenant)
        if "--merge" in self.mode and chance.random() < 0.3:
            self.words += ["--match", "key:[0-4]"]

    def target_of(self, tenant, name):
        name = self.renamed.get(name, name)
        return self.tenant or tenant, "one-redis" if self.is_redirected and name == "0" else name

    def check_rules(self, deleted, loaded):
        for place, _, value in loaded:
            tenant, name, _ = json.loads(value)
            assert place == self.target_of(tenant, name), f"a key of {name} has gone to {place}"
            assert not self.chosen or name in [*self.chosen, *self.renamed], f"{name} was not chosen"
        named = [self.target_of(None, name)[1] for name in [*self.chosen, *self.renamed]]
        for place in by_place(deleted):
            assert self.mode[-1:] in (("--replace",), ("overwrite",)), "nothing allows deleting"
            assert not self.tenant or place[0] == self.tenant, f"{place} is not of the tenant"
            assert not self.is_redirected or place != (None, "0"), "these are the keys of the other address"
            if self.kind not in IMPORTS:
                assert not named or place[1] in named, f"{place} was not named"
            elif self.kind != "follow" or (loaded and not self.chosen):
                assert place in by_place(loaded), f"the source does not use {place}"


def check_refusal(draw, report):
    if "plan_with_replace" not in report:
        assert "--replace to delete" not in report["error"], report
        return
    assert outcome(draw.node, *draw.words, "--replace", "--dry-run")["plan"] == report["plan_with_replace"], report
    for (tenant, name), keys in planned(report["plan_with_replace"], "deleted").items():
        expect_words(report["error"], f"{keys} key{'s' * (keys != 1)} of database {name}" + f" of tenant {tenant}" * bool(tenant))


def check_command(site, draw):
    """Returns what kind of outcome it had."""
    before, libraries, flushes = site.keys(), site.libraries(), site.flushes()
    dry = outcome(draw.node, *draw.words, *draw.mode, "--dry-run")
    assert (site.keys(), site.libraries()) == (before, libraries), "the dry run has changed something"
    report = outcome(draw.node, *draw.words, *draw.mode)
    after, lost_libraries = site.keys(), libraries - site.libraries()
    if report["ok"]:
        draw.check_rules(before - after, after - before)
    for field in ("error", "plan", "plan_with_replace", "kept_keys", "deleted_libraries", "undoable"):
        assert dry.get(field) == report.get(field), f"the dry run says {dry}, the run {report}"
    if not report["ok"]:
        assert (after, site.libraries()) == (before, libraries), "a refused command has changed something"
        check_refusal(draw, report)
        return "refused"
    for figure, keys in (("deleted", before - after), ("loaded", after - before), ("left", before & after)):
        assert planned(report["plan"], figure) == by_place(keys), f"{figure}: {by_place(keys)}, but {report}"
    assert sorted(report["deleted_libraries"]) == sorted(name for name, _ in lost_libraries), report
    assert len(report["kept_keys"]) == report.get("kept", 0), report

    kept = site.flushes()[len(flushes):]
    is_kept = "--replace" in draw.mode and bool(before - after or lost_libraries)
    assert report.get("undoable", False) == is_kept and [one["keys"] for one in kept] == [len(before - after)] * is_kept, (report, kept)
    if not is_kept:
        return "loaded"
    done(draw.node, "undo-flush", "--flush", kept[0]["number"], "--replace")
    assert site.keys() == before and libraries <= site.libraries(), "the undo has not brought back the state before"
    return "undone"


@case(timeout=900 if FULL else 180, variants={str(seed): seed for seed in range(1, 5 if FULL else 2)})
def the_plan_is_what_happens(seed):
    target = cluster_with_second_door(lambda *flags: ReplicatedCluster(1, 2, *flags))
    with target as (cluster, door), RealRedis("redis7", "--repl-diskless-sync", "no") as redis:
        site = Site(cluster, door, redis, random.Random(seed))
        outcomes = set()
        for turn in range(150 if FULL else 40):
            draw = Draw(site)
            site.fill()
            try:
                outcomes.add(check_command(site, draw))
            except AssertionError as error:
                raise AssertionError(f"turn {turn}, {draw.words} {draw.mode}{' at --one-redis' * (draw.node is door)}: {error}") from error
        assert outcomes == {"refused", "loaded", "undone"}

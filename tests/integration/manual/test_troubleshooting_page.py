"""Follows docs/troubleshooting.md: causes the fault of each section, types the section's commands, and compares what they print.

On the page, `...` stands for any text. Numbers may differ. The commands for a full disk run on a disk that has room."""

import contextlib
import datetime
import re
import shutil
import time

from harness import certs, workspace
from harness.case import case
from harness.keyspace import ask, send
from harness.reader import Reader
from harness.redis_releases import RealRedis
from harness.wait import eventually

PAGE = workspace.ROOT / "docs" / "troubleshooting.md"
ADMIN = "ringhold --cert certs/admin.crt --key certs/admin.key"
START = "export PATH=$PWD/build/bin:$PATH"
# The faults make these commands exit with 1. They change nothing, so they are repeated until the cluster has noticed a fault or its cure.
MAY_FAIL = ("ringhold status --check", "ringhold PING")


def steps_by_heading(page):
    sections = dict(section.split("\n", 1) for section in page.read_text().split("\n## ")[1:])
    blocks = {heading: "".join(re.findall(r"```console\n(.*?)```", text, re.DOTALL)) for heading, text in sections.items()}
    return {heading: [step.splitlines() for step in re.split(r"(?m)^\$ ", text)[1:]] for heading, text in blocks.items() if text}


def matches(shown, printed):
    def steady(lines):
        text = re.sub(r"\d+(\.\d+)?( [KM]?B)?", "N", " ".join(lines))
        return " ".join(re.sub(r"(?<!\S)/\S+", "PATH", text).split())

    return re.fullmatch(".*".join(re.escape(part.strip()) for part in steady(shown).split("...")), steady(printed))


def follow(reader, steps):
    for command, *shown in steps:
        may_fail = command in MAY_FAIL
        deadline = time.monotonic() + (20 if may_fail else 0)
        while not matches(shown, printed := reader.type(f"{command} || true" if may_fail else command)):
            assert time.monotonic() < deadline, "\n".join([f"$ {command}", *printed, "but the page shows:", *shown])
            time.sleep(0.2)
        if command == "cluster/start":
            eventually(lambda: says(reader, "ringhold DBSIZE", "(integer)"), "a leader is elected", 20, 0.2)


def says(reader, command, words):
    return words in "".join(reader.type(f"{command} || true"))


def lose_the_majority(reader):
    reader.type("cluster/kill a1; cluster/kill a2")


def fill_the_memory(reader):
    reader.type("for n in $(seq 40); do echo SETRANGE page:$n 30000 x; done | ringhold")
    reader.type(f"{ADMIN} CONFIG SET maxmemory 1mb")
    assert says(reader, "ringhold SET greeting refused", "OOM")


def run_an_endless_script(reader):
    reader.type(f"(setsid timeout 60 {ADMIN} EVAL 'while true do end' 1 greeting </dev/null >/dev/null 2>&1 &)")


def let_the_certificate_expire(reader):
    """A running server loads only a certificate that is still valid. If the proxy was too slow for one, the next lasts longer."""
    own = certs.CertSet(reader.folder / "certs")
    for seconds in (4, 12):
        end = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(seconds=seconds)
        expiring = certs.expiring_at(end, own)
        shutil.copy(expiring.key("server"), own.key("server"))
        shutil.copy(expiring.cert("server"), own.cert("server"))
        with contextlib.suppress(AssertionError):
            return eventually(lambda: says(reader, "ringhold PING", "expired"), "the certificate expires", seconds + 3, 0.3)
    raise AssertionError("the proxy has not loaded the certificate")


FAULTS = {
    "Start here": lambda reader: reader.type(f"{ADMIN} ACL SETUSER default off"),  # as production.md says
    "A shard is down": lose_the_majority,
    "The memory is full": fill_the_memory,
    "The disk is full": lambda reader: None,
    "It is slow": run_an_endless_script,
    "A certificate has expired": let_the_certificate_expire,
    "Keys were deleted": lambda reader: reader.type("ringhold FLUSHALL"),
}


@case(timeout=180)
def each_remedy_works():
    sections = steps_by_heading(PAGE)
    assert list(sections) == list(FAULTS)
    with Reader() as reader:
        reader.type(re.search(r"use a cluster from `(.*?)`", PAGE.read_text())[1] + " --detach")
        reader.type(START)
        reader.type("ringhold SET greeting hello")
        for heading, steps in sections.items():
            FAULTS[heading](reader)
            follow(reader, steps)


@case(timeout=90)
def the_first_backup_goes_as_the_page_says():
    with Reader() as reader:
        reader.type("cluster/up --shards 3 --detach")
        reader.type(START)
        follow(reader, steps_by_heading(workspace.ROOT / "docs" / "backups.md")["A first backup and restore"])


@case(timeout=120)
def the_ways_back_to_redis_go_as_the_page_says():
    sections = steps_by_heading(workspace.ROOT / "docs" / "going-back.md")
    with Reader() as reader, RealRedis() as redis:

        def follow_section(heading):
            follow(reader, [[line.replace("6379", str(redis.port)) for line in step] for step in sections.pop(heading)])

        send(redis, ("SET", "outdated", 1))
        follow_section("A cluster to practise on")
        follow_section("A planned return")
        assert sorted(ask(redis, "KEYS", "*")) == [b"greeting", b"jobs"]
        follow_section("Change your mind")
        follow_section("Return with a file")
        send(redis, ("FLUSHALL",))
        follow_section("Return after a disaster")
        assert send(redis, ("GET", "greeting"), ("LRANGE", "jobs", 0, -1)) == [b"hello", [b"first", b"second"]]
        assert not sections

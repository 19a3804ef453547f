"""A data server without --max-memory derives its limit from its share of the memory, and never cuts into what it holds."""

import os
import re

from harness.case import case
from harness.cluster import standalone
from harness.resp import encode
from harness.wait import eventually, holds_for

MB = 1 << 20
VALUE = bytes(16_000)
KEYS_PER_MB = 64
KINDS = {"cache": ("--backup", "backup.rh"), "durable": ("--data-dir", "data")}


def memory(node):
    with node.redis() as client:
        return client.info("memory")


def write(node, name, megabytes):
    """Returns how many of the writes were accepted."""
    with node.connect() as connection:
        accepted = 0
        for megabyte in range(megabytes):
            connection.send(b"".join(encode("SET", f"{name}:{megabyte}:{i}", VALUE) for i in range(KEYS_PER_MB)))
            accepted += [connection.reply() for _ in range(KEYS_PER_MB)].count("OK")
        return accepted


def small_share():
    """The --memory-shared-by that leaves a server about 64 MB, or as little as the flag allows."""
    with standalone() as server:
        return str(min(1000, int(re.search(r"(?:machine has|cgroup allows) (\d+) MB", server.log())[1]) // 64))


def restart(server, command):
    server.stop()
    server.command = command
    server.start()
    eventually(lambda: server.ringhold("READY", "SELF").returncode == 0, "it has all its keys")


@case(variants=KINDS)
def the_log_and_the_status_name_the_limit(flags):
    with standalone(*flags) as server:
        megabytes = int(re.search(r"--max-memory is (\d+)mb", server.log())[1])
        assert 0 < megabytes * MB < os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") * 2 / 3
        assert memory(server)["maxmemory"] == megabytes * MB
        shown = re.search(r"^memory: 0% of ([\d.]+) ([MGT])B$", server.ringhold("status").stdout, re.MULTILINE)
        assert 0.9 < float(shown[1]) * 1024 ** "MGT".index(shown[2]) / megabytes < 1.15, shown


@case(variants=KINDS, timeout=120)
def a_full_server_gains_nothing_by_restarts(flags):
    with standalone(*flags, "--memory-shared-by", small_share()) as server:
        limit = memory(server)["maxmemory"]
        write(server, "key", 2 * limit // MB)
        assert limit * 0.9 < memory(server)["used_memory"] < limit * 1.2
        eventually(lambda: list(server.folder.glob("**/*bound")), "the limit is recorded")
        for _ in range(2):
            restart(server, server.command)
            holds_for(lambda: memory(server)["maxmemory"] == limit, "the limit", 0.3)


@case(variants=KINDS, timeout=120)
def a_server_that_had_no_limit_keeps_its_keys_and_takes_writes(flags):
    with standalone(*flags, "--memory-shared-by", small_share()) as server:
        derived, usual = memory(server)["maxmemory"], server.command
        megabytes = 2 * derived // MB + 16
        restart(server, [*usual, "--max-memory", "0"])
        keys = write(server, "old", megabytes)
        for turn in range(2):
            restart(server, usual)
            server.wait_log("holds more than its share")
            keys += write(server, f"new{turn}", 1)
            assert server.redis().dbsize() == keys == (megabytes + turn + 1) * KEYS_PER_MB
            assert memory(server)["maxmemory"] < 1.2 * megabytes * MB
        server.redis().flushall()
        eventually(lambda: memory(server)["maxmemory"] == derived, "the limit falls with the keys")

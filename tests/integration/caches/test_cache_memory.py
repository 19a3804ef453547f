"""A cache that starts from its backup with less memory than it had."""

import re

from harness import workspace
from harness.case import case
from harness.cluster import dataserver, standalone
from harness.keyspace import ask, send
from harness.processes import run


def backup_of(count, *more):
    """Keys of 10 kB: k0 was used last, and each further one a minute earlier. The odd ones expire."""
    flags = ("--backup", str(workspace.new_folder("disk") / "dump.rh"))
    with standalone(*flags) as server:
        payload = send(server, ("SET", "k0", "x" * 10_000), ("DUMP", "k0"))[1]
        send(server, *(("RESTORE", f"k{i}", i % 2 * 10**9, payload, "IDLETIME", 60 * i) for i in range(1, count)), *more)
    return (*flags, "--buffer-memory", "16mb")


def numbers(server):
    return sorted(int(key[1:]) for key in ask(server, "KEYS", "k*"))


@case(variants={"lru": "allkeys-lru", "lfu": "allkeys-lfu"})
def exactly_the_most_recent_keys_survive(policy):
    with standalone(*backup_of(1000), "--max-memory", "2mb", "--eviction", policy) as server:
        kept, info = numbers(server), server.redis().info()
        assert len(kept) > 190 and kept == list(range(len(kept))), kept
        assert info["used_memory"] <= 2 << 20 and info["rdb_last_load_keys_loaded"] == 1000 - info["evicted_keys"] == len(kept), info


@case()
def volatile_policy_keeps_the_keys_that_do_not_expire():
    with standalone(*backup_of(1000), "--max-memory", "6mb", "--eviction", "volatile") as server:
        kept = numbers(server)
        assert len(kept) > 580 and kept == sorted([*range(0, 1000, 2), *range(1, 2 * (len(kept) - 500), 2)]), kept


@case()
def large_values_are_whole_or_gone():
    """One that can never fit takes no other key with it."""
    lists = [("RPUSH", name, *["x" * 1000] * size) for name, size in (("fits", 700), ("huge", 5000), ("vast", 4000))]
    with standalone(*backup_of(100, *lists), "--max-memory", "2mb") as server:
        assert send(server, ("LLEN", "fits"), ("EXISTS", "huge", "vast"), ("DBSIZE",)) == [700, 0, 101]


@case(slow=True)
def noeviction_names_the_memory_that_is_enough():
    flags = (*backup_of(3000, ("RPUSH", "list", *["x" * 1000] * 5000)), "--eviction", "none", "--max-memory")
    refusal = run(dataserver("alone", *flags, "2mb", shard=False).command, 10)
    needed = re.search(r"does not fit: .* --max-memory (\d+)mb", refusal.stderr)
    assert refusal.returncode == 1 and needed and int(needed[1]) < 45, refusal.stderr
    with standalone(*flags, f"{needed[1]}mb") as server:
        assert send(server, ("DBSIZE",), ("SET", "more", 1)) == [3001, "OK"]
    # A full cache is a little above its bound, and must start from its own file.
    with standalone(*flags, "33mb") as server:
        assert ask(server, "DBSIZE") == 3002

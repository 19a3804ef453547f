"""Today's programs start on the files that each released level left: tests/golden/clusters."""

import functools
import struct
import subprocess
import time

from harness import golden_archives, golden_clusters, preload, workspace
from harness.case import case
from harness.certs import CertSet
from harness.cluster import Cluster, keys_of
from harness.golden_clusters import STATES, GoldenCluster, stamped_reply, states_of, users_of
from harness.keyspace import ask, expect_same
from harness.releases import RELEASES, own_level
from harness.transfer import done
from harness.wait import eventually

LEVELS = {path.name.partition(".")[0]: path for path in sorted(golden_clusters.FOLDER.glob("level-*.tar.xz"))}
YEAR_2020 = 1_577_836_800
LEVEL_OF_KEPT_FLUSHES = 14


def clock_at(seconds):
    """The environment of a program whose wall clock goes on from that time."""
    path = workspace.new_folder("clock") / "shift"
    path.write_bytes(struct.pack("=q", int(seconds - time.time())))
    return {**preload.environment("shifted_clock.c", "timed_waits.c"), "SHIFTED_CLOCK": str(path)}


@functools.cache
def lasting_certs():
    """Valid at the time of every recording, and now."""
    folder = workspace.new_folder("certs")
    settings = [f"{name}={value}" for name, value in clock_at(YEAR_2020).items()]
    command = ["env", *settings, workspace.ROOT / "certs" / "make-certs", "--dir", folder, "--days", "36500"]
    subprocess.run(command, check=True, capture_output=True, stdin=subprocess.DEVNULL, timeout=60)
    return CertSet(folder)


def number_of(level):
    return int(level.removeprefix("level-"))


def unpack(packed, name, folder):
    subprocess.run(["tar", "--extract", "--no-same-owner", "--strip-components=1", "--file", packed, "--directory", folder, name], check=True)


def expect_kept_flush(node, env):
    """commands.txt has flushed this key."""
    (flush,) = (one for one in done(node, "undo-flush", "--list", env=env)["flushes"] if one["databases"] == "database 2")
    done(node, "undo-flush", "--flush", flush["time"], "--yes", env=env)
    assert ask(node, "GET", "flushed", database=2) == b"1"


def expect_own_level_and_writes(cluster, shard):
    def level():
        return next(one["release_level"] for one in cluster.status()["shards"] if one["name"] == shard)

    eventually(lambda: level() == own_level(), f"shard {shard} has this release's level")
    (key,) = keys_of([owner[0] for owner in cluster.owners()], shard, 1)
    assert ask(cluster.proxy, "JSON.SET", key, "$", "[1]") == "OK"
    assert ask(cluster.proxy, "JSON.GET", key) == b"[1]"


@case(variants={f"{level}.{state}": (level, state) for level in LEVELS for state in states_of(number_of(level))}, slow=True)
def opens_whole(level_and_state):
    level, state = level_and_state
    packed = LEVELS[level]
    recorded = golden_archives.recorded(packed)
    env = clock_at(recorded["time"] / 1000 + 2)
    cluster = GoldenCluster(certs=lasting_certs(), env=env)
    unpack(packed, state, cluster.folder)
    nodes = [*cluster.servers.values(), cluster.proxy]
    for node in nodes:
        node.start()
    cluster.wait_shards("ac" if state == "moving" else "ab")
    cluster.wait_serving()
    expect_same(golden_clusters.contents_of(cluster.proxy), recorded["keys"])
    assert users_of(cluster.proxy) == recorded["users"]
    stamped = recorded["stamped"]
    for sequence, reply in enumerate(stamped["replies"], 1):
        assert stamped_reply(cluster.proxy, stamped["key"], sequence, stamped["deadline"]) == reply
    if number_of(level) >= LEVEL_OF_KEPT_FLUSHES:
        expect_kept_flush(cluster.proxy, env)
    for node in reversed(nodes):
        node.stop()


@case(variants={release.version: release for release in RELEASES}, slow=True)
def is_upgraded_by_a_full_stop(release):
    """As docs/operations.md says. Shard a does not depend on b, whose server comes back later."""
    packed = LEVELS[f"level-{release.level}"]
    env = clock_at(golden_archives.recorded(packed)["time"] / 1000 + 2)
    cluster = GoldenCluster(certs=lasting_certs(), env=env)
    unpack(packed, "logs", cluster.folder)
    cluster["a1"].start()
    cluster.proxy.start()
    expect_own_level_and_writes(cluster, "a")
    cluster["b1"].start()
    expect_own_level_and_writes(cluster, "b")
    cluster.wait_serving()
    for node in (cluster.proxy, cluster["b1"], cluster["a1"]):
        node.stop()


@case(variants=LEVELS)
def the_file_of_users_serves_a_new_cluster(packed):
    folder = workspace.new_folder("users")
    unpack(packed, f"{STATES[0]}/users.acl", folder)
    with Cluster(1, "--acl-file", folder / "users.acl") as cluster:
        eventually(lambda: len(users_of(cluster.proxy)) > 1, "the file is applied")
        assert users_of(cluster.proxy) == golden_archives.recorded(packed)["users"]

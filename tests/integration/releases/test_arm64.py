"""Ringhold for arm64, under qemu-user. Each case builds only what it runs. qemu keeps this machine's page size and memory order."""

import sys

from harness import arm64, workspace
from harness.case import case, note
from harness.processes import run
from harness.replicas import ReplicatedCluster
from harness.transfer import done

TIMEOUT = 2 * arm64.BUILD_SECONDS
SUITES = {"golden": ("golden-commands", "golden-control", "golden-raft", "golden-upstream"), "unit": ("unit_tests",)}
LARGE = "0123456789" * 500_000
# It runs for many time slices, and throws exceptions on its fiber.
SCRIPT = "local sum = 0.5 for i = 1, 2e6 do sum = sum + 1 if i % 1e5 == 0 then pcall(error) end end return redis.call('INCRBYFLOAT', KEYS[1], sum)"


def emulate(*servers):
    for server in servers:
        server.command[0] = server.command[0].replace(str(workspace.BIN), str(arm64.BIN))


@case(timeout=TIMEOUT, full_only=True, alone=True)
def a_cluster_moves_there_and_survives_kills():
    """As docs/platforms.md says: shard b, on arm64, replaces shard a."""
    arm64.build("ringhold-dataserver", "ringhold-proxy")
    cluster = ReplicatedCluster(3, 1, "--deadline", "30s", spare_shards=1)
    new = [cluster[name] for name in ("b1", "b2", "b3")]
    emulate(cluster.proxy, *new)
    with cluster, cluster.proxy.redis(socket_timeout=60) as client:
        expected = cluster.fill(500) | {"größe": LARGE, "sum": "0.25"}
        client.mset(expected)
        cluster.listed = [server.name for server in new]
        cluster.write(cluster.entries(*cluster.listed))
        cluster.wait_shards("b", 300)
        cluster.wait_whole(60)
        expected["sum"] = "2000000.75"
        assert client.eval(SCRIPT, 1, "sum") == expected["sum"]

        cluster.leader("b").kill()
        expected["größe"] += "end"
        assert client.append("größe", "end") == len(expected["größe"])
        for server in new:
            if server.alive():
                server.kill()
        for server in new:
            server.start()
        cluster.wait_whole(60)
        assert client.mget(expected) == list(expected.values())
        with cluster.leader("b").redis() as direct:
            assert direct.info("server")["os"].endswith("aarch64")


@case(timeout=TIMEOUT, full_only=True, alone=True)
def its_tools_restore_an_archive_from_x86():
    arm64.build("ringhold", "ringhold-transfer", "ringhold-dataserver")
    archive = workspace.new_folder("archive")
    with ReplicatedCluster(1) as old:
        pairs = old.fill(500)
        done(old.proxy, "backup", archive)
    new = ReplicatedCluster(1, 1, "--deadline", "30s")
    emulate(new["a1"])
    with new:
        flags = ["--addr", f"127.0.0.1:{new.proxy.port}", *new.certs.client_flags("admin")]
        # Without binfmt_misc, the emulated client cannot start ringhold-transfer itself.
        arm64.checked(arm64.BIN / "ringhold-transfer", "restore", *flags, archive)
        assert arm64.checked(arm64.BIN / "ringhold", *flags, "MGET", *pairs).splitlines() == list(pairs.values())


@case(timeout=TIMEOUT, full_only=True, alone=True, variants={name: name for name in SUITES})
def passes(suite):
    """The quick cases."""
    arm64.build(*SUITES[suite])
    runner = [sys.executable, workspace.ROOT / "tests" / "runner" / "main.py", "--length", "quick", "--preset", "release"]
    result = run(["env", "RINGHOLD_TEST_SLOWDOWN=10", *runner, "--build", arm64.FOLDER, suite], arm64.BUILD_SECONDS)
    lines = [line for line in result.stdout.splitlines() if not line.startswith("ok ")]
    assert result.returncode == 0, "\n".join([*lines, result.stderr])
    note(lines[-1])

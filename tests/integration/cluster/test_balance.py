"""A whole database fills one shard: `status --check` says so, `cluster plan` forecasts it, and `cluster balance` cures it."""

import json
import uuid

import redis

from harness import workspace
from harness.case import FULL, case, note
from harness.replicas import ReplicatedCluster

ROOM = (64 if FULL else 8) * 2**20
VALUE = "v" * (ROOM // 8192)


def command(cluster, *words, code=0, who="admin", input=None):
    result = cluster.proxy.ringhold(*words, who=who, input=input, timeout=90)
    assert result.returncode == code, f"{words}: {result.returncode} {result.stdout}{result.stderr}"
    return result


def used(cluster):
    return {shard["name"]: shard["bytes"] for shard in cluster.status()["shards"]}


def fill(cluster, client, until=float("inf")):
    """Writes until the first -OOM, or until the cluster has so many bytes. Returns the number of new keys."""
    written = 0
    for _ in range(200):
        pipeline = client.pipeline(transaction=False)
        for _ in range(250):
            pipeline.set(uuid.uuid4().hex, VALUE)
        errors = [str(reply) for reply in pipeline.execute(raise_on_error=False) if reply is not True]
        assert all("maxmemory" in error for error in errors), errors
        written += 250 - len(errors)
        if errors or sum(used(cluster).values()) >= until:
            return written
    raise AssertionError("no shard gets full")


def with_one_redis(**options):
    port = workspace.free_port()
    flags = ("--max-memory", str(ROOM), "--eviction", "noeviction")
    cluster = ReplicatedCluster(1, 3, "--one-redis", f"127.0.0.1:{port}", flags=flags, **options)
    return cluster, redis.Redis(host="127.0.0.1", port=port, socket_timeout=30, **cluster.certs.redis_py("client"))


@case(timeout=240, slow=True)
def a_full_shard_is_named_and_relieved():
    cluster, one_redis = with_one_redis(spare_shards=1)
    with cluster:
        client = cluster.proxy.redis()
        fill(cluster, one_redis, until=0.74 * ROOM)
        keys = fill(cluster, client)
        note(f"the first -OOM comes at {sum(used(cluster).values()) / 3 / ROOM:.0%}")
        assert "ringhold cluster balance" in command(cluster, "status", "--check", code=1).stdout

        before = command(cluster, "cluster", "show").stdout
        preview = command(cluster, "cluster", "balance", who="client")
        assert json.loads(preview.stdout)["servers"][0]["weight"] < 30 and "afterwards" in preview.stderr
        command(cluster, "cluster", "balance", "--apply", who="client", code=1)
        assert command(cluster, "cluster", "show").stdout == before

        assert "is empty" in command(cluster, "cluster", "balance", "-", "--apply", input="", code=1).stderr
        older = json.dumps({**json.loads(before), "epoch": 1})
        assert command(cluster, "cluster", "balance", "-", input=older).stdout == preview.stdout

        command(cluster, "cluster", "balance", "--apply", "--wait")
        assert client.dbsize() == keys
        assert "memory" not in [warning["kind"] for warning in cluster.status()["warnings"]]
        assert "the weights stay" in command(cluster, "cluster", "balance", "--apply").stderr
        stale = command(cluster, "cluster", "apply", "-", str(json.loads(before)["epoch"]), input=before, code=1)
        assert "edited after epoch" in stale.stderr

        fill(cluster, client)
        share = sum(used(cluster).values()) / 3 / ROOM
        note(f"after a balance, at {share:.0%}")
        assert share >= 0.9
        command(cluster, "cluster", "add", "d", f"127.0.0.1:{cluster['d1'].port}", "--wait")
        assert cluster.status()["shards"][3]["weight"] == 100


@case(timeout=120, slow=True)
def one_redis_moves_as_planned():
    cluster, one_redis = with_one_redis()
    with cluster:
        keys = fill(cluster, one_redis, until=0.3 * ROOM)
        size = used(cluster)["a"]
        servers = cluster.entries("a1", "b1", "c1")
        servers[1]["databases"] = ["one-redis"]
        file = json.dumps({"servers": servers})
        plan = json.loads(command(cluster, "--json", "cluster", "plan", "-", input=file).stdout)
        assert abs(plan["moves"][0].pop("bytes") - size) < size / 100
        assert plan["moves"] == [{"from": "a", "to": "b", "slots": 1, "keys": keys, "databases": ["one-redis"]}]
        command(cluster, "cluster", "apply", "-", "--wait", input=file)
        assert abs(used(cluster)["b"] - plan["shards"][1]["bytes_after"]) < ROOM / 20 and one_redis.dbsize() == keys
        assert '"databases": ["one-redis"]' in command(cluster, "cluster", "show").stdout

        fill(cluster, cluster.proxy.redis(), until=1.2 * ROOM)
        alone = json.dumps({"servers": cluster.entries("a1")})
        assert "warning: shard a would be 12" in command(cluster, "cluster", "plan", "-", input=alone).stdout
        assert "nothing was changed" in command(cluster, "cluster", "balance", "-", "--apply", input=alone, code=1).stderr
        assert len(cluster.slots()) == 3 and cluster.status()["migration"] is None

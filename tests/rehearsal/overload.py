"""The surge: beside the programs, a crowd sends three times as much as the cluster can serve."""

from bench import compiled
from harness import workspace
from surge import Crowd, slow_script

# Clients and kinds of requests both take turns. With an odd number, each client sends every kind, so that the surge
# cannot favour cheap or costly ones, and its rate compares with the peak.
CLIENTS = 301
PEAK_SHARE_MIN = 70
COUNTERS = [f"surge:{number}" for number in range(1001)]


def requests():
    """Each increments one counter: by a plain command, a script, or a transaction with a hot key or a cold one."""
    for key in COUNTERS:
        yield [("INCR", key)]
        yield [slow_script(key)]
        for other in ("surge:hot", f"{key}:cold"):
            yield [("MULTI",), ("INCR", key), ("SET", other, 1), ("EXEC",)]


def terms(cluster):
    return sum(max(replica.get("term", 0) for replica in shard["replicas"]) for shard in cluster.status()["shards"])


def faults_of_surge(cluster, seconds):
    before = terms(cluster)
    with Crowd(compiled("surge", workspace.new_folder("tools")), cluster.port, cluster.certs, requests(), CLIENTS) as crowd:
        sample = crowd.surge(seconds, CLIENTS)
    print("the crowd of the surge:", ", ".join(f"{name} {value:,.0f}" for name, value in sample.items()), flush=True)
    counted = sum(int(count or 0) for count in cluster.command_at(None, "MGET", *COUNTERS))
    if not crowd.succeeded <= counted <= crowd.succeeded + sample["uncertain"]:
        yield f"surge: {crowd.succeeded:,} requests succeeded, but {counted:,} took effect"
    if crowd.errors:
        yield f"surge: the crowd got errors: {dict(crowd.errors)}"
    if sample["peak_share"] < PEAK_SHARE_MIN:
        yield f"surge: only {sample['peak_share']:.0f}% of the peak succeeded"
    if terms(cluster) != before:
        yield "surge: a shard has held an election"

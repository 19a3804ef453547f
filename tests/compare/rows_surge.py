"""surge.*: three times as many requests as the cluster can serve. Each round has a new cluster, so no backlog reaches the next."""

import contextlib
import functools

from rows import BEFORE, OURS, Group, Row
from rows_across import client_of, pairs_of, transaction
from rows_crowds import CLIENTS, QUEUE_WORKERS, QUEUES, WHERE, crowd_at, queue_workers, transactions
from rows_mixed import SLOW_SYNCS
from surge import slow_script
from systems_cluster import REPLICATED

SECONDS = 10
QUICK_SECONDS = 2  # its backlog still outlasts --deadline
KEYS = [f"key:{number}" for number in range(10_007)]


def groups():
    # The number is how many requests are under way while the peak is measured.
    kinds = (
        ("plain", "SET", plain, 64 * CLIENTS),
        ("costly", "SETs, each with a BITCOUNT of 2 MB", costly, CLIENTS),
        ("scripts", "scripts that compute for about 1 ms, and write", scripts, CLIENTS),
        ("hot", "transactions on the same two slots", hot, CLIENTS),
        ("cold", "transactions on random keys of two shards", cold, CLIENTS),
        ("workers", f"jobs for {QUEUE_WORKERS} workers on {len(QUEUES)} queues", queue_workers, QUEUE_WORKERS),
        ("connections.proxy", "new TLS connections to the proxy, each for one SET", connections, 50),
        ("connections.leader", "new TLS connections to a leader, each for one SET", connections_to_leader, 50),
    )
    rows = [Row(f"surge.{name}", f"a surge of {what}; {WHERE}", functools.partial(surge, make, at_once)) for name, what, make, at_once in kinds]
    return [Group((OURS, BEFORE), lambda _, name: contextlib.nullcontext(REPLICATED[name]), rows, rounds_max=3)]


def surge(make_crowd, at_once, bench, kind):
    with kind(bench, **SLOW_SYNCS, shards=3) as system, make_crowd(system) as crowd:
        terms = system.terms()
        sample = crowd.surge(QUICK_SECONDS if bench.quick else SECONDS, at_once)
        return {**sample, "elections": system.terms() - terms}


def sets():
    return ([("SET", key, "x" * 64)] for key in KEYS)


def plain(system):
    return crowd_at(system, sets(), CLIENTS)


def costly(system):
    with client_of(system) as client:
        client.set("bitmap", b"x" * (2 << 20))
    return crowd_at(system, ([("BITCOUNT", "bitmap"), *write] for write in sets()), CLIENTS)


def scripts(system):
    return crowd_at(system, ([slow_script(key)] for key in KEYS), CLIENTS)


def hot(system):
    return crowd_at(system, transactions(system, "enqueue"), CLIENTS)


def cold(system):
    return crowd_at(system, (transaction(*pair) for pair in pairs_of(system)), CLIENTS)


def connections(system):
    return crowd_at(system, sets(), 0)


def connections_to_leader(system):
    return crowd_at(system, sets(), 0, port=next(filter(system.leads_all, system.ports_of_shards[0])))

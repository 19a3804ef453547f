"""docs/machines.md, "Survive the loss of a site": --leader-zones, and three sites with delay between them."""

import concurrent.futures
import contextlib
import statistics
import threading
import time

from harness import namespaces, workspace
from harness.case import case, expect_limit, note
from harness.cluster import standalone
from harness.processes import run
from harness.replicas import Counting, ReplicatedCluster
from harness.resp import ReplyError, encode
from harness.scraping import scrape
from harness.sites import NAMESPACES, ThreeSites
from harness.wait import eventually

ROUND_TRIP = 0.030
MIXED = [words for n in range(50) for words in (("SET", f"mixed:{n}", n), ("GET", f"mixed:{n}"))]
# Each with the round trips that the distance may add. A tenth stands for none.
REQUESTS = {"GET": ([("GET", "key")], 0.1), "SET": ([("SET", "key", 1)], 1.2), "a mixed pipeline of 100": (MIXED, 2.4)}
ACROSS_SHARDS = [("MULTI",), *(("INCR", f"across:{n}") for n in range(10)), ("EXEC",)]
BULK = [("SET", f"bulk:{n}", "x" * 4096) for n in range(500)]


class InThreeZones(ReplicatedCluster):
    def _replica(self, name, flags, env):
        return super()._replica(name, [*flags, "--zone", list(NAMESPACES)[int(name[1:]) - 1]], env)


def leaders(cluster):
    """The term and the zone of each shard's newest leader."""
    shards = cluster.status()["shards"]
    return [max(((one["term"], one["zone"]) for one in shard["replicas"] if one["role"] == "leader"), default=(0, "")) for shard in shards]


def wait_led_from(cluster, zone):
    eventually(lambda: all(there == zone for _, there in leaders(cluster)), f"all leaders are in the {zone}", 90, 0.5)


def timed(connection, commands):
    request = b"".join(encode(*words) for words in commands)
    began = time.monotonic()
    connection.send(request)
    errors = [reply for _ in commands if isinstance(reply := connection.reply(), ReplyError)]
    assert not errors, errors[0]
    return time.monotonic() - began


def median_time(node, commands):
    with node.connect() as connection:
        return statistics.median(timed(connection, commands) for _ in range(31))


@contextlib.contextmanager
def writing_in_bulk(node):
    """At half the rate that four clients reach when they never pause."""
    stopping = threading.Event()

    def write(batches, interval):
        with node.connect(timeout=60) as connection:
            for _ in range(batches):
                if stopping.wait(max(0.0, interval - timed(connection, BULK))):
                    return

    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        began = time.monotonic()
        list(pool.map(write, [5] * 4, [0] * 4))
        interval = 2 * (time.monotonic() - began) / 5
        note(f"half the peak load is {4 * len(BULK) / interval:.0f} writes of 4 KB a second")
        writers = pool.map(write, [10_000] * 4, [interval] * 4)
        try:
            yield
        finally:
            stopping.set()
        list(writers)


@case()
def a_server_names_its_zone():
    with standalone("--zone", "east") as server, server.connect() as connection:
        assert b"\r\navailability_zone:east\r\n" in connection.command("INFO", "server")
        assert connection.command("HELLO", 2)[-2:] == [b"availability_zone", b"east"]
    with standalone() as server, server.connect() as connection:
        assert b"availability_zone" not in connection.command("INFO", "server") and b"availability_zone" not in connection.command("HELLO", 2)
    refused = run([workspace.DATASERVER, "--leader-zones", "east,east"])
    assert refused.returncode == 2 and "zone east is named twice" in refused.stderr, refused


@case(slow=True)
def a_proxy_sets_the_list_at_all_replicas():
    with InThreeZones(flags=["--leader-zones", "east"]) as cluster, cluster.proxy.connect("admin") as admin:
        def warnings():
            return [one["text"] for one in cluster.status()["warnings"] if one["kind"] == "leader-zone"]

        def lists():
            return [one.get("leader_zones") for one in cluster.replicas().values()]

        assert lists() == [["east"]] * 3 and not warnings()
        assert "named twice" in str(admin.command("CONFIG", "SET", "leader-zones", "west,west"))
        assert admin.command("CONFIG", "SET", "LEADER-ZONES", "west, north", "lua-time-limit", 1234) == "OK"
        eventually(lambda: lists() == [["west", "north"]] * 3, "all replicas have the list")
        eventually(lambda: admin.command("CONFIG", "GET", "leader-zones")[1] == b"west,north", "the proxy shows it")
        with cluster.leader().connect("admin") as leader:
            assert leader.command("CONFIG", "GET", "lua-time-limit")[1] == b"1234"
        check = cluster.proxy.ringhold("status", "--check")
        assert check.returncode == 1 and "names north, but no server" in check.stdout and "names north" in cluster.status_text(), check
        assert scrape(cluster.proxy).value("ringhold_leader_zone_warnings") == 1
        assert admin.command("CONFIG", "SET", "leader-zones", "") == "OK"
        eventually(lambda: not warnings(), "no list is left")
        with cluster["a2"].connect("admin") as one:
            assert one.command("CONFIG", "SET", "leader-zones", "west") == "OK"
        eventually(lambda: "differ in --leader-zones" in "".join(warnings()), "the status names the difference")


@case(slow=True)
def a_full_disk_leads_only_if_no_other_can():
    """Drains apply the ranks at once, without the 30 s for which a replica must be up."""
    cluster = InThreeZones(flags=["--leader-zones", "east,west"])
    disks = {name: cluster.directory(name) for name in ("a1", "a2")}

    def fill(name):
        namespaces.fill_disk(disks[name])
        cluster[name].wait_log("is full", 0, 20)
        eventually(lambda: cluster.replicas()[name]["disk_free_bytes"] < 1 << 20, "the proxy knows it")

    def successor_of_the_south():
        if (leader := cluster.leader()).name != "a3":
            with leader.connect("admin") as admin:
                assert admin.command("MEMBER", "TRANSFER", cluster.address("a3")) == "OK"
        wait_led_from(cluster, "south")
        for verb in ("drain", "undrain"):
            done = cluster.proxy.ringhold("cluster", verb, "south", who="admin")
            assert done.returncode == 0, done
        return cluster.leader().name

    with contextlib.ExitStack() as stack:
        for disk in disks.values():
            namespaces.small_disk(disk, 128)
            stack.callback(namespaces.unmount, disk)
        stack.enter_context(cluster)
        fill("a1")
        assert successor_of_the_south() == "a2"
        fill("a2")
        assert successor_of_the_south() == "a1"


def measure_requests(cluster):
    near = {name: median_time(cluster.east_proxy, commands) for name, (commands, _) in REQUESTS.items()}
    cluster.set_round_trip(ROUND_TRIP)
    for name, (commands, round_trips_max) in REQUESTS.items():
        far = median_time(cluster.east_proxy, commands)
        added = (far - near[name]) / ROUND_TRIP
        note(f"{name}: {1000 * far:.1f} ms, {added:.2f} round trips more than at one site")
        expect_limit(added <= round_trips_max, f"{name} takes {added:.2f} round trips")
    note(f"one client makes {1 / median_time(cluster.east_proxy, ACROSS_SHARDS):.1f} transactions across shards a second")


def measure_lease(cluster):
    for round_trip in (0.15, 0.17, 0.2, 0.25):
        cluster.set_round_trip(round_trip)
        with cluster.east_proxy.connect() as connection:
            times = []
            for _ in range(50):
                time.sleep(0.023)  # reads fall on all moments between two heartbeats
                times.append(timed(connection, [("GET", "key")]))
        note(f"with round trips of {1000 * round_trip:.0f} ms, {sum(one > round_trip / 2 for one in times)} of 50 reads ask a majority")


@case(timeout=400, full_only=True, alone=True)
def the_leading_site_is_lost_and_returns():
    with ThreeSites("--leader-zones", "east,west") as cluster:
        wait_led_from(cluster, "east")
        measure_requests(cluster)
        with Counting(cluster.proxy, clients=8) as load, Counting(cluster.east_proxy, prefix="east", may_fail=True) as lost_load:
            with cluster.cut_off("east"):
                load.flows()
                wait_led_from(cluster, "west")
                load.stopping.wait(6)  # longer than silent connections are kept
                load.flows()
                waited = load.slowest
                note(f"without the east, three requests of a client in the west took at most {waited:.2f} s")
                before = leaders(cluster)
            healed = time.monotonic()
            with writing_in_bulk(cluster.proxy):
                wait_led_from(cluster, "east")
                back = time.monotonic() - healed
            after = leaders(cluster)
            load.flows()
            lost_load.flows()
        load.check(cluster.east_proxy)
        lost_load.check(cluster.proxy)
        note(f"the leaders were back {back:.0f} s after the network")
        expect_limit(waited < 2 + 5 * ROUND_TRIP and back < 45, "the leaders moved too late")
        assert after == [(term + 1, "east") for term, _ in before], f"not one transfer each: from {before} to {after}"
        measure_lease(cluster)

"""What somebody finds in the dashboard alone: why a queue is stuck, who flushed a database, what a server lacks."""

import itertools

from harness import transfer
from harness.case import case
from harness.cluster import Cluster
from harness.dashboard import MARKUP, check_clean, check_looks, click, dashboard, enter, go, shows, url_of
from harness.replicas import ReplicatedCluster
from harness.users import AsUser, ask, define
from harness.wait import eventually


def stream_with_group(client, key, read):
    ids = [client.xadd(key, {"n": number}) for number in range(15)]
    client.xgroup_create(key, "workers", "0")
    if read:
        client.xreadgroup("workers", MARKUP, {key: ">"}, count=read)
    return ids


@case(timeout=120)
def why_a_queue_is_stuck():
    flags = ("--max-memory", "8mb", "--eviction", "noeviction", "--zone", "east")
    with Cluster(2, dataserver_flags=flags) as cluster, dashboard(cluster) as page, cluster.proxy.connect() as worker:
        client, other = cluster.proxy.redis(), cluster.proxy.redis(db=2)
        client.xclaim("orders", "workers", MARKUP, 0, stream_with_group(client, "orders", 12)[:1], idle=600_000)
        stream_with_group(client, "unread", 0)
        client.xack("done", "workers", *stream_with_group(client, "done", 15))
        other.rpush("mail:queue", "first")
        other.rpush("healthy", *range(10_000))
        other.rpush("heavy", "0" * 20_000, "1" * 20_000)
        other.rpush("recovers", "first")
        stream_with_group(client, "orphaned", 0)
        client.xadd("orphaned", {"n": 15})
        for consumer, count in (("many", 15), ("one", 1)):
            client.xreadgroup("workers", consumer, {"orphaned": ">"}, count=count)
        worker.send(b"BRPOP mail:queue 0\r\n")  # in the wrong database
        click(page, "Queues", "#tabs")
        states = """Object.fromEntries([...document.querySelectorAll('#queue-list tbody tr')].map(row =>
          [row.querySelector('a').innerText, row.querySelector('.state').innerText]))"""
        expected = {"orders": f"Consumer {MARKUP} does not acknowledge", "unread": "Group workers has no consumer", "done": "Up to date",
                    "mail:queue": "Grows, and nobody takes from it", "healthy": "Draining", "heavy": "Moving",
                    "recovers": "Grows, and nobody takes from it", "orphaned": "Consumers many, one do not acknowledge"}  # fmt: skip
        jobs = itertools.count()

        def work():
            job = next(jobs)
            other.pipeline().lpush("mail:queue", job).lpop("healthy").rpush("heavy", f"{job:20000}").lpop("heavy").execute()
            return True

        page.wait(lambda: work() and other.rpush("recovers", *range(50)) and page.evaluate(states) == expected, "a verdict on each", 30)
        page.wait(lambda: work() and other.lpop("recovers") and page.evaluate(states)["recovers"] == "Draining", "it drains, though it has grown")
        shows(page, "#queue-list", "holds 12 entries without XACK, one of them for 10 min", "15 entries not yet")
        shows(page, "#queue-list", "1 client waits for this name, but in database 0")
        shows(page, "#blocked", "mail:queue", "BRPOP", "(default)")
        check_looks(page)
        click(page, "orders", "#queue-list")
        shows(page, "#key", "does not acknowledge", "Pending in workers", "10 min")
        assert page.text("#key [aria-label='Consumer groups'] tbody tr").split()[:4] == ["workers", "3", "12", "1"]
        check_looks(page)
        other.set("the largest", "x" * 2**21)
        go(page, "activity", show="large")
        click(page, "Scan all keys")
        shows(page, "#closer-note", "The largest of 9 keys")
        assert page.text("#closer tbody tr").split()[:3] == ["the", "largest", "2"]
        go(page, "queues")
        pipeline = other.pipeline(transaction=False)
        for number in range(100):
            pipeline.set(number, "x" * 100_000)
        assert "maxmemory" in str(pipeline.execute(raise_on_error=False)[-1])
        shows(page, "#alerts", "out of memory", "and cannot evict")
        go(page, "overview")
        shows(page, "tr[data-row=b] .meter.full", "% of 8")
        shows(page, "#zones", "east", "2 of 2")
        check_looks(page)
        cluster["b"].kill()
        shows(page, "#alerts", "Shard b is down", "% of database 0; databases 2, 4,", f"127.0.0.1:{cluster['b'].port} is down")
        assert page.evaluate("document.querySelector('.alert a').hash") == "#a-shard-is-down"
        go(page, "queues")
        shows(page, "#queue-note", "Could not search databases 2, 4,", timeout=40)
        check_clean(page, url_of(cluster.proxy.port))
        cluster["b"].start()


# Holds each SCAN after a search's first until release() is called, as a large database would.
SLOW_SCANS = """import('./dashboard/net/connection.js').then(({Connection: {prototype}}) => {
  const {send} = prototype, released = new Promise(done => { window.release = done; });
  prototype.send = async function(words) {
    if (words[0] === 'SCAN' && words[1] !== '0') await released;
    return send.call(this, words);
  };
})"""


@case(timeout=120)
def queues_are_shown_while_the_search_goes_on():
    with Cluster(1) as cluster, dashboard(cluster) as page:
        cluster.proxy.redis(db=1).eval("for i = 1, 1500 do redis.call('rpush', 'large:' .. i, 'x', 'y') end", 0)
        cluster.proxy.redis(db=2).rpush("small", "x", "y", "z")
        page.evaluate(SLOW_SCANS)
        go(page, "queues")
        shows(page, "#queue-list", "small", "large:")
        shows(page, "#queue-count", "Searching")
        click(page, "Stop")
        shows(page, "#queue-count", "Not all keys were searched")
        page.evaluate("release()")
        click(page, "Search again")
        shows(page, "#queue-count", "50 of 1,501", "Searched at")
        # A search that was slow is repeated too, and prefers a short queue that grows to long ones that rest.
        page.evaluate(SLOW_SCANS)
        click(page, "Search again")
        page.evaluate("new Promise(done => setTimeout(done, 1100)).then(release)")
        shows(page, "#queue-count", "Searched at")
        cluster.proxy.redis(db=3).rpush("without a worker", "x")
        shows(page, "#queue-list", "without a worker", timeout=40)
        check_clean(page, url_of(cluster.proxy.port))


@case(timeout=120)
def a_slow_command_comes_before_those_that_waited_for_it():
    with ReplicatedCluster(1) as cluster, cluster.proxy.connect() as slow, cluster.proxy.connect() as waiting:
        client = cluster.proxy.redis()
        slow.send(b'EVAL "for i = 1, 3e7 do end redis.call([[set]], KEYS[1], 1)" 1 k\r\n')
        eventually(lambda: waiting.send(b"GET user:1\r\n" * 5) or client.exists("k"), "the script has ended")
        with dashboard(cluster) as page:
            go(page, "activity")
            shows(page, "#closer", "may have waited for EVAL")
            assert page.text("#closer tbody tr").startswith("EVAL"), page.text("#closer")


@case(timeout=120)
def who_flushed_a_database_before_the_page_was_opened():
    with ReplicatedCluster(1) as cluster:
        define(cluster.proxy, "<b>intern</b> on >secret ~* +@all")
        intern = AsUser(cluster.proxy, "<b>intern</b>").redis(db=3)
        assert intern.client_setname("cleanup") and intern.set("k", "v") and intern.flushdb()
        with dashboard(cluster) as page:
            shows(page, "#recent", "FLUSHDB", "by user <b>intern</b>", "as client cleanup from 127.0.0.1:")
            go(page, "keys", db=3)
            shows(page, "#key-flush", "FLUSHDB", "<b>intern</b>")
            click(page, "All flushes")
            page.wait("document.querySelector('#event-list').children.length === 1", "the flush alone")
            shows(page, "#event-list", "database 3", "<b>intern</b>")
            shows(page, "#event-list", "ringhold undo-flush can undo it until 20", "Undo a flush")
            shows(page, "#event-foot", "role admin")
            check_looks(page)
            click(page, "All", "#event-kinds")
            enter(page, "#event-filter", "nobody did this")
            shows(page, "#event-note", "No such events")
            go(page, "backups")
            shows(page, "#backup-state", "There is no backup", "ringhold undo-flush")
            transfer.done(cluster.proxy, "undo-flush", "--yes")
            go(page, "events", kind="flush")
            enter(page, "#event-filter", "")
            shows(page, "#event-list", "Undone at 20")
            assert ask(cluster.proxy, "CONFIG SET maxmemory 64mb") == "OK"
            go(page, "servers")
            shows(page, "#server-list", "% of a core", "MB of ", "of 64.0 MB", "free of")
            check_looks(page)
            check_clean(page, url_of(cluster.proxy.port))

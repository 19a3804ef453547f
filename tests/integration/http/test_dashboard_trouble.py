"""What somebody finds in the dashboard alone: why a queue is stuck, who flushed a database, what a server lacks."""

from harness.case import case
from harness.cluster import Cluster
from harness.dashboard import MARKUP, check_clean, check_looks, click, dashboard, enter, go, shows, url_of
from harness.replicas import ReplicatedCluster
from harness.users import AsUser, ask, define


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
        worker.send(b"BRPOP mail:queue 0\r\n")  # in the wrong database
        click(page, "Queues", "#tabs")
        states = """Object.fromEntries([...document.querySelectorAll('#queue-list tbody tr')].map(row =>
          [row.querySelector('a').innerText, row.querySelector('.state').innerText]))"""
        expected = {"orders": f"Consumer {MARKUP} does not acknowledge", "unread": "Group workers has no consumer", "done": "Up to date",
                    "mail:queue": "Grows, and nobody takes from it", "healthy": "Draining"}  # fmt: skip
        page.wait(lambda: other.lpush("mail:queue", "more") and other.lpop("healthy") and page.evaluate(states) == expected, "a verdict on each")
        shows(page, "#queue-list", "holds 12 entries without XACK, one of them for 10 min", "15 entries not yet")
        shows(page, "#queue-list", "1 client waits for this name, but in database 0")
        shows(page, "#blocked", "mail:queue", "BRPOP", "(default)")
        check_looks(page)
        click(page, "orders", "#queue-list")
        shows(page, "#key", "does not acknowledge", "Pending in workers", "10 min")
        assert page.text("#key [aria-label='Consumer groups'] tbody tr").split()[:4] == ["workers", "3", "12", "1"]
        check_looks(page)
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
        shows(page, "#alerts", "Shard b is down")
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
        cluster.proxy.redis(db=1).eval("for i = 1, 1500 do redis.call('rpush', 'large:' .. i, 'x') end", 0)
        cluster.proxy.redis(db=2).rpush("small", "x", "y")
        page.evaluate(SLOW_SCANS)
        go(page, "queues")
        shows(page, "#queue-list", "small", "large:")
        shows(page, "#queue-count", "Searching")
        click(page, "Stop")
        shows(page, "#queue-count", "that were searched")
        page.evaluate("release()")
        click(page, "Search again")
        shows(page, "#queue-count", "the 50 longest of 1,501")
        check_clean(page, url_of(cluster.proxy.port))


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
            shows(page, "#event-foot", "role admin")
            check_looks(page)
            click(page, "All", "#event-kinds")
            enter(page, "#event-filter", "nobody did this")
            shows(page, "#event-note", "No such events")
            go(page, "backups")
            shows(page, "#backup-state", "There is no backup", "ringhold undo-flush")
            assert ask(cluster.proxy, "CONFIG SET maxmemory 64mb") == "OK"
            go(page, "servers")
            shows(page, "#server-list", "% of a core", "MB of ", "of 64.0 MB", "free of")
            check_looks(page)
            check_clean(page, url_of(cluster.proxy.port))

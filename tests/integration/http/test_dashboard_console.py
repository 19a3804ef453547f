"""The dashboard's console in Chromium, against a real cluster."""

from harness.case import case
from harness.cluster import Cluster
from harness.dashboard import MARKUP, check_clean, check_looks, click, confirm, dashboard, enter, go, shows, url_of
from harness.users import ask, define
from harness.wait import eventually


def send(page, line, *texts):
    """Types a line into an empty console, and waits for these texts."""
    page.wait("document.querySelector('#console-busy').hidden", "the last command has ended")
    click(page, "Clear")
    enter(page, "#command", line)
    page.key("Enter")
    shows(page, "#output", *texts)


@case(timeout=120)
def is_a_connection_like_any_other():
    with Cluster(1) as cluster, dashboard(cluster) as page:
        zero, three = (cluster.proxy.redis(db=db, decode_responses=False) for db in (0, 3))
        go(page, "console")
        shows(page, "#command-index", "sorted-set")
        enter(page, "#command", "xinf")
        page.key("Tab")
        shows(page, "#completions", "GROUPS", "Lists the consumer groups")
        page.key("ArrowDown")
        page.key("ArrowDown")
        page.key("Enter")
        assert page.evaluate("document.querySelector('#command').value") == "XINFO GROUPS "
        for name in ("SET", "ZADD", "XADD"):
            enter(page, "#command", name)
            shows(page, "#command-help", ask(cluster.proxy, f"HELP {name}")[0])

        send(page, f"SELECT 3\nSET \"k\\xff\\n\" '{MARKUP}é'\nGET \"k\\xff\\n\"", f'"{MARKUP}é"', "default[3]>")
        assert three.get(b"k\xff\n") == f"{MARKUP}é".encode() and zero.dbsize() == 0
        send(page, 'SET a "open', "A quote is not closed")
        send(page, "MULTI\nINCRBY n 9223372036854775807\nLPOP n\nEXEC", "(TX)", "1) (integer) 9223372036854775807", "2) (error) WRONGTYPE")
        check_looks(page)
        page.evaluate("document.querySelector('#command').focus()")
        page.key("ArrowUp")
        assert page.evaluate("document.querySelector('#command').value") == "EXEC"
        send(page, "AUTH nobody swordfish", "WRONGPASS")
        assert "swordfish" not in page.text()

        send(page, "SELECT 16\nSET misplaced 1", "The commands after it were not sent")
        send(page, "WATCH w\nQUIT", "No key is watched any more")
        send(page, "MULTI\nSET unguarded 1\nEXEC", "The WATCH has ended", "The commands after it were not sent")
        for loss, said in (("QUIT", "The connection is closed"), ("SUBSCRIBE news", "cannot listen"), ('SET a "open', "A quote is not closed")):
            send(page, "MULTI\nINCR half", "QUEUED")
            send(page, loss, said, "The transaction is aborted")
            send(page, "INCR half", "The transaction is aborted")
            send(page, "EXEC", "Nothing was executed")
            send(page, "EXISTS half", "(integer) 0")
        assert not three.exists("misplaced") and not three.exists("unguarded")

        three.rpush("many", *range(50_000))
        three.setrange("long", 10_000_000, "x")
        send(page, "LRANGE many 0 -1\nPING", "and 48,000 more", "PONG")
        send(page, "GET long\nPING", "the first 64.0 KB of 9.54 MB", "PONG")
        send(page, "HELLO 3\nHSET h f v\nHGETALL h\nHELLO 2", '1# "f" => "v"', '1) "server"')

        is_blocked = lambda: b"blocked-on=jobs" in ask(cluster.proxy, "CLIENT LIST")
        send(page, "BLPOP jobs 0")
        eventually(is_blocked, "it waits")
        three.rpush("jobs", "first")
        shows(page, "#output", '2) "first"')
        send(page, "BLPOP jobs 0")
        eventually(is_blocked, "it waits again")
        page.key("Escape")
        eventually(lambda: not is_blocked(), "it has left")
        three.rpush("jobs", "second")
        send(page, "LRANGE jobs 0 -1", '1) "second"')
        send(page, "SUBSCRIBE news", '"subscribe"')
        zero.publish("news", MARKUP)
        shows(page, "#output", f'3) "{MARKUP}"')
        click(page, "Stop", "#console")
        send(page, "MONITOR", "NOPERM", "needs the role admin")
        define(cluster.proxy, "watcher on >secret admin ~* +@all")
        send(page, "AUTH watcher secret\nMONITOR", "watcher[3]> MONITOR\nOK")
        page.wait(lambda: zero.get("watched") or '"watched"' in page.text("#output"), "another client's command")
        click(page, "Stop", "#console")
        send(page, "SET as-another-user 1", "The login has ended", "(logged out)[3]>")
        send(page, "RESET\nSELECT 3\nEXISTS as-another-user", "default[3]> EXISTS", "(integer) 0")
        send(page, "CLIENT REPLY OFF", "Nothing was sent")
        send(page, "PING\nLPOP n\n" + "PING\n" * 300, "1 of 302 commands failed", "command 2, LPOP n: WRONGTYPE")

        for line in ("flushdb\nSET after 1", "ACL DELUSER x", "KEYS *"):
            send(page, line)
            click(page, "Cancel", "dialog")
            shows(page, "#output", "Nothing was sent")
        assert three.exists("n") and not three.exists("after")
        send(page, "INFO keyspace", "db3:keys=")
        send(page, "FLUSHDB")
        shows(page, "dialog", "in database 3")
        confirm(page, "Run FLUSHDB")
        shows(page, "#output", "OK")
        assert three.dbsize() == 0
        go(page, "events", kind="flush")
        shows(page, "#event-list", "FLUSHDB of database 3", "by user default with certificate ringhold-client")
        go(page, "console")
        send(page, "CONFIG SET maxmemory 1")
        confirm(page, "Run CONFIG SET")
        shows(page, "#output", "NOPERM", "needs the role admin")
        check_clean(page, url_of(cluster.proxy.port))

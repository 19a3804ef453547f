"""The dashboard's Keys in Chromium, against real clusters."""

import json

from harness import workspace
from harness.case import case
from harness.cluster import Cluster, key_slot
from harness.dashboard import MARKUP, check_clean, check_looks, click, confirm, dashboard, enter, expose_modules, go, select, shows, url_of
from harness.resp import Connection

# As it is stored, and as it is shown. Several would look alike, or become one, in a page that took them for text.
NAMES = {
    MARKUP.encode(): MARKUP, b"": "(empty)", b"\xff\x00": "\\xff\\x00", b"\xfe\x00": "\\xfe\\x00", b"\\xff\\x00": "\\x5cxff\\x5cx00", "é".encode(): "é",
    b"\xe9": "\\xe9", b"\xef\xbb\xbfa": "\\xef\\xbb\\xbfa", b"a": "a", b"a ": "a\\x20", b"..": "..", b"%41&key=b#": "%41&key=b#", b"__proto__": "__proto__",
    "\u202eright".encode(): "\\xe2\\x80\\xaeright", b"L" * 100_000: "L" * 120 + " …",
}  # fmt: skip


def rows(page, table="#key-list"):
    return page.evaluate(f"[...document.querySelectorAll('{table} tbody tr')].map(row => [...row.cells].map(cell => cell.textContent))")


def wait_names(page, names):
    page.wait(lambda: sorted(row[0] for row in rows(page)) == sorted(names), f"the rows {names}")


def search(page, text):
    enter(page, "#pattern", text)
    page.key("Enter")


def open_key(page, key, *texts, **parameters):
    go(page, "keys", key=key, **parameters)
    shows(page, "#key", *texts)


def confirm_again(page, label):
    """Confirms a dialog that still shows why it has failed before."""
    click(page, label, "dialog")
    page.wait("!document.querySelector('dialog')", "the dialog has closed")


def refused(page, label, text):
    click(page, label, "dialog")
    shows(page, "dialog", text)
    page.key("Escape")
    page.wait("!document.querySelector('dialog')", "the dialog has closed")


@case(timeout=120)
def names_and_values_survive_byte_for_byte():
    with Cluster(2) as cluster, dashboard(cluster) as page:
        client = cluster.proxy.redis(decode_responses=False)
        client.mset({name: b"value of " + name[:40] for name in NAMES})
        go(page, "keys")
        wait_names(page, NAMES.values())
        check_looks(page)
        left = set(NAMES)
        for name in (b"\xff\x00", b"\\xff\\x00", b"", b"\xef\xbb\xbfa", b"a ", b"\xe9", b"%41&key=b#", MARKUP.encode(), b"L" * 100_000):
            click(page, NAMES[name], "#key-list")
            shows(page, "#key", NAMES[name][:100], f"{9 + len(name[:40])} bytes")
            click(page, "Delete", "#key")
            shows(page, "dialog", "Delete this key?")
            assert set(client.scan_iter()) == left, "it asks first"
            confirm(page, "Delete")
            left.remove(name)
            assert set(client.scan_iter()) == left, name
            shows(page, "#key", "Deleted")
        wait_names(page, [NAMES[name] for name in left])
        # Saving changes nothing that was not edited, and keeps the deadline.
        for number, value in enumerate((b"one\r\ntwo\\x41\n", bytes(range(256)), b"\xef\xbb\xbf\n" + MARKUP.encode())):
            client.set(f"v{number}", value, ex=5000)
            open_key(page, f"v{number}", f"{len(value)} bytes", "1 h 23 min")
            shows(page, "#key [aria-pressed=true]", "Hex" if number == 1 else "Text")
            click(page, "Edit", "#key")
            page.wait("document.querySelector('dialog textarea')", "the editor")
            page.evaluate("(area => area.setSelectionRange(area.value.length, area.value.length))(document.querySelector('dialog textarea'))")
            page.call("Input.insertText", text="21")
            confirm(page, "Save")
            assert client.get(f"v{number}") == value + (b"!" if number == 1 else b"21") and client.ttl(f"v{number}") > 4000
        client.set("json", '{"id":12345678901234567890,"a":[]}')
        open_key(page, "json", '"id": 12345678901234567890,')
        click(page, "Time to live", "#key")
        enter(page, "dialog input", "90")
        select(page, "dialog select", "60000")
        confirm(page, "Save")
        assert 5300 < client.ttl("json") <= 5400
        click(page, "Time to live", "#key")
        enter(page, "dialog input", "")
        confirm(page, "Save")
        assert client.ttl("json") == -1
        click(page, "New key")
        enter(page, "dialog input", "new\\xff")
        enter(page, "dialog textarea", "é")
        confirm(page, "Create")
        assert client.get(b"new\xff") == "é".encode()
        check_clean(page, url_of(cluster.proxy.port))


@case(timeout=120)
def searches_all_shards_without_keys():
    port = workspace.free_port()
    with Cluster(3, "--one-redis", f"127.0.0.1:{port}") as cluster, dashboard(cluster) as page:
        go(page, "keys")
        shows(page, "#key-side", "Database 0 is empty")
        client, owners = cluster.proxy.redis(), cluster.owners()
        client.mset({f"user:{number}": number for number in range(30_000)} | {f"a[*]:{{t{number}}}": 1 for number in range(9)} | {"a*:x": 1, "ab:x": 1})
        client.rpush("user:list", "x")
        click(page, "Search")
        shows(page, "#scan-text", "% of the database")
        click(page, "Scan the rest")
        shows(page, "#key-side", "30,012 keys", "30,001 keys")
        click(page, "a[*]:", "#key-list")
        expected = [[f"{{t{number}}}", "String", "none", owners[key_slot(f"t{number}")]] for number in range(9)]
        page.wait(lambda: [[row[0], row[1], row[3], row[4]] for row in rows(page)] == expected, "type, time to live and shard of each")
        page.evaluate("document.querySelector('#key-list a').focus()")
        page.key("ArrowDown")
        page.key("Enter")
        shows(page, "#key", "a[*]:{t1}")
        search(page, "user:2999?")
        wait_names(page, [f"user:2999{digit}" for digit in range(10)])
        search(page, "r:lis")
        wait_names(page, ["user:list"])
        go(page, "keys", type="list", by="")
        wait_names(page, ["user:list"])
        assert any(b"\r\nSCAN\r\n" in message for message in page.sent) and not any(b"\r\nKEYS\r\n" in message.upper() for message in page.sent)
        cluster.proxy.redis(db=3).set("three", "3")
        with Connection(port, cluster.certs.context()) as one:
            assert one.command("SET", "whole", "v") == "OK"
        go(page, "keys", db=3)
        wait_names(page, ["three"])
        page.wait(lambda: click(page, "Search") or f"port {port}" in page.text("#key-elsewhere"), "the way to the other address")
        check_clean(page, url_of(cluster.proxy.port))
        click(page, f"Open it on port {port}")
        page.wait(f"location.port === '{port}' && document.querySelector('#key-list')", "the other address")
        page.wait(lambda: [(row[0], row[-1] in "abc") for row in rows(page)] == [("whole", True)], "its own database 0")


@case(timeout=120)
def each_type_has_its_pages_and_edits():
    with Cluster(1) as cluster, dashboard(cluster) as page:
        client = cluster.proxy.redis(decode_responses=False)
        client.rpush("list", *range(100_000), "same", "last", "same")
        open_key(page, "list", "0 to 49 of 100,003 items")
        click(page, "Last", "#key")
        shows(page, "#key", "100,000 to 100,002")
        click(page, "Delete", ".items tr:last-child")
        confirm(page, "Delete")
        assert client.lrange("list", -3, -1) == [b"99999", b"same", b"last"]
        shows(page, "#key", "100,000 to 100,001")
        click(page, "First", "#key")
        shows(page, "#key", "0 to 49")
        click(page, "Edit", ".items")
        client.lpop("list")  # a consumer moves all indexes
        click(page, "Save", "dialog")
        shows(page, "dialog", "another item is at this index")
        assert client.lindex("list", 0) == b"1"

        client.hset("hash", mapping={b"\xff": MARKUP, b"\xfe": "other"})
        client.execute_command("HEXPIRE", "hash", 5000, "FIELDS", 1, b"\xff")
        open_key(page, "hash", MARKUP, "expires in 1 h 23 min")
        check_looks(page)
        row = 1 + [row[0] for row in rows(page, ".items")].index("\\xff")
        click(page, "Edit", f".items tr:nth-child({row})")
        enter(page, "dialog textarea", "new")
        confirm(page, "Save")
        assert client.hgetall("hash") == {b"\xff": b"new", b"\xfe": b"other"} and client.execute_command("HTTL", "hash", "FIELDS", 1, b"\xff")[0] > 4000

        client.sadd("set", *(f"m{number}" for number in range(20_000)))
        open_key(page, "set", "Page 1:", "of 20,000 members")
        first = rows(page, ".items")
        click(page, "Next", "#key")
        shows(page, "#key", "Page 2:")
        assert not {row[0] for row in first} & {row[0] for row in rows(page, ".items")}
        enter(page, "#key input", "m19999")
        page.key("Enter")
        page.wait(lambda: [row[0] for row in rows(page, ".items")] == ["m19999"], "the one that matches")
        click(page, "Delete", ".items")
        confirm(page, "Delete")
        assert client.scard("set") == 19_999 and not client.sismember("set", "m19999")

        client.zadd("zset", {"low": 1.1, "high": "inf"})
        open_key(page, "zset", "1.1")
        click(page, "Highest first", "#key")
        page.wait(lambda: [row[1:3] for row in rows(page, ".items")] == [["high", "inf"], ["low", "1.1"]], "the other order")
        click(page, "Edit", ".items")
        enter(page, "dialog input", "7")
        confirm(page, "Save")
        assert client.zscore("zset", "high") == 7

        for number in range(60):
            client.xadd("stream", {"n": number}, id=f"18446744073709551615-{number}")
        open_key(page, "stream", "18446744073709551615-59", "Page 1: 50 of 60 entries")
        click(page, "Next", "#key")
        shows(page, "#key", "18446744073709551615-0", "Page 2: 10 of 60 entries")

        client.setrange("long", 20_000_000, "the end")
        open_key(page, "long", "Bytes 0 to 32,767 of 20,000,007")
        click(page, "Last", "#key")
        shows(page, "#key", "the end")
        client.expire("long", 5000)
        click(page, "Edit", "#key")
        click(page, "Replace", "dialog")
        shows(page, "dialog", "Enter the new value")
        enter(page, "dialog textarea", "short")
        client.append("long", "newer")
        click(page, "Replace", "dialog")
        shows(page, "dialog", "has changed or gone")
        page.evaluate("document.querySelector('dialog .primary').dispatchEvent(new MouseEvent('click', {detail: 2, bubbles: true, cancelable: true}))")
        assert not page.evaluate("document.querySelector('dialog .primary').disabled"), "a double click does not overwrite"
        assert client.strlen("long") == 20_000_012
        confirm_again(page, "Replace")
        assert client.get("long") == b"short" and client.ttl("long") > 4000

        # What has become another type is not overwritten, and what has gone does not come back.
        shows(page, "pre.value", "short")
        click(page, "Edit", "#key")
        enter(page, "dialog textarea", "mine")
        client.set("long", "theirs")
        click(page, "Save", "dialog")
        shows(page, "dialog", "has changed or gone")
        client.pipeline().delete("long").rpush("long", "item").execute()
        click(page, "Save", "dialog")
        shows(page, "dialog", "WRONGTYPE")
        page.key("Escape")
        shows(page, "#key", "was a string when you opened it", "1 item")
        assert client.lpop("long") == b"item"
        shows(page, "#key", "This key is gone")

        # An edit does not undo a newer write, and an addition does not bring a key back.
        client.hset("h", "f", "old")
        client.zadd("z", {"m": 1})
        for key, change in (("h", lambda: client.hset("h", "f", "newer")), ("z", lambda: client.zadd("z", {"m": 500}))):
            open_key(page, key, "1 field" if key == "h" else "1 member")
            click(page, "Edit", ".items")
            change()
            refused(page, "Save", "has changed since")
            shows(page, ".items", "newer" if key == "h" else "500")
        assert (client.hget("h", "f"), client.zscore("z", "m")) == (b"newer", 500)
        click(page, "Time to live", "#key")
        client.expire("z", 5000)
        confirm(page, "Save")
        assert client.ttl("z") > 4000
        client.rpush("l", "x")
        for key, unit in (("h", "field"), ("l", "item")):
            open_key(page, key, f"1 {unit}")
            click(page, f"Add {unit}", "#key")
            enter(page, "dialog textarea", "added")
            confirm(page, "Add")
            shows(page, "#key", f"2 {unit}s")
            click(page, f"Add {unit}", "#key")
            client.delete(key)
            refused(page, "Add", "no longer there")
            assert not client.exists(key)

        # Replies in any pieces, and beyond the limits.
        expose_modules(page)
        reply = json.dumps("*4\r\n:9223372036854775807\r\n$6\r\nab\r\ncd\r\n*2\r\n$-1\r\n+x\r\n*1\r\n:1\r\n$0\r\n\r\n")
        read = f"""size => {{
          const all = [], reader = new ReplyReader({{stringBytes: 4, replyBytes: 99, elements: 3}}, reply => all.push(reply));
          const array = toArray({reply});
          for (let at = 0; at < array.length; at += size) reader.feed(array.subarray(at, at + size));
          return [String(all[0][0]), all[0][1].start, all[0][1].length, all[0][2].length, all[0][2].omitted, all[0].omitted, all[1]]; }}"""
        assert page.evaluate(f"[1, 2, 5, 99].map({read})") == [["9223372036854775807", "ab\r\n", 6, 1, 1, 1, ""]] * 4
        check_clean(page, url_of(cluster.proxy.port))


# Changes another field after each WATCH, as a busy hash does.
BUSY_HASH = """Promise.all(['connection', 'databases'].map(name => import(`./dashboard/net/${name}.js`))).then(([{Connection: {prototype}}, {call}]) => {
  const {send} = prototype;
  prototype.send = async function(words) {
    const reply = await send.call(this, words);
    if (words[0] === 'WATCH') await call(0, 'HINCRBY', 'hash', 'visits', 1);
    return reply;
  };
})"""


@case(timeout=120)
def long_and_busy_values_are_whole():
    with Cluster(1) as cluster, dashboard(cluster) as page:
        client = cluster.proxy.redis()
        client.set("euros", "€" * 50_000)
        open_key(page, "euros", "Bytes 0 to 32,767")
        assert page.text("pre.value") == "€" * 10_923
        click(page, "Next", "#key")
        shows(page, "#key", "Bytes 32,768 to")
        assert page.text("pre.value") == "€" * 10_923
        click(page, "Delete", "#key")
        shows(page, "dialog", "a string of 150,000 bytes")
        client.pipeline().delete("euros").rpush("euros", "a", "b").execute()
        click(page, "Delete", "dialog")
        shows(page, "dialog", "a list of 2 items", "Nothing was deleted")
        assert client.exists("euros")
        confirm_again(page, "Delete")
        assert not client.exists("euros")

        client.xadd("wide", {f"f{number}": number for number in range(60)} | {"long": "x" * 200_000 + "the end"})
        open_key(page, "wide", "1 entry")
        click(page, "View", ".items")
        click(page, "Next", "dialog")
        click(page, "Last", "dialog .parts")
        shows(page, "dialog", "Fields 51 to 61 of 61", "the end")
        page.key("Escape")

        client.hset("hash", "name", "old")
        open_key(page, "hash", "old")
        page.evaluate(BUSY_HASH)
        click(page, "Edit", ".items")
        enter(page, "dialog textarea", "new")
        confirm(page, "Save")
        click(page, "Add field", "#key")
        enter(page, "dialog textarea", "added")
        page.key("Enter")
        page.call("Input.insertText", text="its value")
        confirm(page, "Add")
        assert client.hmget("hash", "name", "added") == ["new", "its value"]
        check_clean(page, url_of(cluster.proxy.port))


@case(timeout=120)
def a_document_is_a_tree():
    with Cluster(1) as cluster, dashboard(cluster) as page, cluster.proxy.connect() as client:
        client.command("JSON.SET", "order", "$", json.dumps({"id": 2**64 - 1, MARKUP: MARKUP, "lines": [{"n": n} for n in range(300)], "to": {"city": "Köln"}}))
        client.command("JSON.SET", "large", "$", json.dumps({"pad": ["x" * 1000] * 2000, "last": True}))
        open_key(page, "order", "JSON", str(2**64 - 1), MARKUP, "300 elements", "Köln")
        assert "n: 0" not in page.text("#key")
        page.evaluate("[...document.querySelectorAll('.tree summary')].find(node => node.textContent.includes('lines')).click()")
        click(page, "Show 100 more", "#key")
        shows(page, ".tree", "299:")
        check_looks(page)
        click(page, "Edit", "#key")
        enter(page, "dialog textarea", '{"id": 1,}')
        refused(page, "Save", "at line 1 column 10")
        click(page, "Edit", "#key")
        enter(page, "dialog textarea", '{"id": 18446744073709551614}')
        confirm(page, "Save")
        assert client.command("JSON.GET", "order") == b'{"id":18446744073709551614}'
        open_key(page, "large", "2,000 elements", "true")
        check_clean(page, url_of(cluster.proxy.port))

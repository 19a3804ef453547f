"""Writes pictures of every view to build/screenshots, to be looked at: light and dark, wide and narrow, empty and with a million keys."""

import json
import time

from harness.case import case, note
from harness.cluster import Cluster
from harness.dashboard import DESKTOP, MARKUP, PHONE, check_clean, check_looks, click, dashboard, enter, go, look, shows, url_of
from harness.load import Load
from harness.replicas import ReplicatedCluster
from harness.users import AsUser, add_tenant, define
from harness.workspace import ROOT

FOLDER = ROOT / "build" / "screenshots"
MILLION = 1_000_000
LOOKS = {"wide-light": (DESKTOP, False), "wide-dark": (DESKTOP, True), "narrow-light": (PHONE, False), "narrow-dark": (PHONE, True)}


def take(page, name):
    FOLDER.mkdir(parents=True, exist_ok=True)
    for label, (size, dark) in LOOKS.items():
        look(page, size, dark)
        page.screenshot(FOLDER / f"{name}-{label}.png", full=False)
    check_looks(page)


def in_batches(client, command, key, words_of, count=MILLION):
    for begin in range(0, count, 20_000):
        client.execute_command(command, *key, *(word for number in range(begin, min(count, begin + 20_000)) for word in words_of(number)))


def fill_a_shop(cluster):
    client = cluster.proxy.redis()
    kinds = ("session", "session", "session", "product", "cache:page", "cache:price", "user", "cart")
    in_batches(client, "MSET", [], lambda number: (f"{kinds[number % 8]}:{number}", number))
    in_batches(client, "RPUSH", ["queue:mail"], lambda number: (f'{{"to":"user{number}@example.org"}}',))
    client.hset("shop:settings", mapping={"currency": "EUR", "vat": "0.19", "banner": MARKUP, "logo": b"\x89PNG\r\n\x1a\n"})
    client.set("shop:features", json.dumps({"checkout": {"express": True, "limit": 250}, "regions": ["eu", "us"]}), ex=86_000)
    client.set("shop:logo", bytes(range(256)) * 2, ex=3000)
    client.zadd("shop:bestsellers", {f"product:{number}": number * 7 % 100 for number in range(60)})
    client.sadd("shop:countries", "at", "de", "fr")
    client.rpush("shop:returns", "order 17", "order 52")
    ids = [client.xadd("shop:orders", {"order": 1000 + number, "total": f"{19 + number * 3}.90", "status": "paid"}) for number in range(40)]
    for group, consumer, count in (("billing", "billing-1", 3), ("shipping", "shipping-1", 40)):
        client.xgroup_create("shop:orders", group, "0")
        client.xreadgroup(group, consumer, {"shop:orders": ">"}, count=count)
    client.xack("shop:orders", "shipping", *ids)
    client.xclaim("shop:orders", "billing", "billing-1", 0, ids[:3], idle=754_000)
    define(cluster.proxy, "deploy on >secret ~* +@all")
    deploy = AsUser(cluster.proxy, "deploy").redis(db=3)
    assert deploy.set("k", "v") and deploy.flushdb()
    return client


@case(timeout=600, full_only=True)
def of_every_view():
    with ReplicatedCluster(1, 3) as cluster, dashboard(cluster) as page, cluster.proxy.connect() as worker:
        for view, text in (("", "3 of 3"), ("keys", "is empty"), ("queues", "No lists or streams"), ("backups", "There is no backup")):
            go(page, view)
            shows(page, "main", text)
            take(page, f"empty-{view or 'overview'}")
        client = fill_a_shop(cluster)
        worker.send(b"BRPOP queue:mails 0\r\n")
        go(page, "keys")
        click(page, "Scan the rest")
        shows(page, "#scan-text", "1,000,008 keys", timeout=120)
        click(page, "queue:mail", "#key-list")
        shows(page, "#key", "0 to 49 of 1,000,000 items")
        take(page, "keys-million")
        texts = {"orders": "Pending in billing", "settings": "currency", "features": "express", "logo": "000000f0", "bestsellers": "product:"}
        for key, text in texts.items():
            go(page, "keys", prefix="shop:", key=f"shop:{key}")
            shows(page, "#keys", text, "7 keys", timeout=120)
            page.wait("document.querySelector('#scan').hidden", "the search has ended", 120)
            take(page, f"keys-{key}")
        click(page, "Edit", "#key")
        take(page, "keys-edit")
        go(page, "keys", prefix="session:")
        shows(page, "#key-list", "String")
        take(page, "keys-many")
        go(page, "queues")
        page.wait(lambda: client.lpush("queue:mail", "{}") and "nobody takes" in page.text("#queue-list"), "the stuck queue", 120)
        take(page, "queues")
        go(page, "console")
        enter(page, "#command", "HGETALL shop:settings\nLLEN queue:mail\nGET shop:orders")
        page.key("Enter")
        shows(page, "#output", "WRONGTYPE")
        enter(page, "#command", "XINFO ")
        take(page, "console")
        for view, text in (("events", "FLUSHDB"), ("servers", "of a core"), ("backups", "undo-flush"), ("activity?show=clients", "blocked on")):
            go(page, view)
            shows(page, "main", text)
            take(page, view.partition("?")[0])
        go(page, "")
        with Load(cluster.proxy):
            page.wait("parseFloat(document.querySelector('[data-tile=ops] .value').innerText) > 0", "the load")
            take(page, "overview")
        check_clean(page, url_of(cluster.proxy.port))
        page.open(url_of(cluster.proxy.port) + "docs/dashboard")
        shows(page, "main", "Queues")
        take(page, "manual")
        add_tenant(cluster.proxy, "shop", "databases=0,1 memory=2mb rate=20000")
        define(cluster.proxy, "default off")
        assert AsUser(cluster.proxy, "shop").redis().set("large", "x" * 1_200_000)
        page.log_in_as("shop", "secret")
        page.open(url_of(cluster.proxy.port))
        shows(page, "#overview", "quota")
        take(page, "tenant")


@case(timeout=600, full_only=True)
def large_keys_open_at_once():
    """Each is asked for a page, whatever its size."""
    with Cluster(1) as cluster, dashboard(cluster) as page:
        client = cluster.proxy.redis()
        in_batches(client, "HSET", ["hash"], lambda number: (number, number))
        in_batches(client, "SADD", ["set"], lambda number: (f"m{number}",))
        in_batches(client, "ZADD", ["zset"], lambda number: (number, number))
        for _ in range(0, MILLION, 20_000):
            client.eval("for i = 1, 20000 do redis.call('XADD', KEYS[1], '*', 'n', i) end", 1, "stream")
        client.setrange("string", 100_000_000 - 1, "x")
        for key in ("hash", "set", "zset", "stream", "string"):
            began = time.monotonic()
            go(page, "keys", key=key)
            shows(page, "#key .tools ~ .pager", "of 100,000,000" if key == "string" else "of 1,000,000")
            shows(page, "#key h2", key)
            note(f"the {key} opens in {time.monotonic() - began:.2f} s")
            assert page.evaluate("document.querySelectorAll('.items tbody tr').length") < 100

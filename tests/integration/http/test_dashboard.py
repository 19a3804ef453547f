"""The dashboard page in a real browser, headless, with a client certificate: of a real cluster, and of made-up ones for what a
real one cannot show quickly."""

import contextlib
import json
import math
import re
import time

from harness import certs as certificates
from harness.browser import Browser
from harness.case import SANITIZED, case, expect_limit, note
from harness.cluster import Cluster, proxy
from harness.dashboard import CUT_OFF, DESKTOP, DRAWN, LOW_CONTRAST, PHONE, TABLET
from harness.dashboard import check_clean, check_looks, click, expose_modules, go, overflow, shows, wait_live
from harness.load import Load
from harness.mock_proxy import PAGE, MockProxy
from harness.replicas import ReplicatedCluster
from harness.users import AsUser, add_tenant, define
from harness.wait import eventually

FOLLOWS_WITHIN = 2.0 * (4 if SANITIZED else 1)  # seconds from an edit of servers.json to its arc

# Texts of the ring's labels that touch each other or leave the picture.
COLLISIONS = """(() => {
  const ring = document.querySelector('#ring').getBoundingClientRect();
  const boxes = [...document.querySelectorAll('#labels text')].map(node => [node.textContent, node.getBoundingClientRect()]);
  const found = boxes.filter(([, box]) => box.left < ring.left - 1 || box.right > ring.right + 1 || box.top < ring.top - 1 ||
    box.bottom > ring.bottom + 1).map(([text]) => text + ' is cut off');
  boxes.forEach(([text, a], i) => boxes.slice(i + 1).forEach(([other, b]) => {
    if (a.left < b.right - 1 && b.left < a.right - 1 && a.top < b.bottom - 3 && b.top < a.bottom - 3) found.push(text + ' | ' + other);
  }));
  return found;
})()"""


def names_of(count):
    return [chr(ord("a") + number) for number in range(count)] if count <= 16 else [f"shard-{number:03}" for number in range(count)]


@contextlib.contextmanager
def made_up(names, size=DESKTOP, **options):
    """A made-up proxy and a browser that shows its page."""
    certs = certificates.good()
    with Browser(certs, width=size[0], height=size[1], **options) as page, MockProxy(certs, names) as mock:
        reload(page, mock)
        yield page, mock


def reload(page, mock):
    page.open(mock.url)
    wait_live(page)
    expose_modules(page)


def wait_arcs(page, names, timeout=20):
    drawn = "[...document.querySelectorAll('path[data-shard]')].map(arc => arc.dataset.shard)"
    page.wait(lambda: sorted(page.evaluate(drawn)) == sorted(names), f"arcs of {len(names)} shards", timeout)


def arcs(page):
    """Name → slots of each arc that is drawn as long as its slots say."""
    return page.evaluate(
        "Object.fromEntries([...document.querySelectorAll('path[data-shard]')]"
        ".filter(arc => arc.getTotalLength() > .9 * 2 * Math.PI * ringSize().outer * arc.dataset.slots / 16384)"
        ".map(arc => [arc.dataset.shard, Number(arc.dataset.slots)]))"
    )


# --- Made-up clusters ---


@case(timeout=120, variants={"1": 1, "3": 3, "8": 8, "16": 16, "100": 100})
def draws_shards(count):
    names = names_of(count)
    with made_up(names) as (page, mock):
        wait_arcs(page, names)
        page.wait("scrapes.length > 2", "some answers are in")
        for size in (DESKTOP, TABLET, PHONE):
            for dark in (False, True):
                page.look(*size, dark=dark)
                page.wait(f"innerWidth === {size[0]} && matchMedia('(prefers-color-scheme: dark)').matches === {str(dark).lower()}", "the look")
                page.evaluate("new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done)))")
                assert overflow(page) <= 0, f"{overflow(page)} pixels too wide at {size}"
                assert not page.evaluate(COLLISIONS), f"at {size}: {page.evaluate(COLLISIONS)}"
                assert not page.evaluate(LOW_CONTRAST), f"dark={dark}: {page.evaluate(LOW_CONTRAST)}"
        assert sum(arcs(page).values()) == 16384 and len(arcs(page)) == count
        titles = page.evaluate("[...document.querySelectorAll('path[data-shard] > title')].map(title => title.textContent)")
        assert all(f"Shard {name}: " in title and "% of the ring" in title for name, title in zip(names, titles)), titles
        spent = page.evaluate("(() => { const begin = performance.now(); redraw(); return performance.now() - begin; })()")
        note(f"{count} shards are drawn anew in {spent:.0f} ms")
        check_clean(page, mock.url)


@case(timeout=90)
def nothing_is_cut_off():
    """Whatever the width, with nothing to do and with a great deal."""
    with made_up(names_of(3)) as (page, mock):
        mock.state.followers, mock.state.behind = 2, 850_000
        for ops in (0.0, 900_000.0):
            for shard in mock.state.shards:
                shard.ops = ops
            begin = page.evaluate("timeline.length")
            page.wait(f"timeline.length > {begin + 2}", "the figures of now")
            for width in (320, 390, 641, 768, 821, 1000, 1181, 1280, 1900):
                page.look(width, 900)
                page.wait(f"innerWidth === {width}", "the width")
                page.evaluate(DRAWN)
                cut = page.evaluate(CUT_OFF)
                assert overflow(page) <= 0 and not cut, f"at {width}, {ops:.0f} operations/s: {overflow(page)} too wide, {cut}"
        ticks = page.evaluate("[...document.querySelectorAll('[data-chart=ops] text')].map(node => node.getBBox().x)")
        assert min(ticks) >= 0, "the axis is cut off"


@case(slow=True)
def one_figure_tells_the_lag():
    with made_up(names_of(1)) as (page, mock):
        mock.state.followers, mock.state.behind = 1, 850_000
        page.wait("document.querySelector('#shards').innerText.includes('lag 830 KB')", "the lag")
        mock.state.behind = 0
        page.wait("!document.querySelector('#shards').innerText.includes('lag')", "it has caught up")


@case(slow=True)
def long_names_do_not_collide():
    names = [f"127.0.0.1:{port}" for port in range(9444, 9460)] + ["a-shard-whose-name-is-as-long-as-names-may-be-" + "x" * 18]
    with made_up(names) as (page, mock):
        wait_arcs(page, names)
        mock.state.shard("127.0.0.1:9450").state = "down: connection refused"
        page.wait("document.querySelector('#labels .bad')", "the one that is down")
        for size in (DESKTOP, TABLET, PHONE):
            page.look(*size)
            page.evaluate("new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done)))")
            assert overflow(page) <= 0 and not page.evaluate(COLLISIONS), (size, overflow(page), page.evaluate(COLLISIONS))


@case(slow=True)
def trouble_is_shown():
    with made_up(names_of(3)) as (page, mock):
        assert page.text("#alerts") == ""
        # Two clusters in two tabs can be told apart, and by the icon alone whether all is well.
        name, icon = f"127.0.0.1:{mock.port} – Ringhold", page.evaluate("document.querySelector('#icon').href")
        assert page.evaluate("document.title") == name
        with mock.state.lock:
            mock.state.shard("b").state = "down: cannot connect to 127.0.0.1:9445: connection refused"
            mock.state.pending = {"file": "conf/servers.json", "error": "line 7: 'x' is not an address", "note": "write HOST:PORT"}
        page.wait("document.querySelectorAll('.alert').length === 2", "two alerts")
        alerts, title = page.text("#alerts"), page.evaluate("document.title")
        for part in ("conf/servers.json", "line 7: 'x' is not an address", "write HOST:PORT", "Shard b is down", "connection refused"):
            assert part in alerts, f"{part!r} is not in {alerts!r}"
        assert title == f"⚠ {name}" and page.evaluate("document.querySelector('#icon').href") != icon, title
        # Not by colour alone: a word, a shape and a pattern each.
        assert "down" in page.text("tr[data-row=b] .state") and "▲ b" in page.evaluate("document.querySelector('#labels').textContent")
        assert page.evaluate("document.querySelectorAll('.hatch[d]').length") == 1
        assert page.text("[data-tile=shards] .value") == "2 of 3"
        # What is not known is not nothing.
        for tile in ("keys", "memory", "ops"):
            assert page.text(f"[data-tile={tile}] .value").startswith("≥ "), page.text(f"[data-tile={tile}]")
        assert "without b" in page.text("[data-tile=keys] .sub")
        assert not page.evaluate(LOW_CONTRAST), page.evaluate(LOW_CONTRAST)
        page.look(dark=True)
        assert not page.evaluate(LOW_CONTRAST), page.evaluate(LOW_CONTRAST)
        with mock.state.lock:
            mock.state.shard("b").state = "up"
            mock.state.pending = {"file": "conf/servers.json", "error": "", "note": "waits for the authority"}
        page.wait("document.querySelector('#alerts').innerText.includes('is waiting')", "the edit under way")
        mock.state.pending = None
        page.wait("!document.querySelector('.alert')", "no alert is left")
        assert page.evaluate("[document.title, document.querySelector('#icon').href]") == [name, icon]
        assert "≥" not in page.text("#tiles")
        noticed = page.evaluate("notes.map(note => note.text).join()")
        for part in ("Shard b is down", "Shard b is up", "Edit of servers.json refused: line 7", "servers.json is waiting", "is settled"):
            assert part in noticed, f"{part!r} is not in {noticed!r}"
        check_clean(page, mock.url)


@case(slow=True)
def a_certificate_that_expires_is_shown():
    with made_up(names_of(1)) as (page, mock):
        go(page, "servers")
        page.wait("/until\\s+20\\d\\d-\\d\\d-\\d\\d/.test(document.querySelector('#proxy').innerText)", "how long they last")
        assert page.text("#alerts") == ""
        for days, said in ((12, "expires on"), (-1, "expired on")):
            mock.state.certificate_days = days
            page.wait(f"document.querySelector('#alerts').innerText.includes('{said}')", "an alert")
            assert "certs/server.crt" in page.text("#alerts") and "certs/ca.crt" not in page.text("#alerts"), page.text("#alerts")


@case(slow=True)
def backups_and_jobs_are_shown():
    with made_up(names_of(2)) as (page, mock):
        assert "backup none" in page.text("#facts"), page.text("#facts")
        for age_ms, follows, fact in ((5 * 3600_000, False, "backup 5 h 0 min old"), (4000, True, "backup continuous, 4 s behind")):
            mock.state.backup = {"age_ms": age_ms, "follows": follows}
            page.wait(lambda: fact in page.text("#facts"), fact)
            assert page.text("#alerts") == ""
        mock.state.backup = {"age_ms": 61_000, "follows": True}
        mock.state.job = {"title": "import redis://old:6379", "phase": "readable", "error": ""}
        page.wait("document.querySelectorAll('.alert').length === 2", "two alerts")
        for part in ("more than a minute behind", "import redis://old:6379", "import --finish", "--abort"):
            assert part in page.text("#alerts"), page.text("#alerts")
        mock.state.job = {"title": "import dump.rdb", "phase": "loading", "error": "key 'big' is too large"}
        page.wait(lambda: "key 'big' is too large" in page.text("#alerts"), "the job's error")
        mock.state.backup = {"age_ms": None, "follows": False, "copies": [{"shard": "a", "bytes": 2**20, "total_bytes": 2**22}]}
        mock.state.job = {"title": "restore /backups", "phase": "loading", "error": "", "keys": 1500, "total_keys": 2000}
        go(page, "backups")
        shows(page, "#jobs", "restore /backups", "1,500 keys of 2,000 keys", "Backup of shard a", "1.00 MB of 4.00 MB")
        assert page.evaluate("[...document.querySelectorAll('#jobs .bar i')].map(bar => bar.style.width)") == ["75%", "25%"]
        check_looks(page)
        check_clean(page, mock.url)


@case(slow=True)
def epochs_are_told():
    """By what the page sees itself, where the cluster's events cannot be read."""
    with made_up(names_of(3)) as (page, mock):
        mock.state.events = None
        with mock.state.lock:
            mock.state.add("d")
            mock.state.shards = [shard for shard in mock.state.shards if shard.name != "a"]
            mock.state.epoch = 2
        wait_arcs(page, "bcd")
        shows(page, "#recent", "The topology has changed: d added, a removed, 5,462 slots moved")
        page.wait("Math.abs([...ring.angles.values()].pop()[1] - 1) < 1e-9", "the arcs have come to rest")
        assert not re.search("epoch|authority|term", page.text("main") + page.evaluate("document.querySelector('#centre').textContent"), re.IGNORECASE)
        go(page, "servers")
        shows(page, "#proxy", "epoch 2", "authority")


@case(slow=True)
def slow_commands_are_grouped_and_times_have_their_zone():
    with made_up(names_of(1)) as (page, mock):
        page.call("Emulation.setTimezoneOverride", timezoneId="Asia/Tokyo")
        calls = (("HGETALL", "cart:1", 20_000), ("hgetall", "cart:2", 50_000), ("HGETALL", "user:1", 11_000), ("HGETALL", "cart:3", 30_000))
        mock.state.slowlog = [[at, 86_400 + at, took, [name, key], "10.0.0.7:1", ""] for at, (name, key, took) in enumerate(calls)]
        go(page, "activity")
        shows(page, "#closer", "user:*")
        rows = page.evaluate("[...document.querySelectorAll('#closer tbody tr')].map(row => row.innerText.split(/\\s+/).join(' '))")
        assert len(rows) == 2 and rows[0] == "HGETALL cart:* hgetall cart:2 3 50.0 ms 1970-01-02 00:00:03 UTC 10.0.0.7:1", rows


@case(slow=True)
def names_are_text():
    names = ["<img src=x onerror=alert(1)>", '"><script>alert(2)</script>', "line\nbreak\\", "\u202eright to left", "'quoted\"", "__proto__", 'x} 5']
    with made_up(names) as (page, mock):
        wait_arcs(page, names)
        mock.state.shard(names[0]).state = "down: <b>bold</b>"
        mock.state.pending = {"file": "<i>f</i>", "error": "<u>e</u>", "note": "<s>n</s>"}
        page.wait("document.querySelectorAll('.alert').length === 2", "alerts")
        page.wait("[...timeline[timeline.length - 1].shards.values()].filter(shard => shard.p99 > 0).length === 6", "latencies of the others")
        assert page.evaluate("document.querySelectorAll('main img, main script, main i:not(.bar > i), main u, main s').length") == 0
        assert "<u>e</u>" in page.text("#alerts") and names[0] in page.text("#shards")
        check_clean(page, mock.url)


@case(slow=True)
def metrics_are_understood():
    with made_up(names_of(1)) as (page, _):
        text = 'a_total{shard="q\\"\\\\\\n",x="1"} 3\n# HELP b\nb 1.5e3 1700000000\nc_bucket{shard="s",le="0.1"} 1\nc_bucket{shard="s",le="+Inf"} 4\n'
        plain = page.evaluate(f"[...parseMetrics({json.dumps(text)}).plain]")
        assert plain == [["a_total", [{"labels": {"shard": 'q"\\\n', "x": "1"}, "value": 3}]], ["b", [{"labels": {}, "value": 1500}]]], plain
        assert page.evaluate(f"parseMetrics({json.dumps(text)}).histograms.get('c').get('s').counts") == [1, 4]
        histogram = "{bounds: [1, 2, 4, Infinity], counts: [10, 30, 40, 40]}"
        for q, expected in ((0.25, 1.0), (0.5, 1.5), (0.99, 2 + 2 * 0.96), (1, 4)):
            assert math.isclose(page.evaluate(f"quantile({histogram}, {q})"), expected), (q, expected)
        # Beyond the last bound there is only that bound to tell; of nothing there is no quantile.
        assert page.evaluate("quantile({bounds: [1, Infinity], counts: [0, 5]}, .5)") == 1
        assert page.evaluate("quantile({bounds: [1, Infinity], counts: [0, 0]}, .5)") is None
        assert page.evaluate("since({bounds: [1], counts: [2]}, {bounds: [1], counts: [5]}).counts") == [0], "a counter that began anew"


@case(full_only=True)
def figures_are_of_the_last_seconds():
    with made_up(names_of(3)) as (page, mock):
        with mock.state.lock:
            mock.state.shard("a").hits, mock.state.shard("a").misses = 930_000, 70_000
        page.wait("timeline.length > 9", "some seconds are known")
        with mock.state.lock:  # one data server starts anew
            mock.state.shard("a").hits = mock.state.shard("a").misses = 0
        length = page.evaluate("timeline.length")
        page.wait(f"timeline.length > {length + 2}", "some seconds more")
        rates = page.evaluate("timeline.slice(2).map(one => one.hit)")
        assert all(rate and 0.88 < rate < 0.98 for rate in rates), rates
        rates = page.evaluate("[timeline[timeline.length - 1].ops, slope('ringhold_command_duration_seconds_count')]")
        assert 0.8 < rates[1] / rates[0] < 1.25, rates
        last = page.evaluate("(({hit, p50, p99}) => ({hit, p50, p99}))(timeline[timeline.length - 1])")
        assert 0.88 < last["hit"] < 0.98 and 100e-6 < last["p50"] < 500e-6 < last["p99"] < 5e-3, last
        assert page.text("[data-tile=latency] .value").endswith("ms")
        lines = page.evaluate("[...document.querySelectorAll('.plot .line')].map(line => line.getTotalLength())")
        assert len(lines) == 6 and all(length > 10 for length in lines), lines
        # A server that starts anew counts from nothing: that is no burst, and no negative rate.
        with mock.state.lock:
            mock.state.started += 1000
            for shard in mock.state.shards:
                shard.hits = shard.misses = 0
                shard.requests = [0] * len(shard.requests)
            mock.state.groups = {group: [0] * len(buckets) for group, buckets in mock.state.groups.items()}
            mock.state.sent = 0
        page.wait("document.querySelector('#recent').innerText.includes('was started again')", "the restart is told")
        page.wait("timeline[timeline.length - 1].p99 > 0", "latencies are back")
        worst = page.evaluate("[Math.min(...timeline.map(one => one.sent ?? 0)), Math.max(...timeline.map(one => one.sent ?? 0))]")
        assert worst[0] >= 0 and worst[1] < 20e6, worst
        check_clean(page, mock.url)


@case(slow=True)
def pointer_tells_what_was():
    with made_up(names_of(3)) as (page, _):
        page.wait("timeline.length > 5", "some samples")
        page.evaluate("document.querySelector('#pause').click()")
        height = page.evaluate("document.documentElement.scrollHeight")
        box = page.evaluate("(({x, y, width, height}) => ({x, y, width, height}))(document.querySelector('[data-chart=ops]').getBoundingClientRect())")
        page.call("Input.dispatchMouseEvent", type="mouseMoved", x=box["x"] + box["width"] - 12, y=box["y"] + box["height"] / 2)
        page.wait("document.querySelectorAll('.plot .when').length === 4", "the time under the pointer, in every chart")
        assert page.evaluate("document.documentElement.scrollHeight") == height, "the page has moved under the pointer"
        shown = page.evaluate("[...document.querySelectorAll('.plot .when')].map(node => node.textContent)")
        assert len(set(shown)) == 1 and shown[0].count(":") == 2, shown
        page.call("Input.dispatchMouseEvent", type="mouseMoved", x=2, y=2)
        page.wait("!document.querySelector('.plot .when')", "it is gone")


@case(slow=True)
def axes_are_round():
    with made_up(names_of(1)) as (page, _):
        ticks = lambda chart, *values: page.evaluate(f"scaleOf(charts[{chart}], {list(values)}).ticks")  # noqa: E731
        assert ticks(0, 15164) == [0, 4000, 8000, 12000, 16000] and ticks(0) == [0, 1, 2, 3], "operations per second"
        assert ticks(1, 0.0002, 0.004) == [0.0001, 0.0003, 0.001, 0.003, 0.01], "latencies, 1 and 3 of each ten"
        assert ticks(1, 0.00001, 0.5) == [1e-5, 1e-4, 1e-3, 0.01, 0.1, 1] and ticks(1) == [1e-4, 3e-4, 1e-3, 3e-3, 0.01]
        assert ticks(2, 0.93) == [0, 0.25, 0.5, 0.75, 1] and ticks(3, 2.5 * 2**20) == [0, 2**20, 2 * 2**20, 3 * 2**20]


@case(full_only=True)
def what_is_kept_is_bounded():
    with made_up(names_of(3)) as (page, _):
        page.wait("timeline.length > 2", "samples")
        # Each second of ten minutes, and each ten seconds of the hour before; at once, before the page adds a sample of its own.
        kept, hour, drawn = page.evaluate("""(() => {
          for (let i = 1; i < 5000; ++i) remember(Date.now() + i * 1000);
          page.range = 3600000;
          redraw();
          const line = document.querySelector('[data-chart=ops] .line').getAttribute('d');
          return [timeline.length, timeline[timeline.length - 1].t - timeline[0].t, line];
        })()""")  # fmt: skip
        assert 850 < kept < 910, kept
        assert 3580_000 < hour <= 3600_000, hour
        assert drawn.count("M") == 1, "the line has gaps where samples are further apart"
        told = page.evaluate("(() => { for (let i = 0; i < 999; ++i) tell('info', 'x'); return notes.length; })()")
        assert told == 200, told


@case(slow=True)
def charts_begin_with_the_past_hour():
    with made_up(names_of(2)) as (page, mock):
        mock.state.history = [{"age_ms": 3595_000 - 10_000 * i, "p50": 0.001, "p99": 0.002, "received": 5, "sent": 6,
                               "shards": [[name, 70, 3 * i, i, 0.001, 0.002] for name in "ab"]} for i in range(360)]  # fmt: skip
        reload(page, mock)
        shows(page, "#charts", "−60 min")
        assert page.evaluate("(({ops, hit, p99}) => [ops, hit, p99])(timeline[100])") == [140, 0.75, 0.002]
        line = page.evaluate("document.querySelector('[data-chart=ops] .line').getAttribute('d')")
        assert line.split("M")[1].count("L") > 350, "the line has gaps"
        # As after a while in a hidden tab.
        page.evaluate("void (timeline.length = page.coarse = 100)")
        page.wait("timeline.length > 350", "the gap is filled")
        assert page.evaluate("timeline.length < 400 && timeline.every((one, i) => !i || one.t > timeline[i - 1].t)")
        check_clean(page, mock.url)


def choose(page, label):
    click(page, label, "#views")


@case(timeout=90, full_only=True)
def a_closer_look():
    with made_up(names_of(3)) as (page, mock):
        go(page, "activity")
        shows(page, "#closer", "HGETALL cart:17")
        assert "31.4 ms" in page.text("#closer") and "10.0.0.7:50123 shop" in page.text("#closer"), page.text("#closer")
        # Whatever stands in keys and names is text, and bytes that are none can be read.
        evil = "<img src=x onerror=alert(1)>"
        mock.state.slowlog = [[3, 1, 20_000, ["GET", evil, {"base64": "/2E="}], "10.0.0.7:1", evil]]
        mock.state.busykeys = [1000, 12, [[evil, 0, 130], ["session:8", 16, 21], ["once", 0, 1]]]
        mock.state.clients = [line.replace("name=shop", f"name={evil.replace(' ', '')}") for line in mock.state.clients]
        choose(page, "Busy keys")
        shows(page, "#closer", evil)
        assert "13.0 %" in page.text("#closer") and "one-redis" in page.text("#closer") and "once" not in page.text("#closer")
        choose(page, "Slow commands")
        shows(page, "#closer", f"GET {evil} \\xffa")
        choose(page, "Clients")
        shows(page, "#closer", "10.0.0.3:50123 <imgsrc=xonerror=alert(1)> redis-py")
        assert "3 clients" in page.text("#closer-note")
        assert not page.evaluate("document.querySelector('main img')")
        for size in (DESKTOP, TABLET, PHONE):
            for dark in (False, True):
                for label in ("Slow commands", "Busy keys", "Large keys", "Clients"):
                    choose(page, label)
                    page.look(*size, dark=dark)
                    page.wait(f"innerWidth === {size[0]} && matchMedia('(prefers-color-scheme: dark)').matches === {str(dark).lower()}", "the look")
                    page.evaluate(DRAWN)
                    assert overflow(page) <= 0 and not page.evaluate(CUT_OFF), (size, label, page.evaluate(CUT_OFF))
                    assert not page.evaluate(LOW_CONTRAST), page.evaluate(LOW_CONTRAST)
        check_clean(page, mock.url)


@case(slow=True)
def what_a_client_may_not_see():
    with made_up(names_of(1)) as (page, mock):
        mock.state.failing = dict.fromkeys(("/slowlog", "/busykeys", "/clients"), 403)
        go(page, "activity", show="large")
        for label in ("Clients", "Busy keys", "Slow commands"):
            choose(page, label)
            page.wait("document.querySelector('#closer-note').innerText.includes('HTTP 403: this client may not read it')", label)
            page.wait(lambda: label not in page.text("#views"), "the refused view is hidden")
            assert not page.evaluate("document.querySelector('#closer').checkVisibility()") and page.text("#link") == "Live"


@case(timeout=90)
def proxy_lost_and_found():
    with made_up(names_of(3)) as (page, mock):
        page.wait("timeline.length > 2", "samples")
        mock.stop()
        page.wait("document.querySelector('#link').innerText === 'Unreachable'", "the loss is shown")
        assert "This proxy cannot be reached" in page.text("#alerts") and "What is shown below is from" in page.text("#alerts")
        assert len(arcs(page)) == 3, "what was known stays"
        mock.start()
        wait_live(page)
        assert not page.evaluate("document.querySelector('.alert')") and "answers again" in page.text("#recent")
        # One that takes connections and says nothing is as good as gone.
        with mock.state.lock:
            page.wait("document.querySelector('#alerts').innerText.includes('No answer within 2.5 s')", "silence is shown")
        wait_live(page)


@case(slow=True)
def refusals_are_told():
    with made_up(names_of(3)) as (page, mock):
        mock.state.failing = {"/metrics": 404}
        page.wait("document.querySelector('#alerts').innerText.includes('/metrics was answered with HTTP 404')", "no metrics")
        assert page.text("#link") == "Live" and len(arcs(page)) == 3
        mock.state.failing = {"/cluster": 401, "/metrics": 401}
        page.wait("document.querySelector('#alerts').innerText.includes('HTTP 401: this client may not read it')", "not allowed")
        assert page.text("#link") == "Logged out"
        mock.state.failing = {}
        page.wait("!document.querySelector('.alert')", "all is well again")


@case(full_only=True)
def rests_while_nobody_looks():
    with made_up(names_of(3)) as (page, mock):
        asked = lambda: sum(address.endswith("/cluster") for address in page.requests)  # noqa: E731

        def rests():
            page.evaluate("new Promise(done => setTimeout(done, 300))")  # what was under way
            before = asked()
            page.evaluate("new Promise(done => setTimeout(done, 2500))")
            return asked() == before

        other = page.call("Target.createTarget", url="about:blank")["targetId"]
        page.wait("document.hidden", "the page is in the background")
        assert rests(), "it asks all the time while hidden"
        # But now and then it does: the tab shows trouble.
        mock.state.shard("b").state = "down: gone"
        before = sum(address.endswith("/metrics") for address in page.requests)
        page.evaluate("turn()")
        assert page.evaluate("document.title").startswith("⚠ ")
        assert sum(address.endswith("/metrics") for address in page.requests) == before
        mock.state.shard("b").state = "up"
        page.call("Target.closeTarget", targetId=other)
        page.call("Page.bringToFront")
        before = asked()
        page.wait(lambda: asked() > before + 1, "it goes on")
        page.evaluate("document.querySelector('#pause').click()")
        assert "Paused" in page.text("#link") and rests(), "it asks while paused"
        page.evaluate("document.querySelector('#pause').click()")
        wait_live(page)


@case(slow=True)
def keyboard_and_screen_reader():
    with made_up(names_of(3)) as (page, mock):
        wait_arcs(page, "abc")
        focus = "(document.activeElement.id || document.activeElement.textContent)"
        seen = []
        for _ in range(40):
            page.key("Tab")
            seen.append(page.evaluate(focus))
            if page.evaluate("document.activeElement === document.body"):
                break
        for stop in ("pause", "ring", "5 min", "Shard", "a", "recent", "Keys", "Console"):
            assert stop in seen, f"{stop!r} is not reached: {seen}"
        page.evaluate("document.querySelector('#ring').focus()")
        page.key("ArrowRight")
        page.key("ArrowRight")
        assert page.evaluate("page.picked") == "b" and page.text("#say").startswith("Shard b: 33.3 %"), page.text("#say")
        assert "shard b" in page.text("#charts")
        page.key("Escape")
        assert page.evaluate("page.picked") is None
        page.evaluate("[...document.querySelectorAll('thead button')].find(button => button.textContent === 'Operations/s').focus()")
        page.key("Enter")
        assert page.evaluate("document.querySelector('th[aria-sort]').innerText.trim()").startswith("Operations/s")
        assert page.evaluate("document.querySelector('th[aria-sort]').getAttribute('aria-sort')") == "descending"
        # Every control, and every picture that says something, has a name.
        nodes = page.call("Accessibility.getFullAXTree")["nodes"]
        roles = ("button", "img", "image", "link", "table", "group", "list")
        nameless = [
            node["role"]["value"] for node in nodes
            if not node["ignored"] and node["role"]["value"] in roles and not node.get("name", {}).get("value")
        ]  # fmt: skip
        assert not [role for role in nameless if role not in ("list",)], nameless
        assert sum(node["role"]["value"] == "row" for node in nodes) >= 4, "the table is a table to a screen reader"
        page.look(*PHONE)
        nodes = page.call("Accessibility.getFullAXTree")["nodes"]
        assert sum(node["role"]["value"] == "rowheader" for node in nodes if not node["ignored"]) >= 3, "on a phone, too"
        check_clean(page, mock.url)


@case(slow=True)
def motion_only_if_wished():
    with made_up(names_of(3)) as (page, _):
        assert page.evaluate("document.getAnimations().length") > 0
        page.look(reduced_motion=True)
        page.wait("document.getAnimations().length === 0", "nothing moves")


@case(timeout=90)
def slots_that_move_are_shown():
    """From where to where, how many are left, why they wait; and which servers may be stopped in the end."""
    with made_up("abcd") as (page, mock):
        assert not page.evaluate("document.querySelector('#moves').checkVisibility()")
        way = {"from": "a", "to": "d", "slots": 1000, "keys": 52_000, "bytes": 6_000_000}
        mock.state.migration = {"slots": 1000, "moves": [way], "paused": False, "waits": []}
        page.wait("document.querySelector('#moves').innerText.includes('1,000 of 1,000 left')", "the moves")
        assert "a → d 1,000 slots, about 52,000 keys, 5.72 MB" in page.text("#moves"), page.text("#moves")
        why = "shard 'd' does not answer: <b>no route</b>"
        mock.state.migration = {"slots": 400, "moves": [{**way, "slots": 400}], "paused": True, "waits": [why]}
        page.wait("document.querySelector('#moves').innerText.includes('400 of 1,000 left')", "how much is left")
        assert why in page.text("#moves") and "ringhold cluster resume" in page.text("#moves"), page.text("#moves")
        for size in (DESKTOP, PHONE):
            for dark in (False, True):
                page.look(*size, dark=dark)
                page.wait(f"innerWidth === {size[0]} && matchMedia('(prefers-color-scheme: dark)').matches === {str(dark).lower()}", "the look")
                assert overflow(page) <= 0 and not page.evaluate(LOW_CONTRAST), page.evaluate(LOW_CONTRAST)
        mock.state.left = [{"name": "x", "replicas": ["127.0.0.1:7001"]}]
        mock.state.migration = None
        page.wait("!document.querySelector('#moves').checkVisibility()", "nothing moves")
        assert "Shard x has left, and is empty: 127.0.0.1:7001 may be stopped" in page.text("#recent"), page.text("#recent")
        check_clean(page, mock.url)


# --- Real clusters ---


def page_of(cluster):
    """The address of the proxy's page."""
    with cluster.proxy.connect() as connection:
        connection.send(b"GET / HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")
        answer = connection.line()
    assert answer == b"HTTP/1.1 200 OK", answer
    return f"https://127.0.0.1:{cluster.proxy.port}/"


@case(timeout=120)
def real_cluster():
    with Cluster(3, spare=1) as cluster, Browser(cluster.certs, width=DESKTOP[0], height=DESKTOP[1]) as page:
        url = page_of(cluster)
        with Load(cluster.proxy) as load:
            page.open(url)
            wait_arcs(page, "abc")
            expose_modules(page)
            assert page.evaluate("fetch('/').then(answer => answer.text())") == PAGE.read_text(), "the page is the file"
            assert set(arcs(page).values()) == {5461, 5462}, arcs(page)
            page.wait("timeline[timeline.length - 1]?.ops > 0 && timeline[timeline.length - 1].p99 > 0", "rates and latencies")
            page.wait("[...timeline[timeline.length - 1].shards.values()].every(shard => shard.p99 > 0)", "latencies of each shard")
            page.wait("document.querySelector('#groups tbody').innerText.includes('string')", "groups of commands")
            check_clean(page, url)
            edited = time.monotonic()
            cluster.write(cluster.entries("a", "b", "c", "d"))
            wait_arcs(page, "abcd")
            took = time.monotonic() - edited
            note(f"an edit of servers.json is drawn after {took:.2f} s")
            expect_limit(took < FOLLOWS_WITHIN, took)
            edited = time.monotonic()
            cluster.write('{"servers": [\n{"name": "a", }]}')
            page.wait("document.querySelector('.alert')", "the refused edit")
            took = time.monotonic() - edited
            note(f"a refused edit is shown after {took:.2f} s")
            expect_limit(took < FOLLOWS_WITHIN, took)
            assert "line 2" in page.text("#alerts") and str(cluster.servers_file) in page.text("#alerts"), page.text("#alerts")
            cluster.write(cluster.entries("a", "b", "c", "d"))
            page.wait("!document.querySelector('.alert')", "it is mended")
            page.look(*PHONE)
            assert overflow(page) <= 0
            check_clean(page, url)
        load.check()


@case(timeout=120)
def a_replica_that_is_down_is_at_the_top():
    with ReplicatedCluster() as cluster, Browser(cluster.certs) as page:
        page.open(page_of(cluster))
        follower = cluster.followers()[0]
        follower.kill()
        address = cluster.address(follower.name)
        page.wait(f"document.querySelector('#alerts').innerText.includes('{address}')", "the replica is named")
        assert "shard a cannot lose another server" in page.text("#alerts") and "disk" in page.text().lower(), page.text()


@case(timeout=120)
def a_long_wait_is_shown():
    with Cluster(1) as cluster, Browser(cluster.certs) as page, cluster["a"].connect("admin") as admin:
        page.open(page_of(cluster))
        assert admin.command("CLIENT", "PAUSE", 60_000, "WRITE") == "OK"
        page.wait("document.querySelector('#alerts').innerText.includes('CLIENT PAUSE holds writes')", "the wait is shown with its reason")
        assert admin.command("CLIENT", "UNPAUSE") == "OK"
        page.wait("!document.querySelector('.alert')", "it has ended")


@case(timeout=120)
def real_cluster_in_trouble():
    with Cluster(3) as cluster, Browser(cluster.certs) as page:
        page.open(page_of(cluster))
        wait_arcs(page, "abc")
        cluster["b"].kill()
        page.wait("document.querySelector('#alerts').innerText.includes('Shard b is down')", "b is down")
        cluster["b"].start()
        page.wait("!document.querySelector('.alert')", "b is back")
        cluster.proxy.stop()
        page.wait("document.querySelector('#link').innerText === 'Unreachable'", "the proxy is gone")
        cluster.proxy = proxy(cluster.servers_file, folder=cluster.folder, certs=cluster.certs, port=cluster.proxy.port).start()
        wait_live(page)
        wait_arcs(page, "abc")
        eventually(lambda: "answers again" in page.text("#recent"), "the recovery is told")


@case(slow=True)
def an_idle_cluster_looks_idle():
    """What the page itself asks, and `ringhold status`, is no traffic of clients."""
    with Cluster(1) as cluster, Browser(cluster.certs) as page:
        page.open(f"https://127.0.0.1:{cluster.proxy.port}/")
        expose_modules(page)
        page.wait("scrapes.length > 2 && timeline[timeline.length - 1].sent !== null", "some answers are in")
        cluster.proxy.ringhold("status")
        begin = page.evaluate("timeline.length")
        page.wait(f"timeline.length > {begin + 1}", "what was asked meanwhile is counted")
        last = page.evaluate("(({ops, p99, received, sent}) => [ops, p99, received, sent])(timeline[timeline.length - 1])")
        assert last == [0, None, 0, 0], last
        assert "no commands just now" in page.text("[data-tile=latency]"), page.text("#tiles")
        assert "0 clients connected" in page.text("[data-tile=shards]"), page.text("#tiles")
        assert "refused" not in cluster.proxy.log(), "a browser that opens more connections than it needs was refused nothing"


@case(slow=True)
def needs_a_certificate():
    with Cluster(1) as cluster, Browser(cluster.certs, who=None) as page:
        url = page_of(cluster)
        answer = page.call("Page.navigate", url=url)
        # Which error it shows depends on whether the proxy's alert or the end of the connection is seen first.
        assert answer.get("errorText", "").startswith("net::ERR_") and not page.evaluate("document.querySelector('#ring')"), answer
        refused = [line for line in cluster.proxy.log().splitlines() if "refused" in line]
        assert refused and all("the peer showed no certificate" in line for line in refused), refused


@case(timeout=90)
def tenants_are_shown_and_a_refused_view_is_not():
    with Cluster(2) as cluster, Browser(cluster.certs, width=DESKTOP[0], height=DESKTOP[1]) as page:
        define(cluster.proxy, "default -slowlog")
        page.open(page_of(cluster))
        wait_live(page)
        go(page, "activity")
        page.wait(lambda: "Slow commands" not in page.text("#views"), "the refused view is hidden")
        go(page, "")
        assert "Tenants" not in page.text()
        add_tenant(cluster.proxy, "shop", "databases=0,1 memory=2gb rate=20000")
        add_tenant(cluster.proxy, "n" * 64)
        assert AsUser(cluster.proxy, "shop").redis().mset(dict.fromkeys(range(1234), 1))
        page.wait(lambda: "1,234" in page.text("#tenants") and "of 20,000" in page.text("#tenants"), "its keys and limits")
        for width, height in (DESKTOP, TABLET, PHONE):
            page.look(width, height)
            page.wait(lambda: overflow(page) == 0, f"the page fits into {width} pixels")

"""The dashboard can do what its user may, and a page of another origin nothing."""

import contextlib
import http.server
import json
import ssl
import threading

from harness.browser import Browser
from harness.case import case
from harness.cluster import Cluster
from harness.dashboard import check_clean, check_looks, click, confirm, dashboard, enter, go, shows, url_of, wait_live
from harness.users import AsUser, add_tenant, ask, define
from harness.workspace import ROOT


class EmptyPage(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.send_header("Content-Type", "text/html")
        self.end_headers()
        self.wfile.write(b"<!doctype html><title>Another origin</title><body>")

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def another_port(certs):
    """The address of an empty page at the proxy's host."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certs.cert("server"), certs.key("server"))
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), EmptyPage) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield url_of(server.server_address[1])
        finally:
            server.shutdown()


# Which of these ways to the proxy at `root` work.
WAYS = """async root => {
  const loads = (tag, src) => new Promise(done =>
    document.body.append(Object.assign(document.createElement(tag), {src, onload: () => done(true), onerror: () => done(false)})));
  const socket = new WebSocket(root.replace('https', 'wss') + 'resp');
  const opens = new Promise(done => Object.assign(socket, {onopen: () => done(true), onclose: () => done(false)}));
  await fetch(root + 'key/written', {method: 'POST', body: 'x', mode: 'no-cors', credentials: 'include'}).catch(() => {});
  const read = await fetch(root + 'cluster', {credentials: 'include'}).then(answer => answer.ok, () => false);
  return {socket: await opens, picture: await loads('img', root + 'key/picture'), read};
}"""


@case(timeout=120)
def a_page_of_another_port_neither_reads_nor_writes_nor_frames():
    with Cluster(1) as cluster, another_port(cluster.certs) as other, dashboard(cluster) as page:
        client, root = cluster.proxy.redis(), url_of(cluster.proxy.port)
        client.set("picture", (ROOT / "docs" / "images" / "dashboard.png").read_bytes())
        assert page.evaluate(f"({WAYS})({json.dumps(root)})") == {"socket": True, "picture": True, "read": True} and client.delete("written")
        # The page's own policy: text cannot become markup, and nobody else can be asked.
        assert page.evaluate("(() => { try { document.body.innerHTML = '<p>'; } catch (error) { return error.name; } })()") == "TypeError"
        assert not page.evaluate(f"fetch({json.dumps(other)}, {{mode: 'no-cors'}}).then(() => true, () => false)")
        page.open(other)
        assert page.evaluate(f"({WAYS})({json.dumps(root)})") == {"socket": False, "picture": False, "read": False} and not client.exists("written")
        page.requests.clear()
        page.evaluate(f"""new Promise(done =>
          document.body.append(Object.assign(document.createElement('iframe'), {{src: {json.dumps(root)}, onload: () => done()}})))""")
        assert root in page.requests and not any("/dashboard/" in address for address in page.requests), page.requests
        # A link still leads there.
        page.evaluate(f"void setTimeout(() => location.href = {json.dumps(root)})")
        page.wait("document.querySelector('#link')", "the dashboard")
        wait_live(page)


@case(timeout=120)
def a_user_with_a_password_and_few_rights():
    with Cluster(1, "--client-auth", "optional") as cluster:
        client = cluster.proxy.redis()
        client.mset({"shop:1": "mine", "other:1": "hidden value"})
        define(cluster.proxy, "reader on >secret ~shop:* db=0 +@read +@connection -scan -@dangerous")
        with dashboard(cluster, "reader", who=None) as page:
            shows(page, "#alerts", "This user may not see the cluster")
            assert "Servers" not in page.text("#tabs")
            go(page, "keys")
            shows(page, "#key-note", "may not list the keys")
            enter(page, "#pattern", "shop:1")
            page.key("Enter")
            click(page, "shop:1", "#key-list")
            shows(page, "#key", "mine")
            assert not [label for label in ("Edit", "Delete") if label in page.text("#key")] and client.get("shop:1") == "mine"
            define(cluster.proxy, "reader +scan")
            go(page, "keys", by="", key="other:1")
            shows(page, "#key-list", "no access", "String")
            shows(page, "#key", "NOPERM")
            assert "hidden value" not in page.text()
            go(page, "keys", db=2, key="shop:1")
            shows(page, "#key", "NOPERM")
            go(page, "queues")
            shows(page, "#queue-note", "Could not search databases 1 to 15: NOPERM")
            client.hset("shop:hash", "f", "old")
            define(cluster.proxy, "reader +hset")
            go(page, "keys", key="shop:hash")
            click(page, "Edit", ".items")
            enter(page, "dialog textarea", "new")
            confirm(page, "Save")
            assert client.hgetall("shop:hash") == {"f": "new"}
            check_clean(page, url_of(cluster.proxy.port), refusals=True)
            click(page, "Edit", ".items")
            enter(page, "dialog textarea", "too late")
            page.password = None
            assert ask(cluster.proxy, "ACL DELUSER reader") == 1
            click(page, "Save", "dialog")
            shows(page, "dialog", "HTTP 401")
            assert client.hget("shop:hash", "f") == "new"


@case(timeout=120)
def a_tenant_sees_its_own_and_nothing_else():
    """With a certificate that names no user, and a password."""
    with Cluster(2) as cluster:
        cluster.proxy.redis().set("outside", "v")
        add_tenant(cluster.proxy, "shop", "databases=0,1 memory=1mb rate=20000")
        add_tenant(cluster.proxy, "neighbour")
        define(cluster.proxy, "default off")
        assert AsUser(cluster.proxy, "neighbour").redis().flushdb()
        assert AsUser(cluster.proxy, "shop").redis().mset({"cart": "v", "large": "x" * 1_100_000})
        with dashboard(cluster, "shop") as page:
            shows(page, "#overview", "quota 1.00 MB", "at most 20,000", "Database 1")
            shows(page, "#alerts", "Database 0 is at its quota")
            assert page.text("[data-tile=tenant-keys] .value") == "2" and page.text("#link") == "Live"
            check_looks(page)
            for view, text in (("servers", "quota 1.00 MB"), ("events?kind=flush", "No such events"), ("queues", "No lists or streams"), ("keys", "cart")):
                go(page, view)
                shows(page, "main", text)
                assert not [word for word in ("outside", "neighbour", "Shard", "Servers", "epoch") if word in page.text()], page.text()
            assert page.evaluate("document.querySelector('#database').length") == 2
            check_clean(page, url_of(cluster.proxy.port), refusals=True)


@case(timeout=120)
def a_user_with_a_certificate_of_its_own():
    with Cluster(1) as cluster:
        with cluster.proxy.connect() as connection:
            assert connection.command("SET", "k", "v") == "OK"
        define(cluster.proxy, "default off", "ringhold-client on cert ~* +@all -@write")
        with Browser(cluster.certs) as page:
            page.open(url_of(cluster.proxy.port) + "#/console")
            shows(page, "#prompt", "ringhold-client[0]>")
            enter(page, "#command", "GET k\nDEL k")
            page.key("Enter")
            shows(page, "#output", '"v"', "NOPERM")
            assert ask(cluster.proxy, "ACL DELUSER ringhold-client") == 1
            shows(page, "#problems", "The proxy runs, but")  # The browser waits for a password.

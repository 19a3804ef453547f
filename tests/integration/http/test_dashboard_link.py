"""`ringhold dashboard` opens the dashboard to a browser without certificates."""

import contextlib
import random
import urllib.parse
from http.client import HTTPConnection

from harness import workspace
from harness.browser import Browser
from harness.case import case
from harness.cluster import Cluster
from harness.dashboard import check_clean, enter, go, shows, wait_live
from harness.processes import Server
from harness.resp import Connection
from harness.users import add_tenant, define
from harness.wait import eventually


@contextlib.contextmanager
def link_to(node, *flags, who="client"):
    words = ["-p", node.port, *node.certs.client_flags(who), "dashboard", *flags]
    relay = Server("dashboard", workspace.CLIENT, words, workspace.new_folder("dashboard")).start(wait=False)
    yield urllib.parse.urlsplit(eventually(lambda: relay.output_path.read_text().strip(), "it prints the link"))
    relay.stop()


def fetch(link, path, method="GET", body=None, **headers):
    with contextlib.closing(HTTPConnection("127.0.0.1", link.port, timeout=20)) as connection:
        connection.request(method, urllib.parse.urljoin(link.path, path), body, headers)
        answer = connection.getresponse()
        answer.body = answer.read()
        return answer


def type_command(page, line, reply):
    go(page, "console")
    enter(page, "#command", line)
    page.key("Enter")
    shows(page, "#output", reply)


@case(timeout=120)
def opens_in_a_browser_with_an_empty_profile():
    with Cluster(1) as cluster, link_to(cluster.proxy) as link, Browser(None) as page:
        client = cluster.proxy.redis()
        client.set("greeting", "hello")
        page.open(link.geturl())
        wait_live(page)
        go(page, "keys")
        shows(page, "#key-list", "greeting")
        type_command(page, "SUBSCRIBE news", '"subscribe"')
        client.publish("news", "it streams")
        shows(page, "#output", "it streams")
        check_clean(page, link.geturl())
        page.open(link.geturl() + "docs/dashboard")
        shows(page, "body", "ringhold dashboard")
        page.evaluate("Promise.all([...document.querySelectorAll('main img')].map(image => (image.loading = 'eager', image.decode())))")
        assert not page.problems, page.problems

        add_tenant(cluster.proxy, "shop")
        define(cluster.proxy, "default off")
        assert "give --user" in cluster.proxy.ringhold("dashboard").stderr
        with link_to(cluster.proxy, "--user", "shop", "-a", "secret") as tenants:
            page.open(tenants.geturl())
            page.wait("document.querySelector('#view-title').innerText", "the first answer")
            type_command(page, "ACL WHOAMI", '"shop"')


@case()
def only_the_link_gets_through():
    with Cluster(1) as cluster, link_to(cluster.proxy) as link, link_to(cluster.proxy, who="admin") as other:
        for path, headers in (("/key/k", {}), (other.path + "key/k", {}), ("key/k", {"Host": "rebound.invalid"}),
                              ("key/k", {"Origin": f"http://{other.netloc}"}), ("key/k", {"Sec-Fetch-Site": "same-site"})):
            assert fetch(link, path, "PUT", **headers).status == 403, (path, headers)
        # Neither a good request nor a refused WebSocket opens the connection for the next request.
        for path, fields in (("healthz", ""), ("resp", "Upgrade: websocket\r\n")):
            with Connection(link.port, plain=True) as browser:
                head = " HTTP/1.1\r\nHost: localhost\r\n"
                browser.send(f"GET {link.path}{path}{head}{fields}\r\nPUT /key/k{head}Content-Length: 1\r\n\r\nv".encode())
                assert browser.line().startswith(b"HTTP/1.1") and browser.closed_within(5)
        assert cluster.proxy.redis().dbsize() == 0
        for path in ("", "docs/"):
            page = fetch(link, path)
            assert page.status == 200 and page.headers["Referrer-Policy"] in ("same-origin", "no-referrer") and "Set-Cookie" not in page.headers
        for words in ("--socket s", "-- true", "--port x", "-n 1", "--scan", "extra"):
            assert cluster.proxy.ringhold("dashboard", *words.split()).returncode == 2, words


@case(slow=True)
def carries_large_values_and_outlives_the_proxy():
    value, port = random.Random(1).randbytes(5 << 20), workspace.free_port()
    with Cluster(1) as cluster, link_to(cluster.proxy, "--port", port) as link:
        assert link.port == port and fetch(link, "key/k", "PUT", iter([value, value])).status == 201
        cluster.proxy.kill()
        down = fetch(link, "key/k")
        assert down.status == 503 and f"127.0.0.1:{cluster.proxy.port}".encode() in down.body
        assert cluster.proxy.ringhold("dashboard").returncode == 1
        cluster.proxy.start()
        cluster.wait_serving()
        assert fetch(link, "key/k").body == value * 2

"""The dashboard and the manual behind nginx (another Host, a prefix, plain HTTP), and behind a load balancer."""

import contextlib
import re
import socket
import subprocess

from harness import aside, workspace
from harness.browser import Browser
from harness.case import case
from harness.cluster import Cluster
from harness.dashboard import check_clean, click, enter, go, shows, url_of, wait_live
from harness.relay import Relay
from harness.second_proxy import second_proxy
from harness.users import define
from harness.wait import eventually

CONFIG = """daemon off; master_process off; pid nginx.pid; events {{}}
http {{
  client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp;
  log_format referers $http_referer;
  access_log referers.log referers;
  map $http_upgrade $unless_websocket {{ "" $http_authorization; }}
  server {{ listen 127.0.0.1:{port}; {locations} }}
}}"""


def locations(cluster):
    """The manual's example at /, and two variants of it."""
    printed = re.search(r"```nginx\n(.*?)```", (workspace.ROOT / "docs" / "dashboard.md").read_text(), re.DOTALL)[1]
    root = printed.replace(":9443;", f":{cluster.proxy.port};").replace("certs/ca.crt", f'"{cluster.certs.ca}"')

    def below(prefix):
        return root.replace("location /", f"location {prefix}").replace(f":{cluster.proxy.port};", f":{cluster.proxy.port}/;")

    # A browser that tells least: no password with a WebSocket, and no Sec-Fetch-Site.
    terse = below("/a/b/").replace("}", 'proxy_set_header Authorization $unless_websocket; proxy_set_header Sec-Fetch-Site ""; }')
    return root + terse + below("/no-upgrade/").replace("$http_upgrade", '""')


@contextlib.contextmanager
def nginx(cluster):
    """Yields its URL, and the file with the Referer of each request."""
    folder, port = workspace.new_folder("nginx"), workspace.free_port()
    (folder / "nginx.conf").write_text(CONFIG.format(port=port, locations=locations(cluster)))
    with subprocess.Popen([aside.program("nginx", "nginx", "sbin"), "-p", folder, "-c", "nginx.conf", "-e", "error.log"]) as process:
        try:
            eventually(lambda: socket.create_connection(("127.0.0.1", port)).close() is None, "nginx listens")
            yield f"http://127.0.0.1:{port}/", folder / "referers.log"
        finally:
            process.kill()


def use_the_views(page, url):
    page.open(url + "#/console")
    shows(page, "#prompt", "alice[0]>")
    go(page, "queues")
    shows(page, "#queue-list", "jobs")
    go(page, "keys", key="document")
    shows(page, "#key", "its field")
    go(page, "keys", key="greeting")
    shows(page, "#key", "hello")
    assert page.evaluate("fetch(document.querySelector('#key [download]').href).then(answer => answer.text())") == "hello"


def check_links(page, url):
    links = page.evaluate("[...document.links].map(link => link.href)")
    assert not [link for link in links if not link.startswith((url, "https://"))], links


@case(timeout=120)
def everything_works_behind_nginx():
    with Cluster(1, "--client-auth", "optional") as cluster, nginx(cluster) as (root, referers), Browser(cluster.certs, who=None) as page:
        client, url = cluster.proxy.redis(), root + "a/b/"
        assert client.set("greeting", "hello") and client.rpush("jobs", "one") and client.execute_command("JSON.SET", "document", "$", '{"its field":1}')
        define(cluster.proxy, "alice on >secret ~* +@all")
        page.log_in_as("alice", "secret")
        use_the_views(page, url)
        check_links(page, url)
        click(page, "Manual", ".links")
        shows(page, "#contents", "Events")
        page.open(url + "docs/replication")
        page.wait("location.pathname === '/a/b/docs/replication' && document.querySelector('main h1')", "a page of the manual opens below the prefix")
        check_links(page, url)
        check_clean(page, url, refusals=True)
        page.open(root + "#/console")
        shows(page, "#prompt", "alice[0]>")
        page.open(root + "no-upgrade/#/console")
        shows(page, "#view-title", "Console")
        enter(page, "#command", "PING")
        page.key("Enter")
        shows(page, "#output", "must forward the Upgrade header")
        assert set(referers.read_text().split()) == {"-"}


@case(timeout=120, variants={"certificate": "default", "password": "alice"})
def a_balancer_may_send_the_websocket_to_another_proxy(user):
    with Cluster(1) as cluster, Relay(cluster.proxy) as balancer, Browser(cluster.certs) as page:
        if user != "default":
            define(cluster.proxy, f"{user} on >secret ~* +@all")
            page.log_in_as(user, "secret")
        with second_proxy(cluster) as there:
            if user != "default":
                define(cluster.proxy, "default off")
            page.open(url_of(balancer.port))
            wait_live(page)
            # The ticket comes over a connection that is open already.
            balancer.target = there.proxy.port
            go(page, "console")
            shows(page, "#prompt", f"{user}[0]>")
            enter(page, "#command", "INFO server")
            page.key("Enter")
            shows(page, "#output", f"tcp_port:{there.proxy.port}")

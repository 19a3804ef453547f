"""The manual that a proxy shows at /docs/, in a real browser: all of it can be read there, and its links lead somewhere."""

import re
import urllib.parse

from harness import workspace
from harness.browser import Browser
from harness.case import case
from harness.cluster import Cluster
from harness.dashboard import enter, shows
from harness.http import curl

DOCS = workspace.ROOT / "docs"

# What the page says outside of code, which may look like anything.
WORDS = """(() => {
  const page = document.querySelector('main').cloneNode(true);
  for (const node of page.querySelectorAll('code, pre')) node.remove();
  return page.textContent;
})()"""
LINKS = "[...document.querySelectorAll('main a')].map(link => link.href)"
CONTENTS = "[...document.querySelectorAll('#contents a')].map(link => link.pathname.slice('/docs/'.length))"
PICTURES = "Promise.all([...document.querySelectorAll('main img')].map(picture => picture.decode())).then(all => all.length)"
ANCHORS = "[...document.querySelectorAll('main [id]')].map(node => node.id)"


@case(timeout=120)
def can_be_read_without_the_internet():
    with Cluster(1) as cluster, Browser(cluster.certs) as page:
        root = f"https://127.0.0.1:{cluster.proxy.port}"
        page.open(f"{root}/")
        page.open(page.evaluate("document.querySelector('.links a').href"))
        page.wait("document.querySelector('main h1')", "the index")
        names = {path.stem for path in DOCS.glob("*.md")}
        assert set(page.evaluate(CONTENTS)) == names - {"README"}, "the navigation has every page"
        anchors, links = {}, set()
        for name in sorted(names):
            page.open(f"{root}/docs/{name}")
            page.wait("document.querySelector('main h1')", name)
            source = (DOCS / f"{name}.md").read_text()
            words = page.evaluate(WORDS)
            left = re.findall(r"^\|.*|\]\(.*|```.*|\*\*.*|<!--.*|^#+ .*", words, re.M)
            assert not left, f"{name}: Markdown that was not understood: {left[:5]}"
            fences = len(re.findall(r"^\s*```", source, re.M)) // 2
            assert page.evaluate("document.querySelectorAll('main pre').length") == fences, name
            assert page.evaluate(PICTURES) == len(re.findall(r"!\[[^]]*\]\(images/", source)), name
            anchors[name] = set(page.evaluate(ANCHORS))
            links |= set(page.evaluate(LINKS))
            assert page.evaluate("document.documentElement.scrollWidth - document.documentElement.clientWidth") <= 0, f"{name} is too wide"
        for link in links:
            if not link.startswith(root):
                assert link.startswith("https://"), link
                continue
            path, _, anchor = link.removeprefix(f"{root}/docs/").partition("#")
            if path in names:
                assert not anchor or urllib.parse.unquote(anchor) in anchors[path], f"{link}: no such heading"
            else:
                assert curl(cluster.proxy, f"/docs/{path}").text == (DOCS / path).read_text(), link
        page.open(f"{root}/docs/operations#memory-bound")
        page.wait("document.querySelector('#memory-bound')?.getBoundingClientRect().top < 100", "the heading is in sight")
        enter(page, "#search", "undo flush")
        shows(page, "#results", "undo-flush")
        assert page.evaluate("document.querySelectorAll('#results a[href^=\"./backups#\"]').length")
        assert page.evaluate("scrollY") == 0 and " | " not in page.text("#results")
        page.evaluate("void setTimeout(() => document.querySelector('#results a').click())")
        page.wait("location.pathname !== '/docs/operations' && document.querySelector('#page h1')", "the result")
        page.evaluate("void setTimeout(() => history.back())")
        page.wait("document.querySelector('#results a')?.checkVisibility()", "the results again")
        assert not page.problems, page.problems
        assert all(address.startswith((root, "data:")) for address in page.requests), page.requests
        assert curl(cluster.proxy, "/docs/nothing").status == 404 and curl(cluster["a"], "/docs/").status == 404


@case(slow=True)
def search_finds_the_right_page_first():
    with Cluster(1) as cluster, Browser(cluster.certs) as page:
        searches = {"point in time": "backups", "pub/sub": "queues-and-messages", "replace dead replica": "replace-a-server",
                    "replacing a dead server": "replace-a-server"}  # fmt: skip
        for typed, wanted in searches.items():
            page.open(f"https://127.0.0.1:{cluster.proxy.port}/docs/")
            page.wait("document.querySelector('main h1')", "the index")
            enter(page, "#search", typed)
            page.wait("document.querySelector('#results a')", f"results for {typed}")
            first = page.evaluate("document.querySelector('#results a').pathname")
            assert first == f"/docs/{wanted}", f"{typed} finds {first} first"

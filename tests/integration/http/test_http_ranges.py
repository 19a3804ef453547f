"""Parts of values over HTTP: downloads that go on where they broke off, players that jump, and uploads of a part, which are refused."""

import io
import shutil
import wave

from harness import workspace
from harness.browser import Browser
from harness.case import Skip, case
from harness.http import BOTH, PLACES, connect, curl, error_line, of_all_types, once, read, tag_of, url_of, written
from harness.processes import run

DIGITS = b"0123456789"
OTHER = '"0123456789abcdef"'
# Range, further fields, expected: status, body (None: an error's line), Content-Range
RANGES = [
    ("bytes=0-0", {}, 206, b"0", "bytes 0-0/10"),
    ("bytes=2-4", {}, 206, b"234", "bytes 2-4/10"),
    ("bytes=7-", {}, 206, b"789", "bytes 7-9/10"),
    ("bytes=7-99999999999999999999999", {}, 206, b"789", "bytes 7-9/10"),
    ("bytes=0-", {}, 206, DIGITS, "bytes 0-9/10"),
    ("bytes=-3", {}, 206, b"789", "bytes 7-9/10"),
    ("bytes=-30", {}, 206, DIGITS, "bytes 0-9/10"),
    ("bytes=10-", {}, 416, None, "bytes */10"),
    ("bytes=-0", {}, 416, None, "bytes */10"),
    # Several ranges, other units and nonsense: the whole.
    ("bytes=0-1,4-5", {}, 200, DIGITS, None),
    ("bytes=4-2", {}, 200, DIGITS, None),
    ("bytes=", {}, 200, DIGITS, None),
    ("lines=1-2", {}, 200, DIGITS, None),
    # If-Range: the part only of the value that the client has the beginning of.
    ("bytes=7-", {"If-Range": tag_of(DIGITS)}, 206, b"789", "bytes 7-9/10"),
    ("bytes=7-", {"If-Range": OTHER}, 200, DIGITS, None),
    ("bytes=7-", {"If-Range": f"W/{tag_of(DIGITS)}"}, 200, DIGITS, None),
    ("bytes=7-", {"If-Range": "Sun, 06 Nov 1994 08:49:37 GMT"}, 200, DIGITS, None),
    ("bytes=99-", {"If-Range": OTHER}, 200, DIGITS, None),
    # Conditions come first (RFC 9110, 13.2.2).
    ("bytes=7-", {"If-None-Match": tag_of(DIGITS)}, 304, b"", None),
    ("bytes=99-", {"If-None-Match": tag_of(DIGITS)}, 304, b"", None),
    ("bytes=7-", {"If-Match": OTHER}, 412, None, None),
    ("bytes=7-", {"If-Match": tag_of(DIGITS), "If-None-Match": OTHER}, 206, b"789", "bytes 7-9/10"),
]


@case(variants=PLACES)
def ranges(place):
    with place() as node, connect(node) as connection:
        written(node, "digits", DIGITS)
        bad = []
        for value, fields, *expected in RANGES:
            answer = connection.request("GET", "/key/digits", fields={"Range": value, **fields})
            body = None if answer.status >= 400 else answer.body
            if [answer.status, body, answer.field("Content-Range")] != expected:
                bad.append(f"{value} {fields}: expected {expected}, got {answer}")
            elif answer.status in (200, 206):
                assert (answer.etag, answer.field("Accept-Ranges")) == (tag_of(DIGITS), "bytes"), answer
        assert not bad, "\n".join(bad)
        head = connection.request("HEAD", "/key/digits", fields={"Range": "bytes=7-"})
        assert (head.status, head.field("Content-Length"), head.field("Accept-Ranges")) == (200, "10", "bytes"), head


@case(variants=BOTH)
def ranges_of_what_has_none(place):
    with place() as node, node.redis() as client, connect(node) as connection:
        of_all_types(client)
        client.set("empty", "")
        for kind, status in (("list", 200), ("hash", 200), ("set", 409), ("none", 404)):
            whole = connection.request("GET", f"/key/{kind}")
            part = connection.request("GET", f"/key/{kind}", fields={"Range": "bytes=1-2"})
            assert (part.status, part.body) == (status, whole.body) and not part.field("Content-Range"), part
        assert connection.request("GET", "/key/set", fields={"If-Match": OTHER}).status == 409
        got = connection.request("GET", "/key/empty", fields={"Range": "bytes=0-"})
        assert (got.status, got.field("Content-Range")) == (416, "bytes */0"), got
        assert connection.request("GET", "/key/empty", fields={"Range": "bytes=-5"}).status == 200


@case(variants=PLACES, slow=True)
def parts_of_a_large_value(place):
    """They are sent in pieces, and only what was asked for comes from the shard."""
    value = b"".join(number.to_bytes(8, "big") for number in range(3 << 20))  # 24 MB
    with place() as node, connect(node) as connection:
        written(node, "large", value)
        for first, last in ((1, 17 << 20), (len(value) - 5, len(value) - 1), ((20 << 20) + 3, len(value) - 1)):
            got = connection.request("GET", "/key/large", fields={"Range": f"bytes={first}-{last}"})
            assert (got.status, got.etag) == (206, tag_of(value)), got
            assert got.field("Content-Range") == f"bytes {first}-{last}/{len(value)}", got
            assert got.body == value[first : last + 1], (first, last, len(got.body))


@case(variants=BOTH)
def a_download_goes_on_where_it_broke_off(place):
    value = bytes(range(256)) * 4000
    with place() as node:
        written(node, "file", value)
        folder = workspace.new_folder("resumed")
        programs = {
            "curl": ["curl", "-q", "--noproxy", "*", "-sS", "--cacert", node.certs.ca, "--cert", node.certs.cert("client"),
                     "--key", node.certs.key("client"), "-C", "-", "-o"],
            "wget": ["wget", "--no-config", "--no-proxy", "-q", f"--ca-certificate={node.certs.ca}",
                     f"--certificate={node.certs.cert('client')}", f"--private-key={node.certs.key('client')}", "-c", "-O"],
        }  # fmt: skip
        for name, command in programs.items():
            if not shutil.which(name):
                raise Skip(f"needs {name}")
            file = folder / name
            # The second time, nothing is left to get: 416, which both take for the end.
            for have in (len(value) // 3, len(value)):
                file.write_bytes(value[:have])
                done = run([*command, file, url_of(node, "/key/file")])
                assert done.returncode == 0 and file.read_bytes() == value, (name, have, done, file.stat().st_size)


@case(variants=PLACES, slow=True)
def an_upload_of_a_part_replaces_nothing(place):
    value = b"the whole value, at its full length"
    folder = workspace.new_folder("uploads")
    (folder / "file").write_bytes(value)
    (folder / "empty").write_bytes(b"")
    with place() as node:
        written(node, "k", value)
        put = curl(node, "/key/k", "-C", "10", "-T", folder / "file")
        assert "SETRANGE" in error_line(put, 400) and read(node, "k") == value, put
        for method in ("PUT", "POST"):
            for body in (b"length", [b"length"]):
                answer = once(node, method, "/key/k", body, {"Content-Range": "bytes 29-34/35"})
                assert "SETRANGE" in error_line(answer, 400) and read(node, "k") == value, answer
        # Not known where to go on, curl sends all of it, and says so.
        for name, *more in (("file",), ("file", "-H", "Transfer-Encoding: chunked"), ("empty",)):
            put = curl(node, f"/key/{name}", "-C", "-", "-T", folder / name, *more)
            assert put.status in (200, 201), (name, more, put)
            assert read(node, name) == (folder / name).read_bytes()


@case(slow=True)
def a_player_jumps():
    """A media element of a browser plays a value from its middle."""
    sound = io.BytesIO()
    with wave.open(sound, "wb") as file:
        file.setparams((1, 2, 44100, 0, "NONE", ""))
        file.writeframes(bytes(44100 * 2 * 120))
    with BOTH["dataserver"]() as node, Browser(node.certs) as page:
        written(node, "sound", sound.getvalue())
        page.open(f"https://127.0.0.1:{node.port}/healthz")
        page.evaluate(
            "(() => { const video = document.createElement('video'); video.id = 'v'; video.preload = 'metadata';"
            "video.src = '/key/sound'; document.body.append(video); })()"
        )
        page.wait("v.duration > 119 && v.seekable.length && v.seekable.end(0) > 119", "its length is known, and it can jump")
        page.evaluate("v.currentTime = 100")
        page.wait("!v.seeking && v.currentTime === 100 && v.readyState >= 2", "it is there")

"""The client runs all of a transaction or nothing, and never a value as a command: at the prompt, in a paste and in a pipe."""

import contextlib
import subprocess

from harness import workspace
from harness.case import case
from harness.cluster import standalone
from harness.terminal import Prompt, Terminal

REFUSED_LINES = ("0 INCR b", "INCR\u00a0b")
# Each of these leaves the server without the MULTI or WATCH that was meant.
BAD_BEGINNINGS = ("MULTI now", "MULTI;", "MULTI\u00a0", "0 MULTI", "WATCH\u00a0w\nMULTI", "AUTH plain secret\nMULTI")
SPREAD_VALUES = ('SET text "one\nINCR ran\ntwo"\n', "SET text 'it's\nINCR ran\n'\n", "*3\r\n$3\r\nSET\r\n$4\r\ntext\r\n$8\r\nINCR ran\r\n")


@contextlib.contextmanager
def served():
    """No key is left at the end."""
    with standalone() as server, server.connect("admin") as admin:
        assert admin.command("ACL", "SETUSER", "plain", "on", ">secret", "~*", "+@all", "-multi") == "OK"
        yield server, admin
        assert admin.command("KEYS", "*") == []


def said(prompt, *lines):
    return " ".join(shown for line in lines for shown in prompt.enter(line))


def disconnect(admin):
    assert admin.command("CLIENT", "KILL", "TYPE", "normal") >= 1
    admin.command("PING")


def client_of(server):
    return [str(word) for word in (workspace.CLIENT, "-p", server.port, *server.certs.client_flags())]


@case()
def ctrl_c_drops_a_line_that_was_typed_ahead():
    with served() as (server, _), Prompt(server) as prompt:
        said(prompt, "MULTI", "INCR a")
        prompt.type("\rINCR b\r\x03")
        prompt.shows("is lost")
        prompt.type("EXEC\r")
        prompt.shows("EXECABORT")


@case()
def a_connection_is_lost_at_the_prompt():
    lines = ["WATCH w", "WATCH x", "MULTI", "INCR a", "INCR b", "EXEC"]
    with served() as (server, admin), Prompt(server) as prompt:
        for at in range(1, len(lines)):
            said(prompt, *lines[:at])
            disconnect(admin)
            text = said(prompt, *lines[at:])
            assert ("is lost" in text or lines[at] == "EXEC") and "EXECABORT" in text, (at, text)
            assert said(prompt, "MULTI", "EXISTS a b", "EXEC") == "OK QUEUED 1) (integer) 0"
        said(prompt, "WATCH w")
        prompt.type("SUBSCRIBE news\r")
        prompt.shows("Ctrl-C ends")
        prompt.type("\x03")
        prompt.shows("The WATCH is lost")
        prompt.type("PING\r")
        prompt.ends_with("PONG", f"127.0.0.1:{server.port}>")
        assert said(prompt, "UNWATCH", "MULTI", "PING", "EXEC") == "OK OK QUEUED 1) PONG"


@case()
def multi_finds_no_server():
    with standalone() as server, Prompt(server) as prompt:
        server.stop()
        assert "not sent" in said(prompt, "MULTI")
        server.start()
        assert "EXECABORT" in said(prompt, "INCR a", "EXEC") and said(prompt, "DBSIZE") == "(integer) 0"


@case()
def a_line_is_not_sent_at_the_prompt():
    with served() as (server, _), Prompt(server) as prompt:
        for line in (*REFUSED_LINES, 'SET b "open', "ringhold INCR b", "FLUSHDB\rno", "tenant list", f"connect 127.0.0.1:{server.port}"):
            text = said(prompt, "MULTI", "INCR a", line, "INCR c", "EXEC")
            assert "is lost" in text and "EXECABORT" in text, (line, text)
        assert said(prompt, "MULTI now", "MULTI", "help get", "PING", "EXEC").endswith("QUEUED 1) PONG")
        for beginning in BAD_BEGINNINGS:
            assert "EXECABORT" in said(prompt, *beginning.split("\n"), "INCR a", "EXEC"), beginning


@case()
def a_line_is_not_sent_in_a_pipe():
    with served() as (server, admin):
        for beginning in (*BAD_BEGINNINGS, *(f"MULTI\nINCR a\n{line}" for line in REFUSED_LINES)):
            result = server.ringhold(input=f"MULTI\nEXEC\n{beginning}\nINCR c\nEXEC\nECHO after\n")
            assert result.returncode == 1 and "EXECABORT" in result.stderr and result.stdout.endswith("\nafter\n"), result
        for end in ("", "quit\nEXEC\n", 'SET b "open\nEXEC\n'):
            result = server.ringhold(input=f"MULTI\nINCR a\n{end}")
            assert result.returncode == 1 and "nothing of it was executed" in result.stderr, result
        with subprocess.Popen(client_of(server), stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, bufsize=0) as process:
            process.stdin.write(b"MULTI\nINCR a\n")
            assert [process.stdout.readline() for _ in range(2)] == [b"OK\n", b"QUEUED\n"]
            disconnect(admin)
            assert b"nothing of it was executed" in process.communicate(b"INCR b\nEXEC\n", 10)[1] and process.returncode == 1


@case()
def a_value_in_a_pipe_is_no_command():
    with served() as (server, _):
        for text in (*SPREAD_VALUES, "SET text one\rINCR ran\n"):
            result = server.ringhold(input=b"PING\n" + text.encode())
            assert (result.returncode, result.stdout) == (1, b"PONG\n") and b"line 2: " in result.stderr, result


@case(variants={"bracketed": "paste", "plain": "type"}, slow=True)
def a_value_in_a_paste_is_no_command(way):
    many = "INCR ran\n" * 5000  # more than the terminal holds
    with served() as (server, _), Prompt(server) as prompt:
        for text in (*SPREAD_VALUES, f'SET text "one\n{many}"\n', f"FLUSHDB\n{many}"):
            prompt.screen.reset()
            getattr(prompt, way)(text)
            prompt.until(lambda lines: "The rest of the input was not run." in lines and lines[-1].endswith(">"), "the paste is not dropped")
            assert prompt.enter("DBSIZE") == ["(integer) 0"]


@case()
def the_rest_of_a_paste_comes_late():
    with served() as (server, _), Prompt(server) as prompt:
        prompt.type('\x1b[200~SET text "one\r')
        prompt.ends_with("The rest of the input was not run.", f"127.0.0.1:{server.port}>")
        assert prompt.enter('INCR ran\r"\r\x1b[201~PING') == ["PONG"]


@case(slow=True)
def a_line_that_was_cut_is_not_sent():
    with served() as (server, _), open(workspace.new_folder("output") / "output", "wb") as file:
        for options in ({"env": {"TERM": "dumb"}}, {"stdout": file}):
            with Terminal(client_of(server), **options) as terminal:
                terminal.type(f"SET long {'x' * 5000}\n")
                terminal.shows("too long for a terminal")
        with Prompt(server) as prompt:
            prompt.type("\x1b[200~SET long ")
            for _ in range(260):
                prompt.type("x" * 2**16)
            prompt.type("\n\x1b[201~")
            prompt.shows("too long for a terminal", 60)

"""With --stop-at-error, the client sends no command after one that has failed."""

from harness.case import case
from harness.cluster import standalone
from harness.resp import encode
from harness.terminal import Prompt

# The input, and the line at which it fails.
FAILURES = {
    "SELECT 16\n": 1,
    "PING\n3 INCR precious\n": 2,
    "0 PING\n": 1,
    "SUBSCRIBE\n": 1,
    "MULTI now\n": 1,
    "MULTI\nDEL precious\nNOSUCHCOMMAND\nEXEC\n": 3,
    "MULTI\nINCR precious\nEXEC\n": 3,
    "WATCH precious\nSET precious text\nMULTI\nPING\nEXEC\n": 5,
}


@case()
def lines_on_standard_input():
    with standalone() as server, server.redis() as client:
        client.set("precious", "text")
        for text, line in FAILURES.items():
            for protocol in ("-2", "-3"):
                result = server.ringhold("--stop-at-error", protocol, input=text + "FLUSHDB\n")
                assert client.get("precious") == "text", (text, result)
                assert result.returncode == 1 and result.stderr.count(f"ringhold: line {line}: ") == 1, (text, result)
                assert f"stopped at line {line}" in result.stderr, (text, result)
        result = server.ringhold("-e", input="GET precious\nSELECT 16\nPING\n")
        assert result.stdout == "text\n", result
        result = server.ringhold("-e", input="MULTI\n2 INCR n\nEXEC\nGET missing\nINCR n\n")
        assert (result.returncode, result.stderr, client.get("n")) == (0, "", "3"), result


@case()
def commands_in_the_protocol():
    with standalone() as server, server.redis() as client:
        for failing in (encode("SELECT", 16), encode("SUBSCRIBE", "news")):
            result = server.ringhold("--pipe", "-e", input=encode("SET", "precious", 1) + failing + encode("FLUSHDB"))
            assert (result.returncode, result.stdout, client.dbsize()) == (1, b"errors: 1, replies: 2\n", 1), result


@case()
def a_paste_at_the_prompt():
    with standalone() as server, Prompt(server, "-e") as prompt:
        prompt.enter("SET precious text")
        for failing in ("SELECT 16", "connect nowhere", "cluster apply missing.json", "MULTI\nINCR precious\nEXEC"):
            prompt.screen.reset()
            prompt.paste(f"{failing}\nDEL precious\n")
            prompt.until(lambda lines: "The rest of the input was not run." in lines and lines[-1].endswith(">"), f"the paste goes on after {failing!r}")
            assert prompt.enter("DBSIZE") == ["(integer) 1"]
        assert len(prompt.enter("3 INCR precious")) == 1

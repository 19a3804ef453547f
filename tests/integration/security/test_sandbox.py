"""Flaws that other Lua sandboxes have had, where it takes a whole server or a second client to try them. The others: tests/unit/lua."""

from harness.case import case
from harness.cluster import standalone
from harness.resp import ReplyError

# A value of each type whose metatable all scripts share.
SHARED = ("nil", "true", "0", "''", "type", "function() end", "coroutine.create(function() end)", "cjson.null")


@case()
def no_script_leaves_code_for_another_user():
    """CVE-2025-46818: by the metatables of basic types, and by the environments of functions."""
    with standalone() as server, server.connect() as client, server.connect("admin") as admin:
        for value in SHARED:
            for change in (
                f"setmetatable({value}, {{__index = planted}})",
                f"getmetatable({value}).__index = planted",
                f"rawset(getmetatable({value}), '__index', planted)",
                f"getmetatable({value}).__index.absent = planted",
                f"setfenv({value}, {{}})",
            ):
                reply = client.command("EVAL", f"local function planted() return 'planted' end {change}", 0)
                assert isinstance(reply, ReplyError) and "compiling" not in str(reply), (change, reply)
            look = f"local ok, found = pcall(function() return ({value}).absent end) return ok and type(found)"
            assert admin.command("EVAL", look, 0) in (None, b"nil"), value


@case()
def no_script_spoils_the_garbage_collector():
    """CVE-2024-46981: a script left the collector in a state in which closing the interpreter used freed memory."""
    garbage = "for i = 1, 2000 do local waste = ('w'):rep(20000) .. i end return collectgarbage('count')"
    with standalone() as server, server.connect() as client, server.connect() as other:
        for words in ("'stop'", "'setpause', 2^31 - 1", "'setstepmul', 1", "'setstepmul', 0", "'step', 1", "'step', -1"):
            assert client.command("EVAL", f"collectgarbage({words}) return 1", 0) == 1
            kilobytes = other.command("EVAL", garbage, 0)
            assert kilobytes < 20_000, f"after collectgarbage({words}), another client's 40 MB of garbage leave {kilobytes} KB"
            assert client.command("EVAL", f"collectgarbage({words}) return 1", 0) == 1
            assert client.command("SCRIPT", "FLUSH") == "OK"
        # A finalizer would run outside of any script. Only userdata has one, and scripts cannot make any.
        assert "nonexistent global variable 'newproxy'" in str(client.command("EVAL", "newproxy(true)", 0))

#include "dataserver/lua/interpreter.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace ringhold::lua {
namespace {

// Answers ECHO, and nothing else.
class EchoHost final : public ScriptHost {
 public:
  void call(std::span<const std::string_view> args, ReplyWriter& reply) override {
    args.front() == "echo" ? reply.bulk(args[1]) : reply.error("ERR no such command");
  }
};

class Scripts {
 public:
  std::string run(std::string_view text, const std::vector<std::string_view>& keys = {},
                  RespVersion version = RespVersion::k2) {
    const Result<Script> script = Script::read(text);
    if (!script) return script.error().message;
    if (std::string why = interpreter_.compile(*script); !why.empty()) return why;
    ByteBuffer out;
    ReplyWriter reply(out, version);
    EchoHost host;
    interpreter_.run(*script, {keys, {}}, host, reply);
    return std::string(out.view());
  }
  int slices() const { return slices_; }
  void kill_at(int slice) { kill_at_ = slice; }

 private:
  int slices_ = 0;
  int kill_at_ = 0;
  Interpreter interpreter_{[this] {
    if (++slices_ == kill_at_) interpreter_.kill();
  }};
};

TEST_CASE("interpreter: values become replies") {
  Scripts scripts;
  CHECK(scripts.run("return 3.99") == ":3\r\n");
  CHECK(scripts.run("return {1, {ok='fine'}, {err='MY fault'}, false}") ==
        "*4\r\n:1\r\n+fine\r\n-MY fault\r\n$-1\r\n");
  CHECK(scripts.run("return KEYS", {"a", "b"}) == "*2\r\n$1\r\na\r\n$1\r\nb\r\n");
  CHECK(scripts.run("return {double=1.5}", {}, RespVersion::k3) == ",1.5\r\n");
  CHECK(scripts.run("return redis.call('echo', 0.1)") == "$19\r\n0.10000000000000001\r\n");
}

TEST_CASE("interpreter: an error says where it was raised") {
  Scripts scripts;
  CHECK(scripts.run("error('boom')") ==
        "-ERR user_script:1: boom script: 82903a0434f1503e152f89c03c9acd881a0e8150, on @user_script:1.\r\n");
  CHECK(scripts.run("return redis.call('nope')").find("ERR no such command script: ") == 1);
  CHECK(scripts.run("return redis.pcall('nope')") == "-ERR no such command\r\n");
  CHECK(scripts.run("return (") ==
        "ERR Error compiling script (new function): user_script:1: unexpected symbol near '<eof>'");
}

TEST_CASE("interpreter: a script leaves nothing behind") {
  Scripts scripts;
  for (const char* text : {"x = 1", "_G.x = 1", "rawset(_G, 'x', 1)", "redis.call = nil", "string.rep = nil",
                           "setmetatable(_G, {})", "setmetatable(redis, {})", "table.insert(redis, 1)",
                           "getmetatable('').__index = nil", "getmetatable(_G).__index = nil",
                           "getmetatable('').__index.rep = nil"})
    CHECK_MESSAGE(scripts.run(text).find("Attempt to modify a readonly table") != std::string::npos, text);
  CHECK(scripts.run("return ('x'):rep(2) .. type(redis.call) .. type(rawget(_G, 'x'))") ==
        "$13\r\nxxfunctionnil\r\n");
}

TEST_CASE("interpreter: an endless script gives others their turn, and can be ended") {
  Scripts scripts;
  scripts.kill_at(5);
  // It does what it can to go on.
  CHECK(scripts.run("while true do pcall(function() while true do end end) end")
            .find("Script killed by user with SCRIPT KILL") != std::string::npos);
  CHECK(scripts.slices() == 5);
  CHECK(scripts.run("return 1") == ":1\r\n");
}

TEST_CASE("interpreter: commands and hashes use up a slice, and a script can be killed in them") {
  for (const std::string loop :
       {"for i = 1, 60000 do redis.call('echo', 'x') end", "for i = 1, 60000 do redis.pcall('nope') end",
        "for i = 1, 200 do redis.call('echo', KEYS[1]) end",
        "for i = 1, 200 do redis.sha1hex(KEYS[1]) end"}) {
    CAPTURE(loop);
    const std::string large(100'000, 'x');
    Scripts scripts;
    CHECK(scripts.run(loop + " return 1", {large}) == ":1\r\n");
    CHECK(scripts.slices() >= 5);
    scripts.kill_at(scripts.slices() + 2);
    CHECK(scripts.run(loop + " return 1", {large}).find("Script killed") != std::string::npos);
    CHECK(scripts.run("return redis.call('echo', 'x')") == "$1\r\nx\r\n");
  }
}

TEST_CASE("interpreter: one large command or hash counts as much as many small ones") {
  std::string large;
  large.resize(20'000'000, 'x');
  for (const std::string call : {"redis.call('echo', KEYS[1])", "redis.sha1hex(KEYS[1])"}) {
    CAPTURE(call);
    Scripts scripts;
    CHECK(scripts.run(call + " return 1", {large}) == ":1\r\n");
    CHECK(scripts.slices() >= 5);
  }
}

}  // namespace
}  // namespace ringhold::lua

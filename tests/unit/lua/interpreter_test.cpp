#include "dataserver/lua/interpreter.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "tests/unit/shrunk_limit.h"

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
  Interpreter& interpreter() { return interpreter_; }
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
  CHECK(scripts.run("return redis.call('echo', 0.1)") == "$3\r\n0.1\r\n");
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

TEST_CASE("interpreter: a script that uses up Lua's memory harms no other") {
  const testing::ShrunkLimit memory(limits::script_memory_bytes_max, limits::kMiB);
  Scripts scripts;
  const std::string argument(300'000, 'y');
  for (const char* greedy :
       {"local t = {} for i = 1, 1e9 do t[i] = string.rep('x', 1000) .. i end",
        "for i = 1, 1e9 do KEYS[i] = {} end",
        "local t pcall(function() while true do t = {t} end end) error(string.rep('x', 9999))"}) {
    INFO(greedy);
    CHECK(scripts.run(greedy).find("not enough memory") != std::string::npos);
    CHECK(scripts.interpreter().memory_bytes() < 200'000);
    CHECK(scripts.run("return #KEYS[1]", {argument}) == ":300000\r\n");
  }
}

TEST_CASE("interpreter: garbage is collected before it reaches the limit") {
  const testing::ShrunkLimit memory(limits::script_memory_bytes_max, 4 * limits::kMiB);
  Scripts scripts;
  CHECK(scripts.run("local kept = {} for i = 1, 2500 do kept[i] = string.rep('x', 1000) .. i end "
                    "for i = 1, 20000 do local garbage = kept[1] .. i end return #kept") == ":2500\r\n");
}

TEST_CASE("interpreter: memory may run out at any allocation") {
  const std::string argument(500, 'a');
  int failures = 0;
  for (std::size_t room = 0; room < 12'000; room += 24) {
    Scripts scripts;
    REQUIRE(scripts.run("collectgarbage() return 1") == ":1\r\n");
    const auto outcomes = [&] {
      std::vector<Function> functions;
      return std::vector{scripts.run("return {KEYS[1], redis.call('echo', KEYS[1] .. 1)}", {argument}),
                         scripts.run("error(KEYS[1])", {argument}),
                         scripts.interpreter().load_library(
                             "", "\nredis.register_function('f', function() end)", functions)};
    };
    std::vector<std::string> tight;
    {
      const testing::ShrunkLimit memory(limits::script_memory_bytes_max,
                                        scripts.interpreter().memory_bytes() + room);
      tight = outcomes();
      scripts.interpreter().forget("no such script");
      scripts.interpreter().forget_all();
    }
    const std::vector<std::string> right = outcomes();
    REQUIRE(right[0].starts_with("*2\r\n"));
    for (std::size_t i = 0; i < right.size(); ++i) {
      if (tight[i] == right[i]) continue;
      ++failures;
      INFO(room, " bytes: ", tight[i]);
      CHECK(tight[i].find("not enough memory") != std::string::npos);
      CHECK(tight[i].find("ERR ") <= 1);
    }
  }
  CHECK(failures > 100);
}

TEST_CASE("interpreter: long brackets may stand in long strings and comments") {
  Scripts scripts;
  CHECK(scripts.run("--[[ old\n--[[ older\n]]\nreturn [[a [[b]]") == "$5\r\na [[b\r\n");
  CHECK(scripts.run("return [[[[]=]=]]") == "$6\r\n[[]=]=\r\n");
  CHECK(scripts.run("return '[[[[]]' .. \"\\\"[[[[]]\" .. [=[[[[[]]]=] -- [[ [[") ==
        "$19\r\n[[[[]]\"[[[[]][[[[]]\r\n");
  CHECK(scripts.run("-- it's [[\nreturn loadstring('return [[[[]]')() .. [[[[]]") == "$4\r\n[[[[\r\n");
  CHECK(scripts.run("return [[\n[[").ends_with("user_script:2: unfinished long string near '<eof>'"));
}

TEST_CASE("interpreter: a command takes as many arguments as unpack gives") {
  Scripts scripts;
  CHECK(scripts.run("local t = {} for i = 1, 7999 do t[i] = i end return redis.call('echo', unpack(t))") ==
        "$1\r\n1\r\n");
}

TEST_CASE("interpreter: a function cannot register another") {
  Interpreter interpreter([] {});
  std::vector<Function> functions;
  REQUIRE(interpreter
              .load_library("",
                            "\nlocal add = redis.register_function add('f', function() add('g', add) end)",
                            functions)
              .empty());
  ByteBuffer out;
  ReplyWriter reply(out, RespVersion::k2);
  EchoHost host;
  interpreter.run({.name = "f", .function = "f"}, {}, host, reply);
  CHECK(out.view().starts_with("-ERR redis.register_function can only be called on FUNCTION LOAD command"));
}

// A table visits its keys by their hashes, and those with the same hash in the order of their arrival or its
// reverse.
TEST_CASE("interpreter: every byte of a long string counts for its hash") {
  Scripts scripts;
  for (const char* padding : {"60", "5000"}) {
    const std::string reply = scripts.run(R"(
      local t, padding = {}, string.rep('x', KEYS[1])
      for i = 0, 63 do t[padding .. string.char(i) .. 'x'] = i end
      local neighbours, last = 0, -9
      for _, i in pairs(t) do
        if math.abs(i - last) == 1 then neighbours = neighbours + 1 end
        last = i
      end
      return neighbours < 32)",
                                          {padding});
    CHECK_MESSAGE(reply == ":1\r\n", padding);
  }
}

TEST_CASE("interpreter: strings stay unique while the collector runs") {
  Scripts scripts;
  CHECK(scripts.run(R"(
    local kept, padding = {}, string.rep('x', 200)
    for i = 1, 30000 do
      local text = padding:sub(1, i % 2 * 200) .. i % 701
      if i % 97 == 0 then kept[text] = i end
      if i % 10 == 0 then collectgarbage('step', 0) end
    end
    collectgarbage()
    local count = 0
    for text, i in pairs(kept) do
      assert(text == padding:sub(1, i % 2 * 200) .. i % 701)
      count = count + 1
    end
    return count)") == ":309\r\n");
}

}  // namespace
}  // namespace ringhold::lua

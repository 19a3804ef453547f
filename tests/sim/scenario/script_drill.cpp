#include "tests/sim/scenario/script_drill.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <chrono>
#include <utility>

namespace ringhold::sim {

namespace {

constexpr std::chrono::seconds kDrillReplyTime{20};
// Far longer than a command is under way.
constexpr std::chrono::milliseconds kDrillArrivalTime{100};

std::string describe_mismatch(std::string_view what, const std::vector<std::string>& got,
                              const std::vector<std::string>& wanted) {
  return got == wanted ? "" : fmt::format("{}: got {}, and not {}", what, got, wanted);
}

std::string array_of_bulks(const std::vector<std::string>& texts) {
  std::string reply = fmt::format("*{}\r\n", texts.size());
  for (const std::string& text : texts) reply += fmt::format("${}\r\n{}\r\n", text.size(), text);
  return reply;
}

}  // namespace

ScriptDrill::ScriptDrill(SimWorld& world, SimLoop& loop, std::vector<Address> proxies)
    : world_(world), loop_(loop), proxies_(std::move(proxies)), rng_(world.seed(), "script drill") {}

ScriptDrill::~ScriptDrill() {
  world_.run_on(loop_, [this] { clients_.clear(); });
}

std::string ScriptDrill::check_all() {
  const int database = rng_.one_in(2) ? 0 : 2;
  for (std::string wrong : {check_time(), check_waiters(database), check_messages(database), check_watch()}) {
    if (!wrong.empty()) return wrong;
  }
  return {};
}

// A value that lives for one millisecond is handed to another key, and is still there.
std::string ScriptDrill::check_time() {
  RespClient& client = connect(0);
  for (int round = 0; round < 4; ++round) {
    const std::string from = draw_name();
    const std::string to = draw_name();
    const bool is_field = round % 2 == 1;
    const Commands of_key = {
        {"MULTI"}, {"PSETEX", from, "1", "5"}, {"RENAME", from, to}, {"INCR", to}, {"DEL", to}, {"EXEC"}};
    const Commands of_field = {{"MULTI"},
                               {"HSETEX", from, "PX", "1", "FIELDS", "1", "f", "5"},
                               {"RENAME", from, to},
                               {"HINCRBY", to, "f", "1"},
                               {"DEL", to},
                               {"EXEC"}};
    const std::string reply = ask(client, is_field ? of_field : of_key).back();
    if (!reply.ends_with("+OK\r\n:6\r\n:1\r\n")) return "a value has expired within a transaction: " + reply;
  }
  return {};
}

std::string ScriptDrill::check_waiters(int database) {
  const std::string key = draw_name();
  const std::vector<RespClient*> waiters = {&connect(database), &connect(database), &connect(database),
                                            &connect(database)};
  for (RespClient* waiter : waiters) {
    send(*waiter, {{"BLPOP", key, "0"}});
    world_.run_for(kDrillArrivalTime);
  }
  const std::string push = "return redis.call('LPUSH', KEYS[1], ARGV[1])";
  RespClient& pusher = connect(database);
  Replies got = ask(pusher, {{"EVAL", push, "1", key, "a"},
                             {"EVAL", push, "1", key, "b"},
                             {"LPOP", key},
                             {"LPUSH", key, "c"},
                             {"LLEN", key}});
  Replies wanted = {":1\r\n", ":1\r\n", "$-1\r\n", ":1\r\n", ":0\r\n"};
  // In database 0, this script names keys of two slots.
  got.push_back(ask(pusher, {{"EVAL", push, "2", key, draw_name(), "d"}, {"LLEN", key}}).back());
  wanted.emplace_back(":0\r\n");
  for (const char* element : {"a", "b", "c", "d"}) wanted.push_back(array_of_bulks({key, element}));
  for (RespClient* waiter : waiters) got.push_back(receive(*waiter, 1).front());
  return describe_mismatch("scripts have pushed for waiting clients", got, wanted);
}

std::string ScriptDrill::check_messages(int database) {
  RespClient& listener = connect(database);
  RespClient& speaker = connect(database);
  const std::string script = "return redis.call('PUBLISH', ARGV[1], ARGV[2])";
  for (int round = 0; round < 4; ++round) {
    const std::string key = draw_name();
    // In database 0, the count is exact only for a channel that has the tag of the keys.
    const bool is_counted = database != 0 || round % 2 == 0;
    const std::string channel = database == 0 && is_counted ? "{" + key + "}" : draw_name();
    ask(listener, {{"SUBSCRIBE", channel}});
    Replies got = ask(speaker, {{"EVAL", script, "1", key, channel, "1"},
                                {"PUBLISH", channel, "2"},
                                {"MULTI"},
                                {"DEL", key},
                                {"PUBLISH", channel, "3"},
                                {"EXEC"},
                                {"PUBLISH", channel, "4"}});
    Replies wanted;
    got = is_counted ? Replies{got[0], got[5]} : Replies();
    if (is_counted) wanted = {":1\r\n", "*2\r\n:0\r\n:1\r\n"};
    for (const char* text : {"1", "2", "3", "4"}) {
      got.push_back(receive(listener, 1).front());
      wanted.push_back(array_of_bulks({"message", channel, text}));
    }
    ask(listener, {{"UNSUBSCRIBE", channel}});
    got.push_back(ask(speaker, {{"EVAL", script, "1", key, channel, "5"}}).front());
    wanted.emplace_back(":0\r\n");
    if (got != wanted) return describe_mismatch("a script and a transaction have published", got, wanted);
  }
  return {};
}

// Two clients claim one seat: one by a script that does not declare its key, and one under WATCH. Both queue
// behind a third transaction, so that they are often decided in one group.
std::string ScriptDrill::check_watch() {
  const Address proxy = rng_.pick(proxies_);
  const std::vector<Address> all = std::exchange(proxies_, {proxy});
  RespClient& first = connect(0);
  RespClient& scripted = connect(0);
  RespClient& watching = connect(0);
  proxies_ = all;
  const std::string script = "return redis.call('SREM', ARGV[1], 'seat')";
  for (int round = 0; round < 3; ++round) {
    const std::string turn = draw_name();
    const std::string seats = draw_name();
    const std::string other = draw_name();
    ask(watching, {{"SADD", seats, "seat"}, {"WATCH", seats}});
    send(first, {{"MULTI"}, {"INCR", turn}, {"SUNION", seats, other}, {"EXEC"}});
    world_.run_for(std::chrono::microseconds(rng_.between(0, 2000)));
    send(
        scripted,
        {{"MULTI"}, {"EVAL", script, "1", other, seats}, {"SUNION", seats, other}, {"INCR", turn}, {"EXEC"}});
    world_.run_for(std::chrono::microseconds(rng_.between(0, 2000)));
    send(watching, {{"MULTI"}, {"INCR", turn}, {"SREM", seats, "seat"}, {"EXEC"}});
    receive(first, 4);
    const std::string by_script = receive(scripted, 5).back();
    const std::string by_watcher = receive(watching, 4).back();
    ask(first, {{"DEL", turn, seats}});
    const bool script_has_won = by_script.starts_with("*3\r\n:1\r\n");
    if (script_has_won ? by_watcher != "*-1\r\n" : by_watcher != "*-1\r\n" && !by_watcher.ends_with(":1\r\n"))
      return fmt::format("a script's transaction got {}, and one that watched its key got {}", by_script,
                         by_watcher);
  }
  return {};
}

RespClient& ScriptDrill::connect(int database) {
  RespClient& client = *clients_.emplace_back(std::make_unique<RespClient>());
  const Address proxy = rng_.pick(proxies_);
  world_.run_on(loop_,
                [&] { client.stream = loop_.world().network.connect(proxy, Protocol::kRedis, client); });
  ask(client, {{"SELECT", std::to_string(database)}});
  return client;
}

std::string ScriptDrill::draw_name() {
  return fmt::format("drill:{:x}", rng_.next());
}

void ScriptDrill::send(RespClient& client, const Commands& commands) {
  world_.run_on(loop_, [&] {
    for (const std::vector<std::string>& command : commands) client.send(command);
  });
}

ScriptDrill::Replies ScriptDrill::receive(RespClient& client, std::size_t count) {
  if (!world_.run_until([&] { return client.replies.size() >= count; }, kDrillReplyTime))
    client.replies.resize(count);
  const auto end = client.replies.begin() + static_cast<std::ptrdiff_t>(count);
  Replies replies(client.replies.begin(), end);
  client.replies.erase(client.replies.begin(), end);
  return replies;
}

ScriptDrill::Replies ScriptDrill::ask(RespClient& client, const Commands& commands) {
  send(client, commands);
  return receive(client, commands.size());
}

}  // namespace ringhold::sim

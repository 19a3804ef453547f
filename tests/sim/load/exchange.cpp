#include "tests/sim/load/exchange.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <utility>

#include "common/base/text.h"
#include "tests/sim/world/process.h"
#include "tests/sim/world/sim_loop.h"
#include "tests/sim/world/sim_world.h"

namespace ringhold::sim {
namespace {

constexpr std::uint64_t kPlaces = 4;
constexpr std::uint64_t kLineKeys = 16;  // enough to meet every shard
constexpr std::int64_t kTokensInLists = 6;

constexpr const char* kFoundExchange = R"(
  if redis.call('SETNX', KEYS[1], 1) == 0 then return 0 end
  redis.call('RPUSH', KEYS[2], 1, 2, 3, 4, 5, 6)
  return redis.call('SADD', KEYS[3], 'token'))";
constexpr const char* kPayByBalance = R"(
  local amount = (tonumber(redis.call('GET', KEYS[1])) or 0) % 7 + 1
  redis.call('DECRBY', KEYS[1], amount)
  return redis.call('INCRBY', KEYS[2], amount))";
constexpr const char* kPayUndeclared = R"(
redis.call('DECRBY', KEYS[1], 3)
return redis.call('INCRBY', ARGV[1], 3))";
constexpr const char* kAppendAndRead = R"(
redis.call('APPEND', KEYS[1], 'a')
return ARGV[1] and redis.call('EXISTS', ARGV[1]) or 0)";
constexpr const char* kRaiseBoth = R"(
  local next = (tonumber(redis.call('GET', KEYS[1])) or 0) + 1
  return redis.call('MSET', KEYS[1], next, KEYS[2], next))";

// The first ARGV[1] keys are read, and the others appended to.
constexpr const char* kWriteJournal = R"(
  local replies = {}
  for i, key in ipairs(KEYS) do
    replies[i] = i <= tonumber(ARGV[1]) and redis.call('LRANGE', key, 0, -1) or redis.call('RPUSH', key, ARGV[2])
  end
  return replies)";

std::string place(std::string_view kind, std::uint64_t number) {
  return fmt::format("{}:{}", kind, number % kPlaces);
}

// Returns the command with the keys of all places of this kind.
std::vector<std::string> on_all_places(std::vector<std::string> command, std::string_view kind) {
  for (std::uint64_t i = 0; i < kPlaces; ++i) command.push_back(place(kind, i));
  return command;
}

std::string line_key(std::uint64_t number) {
  return fmt::format("{}:line", number % kLineKeys);
}

// Exempt by docs/scripts.md: "Two leaders in a row have failed or were replaced"
bool met_two_failovers(const ReplyValue& error) {
  return error.text.contains("one leader after another");
}

std::int64_t number_in(const ReplyValue& reply) {
  return reply.kind == ReplyValue::Kind::kInteger ? reply.integer : parse_int64(reply.text).value_or(0);
}

}  // namespace

Trader::Trader(SimLoop& loop, const Address& front, ExchangeBooks& books, bool must_be_available)
    : Talker(loop, front, SimRng(loop.sim().seed(), loop.process().name()).next()),
      books_(books),
      must_be_available_(must_be_available) {}

void Trader::go_on() {
  if (has_closed_) return;
  if (!is_founded_) {
    return send({{"EVAL", kFoundExchange, "3", "founded", place("list", 0), place("name", 0)}},
                [this](const Replies&) {
                  is_founded_ = true;
                  rest();
                });
  }
  if (only_reads_ && !books_.is_over) return read_in_time();
  if (books_.is_one_line && !books_.is_over) return join_line();
  switch (books_.is_over ? 0 : rng().below(books_.has_old_servers ? 10 : 17)) {
    case 0:
      return audit();
    case 1:
      return transfer();
    case 2:
      return move_token();
    case 3:
      return count();
    case 4:
      return count_by_watch();
    case 5:
      return read_counters();
    case 6:
      return follow_own_writes();
    case 10:
    case 11:
      return look();
    case 12:
      return find_name();
    case 13:
      return write_twins();
    case 14:
      return pop_from_any();
    case 15:
      return send_short_pipeline();
    case 16:
      return change_reach();
    default:
      return write_journal();
  }
}

void Trader::send(const std::vector<Command>& commands, const Then& then) {
  const auto check = [this, then, first = commands.front().front()](const Replies& replies) {
    const auto is_failure = [](const ReplyValue& one) {
      return one.is_error() && one.text != "ERR no such key";
    };
    const auto failure = std::ranges::find_if(replies, is_failure);
    if (failure == replies.end()) {
      ++books_.answers;
      return then(replies);
    }
    // Exempt by docs/databases.md: "160 MB of writes, or 1 s of a script"
    const bool is_passing = failure->text.starts_with("CLUSTERDOWN") ||
                            failure->text.starts_with("UNCERTAIN") ||
                            failure->text.find("was ended after a second") != std::string::npos;
    if ((must_be_available_ && !met_two_failovers(*failure)) || !is_passing)
      books_.complain(fmt::format("{} got {}", first, failure->text));
    give_up();
  };
  // Reads that leave at different times carry different marks.
  commands.front().front() == "MGET" ? ask_in_parts(commands, check) : ask(commands, check);
}

void Trader::transfer() {
  const std::uint64_t number = rng().below(kPlaces);
  const std::string from = place("account", number);
  const std::string to = place("account", number + 1 + rng().below(kPlaces - 1));
  const auto rest_then = [this](const Replies&) { rest(); };
  if (!books_.has_old_servers && rng().one_in(8))
    return send({{"EVAL", kPayUndeclared, "1", from, to}}, rest_then);
  if (rng().one_in(2)) return send({{"EVAL", kPayByBalance, "2", from, to}}, rest_then);
  send({{"MULTI"}, {"DECRBY", from, "5"}, {"INCRBY", to, "5"}, {"EXEC"}}, rest_then);
}

void Trader::move_token() {
  const std::uint64_t from = rng().below(kPlaces);
  const std::uint64_t to = from + 1 + rng().below(kPlaces - 1);
  const std::array<Command, 3> moves = {{{"LMOVE", place("list", from), place("list", to), "LEFT", "RIGHT"},
                                         {"RENAME", place("name", from), place("name", to)},
                                         {"SMOVE", place("name", from), place("name", to), "token"}}};
  send({rng().pick(moves), rng().pick(moves)}, [this](const Replies&) { rest(); });
}

void Trader::audit() {
  std::vector<Command> commands = {{"MULTI"}, {"MGET", "left", "right"}};
  for (std::uint64_t i = 0; i < kPlaces; ++i)
    commands.insert(commands.end(),
                    {{"GET", place("account", i)}, {"LLEN", place("list", i)}, {"SCARD", place("name", i)}});
  commands.push_back({"EXEC"});
  send(commands, [this, least = std::max(books_.seen, books_.counted),
                  is_last = books_.is_over](const Replies& replies) {
    const std::vector<ReplyValue>& all = replies.back().elements;
    std::array<std::int64_t, 3> sums{};
    for (std::size_t i = 1; i < all.size(); ++i) sums[(i - 1) % sums.size()] += number_in(all[i]);
    const std::int64_t left = number_in(all[0].elements[0]);
    if (sums != std::array<std::int64_t, 3>{0, kTokensInLists, 1} || left != number_in(all[0].elements[1]))
      books_.complain(
          fmt::format("somebody has seen half a transaction: money {}, {} and {} tokens, counters {} and {}",
                      sums[0], sums[1], sums[2], left, number_in(all[0].elements[1])));
    check_counter(left, least);
    if (is_last && books_.lead_of_second > books_.unconfirmed_firsts)
      books_.complain("a command of a short pipeline has overtaken the one before it");
    has_closed_ = is_last;
    rest();
  });
}

void Trader::count() {
  if (rng().one_in(2)) return send_count({{"EVAL", kRaiseBoth, "2", "right", "left"}});
  send_count({{"MULTI"}, {"INCR", "left"}, {"INCR", "right"}, {"EXEC"}});
}

void Trader::join_line() {
  Command script = {"EVAL", "return 1", std::to_string(kLineKeys)};
  const std::uint64_t home = rng().below(kLineKeys);
  for (std::uint64_t i = 0; i < kLineKeys; ++i) script.push_back(line_key(home + i));
  send({script}, [this](const Replies&) { go_on(); });
}

// A read may wait for an election and for one abandoned lock, but not for a line of them.
void Trader::read_in_time() {
  constexpr std::chrono::milliseconds kWaitMax{1200};
  send({{"GET", line_key(rng().next())}}, [this, due = now() + kWaitMax](const Replies&) {
    if (must_be_available_ && now() > due)
      books_.complain("a GET has waited for much longer than a failover");
    rest();
  });
}

void Trader::count_by_watch() {
  send({{"WATCH", "left", place("account", rng().next())}, {"GET", "left"}}, [this](const Replies& replies) {
    const std::string next = std::to_string(number_in(replies[1]) + 1);
    send_count({{"MULTI"}, {"MSET", "right", next, "left", next}, {"EXEC"}});
  });
}

// Without an answer it stays open.
void Trader::send_count(const std::vector<Command>& commands) {
  ++books_.open;
  ask(commands, [this](const Replies& replies) {
    const ReplyValue& last = replies.back();
    if (!last.is_error() || !last.text.starts_with("UNCERTAIN")) --books_.open;
    if (!last.is_error() && !last.is_null()) ++books_.counted;
    if (last.is_error() && must_be_available_ && !met_two_failovers(last))
      books_.complain("a transaction got " + last.text);
    last.is_error() ? give_up() : rest();
  });
}

void Trader::check_counter(std::int64_t value, std::int64_t least) {
  books_.seen = std::max(books_.seen, value);
  if (value < least || value > books_.counted + books_.open)
    books_.complain(fmt::format("a counter is {}, after {} to {} transactions", value, least,
                                books_.counted + books_.open));
}

void Trader::read_counters() {
  send({{"GET", rng().one_in(2) ? "left" : "right"}},
       [this, least = std::max(books_.seen, books_.counted)](const Replies& replies) {
         check_counter(number_in(replies[0]), least);
         rng().one_in(4) ? rest() : read_counters();
       });
}

void Trader::write_journal() {
  const std::size_t number = books_.journal.size();
  ListTransaction& transaction = books_.journal.emplace_back();
  transaction.began_at = now().time_since_epoch().count();
  std::vector<std::string> reads;
  for (std::uint64_t i = 0; i < kPlaces; ++i) {
    if (rng().one_in(3)) reads.push_back(place("journal", i));
    if (rng().one_in(3)) transaction.appends.push_back(place("journal", i));
  }
  if (reads.empty() && transaction.appends.empty()) reads.push_back(place("journal", rng().next()));
  std::vector<Command> commands = {{"MULTI"}};
  Command script = {"EVAL", kWriteJournal, std::to_string(reads.size() + transaction.appends.size())};
  for (const std::string& key : reads) commands.push_back({"LRANGE", script.emplace_back(key), "0", "-1"});
  for (const std::string& key : transaction.appends)
    commands.push_back({"RPUSH", script.emplace_back(key), std::to_string(number)});
  commands.push_back({"EXEC"});
  script.insert(script.end(), {std::to_string(reads.size()), std::to_string(number)});
  ask(rng().one_in(3) ? std::vector<Command>{script} : commands,
      [this, number, reads](const Replies& replies) {
        ListTransaction& ended = books_.journal[number];
        const ReplyValue& last = replies.back();
        if (last.is_error()) {
          if (must_be_available_ && !met_two_failovers(last))
            books_.complain("a transaction got " + last.text);
          if (!last.text.starts_with("UNCERTAIN")) ended.end = ListTransaction::End::kNotExecuted;
          return give_up();
        }
        ended.end = ListTransaction::End::kDone;
        ended.ended_at = now().time_since_epoch().count();
        for (std::size_t i = 0; i < reads.size(); ++i) {
          std::vector<std::size_t>& read = ended.reads[reads[i]];
          for (const ReplyValue& item : last.elements.at(i).elements)
            read.push_back(static_cast<std::size_t>(number_in(item)));
        }
        rest();
      });
}

// Reads of one pipeline never go back in time.
void Trader::look() {
  const Command read = on_all_places({"MGET", "left", "right"}, "account");
  send(std::vector(rng().one_in(2) ? 1 : 6, read),
       [this, before = std::max(books_.seen, books_.counted)](const Replies& replies) {
         std::int64_t least = before;
         for (const ReplyValue& reply : replies) {
           std::int64_t money = 0;
           for (const ReplyValue& balance : std::span(reply.elements).subspan(2)) money += number_in(balance);
           const std::int64_t left = number_in(reply.elements[0]);
           if (money != 0 || left != number_in(reply.elements[1]))
             books_.complain(fmt::format("an MGET has seen half a transaction: money {}, counters {} and {}",
                                         money, left, number_in(reply.elements[1])));
           check_counter(left, std::exchange(least, left));
         }
         rng().one_in(3) ? rest() : look();
       });
}

void Trader::find_name() {
  const Command read = rng().one_in(2) ? Command{"KEYS", "name:*"} : on_all_places({"EXISTS"}, "name");
  send({read}, [this, name = read.front()](const Replies& replies) {
    const std::int64_t count = replies[0].integer + std::ssize(replies[0].elements);
    if (count != 1) books_.complain(fmt::format("{} has found a renamed key {} times", name, count));
    rng().one_in(6) ? rest() : find_name();
  });
}

// The twins are only ever set together and deleted together.
void Trader::write_twins() {
  Command write = on_all_places({"DEL"}, "twin");
  if (!rng().one_in(3)) {
    write = {"MSET"};
    const std::uint64_t value = rng().next();
    for (std::uint64_t i = 0; i < kPlaces; ++i)
      write.insert(write.end(), {place("twin", value % kPlaces + i), std::to_string(value)});
  }
  send({write, on_all_places({"MGET"}, "twin")}, [this](const Replies& replies) {
    const std::vector<ReplyValue>& twins = replies[1].elements;
    if (std::ranges::count(twins, twins.front().text, &ReplyValue::text) != kPlaces)
      books_.complain("an MSET or DEL has left a mixture");
    if (replies[0].integer % static_cast<std::int64_t>(kPlaces) != 0)
      books_.complain("a DEL has found only some keys of an MSET");
    rest();
  });
}

// Each pop follows a push, so there is always an element, although it may be on its way to another list.
void Trader::pop_from_any() {
  const std::uint64_t from = rng().below(kPlaces);
  Command pop = on_all_places({"LMPOP", std::to_string(kPlaces)}, "pool");
  pop.emplace_back("LEFT");
  send({{"RPUSH", place("pool", from), "job"}}, [this, from, pop](const Replies&) {
    const Command move = {"LMOVE", place("pool", from), place("pool", from + 1), "LEFT", "LEFT"};
    send({rng().one_in(2) ? move : Command{"PING"}, pop}, [this](const Replies& replies) {
      if (replies[1].is_null()) books_.complain("an LMPOP has found nothing, although a list had an element");
      rest();
    });
  });
}

void Trader::send_short_pipeline() {
  if (rng().one_in(2)) {
    return send({{"GET", "second"}, {"GET", "first"}}, [this](const Replies& replies) {
      books_.lead_of_second = std::max(books_.lead_of_second, number_in(replies[0]) - number_in(replies[1]));
      rng().one_in(4) ? rest() : send_short_pipeline();
    });
  }
  ++books_.unconfirmed_firsts;
  send({{"INCR", "first"}, {"INCR", "second"}}, [this](const Replies&) {
    --books_.unconfirmed_firsts;
    rest();
  });
}

// A new script stays within its declared key at first, and then uses another one.
void Trader::change_reach() {
  const std::string name = fmt::format("{}:{}", loop().process().name(), ++own_writes_);
  const std::string script = fmt::format("-- {}{}", name, kAppendAndRead);
  const auto reach_out = [this, name, script](const std::string& so_far) {
    ask({{"EVAL", script, "1", name, "founded"}, {"APPEND", name, "b"}, {"GETDEL", name}},
        [this, so_far](const Replies& replies) {
          // Exempt by docs/scripts.md: "later commands of its pipeline have been sent already"
          const bool is_refused = !so_far.empty() && replies[0].text.starts_with("TRYAGAIN");
          if (std::ranges::any_of(std::span(replies).subspan(is_refused ? 1 : 0), &ReplyValue::is_error))
            return give_up();
          if (replies[2].text != so_far + (is_refused ? "b" : "ab"))
            books_.complain(fmt::format("a script that needs all keys has left '{}'", replies[2].text));
          rest();
        });
  };
  if (rng().one_in(2)) return reach_out("");
  send({{"EVAL", script, "1", name}}, [reach_out](const Replies&) { reach_out("a"); });
}

// Its first key is in the slot of an account, which others lock.
void Trader::follow_own_writes() {
  const std::string name = fmt::format("{}:{}", loop().process().name(), ++own_writes_);
  const std::string beside = fmt::format("{{{}}}{}", place("account", rng().next()), name);
  send({{"MSET", beside, "1", name, "1"},
        {"APPEND", name, "2"},
        {"RENAME", name, beside},
        {"APPEND", beside, "3"},
        {"GETDEL", beside},
        {"EXISTS", name}},
       [this](const Replies& replies) {
         if (replies[4].text != "123" || replies[5].integer != 0)
           books_.complain(
               fmt::format("a pipeline was executed out of order, and has left '{}'", replies[4].text));
         rest();
       });
}

}  // namespace ringhold::sim

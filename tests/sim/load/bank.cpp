#include "tests/sim/load/bank.h"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>
#include <utility>

#include "common/base/text.h"

namespace ringhold::sim {

namespace {

constexpr int kClerks = 3;
constexpr int kAccounts = 5;
constexpr const char* kCounter = "counter";
constexpr const char* kDatabase = "3";

constexpr const char* kTransfer = R"(
local amount = (tonumber(redis.call('GET', KEYS[1])) or 0) % tonumber(ARGV[1]) + 1
redis.call('DECRBY', KEYS[1], amount)
return redis.call('INCRBY', KEYS[2], amount)
)";

// Answers with what the counter was.
constexpr const char* kCount = R"(
local n = tonumber(redis.call('GET', KEYS[1])) or 0
redis.call('SET', KEYS[1], n + 1)
return n
)";

// A receipt has a number and the time. If it is executed again, the same number gets another time.
constexpr const char* kIssueReceipt = R"(
local number = (tonumber(redis.call('HGET', KEYS[1], 'number')) or 0) + 1
return redis.call('HSET', KEYS[1], 'number', number, 'time', table.concat(redis.call('TIME'), '.'))
)";

std::string account(std::uint64_t i) {
  return fmt::format("account:{}", i);
}

}  // namespace

class Bank::Clerk final : public Talker {
 public:
  Clerk(Bank& bank, std::uint64_t seed) : Talker(bank.loop_, bank.options_.front, seed), bank_(bank) {}

 private:
  void on_open() override {
    ask({{"SELECT", kDatabase}}, [this](const Replies& /*replies*/) { rest(); });
  }
  // Exempt by docs/guarantees.md: "It may take effect after the commands of a new connection."
  void on_lost() override {
    if (std::exchange(counts_, false)) note_count(/*is_known=*/false, false);
  }
  void go_on() override {
    switch (rng().below(6)) {
      case 0:
        return transfer();
      case 1:
        return look();
      case 2:
        return outlive();
      default:
        return count();
    }
  }

  void transfer() {
    const std::uint64_t from = rng().below(kAccounts);
    const std::uint64_t to = (from + 1 + rng().below(kAccounts - 1)) % kAccounts;
    const std::uint64_t number = rng().between(1, 100);
    const std::string amount = fmt::format("{}", number);
    const auto rest_then = [this](const Replies& /*replies*/) { rest(); };
    // What a script reads decides what it writes.
    if (number % 2 == 0)
      return ask({{"EVAL", kTransfer, "2", account(from), account(to), amount}}, rest_then);
    ask({{"MULTI"}, {"DECRBY", account(from), amount}, {"INCRBY", account(to), amount}, {"EXEC"}}, rest_then);
  }

  void look() {
    Command mget = {"MGET"};
    for (int i = 0; i < kAccounts; ++i) mget.push_back(account(static_cast<std::uint64_t>(i)));
    ask({mget}, [this](const Replies& replies) {
      std::int64_t sum = 0;
      for (const ReplyValue& one : replies.front().elements) sum += parse_int64(one.text).value_or(0);
      if (sum != 0)
        bank_.options_.complain(fmt::format("somebody has seen a half transfer: {} too much", sum));
      rest();
    });
  }

  // What somebody has read is there for good, whoever asks next.
  void check_counter(std::int64_t value, std::int64_t least) {
    bank_.seen_ = std::max(bank_.seen_, value);
    // Exempt by docs/caches.md: "A crash loses only the writes since the last backup"
    if (bank_.options_.is_durable && (value < least || value > bank_.most())) {
      bank_.options_.complain(
          fmt::format("the counter is {}, after {} to {} transactions", value, least, bank_.most()));
    }
  }

  void count_by_script() {
    const std::int64_t least = bank_.least();
    ++bank_.under_way_;
    counts_ = true;
    ask({{"EVAL", kCount, "1", kCounter}}, [this, least](const Replies& replies) {
      const ReplyValue& before = replies.front();
      if (!before.is_error()) check_counter(before.integer, least);
      take_count(before);
    });
  }

  void count() {
    const std::int64_t least = bank_.least();
    if (least % 2 == 0) return count_by_script();
    ask({{"WATCH", kCounter}, {"GET", kCounter}}, [this, least](const Replies& replies) {
      if (replies[0].is_error() || replies[1].is_error()) return give_up();
      const std::int64_t value = parse_int64(replies[1].text).value_or(0);
      check_counter(value, least);
      ++bank_.under_way_;
      counts_ = true;
      ask({{"MULTI"}, {"SET", kCounter, fmt::format("{}", value + 1)}, {"EXEC"}},
          [this](const Replies& answers) { take_count(answers.back()); });
    });
  }

  void take_count(const ReplyValue& exec) {
    counts_ = false;
    const bool is_open = exec.is_error() && exec.text.starts_with("UNCERTAIN");
    note_count(!is_open, !exec.is_error() && !exec.is_null());
    exec.is_error() ? give_up() : rest();
  }
  void note_count(bool is_known, bool is_executed) {
    --bank_.under_way_;
    if (!is_known) ++bank_.unknown_;
    if (is_known && is_executed) ++bank_.counted_;
  }

  // Of a key that was there when it was watched.
  void outlive() {
    const std::string key = fmt::format("short:{}", rng().next());
    ask({{"SET", key, "v", "PX", "200"}, {"WATCH", key}, {"EXISTS", key}},
        [this, key](const Replies& replies) {
          if (replies[0].is_error() || replies[1].is_error() || replies[2].integer != 1) return give_up();
          wait_for_end(key);
        });
  }
  void wait_for_end(const std::string& key) {
    ask({{"EXISTS", key}}, [this, key](const Replies& replies) {
      if (replies[0].is_error()) return give_up();
      if (replies[0].integer != 0) return wait_for_end(key);
      ask({{"MULTI"}, {"INCR", "outlived"}, {"EXEC"}}, [this](const Replies& answers) {
        if (!answers[2].is_error() && !answers[2].is_null())
          bank_.options_.complain("EXEC was executed though the time of a watched key was over");
        rest();
      });
    });
  }

  Bank& bank_;
  bool counts_ = false;  // an EXEC on the counter is under way
};

class Bank::Auditor final : public Talker {
 public:
  Auditor(Bank& bank, std::uint64_t seed, bool issues)
      : Talker(bank.loop_, bank.options_.front, seed), bank_(bank), issues_(issues) {}

 private:
  void on_open() override {
    ask({{"SELECT", kDatabase}}, [this](const Replies& /*replies*/) { rest(); });
  }
  void go_on() override {
    if (issues_)
      return ask({{"EVAL", kIssueReceipt, "1", "receipt"}}, [this](const Replies&) { rest(1, 500); });
    ask({{"HMGET", "receipt", "number", "time"}}, [this](const Replies& replies) {
      if (!replies[0].is_error()) check(replies[0].elements[0].text, replies[0].elements[1].text);
      rest(1, 500);
    });
  }

  void check(const std::string& number, const std::string& time) {
    if (bank_.receipts_.emplace(number, time).first->second != time)
      bank_.options_.complain(fmt::format("receipt {} was read, and then issued once more", number));
  }

  Bank& bank_;
  bool issues_;  // else it reads
};

Bank::Bank(SimLoop& loop, BankOptions options)
    : loop_(loop), options_(std::move(options)), rng_(loop.sim().seed(), "bank") {}

Bank::~Bank() = default;

void Bank::start() {
  for (int i = 0; i < kClerks; ++i) clerks_.push_back(std::make_unique<Clerk>(*this, rng_.next()));
  if (!options_.is_durable || loop_.sim().seed() % 8 != 6) return;
  for (const bool issues : {true, false})
    clerks_.push_back(std::make_unique<Auditor>(*this, rng_.next(), issues));
}

// What they had under way may still be executed.
void Bank::stop() {
  clerks_.clear();
  unknown_ += std::exchange(under_way_, 0);
}

}  // namespace ringhold::sim

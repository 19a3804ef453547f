// Exchange: clients that race on keys of database 0 without hash tags, and rely on transactions across
// shards.
//
// Money goes from account to account, and tokens from list to list and from name to name, so whoever looks at
// all of them at once finds the same sums. Two counters are always raised together: they count each
// transaction that was executed, and after a read of one, the other is never lower. A pipeline reads its own
// writes, also where others lock its slots. Transactions on journals are kept as a history, for
// check_serializability. Commands on several keys, scripts with undeclared keys and short pipelines have to give
// the results of one Redis, too.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "tests/sim/check/serializability.h"
#include "tests/sim/load/talker.h"

namespace ringhold::sim {

// What all its clients know.
struct ExchangeBooks {
  std::function<void(const std::string&)> complain;
  bool is_over = false;
  bool is_one_line = false;      // all transactions lock the same keys, which some traders only read
  bool has_old_servers = false;  // they split commands by shard, and cannot lock all keys
  std::int64_t seen = 0;         // the most that anybody has read of a counter
  std::int64_t counted = 0;      // transactions on the counters that were executed
  std::int64_t open = 0;         // ... that may have been, or may still be
  std::uint64_t answers = 0;
  // Short pipelines raise one counter and then another.
  std::int64_t unconfirmed_firsts = 0;  // pipelines whose first command may not have been executed
  std::int64_t lead_of_second = 0;      // the most by which anybody has seen the second counter ahead

  std::vector<ListTransaction> journal;
};

class Trader final : public Talker {
 public:
  // `must_be_available`: nothing fails, so it must get no error.
  Trader(SimLoop& loop, const Address& front, ExchangeBooks& books, bool must_be_available);

  // Whether it has checked all sums since ExchangeBooks::is_over.
  bool has_closed() const { return has_closed_; }

 private:
  using Then = std::function<void(const Replies&)>;

  void go_on() override;
  // `then` is called unless a reply is an error.
  void send(const std::vector<Command>& commands, const Then& then);
  void transfer();
  void move_token();
  void audit();
  void count();
  void join_line();
  void read_in_time();
  void count_by_watch();
  void send_count(const std::vector<Command>& commands);
  void check_counter(std::int64_t value, std::int64_t least);
  void read_counters();
  void follow_own_writes();
  void write_journal();
  void look();
  void find_name();
  void write_twins();
  void pop_from_any();
  void send_short_pipeline();
  void change_reach();

  ExchangeBooks& books_;
  bool must_be_available_;
  bool only_reads_ = books_.is_one_line && rng().one_in(6);
  bool is_founded_ = false;
  bool has_closed_ = false;
  std::int64_t own_writes_ = 0;
};

}  // namespace ringhold::sim

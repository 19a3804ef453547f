// CopyRun executes those commands of a transaction that cannot run on a single shard. They run on the
// coordinator, on copies of their keys. CopyRun records the writes that the owners of the keys have to apply.
//
// A single-key command runs at the transaction's time according to its owner's clock, so the owner gets the
// same result by executing the command again. For multi-key commands and commands that pick at random, the
// owners receive the new values instead. The expiry times of a copy are in its owner's clock, except while a
// multi-key command is running.
#pragma once

#include <map>
#include <set>
#include <span>

#include "common/reactor/clock.h"
#include "dataserver/commands/key_copies.h"
#include "dataserver/commands/sent_message.h"
#include "dataserver/transactions/clock_offset.h"
#include "dataserver/transactions/transaction_plan.h"

namespace ringhold {

// The writes that the coordinator has made to its copies of one shard's keys.
struct ShareWrites {
  TransactionPartWriter writer;
  ShareNeeds needs;
  std::int64_t growth = 0;       // The number of bytes by which the copies have grown so far.
  std::int64_t peak_growth = 0;  // The highest value of `growth` between two commands.

  void add_command(CommandArguments args);
};

class CopyRun final : public KeyCopies, private KeyEventQueue, private Rng {
 public:
  struct Environment {
    Store& scratch;  // The store that holds the copies. The commands write to this store.
    Rng& rng;
    ScriptRunner* scripts = nullptr;
    FunctionLibraries* functions = nullptr;
    const SubscriberCounter* subscribers = nullptr;
  };

  // `grants` and `writes` have one element for each shard of the plan. All references must outlive this
  // object.
  CopyRun(const Environment& environment, const TransactionPlan& plan, LockGrants grants,
          std::span<ShareWrites> writes);
  ~CopyRun() override;
  CopyRun(const CopyRun&) = delete;
  CopyRun& operator=(const CopyRun&) = delete;

  // Returns the replies as an array, or the error that aborts the transaction. A script may pause during this
  // call.
  Result<std::string> execute(RespVersion resp, std::vector<SentMessage>& messages);

  bool has(std::string_view key) const override { return keys_.contains(key); }
  void run(const CommandRow& row, CommandContext& context) override;
  void fail(std::string_view error) override {
    if (error_.empty()) error_ = error;
  }

 private:
  struct Event {
    // The event that the store raised, or kNone if a command raised the event by `name`.
    KeyEvent store_event = KeyEvent::kNone;
    std::string_view name;
    KeyEventClass which = KeyEventClass::kGeneric;
    std::string key;
  };

  // For each key of a command, how far its shard's clock is ahead of the command's clock. Keys with no
  // difference are omitted.
  using ClockShifts = std::map<std::string_view, std::int64_t>;

  // Sets the command's time, level and limits to values that are valid on all shards of its keys.
  ClockShifts prepare(const CommandRow& row, std::span<const std::uint32_t> keys, CommandContext& context);
  void shift_times(const ClockShifts& shifts, std::int64_t sign);
  void measure_changes();
  void record_command(const CommandRow& row, CommandArguments args, std::string_view reply, bool has_one_key);
  void record_values(const CommandRow& row, CommandArguments args);
  void check_bounds(std::string_view reply);
  const LockGrant& grant_of(std::string_view key) const { return *grants_[plan_.share_of(key)]; }
  ShareWrites& writes_of(std::string_view key) { return writes_[plan_.share_of(key)]; }

  // These overrides observe the command that is running.
  std::uint64_t next() override;
  void before_change(const HashedKey& key) override;
  void on_event(KeyEvent event, const HashedKey& key) override;
  void insert(std::string_view name, KeyEventClass which, const HashedKey& key,
              std::size_t position) override;
  std::size_t size() const override { return events_.size(); }
  void drop_from(std::size_t position) override { events_.resize(position); }
  KeyEventClass class_at(std::size_t position) const override { return events_[position].which; }

  Environment environment_;
  Store& store_;
  const TransactionPlan& plan_;
  LockGrants grants_;
  std::span<ShareWrites> writes_;
  std::set<std::string_view, std::less<>> keys_;
  UnixMs latest_run_time_ = 0;        // The latest of the shards' run times.
  std::uint64_t memory_ceiling_ = 0;  // The memory usage in bytes that the store of copies must not exceed.
  std::string error_;
  bool is_in_handler_ = false;
  std::map<std::string, std::size_t> previous_sizes_;  // The changed keys, each with its previous size.
  std::vector<Event> events_;
  bool has_used_rng_ = false;
};

}  // namespace ringhold

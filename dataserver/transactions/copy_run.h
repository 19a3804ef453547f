// CopyRun executes those commands of a transaction that cannot run on a single shard. They run on the
// coordinating shard, on copies of their keys. CopyRun records the writes, so that the shards which own the
// keys can apply them.
//
// A command on a single key runs at the time of the transaction, by the clock of the shard that owns the key.
// That shard later executes the same command, and gets the same result. If a command uses several keys or
// picks at random, the shards may receive the new values instead. The expiry times of a copy follow the clock
// of its shard. They are shifted to a common clock only while a command on several keys is running.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <span>

#include "common/reactor/clock.h"
#include "dataserver/commands/key_copies.h"
#include "dataserver/commands/microsecond_clock.h"
#include "dataserver/commands/sent_message.h"
#include "dataserver/transactions/all_keys_view.h"
#include "dataserver/transactions/clock_offset.h"
#include "dataserver/transactions/transaction_plan.h"

namespace ringhold {

// The writes that the coordinator has made to its copies of one shard's keys.
struct ShareWrites {
  TransactionPartWriter writer;  // Encodes the writes for the shard.
  ShareNeeds needs;              // The level and the memory that the writes require.
  std::int64_t growth = 0;       // The number of bytes by which the copies have grown so far.
  std::int64_t peak_growth = 0;  // The highest value of `growth` between two commands.

  void add_command(CommandArguments args);
};

class CopyRun final : public KeyCopies, private KeyEventQueue, private Rng {
 public:
  // The objects that the commands need in order to run.
  struct Environment {
    Store& scratch;  // The store that holds the copies. The commands write to this store.
    Rng& rng;
    ScriptRunner* scripts = nullptr;
    FunctionLibraries* functions = nullptr;
    const SubscriberCounter* subscribers = nullptr;
    MicrosecondClock* microseconds = nullptr;
    LockedShards* shards = nullptr;  // Null unless the transaction has locked all keys.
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

  bool has(std::string_view key) const override { return copied_keys_.contains(key); }
  bool has_all_keys() const override { return all_keys_.has_value(); }
  void run(const CommandRow& row, CommandContext& context) override;
  void fail(std::string_view error) override {
    if (error_.empty()) error_ = error;
  }

 private:
  // A keyspace notification that the running command has raised.
  struct Event {
    // The event that the store raised, or kNone if a command raised the event by `name`.
    KeyEvent store_event = KeyEvent::kNone;
    std::string_view name;
    KeyEventClass which = KeyEventClass::kGeneric;  // The class of the event, as in notify-keyspace-events.
    std::string key;
  };

  // For each key of a command, how far its shard's clock is ahead of the command's clock. Keys with no
  // difference are omitted.
  using ClockShifts = std::map<std::string_view, std::int64_t>;

  // Fetches the keys of a command that the transaction has not copied yet. Fails the transaction if that is impossible.
  void fetch_keys(const CommandRow& row, std::span<const std::uint32_t> keys, CommandContext& context);
  void run_on_all_keys(const CommandRow& row, CommandContext& context);
  // Sets the command's time, level and limits to values that are valid on all shards of its keys.
  ClockShifts prepare(const CommandRow& row, std::span<const std::uint32_t> keys, CommandContext& context);
  // Adds each key's clock difference, multiplied by `sign`, to the expiry times of that key.
  void shift_times(const ClockShifts& shifts, std::int64_t sign);
  // Adds the size changes of the keys that the last command has written to the growth of their shards.
  void measure_changes();
  // Records the writes of a command that cannot be sent to a shard unchanged: as single-key commands, or as
  // values.
  void record_command(const CommandRow& row, CommandArguments args, std::string_view reply, bool has_one_key);
  // Records the new values of the keys that the last command has changed, and its keyspace notifications.
  void record_values(const CommandRow& row, CommandArguments args);
  // Fails the transaction if its writes exceed a size limit or the memory limit.
  void fail_if_too_large(std::string_view reply);
  // Returns the LOCK answer of the shard that owns the key.
  const LockGrant& grant_of(std::string_view key) const { return *grants_[plan_.share_of(key)]; }
  // Returns the writes so far for the shard that owns the key.
  ShareWrites& writes_of(std::string_view key) { return writes_by_shard_[plan_.share_of(key)]; }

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
  // Each shard's answer to its LOCK.
  LockGrants grants_;
  // For each shard, the writes that the commands have made to the copies of its keys.
  std::span<ShareWrites> writes_by_shard_;
  // The names of all copied keys.
  std::set<std::string_view, std::less<>> copied_keys_;
  std::optional<AllKeysView> all_keys_;  // Set if the transaction has locked all keys.

  // The time at which the transaction runs, by the clock of the shard that is furthest ahead.
  UnixMs latest_run_time_ = 0;
  std::uint64_t memory_ceiling_ = 0;  // The memory usage in bytes that the store of copies must not exceed.
  // The first error that aborts the transaction, or an empty string.
  std::string error_;
  // True while a command is executing. Changes of the store are recorded only then.
  bool is_command_running_ = false;
  // The keys that the current command has changed, each with its size before the command.
  std::map<std::string, std::size_t> previous_sizes_;
  // The keyspace notifications of the current command.
  std::vector<Event> events_;
  // True if the current command has drawn a random number, so that executing it again could give another
  // result.
  bool has_used_rng_ = false;
};

}  // namespace ringhold

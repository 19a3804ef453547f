// WriteTranslator: turns the commands of one master's replication stream into operations of steps. It knows
// the stream's selected database, its open transaction, and the keys that are left out or stale.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/command/command_table.h"
#include "transfer/base/json_flavour.h"
#include "transfer/files/json_exactness.h"
#include "transfer/load/fit_check.h"
#include "transfer/redis/stale_keys.h"
#include "transfer/redis/write_batch.h"

namespace ringhold::transfer {

class WriteTranslator {
 public:
  // What they point to must outlive it.
  struct Options {
    const Selection* selection = nullptr;
    const Target* target = nullptr;
    Progress* progress = nullptr;
    DatabaseSet databases;                 // of the job
    const SlotSet* slots = nullptr;        // of this master; null: it has all keys
    bool has_functions = false;            // its libraries are the target's
    const JsonFlavour* flavour = nullptr;  // null: Ringhold's own
    bool has_huge_integers = false;        // see JsonOrigin; a write can set it
  };
  WriteTranslator(const Options& options, SourceDatabase database, std::set<SourceKey> skipped);

  // Adds to batch(). Relative deadlines count from `now`. After an error the import cannot go on.
  Result<void> take(Words words, UnixMs now);
  // Adds a stale key's value to batch().
  Result<void> take_fetched(const SourceKey& key, const WholeValue& value);

  // While a transaction is open, the batch is not whole.
  bool is_in_transaction() const { return is_in_transaction_; }
  WriteBatch& batch() { return batch_; }
  // Whether the batch does more than delete keys or fields, as expiry and eviction do.
  bool has_written() const { return has_written_; }
  void begin_batch();

  SourceDatabase database() const { return database_; }
  bool has_skipped_keys() const { return !skipped_.empty(); }
  bool has_huge_integers() const { return options_.has_huge_integers; }
  StaleKeys& stale_keys() { return stale_; }
  const StaleKeys& stale_keys() const { return stale_; }

 private:
  Result<void> select(std::string_view number);
  Result<void> take_write(Words words, UnixMs now);
  Result<void> take_json(Words words, UnixMs now);
  Result<void> take_unknown(Words words);
  Result<void> take_across_databases(Words words, std::string_view from, std::string_view to);
  void take_flush(bool is_of_all);
  Result<void> take_restore(Words words, UnixMs now);
  Result<void> take_on_keys(const CommandRow& row, Words words);
  Result<void> take_split(const CommandRow& row, Words words);
  Result<void> take_partly_wanted(const CommandRow& row, Words words) const;
  Result<void> take_spanning(const CommandRow& row, Words words);
  Result<void> check_patterns(const CommandRow& row, Words words) const;
  Result<void> add(Words words, std::string_view key);
  Result<void> add_value(Words cause, const WholeValue& value);
  Result<void> mark_stale(Words words, std::string_view key);
  void warn(std::string_view text);
  Result<void> leave_out(std::string_view key, Misfit reason, std::string_view detail);

  bool is_sharded() const;  // the target of the selected database
  bool is_wanted(std::string_view key) const;
  // True if it was left out.
  bool stop_skipping(std::string_view key);
  bool is_in_job(SourceDatabase database) const;
  std::size_t owner(std::string_view key) const { return options_.target->layout.owner(key, *target_); }

  Options options_;
  SourceDatabase database_ = 0;
  bool is_taken_ = false;           // that database
  std::optional<Database> target_;  // of it, if the job has one
  bool is_in_transaction_ = false;
  std::set<SourceKey> skipped_;
  StaleKeys stale_;
  KeyWarnings warnings_;
  std::uint64_t named_ = 0;  // keys that were left out on the way
  WriteBatch batch_;
  bool has_written_ = false;
  bool has_seen_index_ = false;
  // Scratch.
  std::vector<std::string> rewritten_;
  std::vector<std::string_view> views_;
  std::vector<std::uint32_t> keys_;
};

// "the source has executed RENAME a, which ..."
Error cannot_follow(Words words, std::string_view why);

}  // namespace ringhold::transfer

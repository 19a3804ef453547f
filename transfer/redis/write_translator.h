// WriteTranslator: translates the commands of one master's replication stream into operations for the shards.
// It tracks the stream's selected database, its open transaction, and the keys that are skipped or stale.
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
  // The objects that these pointers refer to must outlive the translator.
  struct Options {
    const Selection* selection = nullptr;
    const Target* target = nullptr;
    Progress* progress = nullptr;
    DatabaseSet databases;                 // The job's databases.
    const SlotSet* slots = nullptr;        // This master's slots, or null if it has all keys.
    bool has_functions = false;            // True if the target takes its libraries from this master.
    const JsonFlavour* flavour = nullptr;  // If null, JsonFlavour::kRedisStack is assumed.
    // True if a document may hold an integer beyond ±2^62 (see JsonOrigin). A later write may set it.
    bool has_huge_integers = false;
  };
  WriteTranslator(const Options& options, SourceDatabase database, std::set<SourceKey> skipped);

  // Translates a command, and adds the result to batch(). Relative expiry times count from `now`. After an
  // error, the import cannot continue.
  Result<void> take(Words words, UnixMs now);
  // Adds a key's value to batch() that was fetched from the master, because a write to it could not be
  // translated.
  Result<void> take_fetched(const SourceKey& key, const WholeValue& value);

  // True while a transaction is open. The batch is incomplete until then.
  bool is_in_transaction() const { return is_in_transaction_; }
  WriteBatch& batch() { return batch_; }
  // True if the batch does more than delete keys or fields. Deletions alone may come from expiry or eviction.
  bool has_written() const { return has_written_; }
  void begin_batch();

  SourceDatabase database() const { return database_; }
  bool has_skipped_keys() const { return !skipped_keys_.empty(); }
  bool has_huge_integers() const { return options_.has_huge_integers; }
  StaleKeys& stale_keys() { return stale_keys_; }
  const StaleKeys& stale_keys() const { return stale_keys_; }

 private:
  Result<void> select(std::string_view number);
  Result<void> translate_write(Words words, UnixMs now);
  Result<void> translate_json_write_command(Words words, UnixMs now);
  Result<void> handle_unknown_command(Words words);
  Result<void> translate_across_databases(Words words, std::string_view from, std::string_view to);
  void translate_flush(bool is_of_all);
  Result<void> translate_restore(Words words, UnixMs now);
  Result<void> translate_command_on_keys(const CommandRow& row, Words words);
  Result<void> split_by_key(const CommandRow& row, Words words);
  Result<void> handle_partly_imported(const CommandRow& row, Words words) const;
  Result<void> translate_spanning_write(const CommandRow& row, Words words);
  Result<void> check_patterns(const CommandRow& row, Words words) const;
  Result<void> add(Words words, std::string_view key);
  Result<void> add_value(Words cause, const WholeValue& value);
  Result<void> mark_stale(Words words, std::string_view key);
  void warn(std::string_view text);
  Result<void> leave_out(std::string_view key, IncompatibilityKind reason, std::string_view detail);

  bool is_sharded() const;  // True if the target of the selected database is sharded.
  bool is_wanted(std::string_view key) const;
  // Removes `key` from the skipped keys, and returns true if it was skipped.
  bool stop_skipping(std::string_view key);
  bool is_in_job(SourceDatabase database) const;
  std::size_t owner(std::string_view key) const {
    return options_.target->layout.owner(key, *target_database_);
  }

  Options options_;
  SourceDatabase database_ = 0;
  bool is_database_imported_ = false;        // True if the selected database is imported.
  std::optional<Database> target_database_;  // The selected database's target, if the job includes it.
  bool is_in_transaction_ = false;
  std::set<SourceKey> skipped_keys_;
  StaleKeys stale_keys_;
  KeyWarnings warnings_;
  std::uint64_t skipped_key_count_ = 0;  // The number of keys that were skipped while following the stream.
  WriteBatch batch_;
  bool has_written_ = false;
  bool has_seen_search_index_ = false;
  // Buffers that are reused between commands.
  std::vector<std::string> rewritten_;
  std::vector<std::string_view> views_;
  std::vector<std::uint32_t> key_positions_;
};

// Returns the error that stops the import, such as "the source has executed RENAME a, which ...".
Error cannot_follow(Words words, std::string_view why);

}  // namespace ringhold::transfer

// SpanningWrite: executes a source write whose keys are in several slots, such as RENAME, as single-key
// writes.
//
// The importer reads the inputs from the shards, and computes the destination's value locally. The change to
// the source key needs no input, and is sent only after the destination's write is acknowledged. A process
// that repeats the command after a crash therefore finds the inputs unchanged whenever it needs them.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/command/command_table.h"
#include "dataserver/store/store.h"
#include "transfer/load/load_run.h"
#include "transfer/redis/write_batch.h"

namespace ringhold::transfer {

// A command on keys of several slots, divided into its inputs and its destination. The string views point
// into the command's words.
struct SpanningWrite {
  // Returns nullopt unless the command has exactly one destination key.
  static std::optional<SpanningWrite> of(const CommandRow& row, Words words);

  const CommandRow* row = nullptr;
  Words words;
  std::string_view destination;
  // The distinct keys to read. Empty for LMOVE and RPOPLPUSH, which read only one list item.
  std::vector<std::string_view> inputs;
  std::vector<std::string_view> on_source;  // The command to apply to the source key afterwards, if any.
};

// Reads the inputs of SpanningWrites from the shards. It may be used by only one task. The referenced objects
// must outlive the reader.
class SpanningReader {
 public:
  SpanningReader(Cluster& cluster, LoadRun& run) : cluster_(cluster), run_(run), links_(run.shards()) {}

  // Adds the write to the destination key to `batch`. Precondition: the shards have acknowledged everything
  // that was sent, and each shard with an input key has applied the stream up to this command.
  Result<void> compute(const SpanningWrite& write, WriteBatch& batch);
  // True if the last error came from a shard that has lost acknowledged writes.
  bool has_lost_steps() const { return has_lost_steps_; }

 private:
  Result<ReplyValue> read(std::string_view what, std::string_view key);
  Result<void> move_item(const SpanningWrite& write, WriteBatch& batch);
  Result<void> run_on_copies(const SpanningWrite& write, WriteBatch& batch);
  std::size_t owner(std::string_view key) const { return run_.target().layout.owner(key, {}); }

  Cluster& cluster_;
  LoadRun& run_;
  std::vector<std::unique_ptr<ShardLink>> links_;  // One link for each shard, created on first use.
  std::unique_ptr<Store> scratch_;                 // Empty between commands.
  bool has_lost_steps_ = false;
};

}  // namespace ringhold::transfer

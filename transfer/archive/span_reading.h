// SpanReading: reads the archive objects of one snapshot and of the log that follows it. It presents the
// snapshot as one file, and the log entries in order. It may be used only from a task.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "transfer/archive/catalog.h"
#include "transfer/archive/shard_replay.h"

namespace ringhold::transfer {

class SpanReading {
 public:
  // Called with the number of bytes that have just been read.
  using OnBytes = std::function<void(std::uint64_t bytes)>;
  SpanReading(Tasks& tasks, ObjectStore& store, const Span& span, OnBytes on_bytes)
      : tasks_(tasks), store_(store), span_(span), on_bytes_(std::move(on_bytes)) {}

  // Returns a description of the snapshot for messages.
  std::string snapshot_name() const;
  // Opens the snapshot as a file. Precondition: the snapshot has objects.
  std::unique_ptr<ReadableFile> open_snapshot();
  // load_header() returns the state at the snapshot without its keys. load_keys() then adds the keys.
  Result<std::unique_ptr<ShardReplay>> load_header();
  Result<void> load_keys(ShardReplay& replay);

  // Calls `visit` for each entry after the snapshot, until `visit` returns false.
  Result<void> visit_entries(const std::function<Result<bool>(const raft::Entry&)>& visit);

 private:
  Tasks& tasks_;
  ObjectStore& store_;
  const Span& span_;
  OnBytes on_bytes_;
};

}  // namespace ringhold::transfer

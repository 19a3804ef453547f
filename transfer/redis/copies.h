// Reads the spooled copies of a source's masters, and checks them against what the target has.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "transfer/files/rdb_records.h"
#include "transfer/load/fit_check.h"
#include "transfer/redis/redis_source.h"
#include "transfer/redis/spool.h"

namespace ringhold::transfer {

// Passes on the records of several masters as those of one source. Each master of a Redis Cluster has
// libraries of its own; those of the first count.
class MastersSink final : public RecordSink {
 public:
  // `bytes`: of all copies that will be read. The references must outlive it.
  MastersSink(const RedisSource& source, RecordSink& sink, std::uint64_t bytes)
      : source_(source), sink_(sink), bytes_(bytes) {}

  // Masters come in their order.
  Result<RdbSummary> read_copy(std::size_t master, Spool& copy);
  // In the documents that it has read.
  bool has_huge_integers() const { return has_huge_integers_; }

  Result<void> take(const Record& record) override;
  Result<void> take_library(std::string_view code) override;
  Result<void> take_misfit(SourceDatabase database, std::string_view key, const MisfitCause& cause) override {
    return sink_.take_misfit(database, key, cause);
  }
  void warn(std::string_view text) override { sink_.warn(text); }

 private:
  const RedisSource& source_;
  RecordSink& sink_;
  std::uint64_t bytes_;
  std::uint64_t done_ = 0;
  std::size_t master_ = 0;
  bool has_read_first_ = false;
  bool has_huge_integers_ = false;
  std::set<std::uint64_t> libraries_;  // checksums
};

// The keys that an open job has brought into the target.
std::uint64_t copied_keys(const Target& target);
// The error if a new copy with `keys` should not replace what the job has from that master; null: from all.
Result<void> check_not_emptied(Cluster& cluster, const Target& target, const SlotSet* slots,
                               std::uint64_t keys);

// Visits the keys that a shard has in a database, some at a time.
Result<void> scan_shard(ShardLink& link, Database database,
                        const std::function<Result<void>(std::vector<std::string>)>& visit);

}  // namespace ringhold::transfer

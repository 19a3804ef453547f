// Reads the buffered full copies (RDB files) of a source's masters, and checks them against the target's
// keys.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "transfer/files/rdb_records.h"
#include "transfer/load/fit_check.h"
#include "transfer/redis/redis_source.h"
#include "transfer/redis/spool.h"

namespace ringhold::transfer {

// Forwards the records of several masters as if they came from one source. Each master of a Redis Cluster has
// its own function libraries, and only the first master's libraries are forwarded. Any other library counts
// as incompatible.
class MastersSink final : public ForwardingSink {
 public:
  // `bytes` is the total size of the RDB files that will be read. The referenced objects must outlive the
  // sink.
  MastersSink(const RedisSource& source, RecordSink& sink, std::uint64_t bytes)
      : ForwardingSink(sink), source_(source), total_bytes_(bytes) {}

  // Reads one master's RDB file. The masters must be read in order.
  Result<RdbSummary> read_copy(std::size_t master, Spool& copy);
  // True if a JSON document read so far may contain an integer beyond ±2^62.
  bool has_huge_integers() const { return has_huge_integers_; }

  Result<void> take(const Record& record) override;
  Result<void> take_library(std::string_view code) override;
  void warn(std::string_view text) override { inner().warn(text); }

 private:
  const RedisSource& source_;
  std::uint64_t total_bytes_;
  std::uint64_t bytes_read_ = 0;
  std::size_t master_ = 0;
  bool has_read_first_ = false;
  bool has_huge_integers_ = false;
  std::set<std::uint64_t> library_checksums_;  // The checksums of the libraries seen so far.
};

// Returns the reason for leaving out a library that `master` has, and the first master lacks.
Incompatibility library_of_other_master(const RedisSource& source, std::size_t master);

// Returns the number of keys that the open job has loaded into the target.
std::uint64_t copied_keys(const Target& target);
// Returns an error if a master's new full copy, which has `keys` keys, is less than half as large as the data
// that it would replace. The source may then have restarted empty. `slots` are the master's slots, or null to
// compare with all of the job's keys.
Result<void> check_not_emptied(Cluster& cluster, const Target& target, const SlotSet* slots,
                               std::uint64_t keys);

// Returns an error if --skip leaves out more keys than an import that follows can remember.
Result<void> check_all_left_out_are_known(const Contents& contents);

// Calls `visit` with the keys that a shard has in `database`, in batches.
Result<void> scan_shard(ShardLink& link, Database database,
                        const std::function<Result<void>(std::vector<std::string>)>& visit);

}  // namespace ringhold::transfer

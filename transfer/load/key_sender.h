// KeySender: sorts records by shard, and sends them as the steps of a run.
//
// It counts the pieces that it makes of the records. A step stores that count as its position, so a later
// process that reads the same records sends each shard only what it lacks.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "transfer/load/fit_check.h"
#include "transfer/load/load_run.h"

namespace ringhold::transfer {

class KeySender final : public RecordSink {
 public:
  struct Options {
    UnixMs deadlines_later_by = 0;
    // If set, a step of that shard stores this position instead, and no record is passed over.
    std::function<std::string(std::size_t shard)> position;
  };
  // The references must outlive it. `left_out`: as FitCheck has found them.
  KeySender(Tasks& tasks, Progress& progress, LoadRun& run, const Selection& selection,
            const std::set<SourceKey>& left_out, Options options);

  Result<void> take(const Record& record) override;
  Result<void> take_library(std::string_view /*code*/) override { return {}; }
  Result<void> take_misfit(SourceDatabase /*database*/, std::string_view /*key*/,
                           const MisfitCause& /*cause*/) override {
    return {};
  }
  void warn(std::string_view text) override { progress_.warn(text); }
  void advance(std::uint64_t done, std::uint64_t total) override;

  // Behind all records so far. What the run's writers still have belongs before it.
  std::string position() const;
  // Call it after the last record. The error if the records that were skipped are not those that the shards
  // have.
  Result<void> check_order();
  // If so, the load has to begin anew.
  bool has_other_order() const { return has_other_order_; }

 private:
  struct OpenValue {
    std::string temporary_name;
    std::uint64_t items = 0;
  };

  Result<void> take_string(const Record& record, const BackupKey& about);
  Result<void> take_timed_hash(const Record& record, const BackupKey& about);
  Result<void> count_piece(const Record& piece);
  Result<void> take_piece(const Record& piece, const BackupKey& about);

  Tasks& tasks_;
  Progress& progress_;
  LoadRun& run_;
  const Selection& selection_;
  const std::set<SourceKey>& left_out_;
  Options options_;
  std::uint64_t pieces_ = 0;
  std::vector<std::uint64_t> applied_;  // by shard: it has the pieces before this one
  std::map<SourceKey, OpenValue> open_;
  std::uint64_t order_ = 0;  // a digest of the pieces so far
  std::multimap<std::uint64_t, std::string>
      unproved_;  // the shards' positions that lie ahead, by their counts
  bool has_other_order_ = false;
};

}  // namespace ringhold::transfer

// KeySender: routes records to their shards, and sends them in numbered batches (steps) through a LoadRun.
//
// The sender cuts the records into pieces, and counts the pieces. With each batch, the shard stores the
// current count as its position. A later process that reads the same records can therefore skip the pieces
// that a shard already has.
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
    // The number of milliseconds that is added to every expiry time.
    UnixMs deadlines_later_by = 0;
    // If set, this function supplies the position that a shard stores with each batch, instead of the count
    // of pieces. No record is skipped in that case.
    std::function<std::string(std::size_t shard)> position;
  };
  // The referenced objects must outlive the KeySender. `left_out` is the set of keys to skip, from FitCheck.
  KeySender(Tasks& tasks, Progress& progress, LoadRun& run, const Selection& selection,
            const std::set<SourceKey>& left_out, Options options);

  Result<void> take(const Record& record) override;
  Result<void> take_library(std::string_view /*code*/) override { return {}; }
  Result<void> take_incompatible(SourceDatabase /*database*/, std::string_view /*key*/,
                                 const Incompatibility& /*cause*/) override {
    return {};
  }
  void warn(std::string_view text) override { progress_.warn(text); }
  void advance(std::uint64_t done, std::uint64_t total) override;

  // Returns the position in the source after all records so far. It includes the records that are still
  // buffered in the LoadRun.
  std::string position() const;
  // Call this after the last record. Returns an error if the skipped records differ from the records that the
  // shards already have.
  Result<void> check_order();
  // Returns true if the source has yielded its records in a different order than for the interrupted job. The
  // job must then start over.
  bool has_other_order() const { return has_other_order_; }

 private:
  struct OpenValue {
    std::string temporary_name;
    std::uint64_t items = 0;
  };

  Result<void> send_string(const Record& record, const BackupKey& about);
  Result<void> send_timed_hash(const Record& record, const BackupKey& about);
  Result<void> count_piece(const Record& piece);
  Result<void> send_piece(const Record& piece, const BackupKey& about);

  Tasks& tasks_;
  Progress& progress_;
  LoadRun& run_;
  const Selection& selection_;
  const std::set<SourceKey>& left_out_;
  Options options_;
  std::uint64_t piece_count_ = 0;
  // For each shard, the number of pieces of the source that it had applied before this process started.
  std::vector<std::uint64_t> applied_pieces_;
  std::map<SourceKey, OpenValue> incomplete_values_;
  std::uint64_t order_digest_ = 0;  // A digest of all pieces of the source so far.
  // The positions that the shards have stored, and that have not been reached and verified yet, by their
  // count of pieces.
  std::multimap<std::uint64_t, std::string> unverified_positions_;
  bool has_other_order_ = false;
};

}  // namespace ringhold::transfer

// BackupReading reads the chunks of one backup file, verifies their order and totals, and passes their
// records to a callback.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "dataserver/backup/restore.h"

namespace ringhold {

class BackupReading {
 public:
  BackupReading(ChunkReader reader, TakeRecord take) : reader_(std::move(reader)), take_(std::move(take)) {}

  // Reads one chunk. An error says what is wrong, and at which byte. Precondition: !is_finished().
  Result<void> next();
  bool is_finished() const { return finished_; }
  const ChunkReader& chunks() const { return reader_; }
  // Returns the summary of the chunks that have been read so far.
  BackupSummary& summary() { return summary_; }

 private:
  // A value whose last part has not been read yet.
  struct Open {
    BackupKey about;
    std::string key;
  };

  Result<void> handle(const Chunk& chunk);
  Result<void> header(std::string_view body);
  Result<void> entries(std::string_view body);
  Result<void> part(std::string_view body);
  Result<void> footer(std::string_view body, std::uint64_t bytes_before);
  void count(const BackupRecord& record, bool new_key);

  ChunkReader reader_;
  TakeRecord take_;
  BackupSummary summary_;
  std::map<std::uint64_t, Open> open_;
  bool finished_ = false;
};

}  // namespace ringhold

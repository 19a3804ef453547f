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
  BackupReading(ChunkReader reader, TakeRecord take)
      : reader_(std::move(reader)), on_record_(std::move(take)) {}

  // Reads one chunk. An error says what is wrong, and at which byte. Precondition: !is_finished().
  Result<void> next();
  bool is_finished() const { return finished_; }
  const ChunkReader& chunks() const { return reader_; }
  // Returns the summary of the chunks that have been read so far.
  BackupSummary& summary() { return summary_; }

 private:
  // A large value that is split over several chunks, and whose last chunk has not been read yet.
  struct PartialValue {
    // The key's database, type and expiry time, which only the value's first chunk carries.
    BackupKey about;
    std::string key;
  };

  Result<void> read_chunk(const Chunk& chunk);
  Result<void> read_header(std::string_view body);
  Result<void> read_entries(std::string_view body);
  // Reads a chunk that holds one piece of a large value.
  Result<void> read_part(std::string_view body);
  Result<void> read_footer(std::string_view body, std::uint64_t bytes_before);
  void add_to_summary(const BackupRecord& record, bool new_key);

  ChunkReader reader_;
  TakeRecord on_record_;
  BackupSummary summary_;
  // The large values that are being read, by the number that the file gives to each value.
  std::map<std::uint64_t, PartialValue> partial_values_;
  bool finished_ = false;
};

}  // namespace ringhold

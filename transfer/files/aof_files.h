// AofFiles: an AofLog that reads the files of a Redis one after the other.
//
// An unfinished transaction is detected only at the end of the last file, after its commands have been passed
// on. That reading then fails, and has_new_end() returns true. Later readings stop before the transaction's
// MULTI.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/formats/aof_reader.h"
#include "transfer/base/json_flavour.h"
#include "transfer/files/aof_commands.h"
#include "transfer/files/aof_log.h"
#include "transfer/files/find_files.h"
#include "transfer/files/input_file.h"

namespace ringhold::transfer {

class AofFiles final : public AofLog {
 public:
  struct Options {
    UnixMs now = 0;  // The base for relative expiry times.
    bool allows_cut_end = false;
  };
  AofFiles(Disk& disk, FoundFiles found, Options options);

  // Errors name the file and the offset. It is an error if a file has changed since an earlier reading.
  Result<void> read(AofSink& sink, Part part, const OnProgress& on_progress) override;
  std::uint64_t bytes() const override { return bytes_; }

  // Opens the first file in advance for this number of read() calls, so that they succeed even if a server
  // replaces the file.
  Result<void> hold_open(std::size_t readings);
  // Returns true once after a reading has failed because of an unfinished transaction. The caller should then
  // read again.
  bool has_new_end() { return std::exchange(has_new_end_, false); }
  // Returns the JSON flavour of the server that the leading RDB names, if any. It is set before a sink
  // receives the first command.
  const std::optional<JsonFlavour>& flavour() const { return flavour_; }
  // warnings() and fingerprint() are complete once a reading has succeeded.
  const std::set<std::string>& warnings() const { return warnings_; }
  std::uint64_t fingerprint() const;

 private:
  using ReadPiece = std::function<Result<std::string>()>;

  Result<std::unique_ptr<InputFile>> open(std::size_t index);
  Result<void> read_file(std::size_t index, AofSink& sink, const ReadPiece& read_piece);
  Result<void> read_commands(std::size_t index, aof::Reader& reader, AofSink& sink,
                             const ReadPiece& read_piece);
  Result<void> check_end(std::size_t index, const aof::Reader& reader,
                         std::optional<std::uint64_t> transaction);

  Disk& disk_;
  std::vector<RedisFile> files_;
  Options options_;
  std::uint64_t bytes_ = 0;
  std::vector<std::optional<std::uint64_t>> checksums_;  // The checksum of each file, once it has been read.
  std::vector<std::unique_ptr<InputFile>> held_files_;
  // The offset in the last file of a MULTI that has no EXEC.
  std::optional<std::uint64_t> unfinished_transaction_offset_;
  bool has_new_end_ = false;
  std::set<std::string> warnings_;
  std::optional<JsonFlavour> flavour_;
};

}  // namespace ringhold::transfer

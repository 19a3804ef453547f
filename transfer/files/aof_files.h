// AofFiles: the files of a Redis, read one after the other as an AofLog.
//
// A transaction is known to be unfinished only at the end of the last file, when its commands have been
// passed on. Then that reading fails, has_new_end() says so, and later ones stop before its MULTI.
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
    UnixMs now = 0;  // relative deadlines count from it
    bool allows_cut_end = false;
  };
  AofFiles(Disk& disk, FoundFiles found, Options options);

  // Errors name the file and the offset. It is one if a file is not as it was at an earlier reading.
  Result<void> read(AofSink& sink, Part part, const OnProgress& on_progress) override;
  std::uint64_t bytes() const override { return bytes_; }

  // Opens the first file for the next `readings`, so that these succeed though a server replaces it.
  Result<void> hold_open(std::size_t readings);
  // True once, after the reading that has found an unfinished transaction.
  bool has_new_end() { return std::exchange(has_new_end_, false); }
  // As the RDB at the beginning says, if there is one. It is set before a sink gets the first command.
  const std::optional<JsonFlavour>& flavour() const { return flavour_; }
  // These two are complete after a reading has succeeded.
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
  std::vector<std::optional<std::uint64_t>> checksums_;  // by file, once it has been read
  std::vector<std::unique_ptr<InputFile>> held_;
  std::optional<std::uint64_t> end_;  // in the last file: the MULTI that has no EXEC
  bool has_new_end_ = false;
  std::set<std::string> warnings_;
  std::optional<JsonFlavour> flavour_;
};

}  // namespace ringhold::transfer

// PartitionFile: an AofLog in a file in the work directory. It is written once as an AofSink, and can then be
// read repeatedly.
//
// The file has the format of an append-only file. Each command encodes one call of the sink, and its first
// word says which call. Only the object that wrote the file reads it. That object keeps the file's checksum,
// and removes the file.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "common/base/byte_buffer.h"
#include "transfer/base/tasks.h"
#include "transfer/files/aof_log.h"

namespace ringhold::transfer {

class PartitionFile final : public AofLog, public AofSink {
 public:
  static Result<std::unique_ptr<PartitionFile>> create(Tasks& tasks, const std::string& path);
  PartitionFile(Tasks& tasks, std::string path, std::unique_ptr<WritableFile> file);
  // Starts to remove the file, without waiting.
  ~PartitionFile() override;

  Result<void> take(const Record& record) override;
  Result<void> take_library(std::string_view code) override;
  Result<void> take_incompatible(SourceDatabase database, std::string_view key,
                                 const Incompatibility& cause) override;
  Result<void> take_command(SourceDatabase database, CommandWords words) override;
  Result<void> finish();

  // Precondition: finish() has succeeded.
  Result<void> read(AofSink& sink, Part part, const OnProgress& on_progress) override;
  std::uint64_t bytes() const override { return bytes_; }

 private:
  struct Head;
  Result<void> write(const Head& head, CommandWords first, CommandWords rest);
  Result<void> write_piece();
  Result<void> deliver(CommandWords words, AofSink& sink) const;
  Error file_changed_error() const;

  Tasks& tasks_;
  std::string path_;
  std::unique_ptr<WritableFile> file_;
  ByteBuffer unwritten_;
  std::vector<std::string_view> words_;
  std::uint64_t bytes_ = 0;
  std::uint64_t checksum_ = 0;
};

}  // namespace ringhold::transfer

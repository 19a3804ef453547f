// AofLog: the content of an append-only file, or of one partition of it. It consists of records, followed by
// commands.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string_view>

#include "common/base/result.h"
#include "transfer/base/records.h"

namespace ringhold::transfer {

using CommandWords = std::span<const std::string_view>;

// Receives the content of an AofLog. take_incompatible() may also be called between commands, in which case
// the incompatible value replaces the key's earlier value.
class AofSink : public RecordSink {
 public:
  // Receives a Ringhold command, MOVE, SWAPDB, or an untranslated JSON write to one key. It never receives
  // SELECT, MULTI or EXEC.
  virtual Result<void> take_command(SourceDatabase database, CommandWords words) = 0;
};

// Called with the progress from 0 to 1, at least once per megabyte. It may yield to other tasks.
using OnProgress = std::function<void(double done)>;

class AofLog {
 public:
  enum class Part : std::uint8_t { kAll, kCommands };  // With kCommands, the reader may skip the records.

  virtual ~AofLog() = default;
  virtual Result<void> read(AofSink& sink, Part part, const OnProgress& on_progress) = 0;
  // Returns the size on disk.
  virtual std::uint64_t bytes() const = 0;
};

}  // namespace ringhold::transfer

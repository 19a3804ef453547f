// AofLog: what an append-only file holds, or one partition of it: records, and then commands.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string_view>

#include "common/base/result.h"
#include "transfer/base/records.h"

namespace ringhold::transfer {

using CommandWords = std::span<const std::string_view>;

// A misfit may also come between commands: it replaces its key.
class AofSink : public RecordSink {
 public:
  // A command of Ringhold, MOVE, SWAPDB, or a JSON write to one key as the source has logged it. It is never
  // SELECT, MULTI or EXEC.
  virtual Result<void> take_command(SourceDatabase database, CommandWords words) = 0;
};

// Gets how much has been done, from 0 to 1, at least once for each megabyte. It lets other tasks run.
using OnProgress = std::function<void(double done)>;

class AofLog {
 public:
  enum class Part : std::uint8_t { kAll, kCommands };  // kCommands: records may be left out

  virtual ~AofLog() = default;
  virtual Result<void> read(AofSink& sink, Part part, const OnProgress& on_progress) = 0;
  // On the disk.
  virtual std::uint64_t bytes() const = 0;
};

}  // namespace ringhold::transfer

// AofCommands: translates the raw commands of one append-only file, and passes them to an AofSink.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "transfer/files/aof_log.h"
#include "transfer/files/redis_writes.h"

namespace ringhold::transfer {

class AofCommands {
 public:
  AofCommands(AofSink& sink, UnixMs now, std::set<std::string>& warnings)
      : sink_(sink), now_(now), warnings_(warnings) {}

  // Handles the command at the file position `offset`. The commands of a transaction are passed on
  // immediately instead of being buffered until EXEC, because a transaction may be arbitrarily long.
  Result<void> take(CommandWords words, std::uint64_t offset);
  // Returns the offset of a MULTI whose EXEC has not been read yet.
  std::optional<std::uint64_t> open_transaction() const { return open_transaction_; }

 private:
  Result<void> translate(CommandWords words);
  Result<void> handle_unknown_command(CommandWords words);
  Result<void> handle_module_write(const ModuleWrite& write);
  Result<void> split_msetex(CommandWords words);

  AofSink& sink_;
  UnixMs now_;
  std::set<std::string>& warnings_;
  SourceDatabase database_ = 0;
  std::optional<std::uint64_t> open_transaction_;
  std::vector<std::string> rewritten_command_;
  std::vector<std::string_view> views_;
};

// Parses a database number in the arguments of SELECT, MOVE or SWAPDB.
std::optional<SourceDatabase> parse_source_database(std::string_view text);

}  // namespace ringhold::transfer

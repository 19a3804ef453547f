// AofCommands: takes the commands of one append-only file as they stand there, and gives them to an AofSink.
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

  // The commands of a transaction are passed on at once, as there may be any number of them.
  Result<void> take(CommandWords words, std::uint64_t offset);
  // The offset of a MULTI whose EXEC has not come yet.
  std::optional<std::uint64_t> open_transaction() const { return open_transaction_; }

 private:
  Result<void> translate(CommandWords words);
  Result<void> take_unknown(CommandWords words);
  Result<void> take_module_write(const ModuleWrite& write);
  Result<void> split_msetex(CommandWords words);

  AofSink& sink_;
  UnixMs now_;
  std::set<std::string>& warnings_;
  SourceDatabase database_ = 0;
  std::optional<std::uint64_t> open_transaction_;
  std::vector<std::string> rewritten_;
  std::vector<std::string_view> views_;
};

// A number of a database, as SELECT, MOVE and SWAPDB have it.
std::optional<SourceDatabase> parse_source_database(std::string_view text);

}  // namespace ringhold::transfer

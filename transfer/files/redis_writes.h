// Pure functions that translate the writes of Redis 2.8 to 8 and Valkey 7 to 9, from an append-only file or a
// replication stream, into Ringhold commands with the same effect.
//
// These servers propagate a command only if it has changed something, except for XADD with IDMP. A propagated
// command has therefore met its conditions. The translation drops the conditions that Ringhold lacks (IFNE,
// FNX), and those that would tie several keys together (MSETNX).
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/ids.h"
#include "transfer/base/records.h"

namespace ringhold::transfer {

enum class WriteKind : std::uint8_t {
  // A write to execute. The caller must handle SELECT, MULTI, EXEC, FLUSHALL, FLUSHDB, SWAPDB, MOVE, COPY,
  // RESTORE and scripts itself. For every other command, find_command returns a row that is not a short form.
  kWrite,
  kIgnored,  // The command changes nothing that Ringhold stores.
  kJson,     // A JSON write, which json_writes.h translates.
  // No single Ringhold command has the same effect. This applies to module commands and malformed commands.
  kUnknown,
};

// Classifies a command, and stores its translation in `rewritten`. `rewritten` is left empty if `words` can
// be used unchanged. Relative expiry times are converted using `now`, except in RESTORE. Precondition:
// `words` is not empty.
WriteKind rewrite_redis_write(std::span<const std::string_view> words, UnixMs now,
                              std::vector<std::string>& rewritten);

// Returns the additional commands that must be executed after the write. Currently this is only the
// XIDMPRECORD for an XADD with IDMP. Precondition: the command's kind is kWrite.
std::vector<std::vector<std::string>> further_writes(std::span<const std::string_view> words);

struct ModuleWrite {
  std::vector<std::string_view> keys;  // Empty for a command on a search index, whose name is not a key.
  Incompatibility incompatibility;
};
inline constexpr std::string_view kSearchIndexesLeftOut = "search indexes (FT.CREATE) are left out";

// Returns nullopt unless the command belongs to a data type that Ringhold does not have.
std::optional<ModuleWrite> find_module_write(std::span<const std::string_view> words);

// Returns true if a SORT has a BY or GET pattern, with which it may read any key.
bool has_sort_pattern(std::span<const std::string_view> words);

}  // namespace ringhold::transfer

// Translates what Redis 2.8 to 8 and Valkey 7 to 9 write to an append-only file, or send to a replica, into
// commands that Ringhold executes with the same effect. Pure.
//
// These servers pass a command on only if it has changed something, except XADD with IDMP. So its conditions
// were met, and those that Ringhold lacks (IFNE, FNX), or that would tie keys together (MSETNX), are dropped.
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
  // It is to be executed. The caller deals with SELECT, MULTI, EXEC, FLUSHALL, FLUSHDB, SWAPDB, MOVE, COPY,
  // RESTORE and scripts; for all others, find_command has a row that is no short form.
  kWrite,
  kIgnored,         // it changes nothing that Ringhold keeps
  kFieldDeadlines,  // it is a write, to the hash words[1], that needs kLevelOfFieldDeadlines
  kJson,            // json_writes.h translates it
  // No single command of Ringhold has its effect: commands of modules, and whatever is malformed.
  kUnknown,
};

// `rewritten` is cleared, and stays empty if the words can be used as they are. Relative deadlines count from
// `now`, except that of RESTORE. Precondition: `words` is not empty.
WriteKind rewrite_redis_write(std::span<const std::string_view> words, UnixMs now,
                              std::vector<std::string>& rewritten);

// The commands that a write needs beside that one, which must be executed behind it: XIDMPRECORD for an XADD
// with IDMP. Precondition: its kind is kWrite.
std::vector<std::vector<std::string>> further_writes(std::span<const std::string_view> words);

struct ModuleWrite {
  std::vector<std::string_view> keys;  // none if it is about a search index, whose name is no key
  MisfitCause misfit;
};
inline constexpr std::string_view kSearchIndexesLeftOut = "search indexes (FT.CREATE) are left out";

// Nullopt unless it is a command of a type that Ringhold does not have.
std::optional<ModuleWrite> find_module_write(std::span<const std::string_view> words);

}  // namespace ringhold::transfer

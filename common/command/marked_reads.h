// READ_MARKED is one shard's share of a read across shards. With the values, the shard says whether any of the keys
// has changed since a mark that it has given out before (cluster/upstream/README.md#marked-reads).
//
//   READ_MARKED numkeys key ... mark question [k name word ... | m [count argument ...] ...]
//   READ_MARKED_ALL 0 mark question [k name word ...]
//   reply   *2 | bulk: u8 1 if changed, and the shard's present mark | the answer to the question
//
// After `k` comes a command such as MGET without its keys, and after `m` the commands of a transaction. For
// READ_MARKED_ALL, the creation or removal of any key of database 0 is a change.
#pragma once

#include <cstddef>
#include <string_view>

#include "common/command/command_table.h"

namespace ringhold {

enum class MarkedQuestion : char {
  kRead = 'r',       // Executes the command.
  kReadAgain = 'a',  // Executes the command without counting it as a lookup, or showing it in MONITOR.
  kCheck = 'c',      // Asks only whether the keys have changed.
  kExists = 'e',     // Answers 1 if one of the keys exists, and otherwise 0.
};

inline constexpr std::string_view kMarkedCommand = "k";
inline constexpr std::string_view kMarkedTransaction = "m";
inline constexpr std::size_t kMarkBytes = 12;
inline constexpr std::string_view kMarkedReplyHead = "*2\r\n$13\r\n";

inline bool is_marked_read(const CommandRow& row) {
  return row.id == CommandId::kReadMarked || row.id == CommandId::kReadMarkedAll;
}

}  // namespace ringhold

// Keeps a write with a client's own stamp (CLIENT STAMP) from taking effect after a later write of its
// session to the same slot. The first attempt may have been refused anywhere, even by a proxy, and the client
// repeats it if its connection breaks before that reply arrives.
//
// So a write that follows unacknowledged ones leaves marks with its slots. The leader logs each mark as the
// reply of a derived stamp, like the records of shared_stamps.h, so marks expire, move and stand in snapshots
// as replies do. A mark is small enough that every replica keeps it. From kLevelOfOrderedStamps on.
//
//   mark   u8 3 | varint slot ...
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/command/command_table.h"
#include "dataserver/replica/reply_records.h"

namespace ringhold {

inline constexpr std::string_view kOvertaken =
    "-ERR a later write of this session has taken effect; the command was not executed\r\n";

struct OrderMark {
  Stamp stamp;
  std::string_view key;  // a key of the write in the first of the slots
  std::string bytes;
};

// The stamp of the write's mark that begins with slot 0.
Stamp first_mark_of(const Stamp& stamp);

// The marks that an executed write leaves.
std::vector<OrderMark> marks_of(const BatchCommand& write, const CommandRow& row,
                                std::span<const std::string_view> args);

// Whether the write is new, and a later one has marked one of its slots.
bool is_overtaken(const ReplyRecords& records, const BatchCommand& write, const CommandRow& row,
                  std::span<const std::string_view> args);

}  // namespace ringhold

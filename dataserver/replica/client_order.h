// Prevents a write with a client's own stamp (CLIENT STAMP) from taking effect after a later write of the
// same session to the same slot. This could happen if the first attempt is refused, even by a proxy, and the
// connection breaks before the refusal arrives, so that the client repeats the write.
//
// A write therefore leaves "marks" that list its slots, unless its client has confirmed that it has received
// the replies to all earlier writes. The leader logs each mark as the reply to a derived stamp, like the
// records of shared_stamps.h. So marks expire, migrate and are saved in snapshots just as replies are. A mark
// is small enough that every replica keeps it. Marks exist from kLevelOfOrderedStamps on, and have this
// format:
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

// A record that lists the slots on which a write has taken effect.
struct OrderMark {
  Stamp stamp;
  std::string_view key;  // A key of the write that is in the mark's first slot.
  std::string bytes;
};

// Returns the lowest of the derived stamps under which the slot lists ("marks") of this write are recorded.
// It belongs to a list that begins with slot 0.
Stamp first_mark_of(const Stamp& stamp);

// Returns the records that list the write's slots. They must be logged after the write has been executed.
std::vector<OrderMark> marks_of(const BatchCommand& write, const CommandRow& row,
                                std::span<const std::string_view> args);

// Returns true if the write has not been executed yet, and a later write of the same session has already been
// executed on one of its slots.
bool is_overtaken(const ReplyRecords& records, const BatchCommand& write, const CommandRow& row,
                  std::span<const std::string_view> args);

}  // namespace ringhold

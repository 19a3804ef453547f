#include "dataserver/replica/client_stamps.h"

#include <algorithm>

#include "dataserver/replica/client_order.h"
#include "dataserver/replica/shared_stamps.h"

namespace ringhold {

namespace {

// The stored replies of all client sessions share ReplyRecords::bytes_max(), and these constants are divisors
// of that limit. One session may use a quarter of the limit. Once half of the limit is in use, a session's
// commands are accepted only if the session uses less than 1/1,024.
constexpr std::size_t kOneSessionShare = 4;
constexpr std::size_t kContendedShare = 2;
constexpr std::size_t kSmallSessionShare = 1024;

}  // namespace

std::string_view why_stamp_is_refused(const ReplyRecords& records, const Stamp& stamp, UnixMs now) {
  const std::size_t bytes_max = records.bytes_max();
  const std::size_t room = records.room_bytes(SessionKind::kClient);
  if (room < bytes_max / kOneSessionShare || !records.is_new(stamp, now)) return {};
  std::size_t own = 0;
  std::size_t all = room;
  for (const Stamp& one : {stamp, first_record_of(stamp), first_mark_of(stamp)}) {
    const ReplyRecords::Held held = records.held_by(one);
    own += held.left;
    all -= std::min(all, held.acknowledged);
  }
  if (own >= bytes_max / (all >= bytes_max / kContendedShare ? kSmallSessionShare : kOneSessionShare))
    return "ERR this session has too many replies that it has not acknowledged; the command was not executed";
  if (all >= bytes_max)
    return "ERR this shard keeps too many replies that clients have not acknowledged; the command was not "
           "executed";
  return {};
}

// If a session has confirmed that it has received all earlier replies, it has no other commands in flight.
bool may_stamp_be_refused(const ReplyRecords& records, const Stamp& stamp) {
  return stamp.sequence > stamp.acknowledged_below ||
         records.room_bytes(SessionKind::kClient) >= records.bytes_max() / kOneSessionShare;
}

}  // namespace ringhold

#include "dataserver/session/refused_writes.h"

#include <utility>

#include "common/base/bug.h"
#include "common/base/limits.h"
#include "common/base/slot.h"
#include "dataserver/replica/entry_codec.h"

namespace ringhold {

namespace {

// Each refusal carries the key, so a long one is replaced. Every slot has a number of at most six digits.
std::string short_key_beside(std::string_view key) {
  constexpr std::size_t kShortKeyBytes = 256;
  if (key.size() <= kShortKeyBytes) return std::string(key);
  const Slot slot = slot_of(key);
  unsigned number = 0;
  while (slot_of(std::to_string(number)) != slot) ++number;
  return std::to_string(number);
}

}  // namespace

RefusedWrites::~RefusedWrites() {
  if (submitted_ > 0) shard_.forget(*this);
}

bool RefusedWrites::is_acknowledged(const Refusal& refusal, const Stamp& later) {
  return refusal.stamp.session == later.session && refusal.stamp.sequence < later.acknowledged_below;
}

// Other stamps need no record. A chain ends at a command without one, later commands wait for a flush, and a
// client's own stamps are ordered by replica/client_order.h.
void RefusedWrites::add(const Stamp& stamp, std::string_view reply) {
  if (stamp.session == 0 || stamp.sharing != StampSharing::kNone || !shard_.deduplicates() ||
      shard_.log_level() < kLevelOfBounds || broken(Bug::kRefusalNotLogged))
    return;
  // A sender has no more commands than this in flight on one link, so it has received the oldest refusal.
  const std::size_t in_flight_max = limits::kUpstreamQueueRequestsMax + limits::kRunCommandsMax;
  while (!empty() && (is_acknowledged(refusals_.front(), stamp) || refusals_.size() > in_flight_max))
    refusals_.pop_front();
  const bool is_same = !empty() && *refusals_.back().reply == reply;
  refusals_.push_back({stamp, is_same ? refusals_.back().reply : std::make_shared<const std::string>(reply)});
}

// The refusals name the slot of `next`, so no fence stops them that does not also stop that command.
void RefusedWrites::log_before(const Call& next) {
  if (next.keys.empty() || next.row->has(kPubSub)) return;
  const std::string key = short_key_beside(next.args[next.keys.front()]);
  for (; !empty() && shard_.leads(); refusals_.pop_front()) {
    const Refusal& refusal = refusals_.front();
    if (is_acknowledged(refusal, *next.stamp)) continue;
    const ByteBuffer outcome = encode_outcome(key, *refusal.reply, {});
    ++submitted_;
    shard_.submit(
        {.command = {next.resp, refusal.stamp, outcome.view(), next.database}, .is_followed = false}, nullptr,
        *this, 0);
  }
}

void RefusedWrites::on_end(std::uint64_t /*tag*/, CommandEnd /*end*/, std::string_view /*text*/,
                           const Stamp& /*stamp*/) {
  --submitted_;
}

}  // namespace ringhold

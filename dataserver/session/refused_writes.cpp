#include "dataserver/session/refused_writes.h"

#include <utility>
#include <vector>

#include "common/base/bug.h"
#include "common/base/limits.h"
#include "common/base/slot.h"
#include "dataserver/replica/entry_codec.h"

namespace ringhold {

namespace {

// Returns `key` if it is short, and otherwise a short key in the same slot, because each refusal stores a
// copy of the key. For every slot, some number of at most six digits hashes to that slot.
std::string short_key_in_same_slot(std::string_view key) {
  constexpr std::size_t kShortKeyBytes = 256;
  if (key.size() <= kShortKeyBytes) return std::string(key);
  const Slot slot = slot_of(key);
  unsigned number = 0;
  while (slot_of(std::to_string(number)) != slot) ++number;
  return std::to_string(number);
}

}  // namespace

RefusedWrites::~RefusedWrites() {
  if (submitted_count_ > 0) shard_.forget(*this);
}

bool RefusedWrites::is_acknowledged(const Refusal& refusal, const Stamp& later) {
  return refusal.stamp.session == later.session && refusal.stamp.sequence < later.acknowledged_below;
}

// Only a command with a stamp of its own needs a record. The other commands keep their order in other ways. A
// chain of dependent commands stops at the first command without a stored reply. A flush holds back its
// client's later commands. Commands with a client's own stamp are ordered by replica/client_order.h.
void RefusedWrites::add(const Stamp& stamp, std::string_view reply, const Call* idle) {
  if (stamp.session == 0 || stamp.sharing != StampSharing::kNone || !shard_.deduplicates() ||
      broken("refusal-not-logged"))
    return;
  // A sender has at most this many commands in flight on one link, so it has received any older refusal.
  const std::size_t in_flight_max = limits::kUpstreamQueueRequestsMax + limits::run_commands_max;
  while (!empty() && (is_acknowledged(refusals_.front(), stamp) || refusals_.size() > in_flight_max)) pop();
  const bool is_same = !empty() && *refusals_.back().reply == reply;
  Refusal refusal{stamp, is_same ? refusals_.back().reply : std::make_shared<const std::string>(reply), {}};
  if (idle != nullptr && reply.size() > limits::kSmallReplyBytes)
    refusal.key = NamedKey{idle->database, short_key_in_same_slot(idle->args[idle->keys.front()])};
  push(std::move(refusal));
}

void RefusedWrites::push(Refusal refusal) {
  if (refusal.key) large_reply_bytes_ += refusal.reply->size();
  refusals_.push_back(std::move(refusal));
}

RefusedWrites::Refusal RefusedWrites::pop() {
  Refusal refusal = std::move(refusals_.front());
  refusals_.pop_front();
  if (refusal.key) large_reply_bytes_ -= refusal.reply->size();
  return refusal;
}

// Returns true if the key's slot is still served here, so that a log entry proposed now is applied before the
// slot is frozen for a hand-over.
bool RefusedWrites::is_slot_served(const NamedKey& key) const {
  return shard_.placement().ownership().owns(slot_of(key.name, key.database));
}

// The refusals are logged under the slot of `next`, so a slot hand-over can stop them only if it also stops
// `next`. If that may happen, the refusals are kept, and are logged again before the following command.
void RefusedWrites::log_before(const Call& next) {
  if (next.keys.empty() || next.row->has(kPubSub)) return;
  const NamedKey next_key{next.database, short_key_in_same_slot(next.args[next.keys.front()])};
  const bool may_meet_fence = !is_slot_served(next_key);
  std::vector<Refusal> repeated;
  while (!empty() && shard_.leads()) {
    const Refusal refusal = pop();
    if (is_acknowledged(refusal, *next.stamp)) continue;
    if (may_meet_fence) repeated.push_back(refusal);
    const NamedKey& key = refusal.key && is_slot_served(*refusal.key) ? *refusal.key : next_key;
    const ByteBuffer outcome = encode_outcome(key.name, *refusal.reply, {});
    ++submitted_count_;
    shard_.submit({.command = {next.resp, refusal.stamp, outcome.view(), key.database}, .is_followed = false},
                  nullptr, *this, 0);
  }
  for (Refusal& refusal : repeated) push(std::move(refusal));
}

void RefusedWrites::on_end(std::uint64_t /*tag*/, CommandEnd /*end*/, std::string_view /*text*/,
                           const Stamp& /*stamp*/) {
  --submitted_count_;
}

}  // namespace ringhold

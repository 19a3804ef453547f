#include "dataserver/pubsub/key_tracking.h"

#include <algorithm>
#include <utility>

#include "common/base/bug.h"
#include "common/tracking/invalidations.h"
#include "common/tracking/limits.h"
#include "common/tracking/read_keys.h"
#include "common/tracking/tracking_flags.h"

namespace ringhold {

KeyTracking::KeyTracking(Scheduler& scheduler, LocalShard& shard, ChannelRegistry& channels, Send send)
    : scheduler_(scheduler),
      shard_(shard),
      channels_(channels),
      send_(std::move(send)),
      feed_bytes_max_(std::min(limits::kFeedBytesMax, limits::tracking_share(channels.memory().limit(), 2))) {
  // The process has two tracking tables that share the memory: this table and the router's.
  table_.count_in(channels.memory(), 2);
  channels.on_prefix_subscribers = [this](bool has_subscribers) {
    has_prefix_subscribers_ = has_subscribers;
    update_store_observer();
  };
}

void KeyTracking::update_store_observer() {
  const bool is_needed = has_prefix_subscribers_ || !table_.empty();
  if (std::exchange(is_observing_store_, is_needed) != is_needed)
    shard_.store().observe(*this, is_needed ? kChanges | kEvents : 0);
}

void KeyTracking::on_command(Call& call, std::uint8_t flags, std::uint64_t client, std::uint64_t link) {
  if ((flags & kTracksNoLoop) != 0) call.noloop_client = client;
  if ((flags & kTracksReads) == 0) return;
  for_each_read_key(*call.row, call.args,
                    [&](std::string_view key) { table_.add(call.database, key, {link}); });
  update_store_observer();
}

// --- changes ---

void KeyTracking::before_change(const HashedKey& key) {
  const std::uint64_t client = std::exchange(is_expiry_or_eviction_, false) ? 0 : shard_.noloop_client();
  const std::uint64_t writer = (client & kWithoutNoloop) != 0 ? 0 : client;
  if (has_prefix_subscribers_) record_for_broadcast(key, writer);
  const TrackingTable::Entry* entry = table_.find(database_of(key.slot), key.bytes);
  if (entry == nullptr) return;
  queue_invalidation(*entry, writer);
  if (writer == 0) table_.remove(*entry);
}

void KeyTracking::record_for_broadcast(const HashedKey& key, std::uint64_t writer) {
  if (changed_bytes_ > feed_bytes_max_) return;
  const auto [known, is_new] =
      changed_keys_.try_emplace({std::string(key.bytes), database_of(key.slot)}, writer);
  if (is_new) changed_bytes_ += sizeof(*known) + key.bytes.size();
  if (known->second != writer) known->second = 0;
  send_soon();
}

void KeyTracking::before_flush(std::uint32_t first, std::uint32_t end) {
  for (std::uint32_t slot = first; slot < end; ++slot) flushed_slots_.set(slot);
  for (std::uint32_t slot = first; slot < end; slot += kSlotsOfDatabase)
    flushed_databases_.add(
        shard_.store().tenants().home_of(database_of(Slot{static_cast<std::uint16_t>(slot)})));
  send_soon();
}

// Dropping a slot that has moved does not change its keys. Their readers were notified when this shard
// stopped serving the slot.
void KeyTracking::before_drop(Slot slot) {
  if (shard_.placement().ownership().owns(slot)) before_flush(slot.value, slot.value + 1U);
}

void KeyTracking::on_leader_changed() {
  const std::uint64_t term = shard_.serving_term();
  if (std::exchange(term_, term) == term && shard_.leads()) return;
  table_.remove_if([](Slot /*slot*/) { return true; },
                   [this](const TrackingTable::Entry& entry) { queue_invalidation(entry); });
}

void KeyTracking::on_ownership_changed() {
  if (broken("fence-silent")) return;
  table_.remove_if([&ownership = shard_.placement().ownership()](Slot slot) { return !ownership.owns(slot); },
                   [this](const TrackingTable::Entry& entry) { queue_invalidation(entry); });
}

// --- messages ---

void KeyTracking::queue_invalidation(const TrackingTable::Entry& entry, std::uint64_t writer) {
  for (const TrackingTable::Reader& link : entry.readers) {
    Outbox& outbox = outboxes_[link.id];
    outbox.invalidates_all = outbox.invalidates_all || outbox.keys.size() > feed_bytes_max_;
    if (!outbox.invalidates_all)
      append_invalidation(outbox.keys, {database_of(entry.slot), entry.key, writer});
  }
  send_soon();
}

void KeyTracking::send_soon() {
  if (!std::exchange(is_send_scheduled_, true)) scheduler_.defer(guard_.wrap([this] { send(); }));
}

void KeyTracking::send() {
  is_send_scheduled_ = false;
  if (has_prefix_subscribers_) broadcast();
  changed_keys_.clear();
  changed_bytes_ = 0;
  if (std::exchange(flushed_databases_, {}).any()) {
    table_.remove_if([this](Slot slot) { return flushed_slots_.test(slot.value); },
                     [this](const TrackingTable::Entry& entry) {
                       // Other tenants on the same link keep what they have cached.
                       if (database_of(entry.slot).is_for_tenants()) return queue_invalidation(entry);
                       for (const TrackingTable::Reader& link : entry.readers)
                         outboxes_[link.id].invalidates_all = true;
                     });
    flushed_slots_.reset();
  }
  for (const auto& [link, outbox] : std::exchange(outboxes_, {}))
    send_(link, outbox.invalidates_all ? "" : outbox.keys.view());
  update_store_observer();
}

void KeyTracking::broadcast() {
  const TenantTable& tenants = shard_.store().tenants();
  channels_.for_each_prefix([&](const ChannelName& prefix) {
    const bool invalidates_all = flushed_databases_.has(prefix.home) || changed_bytes_ > feed_bytes_max_;
    ByteBuffer keys;
    for (auto next = changed_keys_.lower_bound({prefix.text, {}});
         !invalidates_all && next != changed_keys_.end() && next->first.first.starts_with(prefix.text);
         ++next) {
      const auto& [key, database] = next->first;
      if (tenants.home_of(database) == prefix.home) append_invalidation(keys, {database, key, next->second});
    }
    if (invalidates_all || !keys.empty()) channels_.feed(prefix, keys.view());
  });
}

}  // namespace ringhold

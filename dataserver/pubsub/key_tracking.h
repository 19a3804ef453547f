// KeyTracking is the shard's side of client-side caching. It records which link has read which key, and
// reports the key's next change to that link. It also broadcasts changed keys to the subscribers of their
// prefixes.
//
// There is one object per server. Its state is not logged. The rules are in common/tracking/README.md.
#pragma once

#include <bitset>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "common/tracking/tracking_table.h"
#include "dataserver/pubsub/channel_registry.h"
#include "dataserver/store/keyspace/key_observer.h"

namespace ringhold {

class KeyTracking final : public ShardObserver, private KeyObserver {
 public:
  // The link id that stands for the clients that are connected directly to this server.
  static constexpr std::uint64_t kDirectClientsLink = 0;
  // Receives the encoded invalidations for a link, which may have closed by now. Never called during a
  // command.
  using Send = std::function<void(std::uint64_t link, std::string_view invalidations)>;

  KeyTracking(Scheduler& scheduler, LocalShard& shard, ChannelRegistry& channels, Send send);
  ~KeyTracking() override { shard_.store().stop_observing(*this); }

  // Call this before executing a command that has TrackingFlags. It may set the call's `noloop_client`.
  void on_command(Call& call, std::uint8_t flags, std::uint64_t client, std::uint64_t link);

  void on_leader_changed() override;
  void on_ownership_changed() override;

 private:
  // The invalidations that are waiting to be sent on one link.
  struct Outbox {
    ByteBuffer keys;               // The encoded invalidations of single keys.
    bool invalidates_all = false;  // True if the link's clients must drop their whole cache.
  };

  void before_change(const HashedKey& key) override;
  void before_flush(std::uint32_t first, std::uint32_t end) override;
  void before_drop(Slot slot) override;
  void on_event(KeyEvent event, const HashedKey& /*key*/) override {
    is_expiry_or_eviction_ = is_expiry(event) || event == KeyEvent::kEvicted;
  }
  // Queues an invalidation of the entry's key for each link that has read the key.
  void queue_invalidation(const TrackingTable::Entry& entry, std::uint64_t writer = 0);
  void record_for_broadcast(const HashedKey& key, std::uint64_t writer);
  void update_store_observer();
  void send_soon();
  // Sends all queued invalidations.
  void send();
  // Sends the changed keys to the clients that have subscribed to their prefixes.
  void broadcast();

  Scheduler& scheduler_;
  LocalShard& shard_;
  ChannelRegistry& channels_;
  Send send_;
  // Records which links have read which keys.
  TrackingTable table_{[this](const TrackingTable::Entry& entry) { queue_invalidation(entry); }};
  std::map<std::uint64_t, Outbox> outboxes_;  // Keyed by link.
  std::bitset<kAllSlots> flushed_slots_;      // The slots that were flushed in the current event-loop turn.
  // The databases that have been flushed, as in ChannelName::home. Their subscribers to prefixes must drop
  // their whole cache.
  DatabaseSet flushed_databases_;
  // The keys that have changed in the current event-loop turn, each with the id of the client that wrote it.
  // Used for broadcasts.
  std::map<std::pair<std::string, Database>, std::uint64_t> changed_keys_;
  std::size_t changed_bytes_ = 0;     // The memory that `changed_keys_` uses.
  const std::size_t feed_bytes_max_;  // The size limit of `changed_keys_`, and of each outbox.
  std::uint64_t term_ = 0;            // The Raft term in which the keys in `table_` were read.
  // True if some client has subscribed to the changes of a key prefix.
  bool has_prefix_subscribers_ = false;
  // True if this object is registered as an observer of the store.
  bool is_observing_store_ = false;
  bool is_expiry_or_eviction_ = false;  // True if the next change is not a client's write.
  bool is_send_scheduled_ = false;
  Guard guard_;
};

}  // namespace ringhold

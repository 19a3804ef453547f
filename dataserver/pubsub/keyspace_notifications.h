// KeyspaceNotifications publishes changes of keys on the channels `__keyspace@0__:KEY` and
// `__keyevent@0__:EVENT`, with Redis's names for the events.
//
// Without subscriptions, events cost nothing. Only the leader of a shard sends events, once a change
// is in the log; at a failover, an event may be lost or sent twice.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "dataserver/pubsub/channel_registry.h"

namespace ringhold {

class KeyspaceNotifications final : private KeyEventQueue {
 public:
  KeyspaceNotifications(Scheduler& scheduler, LocalShard& shard, ChannelRegistry& channels);
  ~KeyspaceNotifications() override;
  KeyspaceNotifications(const KeyspaceNotifications&) = delete;
  KeyspaceNotifications& operator=(const KeyspaceNotifications&) = delete;

  // Returns the value of notify-keyspace-events, a subset of `AKEg$lshzxetdmn`.
  const std::string& classes() const { return classes_; }
  void set_classes(std::string classes) { classes_ = std::move(classes); }
  // Redis sends no events by default, so a program that subscribes to `*` expects none. Such a pattern gets
  // them only once the classes have been chosen with CONFIG SET.
  void set_default(bool is_default) { is_default_ = is_default; }

 private:
  struct Event {
    std::string_view name;
    KeyEventClass which;  // The class of the event, as in notify-keyspace-events.
    TenantId tenant;
    NamedKey key;
    std::uint64_t batch;  // LocalShard::batch_ahead() at the time of the event.
  };
  void on_event(KeyEvent what, const HashedKey& key) override;
  void insert(std::string_view name, KeyEventClass which, const HashedKey& key,
              std::size_t position) override;
  std::size_t size() const override { return events_.size(); }
  void drop_from(std::size_t position) override {
    for (; events_.size() > position; events_.pop_back())
      event_bytes_ -= sizeof(Event) + events_.back().key.name.size();
  }
  KeyEventClass class_at(std::size_t position) const override { return events_[position].which; }
  void add(std::string_view name, KeyEventClass which, NamedKey key, std::size_t position);
  bool is_enabled(KeyEventClass which) const;
  // Removes and returns the events whose writes are committed.
  std::vector<Event> take_committed();
  void publish();

  LocalShard& shard_;
  ChannelRegistry& channels_;
  // The events that have not been published yet, oldest first.
  std::vector<Event> events_;
  std::size_t event_bytes_ = 0;  // The memory that `events_` uses, in bytes.
  // The number of events that were dropped because of MemoryLimits::key_events_bytes_max, and have not been
  // reported in a warning yet.
  std::uint64_t dropped_count_ = 0;
  std::unique_ptr<Timer> publish_timer_;
  // True if a key has just been removed in order to be overwritten. The following creation of that key then
  // publishes no `new` event.
  bool is_overwriting_ = false;
  std::string classes_ = "AKE";  // The value of notify-keyspace-events.
  bool is_default_ = true;
};

}  // namespace ringhold

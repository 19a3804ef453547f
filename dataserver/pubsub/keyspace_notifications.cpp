#include "dataserver/pubsub/keyspace_notifications.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "common/base/log.h"

namespace ringhold {

namespace {

// How often to check again while a script's writes are not yet in the log.
constexpr auto kScriptPause = std::chrono::milliseconds(5);

std::pair<std::string_view, KeyEventClass> name_and_class(KeyEvent event) {
  switch (event) {
    case KeyEvent::kFieldsExpired:
      return {"hexpired", KeyEventClass::kHash};
    case KeyEvent::kLastFieldExpired:
    case KeyEvent::kDel:
      return {"del", KeyEventClass::kGeneric};
    case KeyEvent::kEvicted:
      return {"evicted", KeyEventClass::kEvicted};
    case KeyEvent::kExpired:
      return {"expired", KeyEventClass::kExpired};
    case KeyEvent::kSet:
      return {"set", KeyEventClass::kString};
    case KeyEvent::kNew:
      return {"new", KeyEventClass::kNew};
    case KeyEvent::kMiss:
      return {"keymiss", KeyEventClass::kMiss};
    case KeyEvent::kOverwritten:
    case KeyEvent::kNone:
      break;
  }
  return {};
}

}  // namespace

KeyspaceNotifications::KeyspaceNotifications(Scheduler& scheduler, LocalShard& shard,
                                             ChannelRegistry& channels)
    : shard_(shard), channels_(channels), publish_timer_(scheduler.make_timer([this] { publish(); })) {
  channels.on_key_subscribers = [this](bool has_subscribers) {
    shard_.store().set_event_queue(has_subscribers ? this : nullptr);
  };
  channels.before_message = [this] {
    if (!events_.empty()) publish();
  };
}

KeyspaceNotifications::~KeyspaceNotifications() {
  shard_.store().set_event_queue(nullptr);
  channels_.before_message = nullptr;
}

void KeyspaceNotifications::on_event(KeyEvent what, const HashedKey& key) {
  const bool overwrote = std::exchange(is_overwriting_, what == KeyEvent::kOverwritten);
  if (is_overwriting_ || (overwrote && what == KeyEvent::kNew)) return;
  NamedKey name{database_of(key.slot), std::string(key.bytes)};
  // A durable shard evicts a key by logging a deletion.
  if (what == KeyEvent::kDel && shard_.is_evicting(name)) what = KeyEvent::kEvicted;
  const auto [event, which] = name_and_class(what);
  const std::size_t position = events_.size();
  add(event, which, std::move(name), position);
  if (is_expiry(what) && events_.size() > position) events_.back().which = KeyEventClass::kExpired;
}

void KeyspaceNotifications::insert(std::string_view name, KeyEventClass which, const HashedKey& key,
                                   std::size_t position) {
  add(name, which, {database_of(key.slot), std::string(key.bytes)}, position);
}

void KeyspaceNotifications::add(std::string_view name, KeyEventClass which, NamedKey key,
                                std::size_t position) {
  if (!is_enabled(which)) return;
  if (event_bytes_ > shard_.store().memory_limits().key_events_bytes_max) {
    ++dropped_count_;
    return;
  }
  event_bytes_ += sizeof(Event) + key.name.size();
  events_.insert(
      events_.begin() + static_cast<std::ptrdiff_t>(std::min(position, events_.size())),
      {name, which, shard_.store().tenants().id_of(key.database), std::move(key), shard_.batch_ahead()});
  if (!publish_timer_->active()) publish_timer_->start(std::chrono::milliseconds(0));
}

bool KeyspaceNotifications::is_enabled(KeyEventClass which) const {
  const bool is_in_all = which != KeyEventClass::kNew && which != KeyEventClass::kMiss;
  return (is_in_all && classes_.find('A') != std::string::npos) ||
         classes_.find(static_cast<char>(which)) != std::string::npos;
}

// Removes and returns the events whose writes are committed. Waiting until all events are committed would not
// work, because a busy leader may always have a batch that is executed but not yet committed. A deposed
// leader keeps no events, because its batch may be rolled back.
std::vector<KeyspaceNotifications::Event> KeyspaceNotifications::take_committed() {
  std::vector<Event> events = std::exchange(events_, {});
  const auto rest = std::ranges::find_if(
      events, [this](const Event& event) { return shard_.has_batch_ahead(event.batch); });
  if (rest != events.end() && shard_.leads()) {
    events_.assign(std::make_move_iterator(rest), std::make_move_iterator(events.end()));
    events.erase(rest, events.end());
    publish_timer_->start(kScriptPause);
  }
  for (const Event& event : events) event_bytes_ -= sizeof(Event) + event.key.name.size();
  return events;
}

void KeyspaceNotifications::publish() {
  // A paused command may still be rolled back, and relies on the positions of the events.
  const bool may_write = shard_.batch_ahead() != 0 || !shard_.is_durable();
  if (may_write && shard_.work().is_busy()) return publish_timer_->start(kScriptPause);
  const std::vector<Event> events = take_committed();
  const std::uint64_t dropped = std::exchange(dropped_count_, 0);
  if (!shard_.leads()) return;
  if (dropped > 0) log::warn("dropped {} key events: too many were made at once", dropped);
  const bool by_key = classes_.find('K') != std::string::npos;
  const bool by_event = classes_.find('E') != std::string::npos;
  for (const auto& [event, which, tenant, key, batch] : events) {
    if (tenant != shard_.store().tenants().id_of(key.database)) continue;  // The tenant has been dropped.
    const int database = shard_.store().tenants().number_of(key.database);
    const Database home = shard_.store().tenants().home_of(key.database);
    if (by_key)
      channels_.send({ChannelKind::kChannel, home, fmt::format("__keyspace@{}__:{}", database, key.name)},
                     event, key.database, is_default_);
    if (by_event)
      channels_.send({ChannelKind::kChannel, home, fmt::format("__keyevent@{}__:{}", database, event)},
                     key.name, key.database, is_default_);
  }
}

}  // namespace ringhold

// KeyObserver is the interface through which a Store reports changes of its keys. An observer subscribes to a
// mask of topics (Store::observe), and overrides the functions of those topics. The functions are called in
// the middle of the command that causes the change, so they must not modify the store or its subscriptions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "dataserver/store/keyspace/hashed_key.h"
#include "dataserver/store/keyspace/value_edits.h"

namespace ringhold {

// Keyspace notifications that the store itself causes.
enum class KeyEvent : std::uint8_t {
  kNone,
  kDel,
  kEvicted,
  kExpired,
  kFieldsExpired,
  // Follows kFieldsExpired if the hash is now empty. Clients see it as a deletion.
  kLastFieldExpired,
  kSet,
  kNew,
  kMiss,
  // The key is removed only to get a new value immediately, so clients are not told that it is new.
  kOverwritten,
};
constexpr bool is_expiry(KeyEvent event) {
  return event == KeyEvent::kExpired || event == KeyEvent::kFieldsExpired ||
         event == KeyEvent::kLastFieldExpired;
}
// The classes by which clients select events. The values are the letters of notify-keyspace-events.
enum class KeyEventClass : char {
  kGeneric = 'g',
  kString = '$',
  kList = 'l',
  kSet = 's',
  kHash = 'h',
  kZset = 'z',
  kExpired = 'x',
  kEvicted = 'e',
  kStream = 't',
  kModule = 'd',  // Used by the JSON commands.
  kNew = 'n',
  kMiss = 'm',
};

class KeyObserver {
 public:
  enum Topic : std::uint8_t {
    kChanges = 1U << 0U,    // For copying keys elsewhere while they change.
    kWrites = 1U << 1U,     // For WATCH.
    kReadyKeys = 1U << 2U,  // For blocked clients.
    kEvents = 1U << 3U,     // For keyspace notifications.
  };
  using Topics = unsigned;

  virtual ~KeyObserver() = default;

  // kChanges: called before the key is created, changed or removed.
  virtual void before_change(const HashedKey& /*key*/) {}
  // kChanges: called instead of before_change() for a change that can be described as edits. Returns the
  // object to which the edits are to be added, or null if the observer does not want them.
  virtual ValueEdits* before_edit(const HashedKey& key) {
    before_change(key);
    return nullptr;
  }
  // kChanges: called before all keys of the slots in [first, end) are removed.
  virtual void before_flush(std::uint32_t /*first*/, std::uint32_t /*end*/) {}
  // kChanges: called before all keys of one slot are removed, because the slot has moved or is being
  // replaced.
  virtual void before_drop(Slot /*slot*/) {}

  // kWrites: called when the key is created, or gets a new value or expiry time. It is not called for a
  // removal or for the expiry of fields.
  virtual void on_write(const HashedKey& /*key*/) {}

  // kReadyKeys: called when a key has been created, or when a stream gets an entry or is removed.
  virtual void on_ready(const HashedKey& /*key*/) {}
  // kReadyKeys: called when all keys of the store or of a database have been removed.
  virtual void on_flush() {}

  // kEvents: called for each keyspace notification that the store causes.
  virtual void on_event(KeyEvent /*event*/, const HashedKey& /*key*/) {}
};

// The observer that queues keyspace notifications. Commands insert their own events among the store's events.
class KeyEventQueue : public KeyObserver {
 public:
  // Inserts a command's event at `position`, which must not exceed size(). The memory of `name` must stay
  // valid.
  virtual void insert(std::string_view name, KeyEventClass which, const HashedKey& key,
                      std::size_t position) = 0;
  // Returns the number of events that wait to be sent. The number grows while a command runs.
  virtual std::size_t size() const = 0;
  // Drops the events from `position` on, because their writes have been rolled back.
  virtual void drop_from(std::size_t position) = 0;
  // Returns the class of the event at `position`. Every kind of expiry counts as kExpired. Precondition:
  // position < size().
  virtual KeyEventClass class_at(std::size_t position) const = 0;
};

}  // namespace ringhold

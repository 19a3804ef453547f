// KeyObserver: how a Store reports changes of its keys. An observer subscribes to a mask of topics
// (Store::observe) and overrides their functions. They are called in the middle of the command that causes
// the change, and must change neither the store nor its subscriptions.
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
  kLastFieldExpired,  // follows kFieldsExpired; for clients, it is a deletion
  kSet,
  kNew,
  kMiss,
  kOverwritten,  // the key is removed only to get another value at once: for clients, it is not new then
};
constexpr bool is_expiry(KeyEvent event) {
  return event == KeyEvent::kExpired || event == KeyEvent::kFieldsExpired ||
         event == KeyEvent::kLastFieldExpired;
}
// The classes by which clients choose events: the letters of notify-keyspace-events.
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
  kModule = 'd',  // JSON
  kNew = 'n',
  kMiss = 'm',
};

class KeyObserver {
 public:
  enum Topic : std::uint8_t {
    kChanges = 1U << 0U,    // to copy keys elsewhere while they change
    kWrites = 1U << 1U,     // for WATCH
    kReadyKeys = 1U << 2U,  // for blocked clients
    kEvents = 1U << 3U,     // for keyspace notifications
  };
  using Topics = unsigned;

  virtual ~KeyObserver() = default;

  // kChanges: the key is about to be created, changed or removed.
  virtual void before_change(const HashedKey& /*key*/) {}
  // kChanges: replaces before_change for a change that can be described. Returns where to describe it, or
  // null.
  virtual ValueEdits* before_edit(const HashedKey& key) {
    before_change(key);
    return nullptr;
  }
  // kChanges: all keys of the slots from `first` up to `end` are about to be removed.
  virtual void before_flush(std::uint32_t /*first*/, std::uint32_t /*end*/) {}
  // kChanges: so are those of one slot, which has moved or is being replaced.
  virtual void before_drop(Slot /*slot*/) {}

  // kWrites: the key is created, or gets another value or deadline. A removal is no write, nor is the expiry
  // of fields.
  virtual void on_write(const HashedKey& /*key*/) {}

  // kReadyKeys: the key was created, or it is a stream that got an entry or is being removed.
  virtual void on_ready(const HashedKey& /*key*/) {}
  // kReadyKeys: all keys have been removed, or all of a database.
  virtual void on_flush() {}

  // kEvents.
  virtual void on_event(KeyEvent /*event*/, const HashedKey& /*key*/) {}
};

// The observer that queues keyspace notifications. Commands insert their own events between the store's.
class KeyEventQueue : public KeyObserver {
 public:
  // Inserts a command's event at `position` <= size(). `name` stays valid.
  virtual void insert(std::string_view name, KeyEventClass which, const HashedKey& key,
                      std::size_t position) = 0;
  // The number of events that wait to be sent. It grows during a command.
  virtual std::size_t size() const = 0;
  // Drops the events from `position` on, whose writes have been taken back.
  virtual void drop_from(std::size_t position) = 0;
  // Every expiry counts as kExpired here. Precondition: position < size()
  virtual KeyEventClass class_at(std::size_t position) const = 0;
};

}  // namespace ringhold

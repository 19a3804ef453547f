// WaitQueues: which blocked clients wait at which keys, and who is woken next. Pure: it reads neither the
// store nor a clock.
//
//   add ─▶ waiting in all its queues ─ wake ─▶ woken ─ requeue ─▶ waiting at its old places ─▶ remove
//
// A woken client claims one element of each of its queues, so no second client is woken for that element.
//
// A chooser claims an element only of the queue that has woken it, and goes on waiting in its earlier queues.
// If one of those wakes it too, it chooses that one, and the next client is woken for the first element.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "dataserver/store/store.h"

namespace ringhold {

// An element goes to one client of a queue, except in kStream (XREAD), where all clients read it.
enum class QueueKind : std::uint8_t { kList, kSortedSet, kStream, kStreamGroup };

inline ValueType awaited_type(QueueKind kind) {
  if (kind == QueueKind::kList) return ValueType::kList;
  return kind == QueueKind::kSortedSet ? ValueType::kZset : ValueType::kStream;
}

struct QueueName {
  NamedKey key;  // first, so that all queues of a key are adjacent
  QueueKind kind = QueueKind::kList;
  std::string group;
  // NOLINTNEXTLINE(modernize-use-nullptr): a false alarm of clang-tidy 14 on defaulted <=>
  auto operator<=>(const QueueName&) const = default;
};

class WaitQueues {
 public:
  using Id = std::uint64_t;
  // A queue's waiting clients by start time, then id. The value is the queue's index in queues_of(id).
  using Waiting = std::map<std::pair<UnixMs, Id>, std::size_t>;

  // Precondition: the id is new, and the names are distinct.
  void add(Id id, UnixMs since, std::vector<QueueName> names);
  void add_chooser(Id id, UnixMs since);
  // Makes room for so many queues of the client.
  void reserve(Id id, std::size_t count);
  // Adds a queue after the client's others; false if it has it already. Precondition of these: !is_woken(id)
  bool join(Id id, const QueueName& name);
  void remove(Id id);
  void wake(Id id);  // not for a chooser
  // Wakes the first `count` waiting clients of the queue, or all if there are fewer.
  void wake_first(const QueueName& name, std::size_t count);
  // Wakes clients until each of the queue's `elements` is claimed.
  void wake_for(const QueueName& name, std::size_t elements);
  // Returns each woken client once, in the order of their wake-ups.
  std::optional<Id> next_woken();
  bool has_next_woken() const { return !woken_.empty(); }
  // A woken client stays so, but claims no elements any more. Not for a chooser.
  void release_claims(Id id);
  // Ends a wake-up. Precondition: next_woken() has returned the id.
  void requeue(Id id);
  // The index in queues_of(id) of a woken chooser's queue; 0 for other woken clients.
  std::size_t chosen(Id id) const { return clients_.at(id).waits_in; }
  // Makes a woken chooser leave its other queues.
  void keep_only_chosen(Id id);

  bool empty() const { return queues_.empty(); }
  bool is_woken(Id id) const { return clients_.at(id).is_woken; }
  const Waiting& waiting(const QueueName& name) const;
  const std::vector<QueueName>& queues_of(Id id) const { return clients_.at(id).names; }
  // A queue exists while it has clients.
  std::vector<QueueName> queues_at(const NamedKey& key) const;
  std::vector<NamedKey> keys_of(QueueKind kind) const;
  bool has_key(const NamedKey& key) const;

 private:
  struct Queue {
    Waiting waiting;
    std::size_t claims = 0;
    std::size_t clients = 0;  // waiting or woken
  };
  using Queues = std::map<QueueName, Queue>;
  // A client's place in one queue, so that it looks up the name only once.
  struct Membership {
    Queues::iterator queue;
    Waiting::iterator place;  // valid while it waits there
  };
  struct Client {
    UnixMs since = 0;
    std::vector<QueueName> names = {};
    std::vector<Membership> memberships = {};  // in the order of `names`
    std::size_t waits_in = 0;                  // how many of them, from the first on
    bool chooses = false;
    bool is_woken = false;
    bool has_released_claims = false;
  };
  bool enter(Id id, Client& client, const QueueName& name);
  void leave(const Membership& membership);
  static void stop_waiting_from(Client& client, std::size_t index);
  // Wakes the first client. Returns the queue whose element that client has given up for this one, or null.
  Queue* wake_front(Queue& queue);

  std::unordered_map<Id, Client> clients_;
  Queues queues_;
  std::deque<Id> woken_;  // not returned by next_woken() yet
};

}  // namespace ringhold

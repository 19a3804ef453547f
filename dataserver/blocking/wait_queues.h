// WaitQueues: which blocked clients wait at which keys, and who is woken next. Pure: it reads neither the
// store nor a clock.
//
//   add ─▶ waiting in all its queues ─ wake ─▶ woken ─ requeue ─▶ waiting at its old places ─▶ remove
//
// A woken client claims one element of each of its queues, so no second client is woken for that element.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "dataserver/store/store.h"

namespace ringhold {

// An element goes to one client of a queue, except in kStream (XREAD), where all clients read it.
enum class QueueKind : std::uint8_t { kList, kSortedSet, kStream, kStreamGroup };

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
  // Precondition of both: !is_woken(id)
  void remove(Id id);
  void wake(Id id);
  // Wakes the first `count` waiting clients of the queue, or all if there are fewer.
  void wake_first(const QueueName& name, std::size_t count);
  // Wakes clients until each of the queue's `elements` is claimed.
  void wake_for(const QueueName& name, std::size_t elements);
  // Returns each woken client once, in the order of their wake-ups.
  std::optional<Id> next_woken();
  bool has_next_woken() const { return !woken_.empty(); }
  // Ends a wake-up. Precondition: next_woken() has returned the id.
  void requeue(Id id);

  bool empty() const { return queues_.empty(); }
  bool is_woken(Id id) const { return clients_.at(id).is_woken; }
  const Waiting& waiting(const QueueName& name) const;
  const std::vector<QueueName>& queues_of(Id id) const { return clients_.at(id).names; }
  // A queue exists while it has waiting or woken clients.
  std::vector<QueueName> queues_at(const NamedKey& key) const;
  std::vector<NamedKey> keys_of(QueueKind kind) const;
  bool has_key(const NamedKey& key) const;

 private:
  struct Queue {
    Waiting waiting;
    std::size_t woken = 0;
  };
  struct Client {
    UnixMs since = 0;
    std::vector<QueueName> names;
    bool is_woken = false;
  };
  void enqueue(Id id, const Client& client);

  std::map<Id, Client> clients_;
  std::map<QueueName, Queue> queues_;
  std::deque<Id> woken_;  // not returned by next_woken() yet
};

}  // namespace ringhold

// WaitQueues tracks which blocked clients wait on which keys, and which client is woken next. It reads
// neither the store nor a clock.
//
//   add ─▶ waiting in all its queues ─ wake ─▶ woken ─ requeue ─▶ waiting at its old places ─▶ remove
//
// A woken client claims one element of each of its queues, so no second client is woken for that element.
//
// A chooser is a client that prefers its earlier queues. It claims an element only from the queue that woke
// it, and keeps waiting in the queues before that one. If an earlier queue also wakes the chooser, it
// switches to that queue, and the next client is woken for the element that it gave up.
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

// The kinds of value that clients can wait for. Each element goes to one client of the queue. The exception
// is kStream (XREAD), where all clients read each entry.
enum class QueueKind : std::uint8_t { kList, kSortedSet, kStream, kStreamGroup };

inline ValueType awaited_type(QueueKind kind) {
  if (kind == QueueKind::kList) return ValueType::kList;
  return kind == QueueKind::kSortedSet ? ValueType::kZset : ValueType::kStream;
}

struct QueueName {
  NamedKey key;  // Declared first, so that all queues of a key sort next to each other.
  QueueKind kind = QueueKind::kList;
  std::string group;  // The consumer group. Empty unless `kind` is kStreamGroup.
  auto operator<=>(const QueueName&) const = default;
};

class WaitQueues {
 public:
  using Id = std::uint64_t;
  // A queue's waiting clients, ordered by start time and then by id. The value is the queue's index in
  // queues_of(id).
  using Waiting = std::map<std::pair<UnixMs, Id>, std::size_t>;

  // Precondition: the id is new, and the names are distinct.
  void add(Id id, UnixMs since, std::vector<QueueName> names);
  // Adds a client that prefers its earlier queues to its later queues. It has no queue until join() is
  // called.
  void add_chooser(Id id, UnixMs since);
  // Reserves memory for `count` queues of the client.
  void reserve(Id id, std::size_t count);
  // Adds a queue after the client's other queues. Returns false if the client is already in that queue.
  // Precondition of join(), remove() and wake(): !is_woken(id).
  bool join(Id id, const QueueName& name);
  void remove(Id id);
  void wake(Id id);  // Wakes the client. Must not be called for a client that was added with add_chooser().
  // Wakes the first `count` waiting clients of the queue, or all if there are fewer.
  void wake_first(const QueueName& name, std::size_t count);
  // Wakes clients until there is one woken client for each of the queue's `elements`.
  void wake_for(const QueueName& name, std::size_t elements);
  // Returns the next woken client, or nullopt if there is none. Each wake-up is returned once, oldest first.
  std::optional<Id> next_woken();
  bool has_next_woken() const { return !woken_.empty(); }
  // Makes the elements that are reserved for a woken client available to others. The client stays woken. Must
  // not be called for a client that was added with add_chooser().
  void release_claims(Id id);
  // Returns a woken client to its old positions in its queues. Precondition: next_woken() has returned the
  // id.
  void requeue(Id id);
  // Returns the index in queues_of(id) of the queue that has woken the client. The result is always 0 unless
  // the client was added with add_chooser().
  std::size_t chosen(Id id) const { return clients_.at(id).waiting_queue_count; }
  // Removes a woken client from all its queues except chosen(id). Only for clients that were added with
  // add_chooser().
  void keep_only_chosen(Id id);

  bool empty() const { return queues_.empty(); }
  bool is_woken(Id id) const { return clients_.at(id).is_woken; }
  const Waiting& waiting(const QueueName& name) const;
  const std::vector<QueueName>& queues_of(Id id) const { return clients_.at(id).names; }
  // Returns the key's queues. A queue exists only while it has clients.
  std::vector<QueueName> queues_at(const NamedKey& key) const;
  std::vector<NamedKey> keys_of(QueueKind kind) const;
  bool has_key(const NamedKey& key) const;

 private:
  struct Queue {
    Waiting waiting;
    std::size_t claims = 0;   // The number of elements that are reserved for woken clients.
    std::size_t clients = 0;  // The number of clients, whether waiting or woken.
  };
  using Queues = std::map<QueueName, Queue>;
  // A client's position in one queue, cached so that the name is looked up only once.
  struct Membership {
    Queues::iterator queue;
    Waiting::iterator position;  // Valid only while the client is waiting in this queue.
  };
  struct Client {
    UnixMs since = 0;  // When the client began to wait.
    std::vector<QueueName> names = {};
    std::vector<Membership> memberships = {};  // In the order of `names`.
    std::size_t waiting_queue_count = 0;  // The client is waiting in its first `waiting_queue_count` queues.
    bool is_chooser = false;              // True if the client was added with add_chooser().
    bool is_woken = false;
    bool has_released_claims = false;  // True if release_claims() has been called since the client was woken.
  };
  // Adds the client to one queue. Returns false if the client is already in that queue.
  bool enter_queue(Id id, Client& client, const QueueName& name);
  // Removes a client from a queue's count, and deletes the queue if that was its last client.
  void leave_queue(const Membership& membership);
  // Takes the client out of the waiting lists of its queues, from the queue number `index` on.
  static void stop_waiting_from(Client& client, std::size_t index);
  // Wakes the first client of `queue`. A less preferred queue may have woken that client already. In that
  // case the client gives up its element there, and this function returns that queue. Otherwise it returns
  // null.
  Queue* wake_front(Queue& queue);

  std::unordered_map<Id, Client> clients_;
  Queues queues_;
  std::deque<Id> woken_;  // The woken clients that next_woken() has not returned yet.
};

}  // namespace ringhold

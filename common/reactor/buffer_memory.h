// BufferMemory: accounts for all memory that a process holds for its connections (--buffer-memory).
//
// Memory is reserved before it is allocated, up to a ceiling of 1.5 times the limit. When clients hold more
// than the limit, the clients that hold the most are chosen to be closed, on whichever loop they are. No
// other client is read or served until they are gone. So the space between the limit and the ceiling remains
// for well-behaved clients.
//
// The class is thread-safe, and all loops of a process share one instance through Network::memory().
// Reservations and shared texts co-own it, because they may outlive a loop.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>

#include "common/reactor/clock.h"
#include "common/reactor/limits.h"

namespace ringhold {

// Bytes that are stored once, however many connections they are sent to.
using SharedText = std::shared_ptr<const std::string>;

class BufferMemory : public std::enable_shared_from_this<BufferMemory> {
 public:
  enum class Use {
    kClient,  // Memory that is freed by closing a client.
    // The memory of the links between servers that carry commands, and of shared tables. Each of these has
    // its own limit, and reduces the memory that is left for clients.
    kCommon,
    // The memory of all other links between servers. They have separate limits, so this memory only appears
    // in statistics.
    kReplication,
  };
  class Account;
  class Reservation;

  explicit BufferMemory(std::size_t limit = limits::kBufferBytesTotal) : limit_(limit) {}

  std::size_t limit() const { return limit_; }
  std::size_t message_bytes_max() const { return limits::message_bytes_max(limit_); }
  std::size_t used() const { return total_bytes_ + replication_bytes_; }
  // Returns the memory of Use::kCommon: the links that carry commands, and shared tables.
  std::size_t common_bytes() const { return common_bytes_; }
  // Returns true if more than half of the limit is in use.
  bool is_tight() const { return total_bytes_ > limit_ / 2; }

  // If clients hold too much memory, chooses some of them to be closed. Does nothing while previously chosen
  // clients are still open.
  void make_room(MonoTime now) {
    if (client_bytes_ > limit_ / 4 && !is_making_room()) choose_clients_to_close(now);
  }
  // Returns true while clients that were chosen to be closed are still open.
  bool is_making_room() const { return chosen_count_ > 0; }

  // Returns an existing shared copy of `bytes`, or creates one. Returns null if there is not enough memory.
  SharedText share(std::string_view bytes, Use use);

  // Returns true if a link may start receiving a frame of this size in addition to the frames that are
  // already arriving. With `is_forced`, it always returns true. An accepted frame is counted until
  // end_frame().
  bool begin_frame(std::size_t bytes, bool is_forced);
  void end_frame(std::size_t bytes) { arriving_frame_bytes_ -= bytes; }

 private:
  // Reserves `bytes` if they fit under the ceiling. `holding` is the caller's total afterwards. A caller that
  // holds more memory must leave more free for other connections.
  bool try_reserve(std::size_t bytes, std::size_t holding);
  // `change` is unsigned, so a decrease is passed as a wrapped-around value.
  void add(Use use, std::size_t change);
  std::size_t client_bytes_max() const;
  void choose_clients_to_close(MonoTime now);
  // Called after a connection that holds `holding` bytes has failed to reserve `bytes` more. May choose a
  // larger, long-standing holder to be closed.
  void choose_long_holder_to_close(std::size_t bytes, std::size_t holding, MonoTime now);
  void choose_to_close(Account& account);
  SharedText find_shared_text(std::size_t key);

  const std::size_t limit_;
  std::atomic<std::size_t> total_bytes_{0};  // The memory of clients, common memory and reservations.
  std::atomic<std::size_t> client_bytes_{0};
  std::atomic<std::size_t> common_bytes_{0};
  std::atomic<std::size_t> replication_bytes_{0};
  std::atomic<std::size_t> arriving_frame_bytes_{0};
  // The number of connections that have been chosen to be closed, and are still open.
  std::atomic<std::size_t> chosen_count_{0};
  std::mutex accounts_mutex_;
  std::unordered_set<Account*> accounts_;
  std::recursive_mutex texts_mutex_;  // This mutex is recursive, because freeing a text locks it too.
  // The texts that share() has created, by a hash of their contents.
  std::unordered_map<std::size_t, std::weak_ptr<const std::string>> shared_texts_;
};

// The memory of one connection. The object lives on the connection's loop.
class BufferMemory::Account {
 public:
  // `on_chosen` may be called on any thread, and must arrange for the connection to be closed soon.
  Account(BufferMemory& memory, const Clock& clock, std::function<void()> on_chosen);
  ~Account() { close(); }
  Account(const Account&) = delete;
  Account& operator=(const Account&) = delete;

  // Records how much memory the connection holds now, and ends its reservations. `own` is the size of its own
  // buffers, and `shared` is the size of the shared texts that are queued for it.
  void count(Use use, std::size_t own, std::size_t shared) {
    expected_bytes_ = own;
    if ((own | shared) >= limits::kCountedStepBytes || !is_empty_) update(use, own, shared);
  }
  // Returns true if the connection may allocate `bytes` more, and reserves them.
  bool reserve(std::size_t bytes);
  // Returns true if the connection has been chosen to be closed for lack of memory.
  bool is_chosen() const { return is_chosen_; }
  // Returns the client's own memory plus the shared texts that are queued for it, or 0 for a link.
  std::size_t weight() const { return weight_; }
  // Call this when the connection's memory has been freed. Later calls have no effect.
  void close();

 private:
  friend class BufferMemory;
  void update(Use use, std::size_t own, std::size_t shared);

  BufferMemory* memory_;  // Null after close().
  const Clock& clock_;
  // Called when the connection has been chosen to be closed for lack of memory.
  const std::function<void()> on_chosen_;
  Use use_ = Use::kClient;
  // True if no memory is counted or reserved for the connection, which lets count() skip small sizes.
  bool is_empty_ = true;
  // The size of the connection's own buffers, rounded down to a multiple of limits::kCountedStepBytes.
  std::size_t counted_bytes_ = 0;
  std::size_t reserved_bytes_ = 0;
  std::size_t expected_bytes_ =
      0;  // The exact size that was last passed to count(), plus all later reservations.
  // For a client, its own memory plus the shared texts queued for it. Otherwise 0.
  std::atomic<std::size_t> weight_{0};
  std::atomic<MonoTime> holding_since_{};  // The time since which weight_ has been above 0.
  // True if the shared texts that are queued for the connection are larger than its own buffers.
  std::atomic<bool> is_mostly_shared_{false};
  // True if the connection has been chosen to be closed for lack of memory.
  std::atomic<bool> is_chosen_{false};
};

// Accounts for memory of Use::kCommon that belongs to no connection, for the lifetime of this object.
class BufferMemory::Reservation {
 public:
  explicit Reservation(BufferMemory& memory) : memory_(memory.shared_from_this()) {}
  ~Reservation() { resize(0); }
  Reservation(const Reservation&) = delete;
  Reservation& operator=(const Reservation&) = delete;

  // Sets the size unconditionally. Use it if the owner enforces its own share.
  void resize(std::size_t bytes);
  // Sets the size, unless it would grow while memory is tight; then it returns false. Use it if the owner can
  // do without the memory.
  bool try_resize(std::size_t bytes);

 private:
  std::shared_ptr<BufferMemory> memory_;
  std::size_t bytes_ = 0;
};

}  // namespace ringhold

// BufferMemory: the one account of all that a process holds for its connections (--buffer-memory).
//
// Memory is reserved before it is taken, up to a ceiling of 1.5 times the limit. When the clients hold more
// than the limit, those that hold most are chosen, on whichever loop they are, and no other client is read or
// served until they have gone. So the room between limit and ceiling is there for the clients that behave.
//
// Shared by the loops of a process, and thread-safe. Network::memory() has it. It is shared with its
// reservations and texts, which may outlive a loop.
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

// Bytes that exist once, however many connections are to get them.
using SharedText = std::shared_ptr<const std::string>;

class BufferMemory : public std::enable_shared_from_this<BufferMemory> {
 public:
  enum class Use {
    kClient,       // closing the client frees it
    kCommon,       // links with commands, and tables: each has a share, and leaves less to the clients
    kReplication,  // other links, which have limits of their own: only shown in the figures
  };
  class Account;
  class Reservation;

  explicit BufferMemory(std::size_t limit = limits::kBufferBytesTotal) : limit_(limit) {}

  std::size_t limit() const { return limit_; }
  std::size_t message_bytes_max() const { return limits::message_bytes_max(limit_); }
  std::size_t used() const { return total_ + of_replication_; }
  std::size_t in_common() const { return of_common_; }
  bool is_tight() const { return total_ > limit_ / 2; }

  // Chooses clients if they hold too much, unless those that were chosen before are still there.
  void make_room(MonoTime now) {
    if (of_clients_ > limit_ / 4 && !is_making_room()) choose_clients(now);
  }
  bool is_making_room() const { return chosen_ > 0; }

  // The copy of `bytes` that exists already, or a new one. Null if there is no room for it.
  SharedText share(std::string_view bytes, Use use);

  // Whether a link may begin to receive a frame of this size beside those that are arriving. If so, or with
  // `insists`, the frame counts until end_frame().
  bool begin_frame(std::size_t bytes, bool insists);
  void end_frame(std::size_t bytes) { of_frames_ -= bytes; }

 private:
  // `holding`: all that the caller has afterwards. The more that is, the more it must leave to others.
  bool try_take(std::size_t bytes, std::size_t holding);
  // Unsigned, so a negative change wraps around.
  void add(Use use, std::size_t change);
  std::size_t clients_max() const;
  void choose_clients(MonoTime now);
  // After a reservation has failed for a connection that holds `holding`.
  void choose_hoarder(std::size_t bytes, std::size_t holding, MonoTime now);
  void choose(Account& account);
  SharedText find_text(std::size_t key);

  const std::size_t limit_;
  std::atomic<std::size_t> total_{0};  // of clients, in common, and reserved
  std::atomic<std::size_t> of_clients_{0};
  std::atomic<std::size_t> of_common_{0};
  std::atomic<std::size_t> of_replication_{0};
  std::atomic<std::size_t> of_frames_{0};
  std::atomic<std::size_t> chosen_{0};  // accounts
  std::mutex accounts_mutex_;
  std::unordered_set<Account*> accounts_;
  std::recursive_mutex texts_mutex_;  // a text that is freed takes it, too
  std::unordered_map<std::size_t, std::weak_ptr<const std::string>> texts_;
};

// What one connection holds. It lives on the connection's loop.
class BufferMemory::Account {
 public:
  // `on_chosen` is called on any thread, and must see to it that the connection is closed soon.
  Account(BufferMemory& memory, const Clock& clock, std::function<void()> on_chosen);
  ~Account() { close(); }
  Account(const Account&) = delete;
  Account& operator=(const Account&) = delete;

  // Says what the connection holds now, which ends its reservations. `shared`: the texts that wait for it.
  void count(Use use, std::size_t own, std::size_t shared) {
    expected_ = own;
    if ((own | shared) >= limits::kCountedStepBytes || !is_empty_) update(use, own, shared);
  }
  // Whether the connection may take that much more.
  bool reserve(std::size_t bytes);
  bool is_chosen() const { return is_chosen_; }
  std::size_t weight() const { return weight_; }
  // The memory has been freed. Later calls change nothing.
  void close();

 private:
  friend class BufferMemory;
  void update(Use use, std::size_t own, std::size_t shared);

  BufferMemory* memory_;  // null once closed
  const Clock& clock_;
  const std::function<void()> on_chosen_;
  Use use_ = Use::kClient;
  bool is_empty_ = true;
  std::size_t counted_ = 0;
  std::size_t reserved_ = 0;
  std::size_t expected_ = 0;            // the last count and all reservations since, not rounded
  std::atomic<std::size_t> weight_{0};  // of a client: what it holds and what waits for it
  std::atomic<MonoTime> since_{};       // its weight has not been 0
  std::atomic<bool> is_mostly_shared_{false};
  std::atomic<bool> is_chosen_{false};
};

// Memory of Use::kCommon that belongs to no connection, for as long as the object lives.
class BufferMemory::Reservation {
 public:
  explicit Reservation(BufferMemory& memory) : memory_(memory.shared_from_this()) {}
  ~Reservation() { resize(0); }
  Reservation(const Reservation&) = delete;
  Reservation& operator=(const Reservation&) = delete;

  // For an owner that keeps to a share of its own.
  void resize(std::size_t bytes);
  // For one that can do without: false, and no change, if it would grow while memory is tight.
  bool try_resize(std::size_t bytes);

 private:
  std::shared_ptr<BufferMemory> memory_;
  std::size_t bytes_ = 0;
};

}  // namespace ringhold

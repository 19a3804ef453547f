// ReplyQueue: keeps the replies of a connection in the order of its commands.
//
// A command that is answered at once while no earlier one is waiting bypasses the queue: its reply goes
// directly to the output. Otherwise, each command has a place here until all earlier replies have been sent.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "common/base/byte_buffer.h"
#include "common/base/check.h"
#include "common/reactor/clock.h"

namespace ringhold {

struct CommandRow;
class ReplyFilter;
using Ticket = std::uint64_t;  // a place in the order of a connection's replies

class ReplyQueue {
 public:
  // A command whose reply comes later.
  struct Waiting {
    const CommandRow* row = nullptr;
    MonoTime since{};
    bool muted = false;  // the reply is dropped when it comes (CLIENT REPLY OFF)
    ReplyFilter* filter = nullptr;
  };

  bool empty() const { return size() == 0; }
  std::size_t size() const { return size_; }
  // The number of places whose reply was deferred, as opposed to written at once with push_ready().
  std::size_t deferred_count() const { return size_ - written_count_; }
  // Bytes of replies that wait for an earlier one.
  std::size_t bytes() const { return bytes_; }

  // Reserves the next place, for a later reply.
  Ticket push(const Waiting& command) {
    if (places_.size() == places_.capacity()) make_room();
    places_.emplace_back().command = command;
    return first_ + size_++;
  }
  // Reserves the next place for a reply that is written now, and returns its buffer. Then call settle(),
  // before any other function. Precondition: !empty().
  ByteBuffer& push_ready();
  void settle();
  // Adds the reply of `ticket`, and moves all replies that can be sent now to `out`. Returns the command
  // given to push().
  [[gnu::always_inline]] Waiting complete(Ticket ticket, std::string_view reply, ByteBuffer& out) {
    const Waiting command = waiting(ticket);
    // As a rule it is the next reply, and no later one is ready.
    if (ticket == first_ && !command.muted && size_ > 1 && !places_[front_ + 1].ready &&
        out.room() >= reply.size()) {
      pop();
      out.append(reply);
    } else {
      settle_place(ticket, reply, out);
    }
    return command;
  }
  // Precondition: `ticket` is still waiting for its reply.
  const Waiting& waiting(Ticket ticket) const { return places_[index_of(ticket)].command; }
  // Whether its reply is the next that the client gets.
  bool is_next(Ticket ticket) const { return ticket == first_ && !waiting(ticket).muted; }
  // A place behind the replies of all commands so far; and whether all replies before it have left.
  Ticket mark() const { return first_ + size(); }
  bool has_passed(Ticket mark) const { return first_ >= mark; }
  // Whether `test` holds for the row of a command that has no reply yet.
  template <typename Test>
  bool awaits(const Test& test) const {
    return std::any_of(places_.begin() + static_cast<std::ptrdiff_t>(front_), places_.end(),
                       [&test](const Place& place) { return !place.ready && test(*place.command.row); });
  }
  void clear();

 private:
  struct Place {
    Waiting command;
    // A reply that waits has a buffer of its own, or lies in small_.
    std::unique_ptr<ByteBuffer> own;
    std::uint16_t small_at = 0;
    std::uint16_t small_bytes = 0;
    bool ready = false;
  };
  void make_room();
  void settle_place(Ticket ticket, std::string_view reply, ByteBuffer& out);
  std::size_t index_of(Ticket ticket) const {
    INVARIANT(ticket - first_ < size());
    return front_ + (ticket - first_);
  }
  void pop() {
    ++front_;
    ++first_;
    --size_;
  }
  void keep(Place& place, std::string_view reply);
  void release_ready(ByteBuffer& out);

  std::vector<Place> places_;
  std::size_t front_ = 0;  // index of the first place that is still in use
  std::size_t size_ = 0;
  std::size_t written_count_ = 0;  // The number of places that push_ready() has added.
  Ticket first_ = 0;               // the ticket of places_[front_]
  std::size_t bytes_ = 0;
  std::size_t places_before_ = 0;  // how many there were when the queue last ran empty
  ByteBuffer small_;               // shared by small replies, and emptied when the last of them has left
  std::size_t small_count_ = 0;
};

}  // namespace ringhold

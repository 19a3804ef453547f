#include "common/session/reply_queue.h"

#include "common/base/bug.h"
#include "common/base/check.h"

namespace ringhold {

namespace {
// The room of so many replies that have left may lie unused at the front ...
constexpr std::size_t kGapMax = 64;
// ... and that of so many in a queue that is empty.
constexpr std::size_t kPlacesKept = 16;
}  // namespace

ReplyQueue::Place& ReplyQueue::push_place() {
  if (front_ >= kGapMax && front_ >= size()) {
    places_.erase(places_.begin(), places_.begin() + static_cast<std::ptrdiff_t>(front_));
    front_ = 0;
  }
  return places_.emplace_back();
}

std::size_t ReplyQueue::index_of(Ticket ticket) const {
  INVARIANT(ticket >= first_ && ticket - first_ < size());
  return front_ + (ticket - first_);
}

Ticket ReplyQueue::push(const Waiting& command) {
  push_place().command = command;
  return first_ + size() - 1;
}

ByteBuffer& ReplyQueue::push_ready() {
  INVARIANT(!empty());
  Place& place = push_place();
  place.ready = true;
  return place.reply;
}

void ReplyQueue::settle() {
  bytes_ += places_.back().reply.size();
}

ReplyQueue::Waiting ReplyQueue::complete(Ticket ticket, std::string_view reply, ByteBuffer& out) {
  Place& place = places_[index_of(ticket)];
  INVARIANT(!place.ready);
  place.ready = true;
  const bool is_next = ticket == first_ || broken(Bug::kSwappedReplies);
  const Waiting command = place.command;
  if (!command.muted && is_next) {
    out.append(reply);
  } else if (!command.muted) {
    place.reply.append(reply);
    bytes_ += reply.size();
  }
  release_ready(out);
  return command;
}

const ReplyQueue::Waiting& ReplyQueue::waiting(Ticket ticket) const {
  return places_[index_of(ticket)].command;
}

void ReplyQueue::release_ready(ByteBuffer& out) {
  for (; front_ < places_.size() && places_[front_].ready; ++front_, ++first_) {
    ByteBuffer& reply = places_[front_].reply;
    if (reply.capacity() == 0) continue;
    bytes_ -= reply.size();
    out.append(reply.view());
    reply = ByteBuffer();
  }
  if (empty()) clear();
}

void ReplyQueue::clear() {
  first_ += size();
  front_ = 0;
  bytes_ = 0;
  places_.clear();
  if (places_.capacity() > kPlacesKept) places_ = std::vector<Place>();
}

}  // namespace ringhold

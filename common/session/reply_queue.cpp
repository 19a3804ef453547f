#include "common/session/reply_queue.h"

#include <algorithm>
#include <utility>

#include "common/base/bug.h"
#include "common/base/limits.h"

namespace ringhold {

namespace {
// The room of so many replies that have left may lie unused at the front ...
constexpr std::size_t kGapMax = 64;
// ... and that of so many in a queue that is empty.
constexpr std::size_t kPlacesKept = 16;
// Replies share a buffer up to this size, so that it need not grow and copy them often.
constexpr std::size_t kSharedBytesFirst = 4 * limits::kKiB;
constexpr std::size_t kSharedBytesMax = 16 * limits::kKiB;
}  // namespace

[[gnu::noinline]] void ReplyQueue::make_room() {
  if (front_ >= kGapMax && front_ >= size()) {
    places_.erase(places_.begin(), places_.begin() + static_cast<std::ptrdiff_t>(front_));
    front_ = 0;
  }
  if (places_.capacity() == 0) places_.reserve(places_before_);
}

ByteBuffer& ReplyQueue::push_ready() {
  INVARIANT(!empty());
  push({});
  ++written_count_;
  Place& place = places_.back();
  place.ready = true;
  place.own = std::make_unique<ByteBuffer>();
  return *place.own;
}

void ReplyQueue::settle() {
  bytes_ += places_.back().own->size();
}

void ReplyQueue::settle_place(Ticket ticket, std::string_view reply, ByteBuffer& out) {
  Place& place = places_[index_of(ticket)];
  INVARIANT(!place.ready);
  place.ready = true;
  const bool leaves = ticket == first_ || broken("swapped-replies");
  if (!place.command.muted && leaves) {
    // The others are likely to be as large.
    if (out.capacity() == 0) out.prepare(std::min(size() * reply.size(), limits::kOutputExpectedMax));
    out.append(reply);
  } else if (!place.command.muted) {
    keep(place, reply);
  }
  if (ticket == first_) release_ready(out);
}

void ReplyQueue::keep(Place& place, std::string_view reply) {
  bytes_ += reply.size();
  if (reply.empty() || small_.size() + reply.size() > kSharedBytesMax) {
    place.own = std::make_unique<ByteBuffer>();
    return place.own->append(reply);
  }
  if (small_count_++ == 0) small_.prepare(kSharedBytesFirst);
  place.small_at = static_cast<std::uint16_t>(small_.size());
  place.small_bytes = static_cast<std::uint16_t>(reply.size());
  small_.append(reply);
}

void ReplyQueue::release_ready(ByteBuffer& out) {
  const std::size_t before = out.size();
  for (; size_ > 0 && places_[front_].ready; pop()) {
    Place& place = places_[front_];
    if (place.small_bytes > 0) {
      out.append({small_.data_at(place.small_at), place.small_bytes});
      if (--small_count_ == 0) small_.clear();
    } else if (place.own != nullptr) {
      if (place.command.row == nullptr) --written_count_;
      const std::unique_ptr<ByteBuffer> own = std::move(place.own);
      out.empty() && own->size() > kSharedBytesMax ? std::swap(out, *own) : out.append(own->view());
    }
  }
  bytes_ -= out.size() - before;
  if (empty()) clear();
}

void ReplyQueue::clear() {
  first_ += std::exchange(size_, 0);
  front_ = 0;
  bytes_ = small_count_ = written_count_ = 0;
  small_.clear();
  small_.release_if_empty();
  places_before_ = places_.size();
  places_.clear();
  if (places_.capacity() > kPlacesKept) places_ = std::vector<Place>();
}

}  // namespace ringhold

#include "tests/sim/world/sim_stream.h"

#include <algorithm>
#include <utility>

#include "common/base/limits.h"
#include "common/base/work_count.h"
#include "tests/sim/world/link.h"
#include "tests/sim/world/memory_caps.h"
#include "tests/sim/world/sim_loop.h"

namespace ringhold::sim {

SimStream::SimStream(std::shared_ptr<Link> link, int side, SimLoop& loop, PeerInfo peer)
    : link_(std::move(link)), side_(side), loop_(loop), peer_(std::move(peer)) {
  ++loop_.live_streams;
}

SimStream::~SimStream() {
  loop_.check_on_loop("~Stream");
  --loop_.live_streams;
  loop_.forget(*this);
  link_->destroyed(side_);
}

void SimStream::set_handler(StreamHandler* handler) {
  link_->set_handler(side_, handler);
}

void SimStream::flush() {
  loop_.check_on_loop("Stream::flush");
  count_bytes_of_work(output_.size() - std::min(counted_bytes_, output_.size()));
  counted_bytes_ = output_.size();
  if (flush_asked_) return;
  flush_asked_ = true;
  loop_.flush_later(*this);
}

void SimStream::send_output() {
  flush_asked_ = signal_awaits_flush_ = false;
  link_->send_output(side_);
  counted_bytes_ = output_.size();
}

void SimStream::set_busy_signal(std::string_view message) {
  loop_.check_on_loop("Stream::set_busy_signal");
  if (!busy_signal_) {
    signal_awaits_flush_ = !output_.empty();
    loop_.signal_when_busy(*this);
  }
  busy_signal_ = message;
}

void SimStream::send_busy_signal() {
  if (busy_signal_ && !signal_awaits_flush_) link_->send_busy_signal(side_, *busy_signal_);
}

std::size_t SimStream::unsent() const {
  return output_.size() + link_->pending(side_);
}

// Stands in for --buffer-memory, of which the largest reply is half.
bool SimStream::reserve(std::size_t bytes) {
  return !carries_commands() ||
         unsent() + bytes <= limits::kOutputHighBytes + 2 * memory_caps.reply_bytes_max;
}

void SimStream::pause_reading() {
  loop_.check_on_loop("Stream::pause_reading");
  link_->pause_reading(side_);
}

void SimStream::resume_reading() {
  loop_.check_on_loop("Stream::resume_reading");
  link_->resume_reading(side_);
}

bool SimStream::has_peer_left() const {
  return link_->has_peer_left(side_);
}

void SimStream::close() {
  loop_.check_on_loop("Stream::close");
  link_->close(side_);
}

void SimStream::abort() {
  loop_.check_on_loop("Stream::abort");
  link_->abort(side_);
}

}  // namespace ringhold::sim

#include "common/net/stream_hub.h"

#include <algorithm>
#include <utility>

#include "common/base/check.h"
#include "common/net/stream_core.h"

namespace ringhold {

StreamHub::StreamHub(Loop& loop, std::shared_ptr<ProcessResources> resources, NetTimeouts timeouts)
    : loop_(loop), resolver_(loop), resources_(std::move(resources)), timeouts_(timeouts) {
  loop_.set_flush_hook([this] { flush_all(); });
}

StreamHub::~StreamHub() {
  INVARIANT(cores_.empty());  // streams are gone before their network
  loop_.set_flush_hook(nullptr);
}

void StreamHub::remove(StreamCore& core) {
  cores_.erase(&core);
  handshakes_.remove(core);
  for (auto* list : {&urgent_, &gathered_, &dirty_, &flushing_, &resting_}) {
    std::replace(list->begin(), list->end(), &core, static_cast<StreamCore*>(nullptr));
  }
}

void StreamHub::close_untrusted(const TlsContext& context) {
  TrustCheck trust(context);
  // A stream that closes leaves the set.
  for (StreamCore* core : std::vector<StreamCore*>(cores_.begin(), cores_.end())) {
    if (cores_.contains(core)) core->close_if_untrusted(trust);
  }
}

void StreamHub::renew_links(const TlsContext& context, LoopPlace place) {
  own_ca_ = context.own_ca();
  renewal_timer_.reset();
  // A link that works is not given up for a certificate that peers would refuse.
  if (own_ca_ == 0) return;
  const auto outdated = std::count_if(cores_.begin(), cores_.end(),
                                      [this](const StreamCore* core) { return core->is_outdated(own_ca_); });
  if (outdated == 0) return;
  const std::chrono::microseconds round = limits::kLinkRenewalPause * place.count;
  renewal_pause_ = std::min<std::chrono::microseconds>(round, limits::kLinkRenewalTimeMax / outdated);
  // On a busy machine, the link before may not be back yet. Each waits for that, up to its share of the time.
  const auto pauses_max = limits::kLinkRenewalTimeMax / outdated / round;
  renewal_timer_ = loop_.make_timer([this, pauses_max, pauses = 0]() mutable {
    const auto is_open = [](const StreamCore* core) { return core->is_open(); };
    if (++pauses < pauses_max && !std::all_of(cores_.begin(), cores_.end(), is_open))
      return renewal_timer_->start(renewal_pause_);
    pauses = 0;
    renew_next_link();
  });
  renewal_timer_->start(renewal_pause_ * (place.index + 1) / place.count);
}

// A handshake is left to finish first: it may be a client's.
void StreamHub::renew_next_link() {
  for (StreamCore* core : cores_) {
    if (!core->is_outdated(own_ca_)) continue;
    renewal_timer_->start(renewal_pause_);
    if (core->is_open()) return core->renew();
  }
}

void StreamHub::flush_all() {
  ++turn_;
  handshakes_.end_turn();
  for (StreamCore* core : std::exchange(resting_, {})) {
    if (core != nullptr) core->resume_turn();
  }
  // What a flush triggers (on_drained, and commands that run then) is flushed in the next turn, so that one
  // stream cannot hold the loop.
  flushing_.swap(urgent_);
  const bool has_fan_out = fan_out_.is_large();
  const bool clients_wait =
      fan_out_.has_subscribers() && fan_out_.keeps_waiting(!gathered_.empty(), loop_.now());
  if (!gathered_.empty() && !gathering_.keeps_waiting(loop_.turn_time(), loop_.now())) {
    flushing_.insert(flushing_.end(), gathered_.begin(), gathered_.end());
    gathered_.clear();
  }
  if (!clients_wait) {
    // The publishers come last in the list. If they are answered first, their next commands arrive while the
    // subscribers are written to, and all share the next writes.
    if (has_fan_out) std::ranges::reverse(dirty_);
    flushing_.insert(flushing_.end(), dirty_.begin(), dirty_.end());
    dirty_.clear();
  }
  for (std::size_t i = 0; i < flushing_.size(); ++i) {
    if (flushing_[i] == nullptr) continue;
    flushing_[i]->flush_now();
    INVARIANT(scratch_.empty());
  }
  flushing_.clear();
  if (memory_.is_tight()) memory_.make_room(loop_.turn_time());
  if (!urgent_.empty() || !gathered_.empty() || !dirty_.empty()) loop_.want_turn();
}

void StreamHub::close_chosen_soon() {
  if (!closes_soon_.exchange(true)) loop_.post([this] { close_chosen(); });
}

void StreamHub::close_chosen() {
  closes_soon_ = false;
  for (StreamCore* core : std::vector<StreamCore*>(cores_.begin(), cores_.end())) {
    if (cores_.contains(core) && core->close_if_chosen()) ++figures_.evictions;
  }
}

}  // namespace ringhold

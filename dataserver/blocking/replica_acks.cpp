#include "dataserver/blocking/replica_acks.h"

#include <fmt/format.h>

#include "common/base/text.h"

namespace ringhold {

namespace {

constexpr auto kAckPollInterval = std::chrono::milliseconds(2);

}  // namespace

ReplicaAcks::ReplicaAcks(Scheduler& scheduler, const LocalShard& shard)
    : shard_(shard), poll_timer_(scheduler.make_timer([this] { poll(); })) {}

// The client waits for followers to reach the end of the log, not the commit index. All acknowledged writes
// are in the leader's log, but a new leader may not know yet that they are committed.
void ReplicaAcks::add(const HeldRequest& held, HeldRequestHandler& handler, std::uint64_t request) {
  waits_[{&handler, request}] = {shard_.log_end(), parse_uint64(held.args[1]).value_or(0), false};
  poll_timer_->start(std::chrono::milliseconds(0));
}

void ReplicaAcks::cancel(HeldRequestHandler& handler, std::uint64_t request) {
  const auto found = waits_.find({&handler, request});
  if (found == waits_.end()) return;
  found->second.is_cancelled = true;
  poll_timer_->start(std::chrono::milliseconds(0));
}

void ReplicaAcks::forget(HeldRequestHandler& handler) {
  std::erase_if(waits_, [&handler](const auto& entry) { return entry.first.first == &handler; });
}

// A callback may add or remove requests while this function iterates over them.
void ReplicaAcks::poll() {
  const bool leads = shard_.leads();
  for (auto next = waits_.begin(); next != waits_.end();) {
    const auto [who, wait] = *next;
    const std::uint64_t acks = leads ? shard_.copies_of(wait.index) : 0;
    if (leads && acks < wait.followers_wanted && !wait.is_cancelled) {
      ++next;
      continue;
    }
    waits_.erase(next);
    who.first->on_wait_ended(who.second, leads ? ReplyStatus::kDone : ReplyStatus::kNotLeader,
                             fmt::format(":{}\r\n", acks));
    next = waits_.upper_bound(who);
  }
  if (!waits_.empty()) poll_timer_->start(kAckPollInterval);
}

}  // namespace ringhold

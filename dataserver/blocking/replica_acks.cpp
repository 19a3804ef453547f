#include "dataserver/blocking/replica_acks.h"

#include <fmt/core.h>

#include "dataserver/node.h"

namespace ringhold {

namespace {

constexpr auto kLook = std::chrono::milliseconds(2);

}  // namespace

ReplicaAcks::ReplicaAcks(Node& node)
    : node_(node), timer_(node.world.scheduler.make_timer([this] { look(); })) {}

// Acknowledged writes are in the leader's log, but a new leader may not know yet that they are committed.
void ReplicaAcks::add(WaitingClient& client, std::uint64_t tag, std::uint64_t wanted) {
  const raft::LogIndex index =
      node_.is_durable() ? node_.replica->core()->log().last().index : raft::LogIndex();
  watches_[{&client, tag}] = {index, wanted, false};
  timer_->start(std::chrono::milliseconds(0));
}

void ReplicaAcks::end(WaitingClient& client, std::uint64_t tag) {
  const auto found = watches_.find({&client, tag});
  if (found == watches_.end()) return;
  found->second.is_over = true;
  timer_->start(std::chrono::milliseconds(0));
}

void ReplicaAcks::forget(const WaitingClient& client) {
  std::erase_if(watches_, [&client](const auto& entry) { return entry.first.first == &client; });
}

std::uint64_t ReplicaAcks::copies_of(raft::LogIndex index) const {
  if (!node_.is_durable()) return 0;
  const raft::Core& core = *node_.replica->core();
  std::uint64_t copies = 0;
  for (const raft::Member& member : core.membership().members()) {
    const raft::Progress* progress = core.progress(member.id);
    if (progress != nullptr && progress->match >= index) ++copies;
  }
  return copies;
}

// An answer may bring another question.
void ReplicaAcks::look() {
  const bool leads = node_.leads();
  for (auto next = watches_.begin(); next != watches_.end();) {
    const auto [who, watch] = *next;
    const std::uint64_t copies = leads ? copies_of(watch.index) : 0;
    if (leads && copies < watch.wanted && !watch.is_over) {
      ++next;
      continue;
    }
    watches_.erase(next);
    who.first->on_turn(who.second, leads ? ReplyStatus::kDone : ReplyStatus::kNotLeader,
                       fmt::format(":{}\r\n", copies));
    next = watches_.upper_bound(who);
  }
  if (!watches_.empty()) timer_->start(kLook);
}

}  // namespace ringhold

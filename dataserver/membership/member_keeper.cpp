#include "dataserver/membership/member_keeper.h"

#include <algorithm>
#include <utility>

#include "common/base/limits.h"
#include "common/base/log.h"

namespace ringhold {

control::LedShard MemberKeeper::led_shard() const {
  const raft::Core& core = *shard_.replica()->core();
  control::LedShard shard{identity_.shard, shard_.placement().self(), {}};
  for (const raft::Member& member : core.membership().members()) {
    const raft::Progress* progress = core.progress(member.id);
    shard.members.push_back(progress == nullptr
                                ? control::LedShard::Member{member, std::nullopt, core.log().last_index()}
                                : control::LedShard::Member{member, progress->heard_at, progress->match});
  }
  return shard;
}

void MemberKeeper::on_join(const JoinMessage& join) {
  if (!leads()) return;
  const auto wish =
      answer(join, shard_.placement().topology().current().get(), led_shard(), world_.clock.turn_time());
  if (wish) change(*wish);
}

void MemberKeeper::on_transfer(const TransferMessage& transfer) {
  if (!shard_.leads_in(transfer.term)) return;
  const raft::Core& core = *shard_.replica()->core();
  const raft::Member* successor = core.membership().find_at(transfer.address);
  const raft::Progress* progress = successor == nullptr ? nullptr : core.progress(successor->id);
  // Writes wait during a transfer, so the successor must be reachable. A new leader treats all replicas as
  // recently heard from, even the failed leader that it replaces. So the successor must also have answered a
  // heartbeat in this term.
  if (progress == nullptr || progress->acked_round == 0) return;
  if (world_.clock.turn_time() - progress->heard_at > limits::kPeerHeardOfLate) return;
  if (shard_.replica()->transfer(successor->id).empty())
    log::info("shard '{}': transferring leadership to {}, as a proxy asks", identity_.shard_name,
              transfer.address);
}

std::uint64_t MemberKeeper::unlisted_members() const {
  const TopologyPtr& topology = shard_.placement().topology().current();
  if (!leads() || topology == nullptr) return 0;
  const Shard* listed = topology->find_shard(identity_.shard);
  if (listed == nullptr) return 0;
  const raft::Membership& members = shard_.replica()->core()->membership();
  const auto is_member = [&members](const Address& address) {
    return members.find_at(address.text()) != nullptr;
  };
  return members.members().size() -
         static_cast<std::size_t>(std::count_if(listed->replicas.begin(), listed->replicas.end(), is_member));
}

void MemberKeeper::invite(const Address& invitee, Invitation::Done done) {
  invitations_.push_back(
      std::make_unique<Invitation>(world_, shard_.placement(), invitee, options_.deadline, std::move(done)));
}

void MemberKeeper::tick() {
  std::erase_if(invitations_, [](const auto& item) { return item->is_over(); });
  const TopologyPtr& topology = shard_.placement().topology().current();
  if (!leads() || topology == nullptr) return;
  const auto todo = plan_.step(world_.clock.turn_time(), *topology, led_shard());
  if (todo.successor) {
    log::info("shard '{}': transferring leadership to {}: this server is no longer in servers.json",
              identity_.shard_name, todo.successor->address);
    if (shard_.replica()->transfer(todo.successor->id).empty()) return;
  }
  if (invitations_.empty()) {
    for (const Address& invitee : todo.to_invite) {
      invite(invitee, [](const Result<void>& invited) {
        if (!invited.ok()) log::debug("invitation: {}", invited.error().message);
      });
    }
  }
  if (todo.change) change(*todo.change);
}

void MemberKeeper::change(const control::MemberChange& change) {
  const std::string refused = shard_.replica()->change_membership(change.change);
  if (refused.empty()) {
    log::info("shard '{}': {}", identity_.shard_name, change.what);
  } else {
    log::debug("shard '{}': {}: delayed: {}", identity_.shard_name, change.what, refused);
  }
}

}  // namespace ringhold

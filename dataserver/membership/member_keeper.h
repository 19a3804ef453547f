// MemberKeeper: at a leader, reconciles the shard's members with the topology. The rules are in
// cluster/control/members.h.
#pragma once

#include <memory>
#include <vector>

#include "cluster/control/members.h"
#include "cluster/raft_io/identity.h"
#include "dataserver/membership/invitation.h"
#include "dataserver/shard/durable_shard.h"

namespace ringhold {

class MemberKeeper {
 public:
  // `identity` names the shard, and may still change.
  MemberKeeper(const World& world, const DataServerOptions& options, DurableShard& shard,
               const raft_io::Identity& identity)
      : world_(world), options_(options), shard_(shard), identity_(identity) {}

  // A replica asks to join a shard.
  void on_join(const JoinMessage& join);
  // A proxy asks for another leader.
  void on_transfer(const TransferMessage& transfer);
  // The members that the topology no longer lists; 0 unless this replica leads.
  std::uint64_t unlisted_members() const;
  // Asks a server to join this shard.
  void invite(const Address& invitee, Invitation::Done done);
  // Every limits::kJoinInterval.
  void tick();

 private:
  // Also true while the topology lists this server for another shard: other processes are not told then, and
  // another replica has to take over.
  bool leads() const { return shard_.replica() != nullptr && shard_.replica()->leads(); }
  control::LedShard led_shard() const;
  void change(const control::MemberChange& change);

  World world_;
  const DataServerOptions& options_;
  DurableShard& shard_;
  const raft_io::Identity& identity_;
  control::MemberPlan plan_;
  std::vector<std::unique_ptr<Invitation>> invitations_;
};

}  // namespace ringhold

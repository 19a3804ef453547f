// MemberKeeper runs on a leader, and changes the shard's Raft membership until it matches the topology. The
// rules are in cluster/control/members.h.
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
  // `identity` identifies the shard. It is kept by reference, because it may still change.
  MemberKeeper(const World& world, const DataServerOptions& options, DurableShard& shard,
               const raft_io::Identity& identity)
      : world_(world), options_(options), shard_(shard), identity_(identity) {}

  // Called when a replica asks to join the shard.
  void on_join(const JoinMessage& join);
  // Called when a proxy asks for the leadership to be transferred.
  void on_transfer(const TransferMessage& transfer);
  // Returns the number of members that the topology no longer lists, or 0 if this replica is not the leader.
  std::uint64_t unlisted_members() const;
  // Asks a server to join this shard.
  void invite(const Address& invitee, Invitation::Done done);
  // Call this every limits::kJoinInterval.
  void tick();

 private:
  // Returns true if this replica is the Raft leader, even if the topology lists this server for another
  // shard. In that case the leadership is not announced to other processes, and another replica has to take
  // over.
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

// OutcomeCheck: settles whether a write over several slots took effect, if it has to be sent again but its
// slots have different owners by now.
//
// Its parts would be new commands, and could take effect a second time. So the first shard is asked by a
// command without effect that has the write's stamp. If the write was executed, the shard returns its reply.
// Otherwise that command uses up the stamp: the write can no longer be executed, even if it is still in
// transit, and can be split.
//
// Owned by the client's pipeline, which sends nothing else meanwhile and destroys it when the question is
// settled.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "cluster/upstream/stand_in.h"

namespace ringhold {

class OutcomeCheck final : public StandIn {
 public:
  // Replaces `request`, which is freed. Preconditions: one of the router's Stamps has stamped it for `shard`;
  // it is outstanding, and not with any ShardUpstream.
  static void settle(Router& router, UpstreamRequest& request, const std::string& shard);

  using StandIn::StandIn;
  void on_reply(std::uint64_t tag, const TypedReply& reply, std::string_view arguments) override;
};

}  // namespace ringhold

// OutcomeCheck finds out whether a multi-slot write took effect. This is needed if the write has to be
// retried, but its slots have different owners by now.
//
// Splitting the write by shard would create new commands, which could take effect a second time. So the
// original shard is first sent a command that has no effect but carries the write's stamp. If the write was
// executed, the shard returns the write's reply. Otherwise that command uses up the stamp. The write can then
// no longer be executed, even if it is still in transit, so it is safe to split.
//
// Owned by the client's pipeline, which sends nothing else in the meantime, and destroys the check when it
// has finished.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "cluster/upstream/stand_in.h"

namespace ringhold {

class OutcomeCheck final : public StandIn {
 public:
  // Starts the check for the write in `request`, and frees `request`. Preconditions: the router has stamped
  // the request for `shard`, and the request is outstanding but not held by any ShardUpstream.
  static void settle(Router& router, UpstreamRequest& request, const std::string& shard);

  using StandIn::StandIn;
  void on_reply(std::uint64_t tag, const TypedReply& reply, std::string_view arguments) override;
};

}  // namespace ringhold

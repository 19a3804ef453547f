// NewGroup implements --force-new-group: a shard that has permanently lost its majority continues with this
// replica as its only member.
//
// The other replicas may have acknowledged writes that this replica never received. So the operator has to
// confirm the action with the shard's id, which is shown only in the error message. This replica's whole log
// then counts as committed. The other replicas must never return with their data, or there would be two
// shards with the same name.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "dataserver/shard/durable_shard.h"

namespace ringhold {

class NewGroup {
 public:
  // Receives a message for the operator, or an error that explains what the operator must know first.
  using Done = std::function<void(const Result<std::string>&)>;
  // `confirmation` is the shard's id in hex. Any other text produces the explanation. `shard` is null on a
  // cache. `done` is called once, possibly immediately. Precondition: the data directory has been read.
  NewGroup(Scheduler& scheduler, const DataServerOptions& options, DurableShard* shard,
           const std::string& confirmation, Done done);

 private:
  void poll();

  DurableShard* shard_;
  Done done_;
  std::unique_ptr<Timer> poll_timer_;
};

}  // namespace ringhold

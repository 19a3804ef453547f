// NewGroup: carries out --force-new-group: a shard whose majority is lost for good continues with this
// replica only.
//
// The others may have acknowledged writes that this replica never received, so a person has to confirm it
// with the shard's id, which only the refusal shows. From then on, the whole log of this replica counts. The
// others must never come back with their data, or there would be two shards with the same name.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "dataserver/shard/durable_shard.h"

namespace ringhold {

class NewGroup {
 public:
  // A line for the operator; or an error with what the operator must know first.
  using Done = std::function<void(const Result<std::string>&)>;
  // `confirmation`: the shard's id in hex, or another text to get the explanation. `shard` is null at a
  // cache. Precondition: the data directory has been read. `done` is called once, perhaps at once.
  NewGroup(Scheduler& scheduler, const DataServerOptions& options, DurableShard* shard,
           const std::string& confirmation, Done done);

 private:
  void poll();

  DurableShard* shard_;
  Done done_;
  std::unique_ptr<Timer> timer_;
};

}  // namespace ringhold

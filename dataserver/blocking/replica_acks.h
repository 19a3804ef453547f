// ReplicaAcks implements WAIT. It holds clients until enough followers have everything written so far.
//
// Followers report which entries they have stored durably. These reports are polled while any client is
// waiting. A cache has no followers, so its clients get 0 when they time out.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <utility>

#include "dataserver/dispatch/held_requests.h"
#include "dataserver/shard/local_shard.h"

namespace ringhold {

class ReplicaAcks final : public HeldRequests {
 public:
  ReplicaAcks(Scheduler& scheduler, const LocalShard& shard);

  void add(const HeldRequest& held, HeldRequestHandler& handler, std::uint64_t request) override;
  // Ends the wait. The client gets the number of followers that have the writes at this point.
  void cancel(HeldRequestHandler& handler, std::uint64_t request) override;
  void forget(HeldRequestHandler& handler) override;

 private:
  struct Wait {
    raft::LogIndex index;  // The log entry that the followers must have stored.
    std::uint64_t followers_wanted = 0;
    bool is_cancelled = false;
  };
  void poll();

  const LocalShard& shard_;
  // The waiting clients, keyed by connection and request id.
  std::map<std::pair<HeldRequestHandler*, std::uint64_t>, Wait> waits_;
  std::unique_ptr<Timer> poll_timer_;
};

}  // namespace ringhold

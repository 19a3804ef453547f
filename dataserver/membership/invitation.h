// Invitation implements MEMBER ADD in a shard without a topology. It asks a server with an empty data
// directory to join, as if that server had been started with --join and this server's address.
#pragma once

#include <functional>
#include <memory>

#include "cluster/upstream/peer_link.h"
#include "dataserver/shard/placement.h"

namespace ringhold {

class Invitation final : private PeerLinkHandler {
 public:
  // `done` is called once, in a later callback. The invitation message is sent at the end of that event-loop
  // turn, and the object may be destroyed afterwards.
  using Done = std::function<void(const Result<void>&)>;
  Invitation(const World& world, Placement& placement, const Address& invitee,
             std::chrono::milliseconds timeout, Done done);
  bool is_over() const { return !done_; }

 private:
  void on_link_up(PeerLink& link) override;
  void on_link_failed(PeerLink& link) override;
  void on_timer();
  void end(const Result<void>& outcome);

  Scheduler& scheduler_;
  const Address& self_;
  Done done_;
  std::unique_ptr<Timer> timeout_timer_;
  PeerLink link_;
};

}  // namespace ringhold

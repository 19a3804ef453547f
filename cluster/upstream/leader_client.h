// LeaderClient sends requests to the leader of a shard. Each request is repeated until it is answered, even
// across a change of leader, so requests must be idempotent.
//
//   links to all its replicas ─▶ one of them leads ─▶ asked ─┬─▶ an answer
//                                                            └─▶ not ready, or the link breaks: asked again
//
// Requests have no timeout. The owner may destroy the client at any time, except within a link's callback.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "cluster/upstream/peer_link.h"
#include "common/base/guard.h"
#include "common/base/script_cache.h"
#include "common/reactor/world.h"

namespace ringhold {

class LeaderClient final : private PeerLinkHandler {
 public:
  // See PeerLinkOptions for `spread`.
  LeaderClient(const World& world, TopologyHolder& topology, const Shard& shard,
               std::chrono::milliseconds spread);

  struct Request {
    EditAsk ask = EditAsk::kHandOver;
    TopologyVersion version;
    // Builds the request's payload. Called each time that the request is sent, because the payload may
    // contain the time.
    std::function<std::string()> payload;
  };
  // Receives the leader's answer. Called once, in a later callback.
  using Done = std::function<void(const EditResultMessage&)>;
  // Precondition: the previous request was answered.
  void ask(Request request, Done done);

  // Sets scripts to be sent to the leader ahead of the next request, and ahead of each of its retries.
  void send_scripts(std::vector<ScriptText> texts) { scripts_ = std::move(texts); }

  // Returns true if the shard has a known leader.
  bool has_leader() const;
  // Returns true if this client was created for `shard` with its current replicas.
  bool matches(const Shard& shard) const;
  // Returns a human-readable reason why there is no answer yet.
  const std::string& why_unanswered() const { return why_unanswered_; }
  // Sends the topology to each server of the shard that has not confirmed knowing it.
  void show_topology();
  // Returns true if all connected servers know the topology.
  bool has_shown_topology() const;

 private:
  void on_link_up(PeerLink& link) override { send_if_leader(link); }
  void on_link_leader(PeerLink& link) override { send_if_leader(link); }
  void on_link_down(PeerLink& link) override { record_link_failure(link); }
  void on_link_failed(PeerLink& link) override { record_link_failure(link); }
  void on_link_edit_result(PeerLink& link, const EditResultMessage& result) override;
  void record_link_failure(const PeerLink& link);
  void send_to_leader();
  void connect(const Address& address, std::chrono::milliseconds spread = {});
  void send_if_leader(PeerLink& link);

  World world_;
  TopologyHolder& topology_;
  Id128 shard_;
  std::string shard_name_;
  std::vector<Address> replicas_;
  Request request_;
  Done done_;
  std::vector<ScriptText> scripts_;
  std::string why_unanswered_;
  std::uint64_t next_request_number_ = 1;
  std::uint64_t first_request_number_ =
      1;  // The request number under which the current request was first sent.
  std::vector<std::unique_ptr<PeerLink>> links_;
  std::unique_ptr<Timer> retry_timer_;  // Schedules the next attempt.
  Guard guard_;
};

}  // namespace ringhold

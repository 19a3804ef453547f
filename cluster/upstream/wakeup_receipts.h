// WakeupReceipts: tells the shards that the replies of wake-ups have arrived, so that they stop keeping them.
//
// A command that waits has its client's own session, whose replies a shard keeps for limits::kTurnKnownFor.
// Only that client's next wake-up would acknowledge one, and a worker that idles or leaves has none. A
// receipt is a command whose stamp acknowledges its own number, so no shard executes it. A lost one does no
// harm.
//
// Owned by the Router.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "cluster/upstream/sender.h"
#include "common/reactor/scheduler.h"

namespace ringhold {

class WakeupReceipts final : private ReplySink {
 public:
  explicit WakeupReceipts(Router& router);

  // A durable shard has answered the waiting command with a reply of this size.
  void add(const UpstreamRequest& request, std::size_t reply_bytes);

 private:
  struct Receipt {
    std::uint64_t sequence = 0;
    std::string key;  // leads to the shard, also after a move
    Database database;
    TenantId tenant = kNoTenant;
    std::size_t reply_bytes = 0;
  };

  void send();
  void on_reply(std::uint64_t /*tag*/, const TypedReply& /*reply*/, std::string_view /*arguments*/) override {
  }

  Sender sender_;
  std::unique_ptr<Timer> timer_;
  std::map<std::pair<std::uint64_t, std::uint16_t>, Receipt> receipts_;  // by session and shard
  std::size_t reply_bytes_ = 0;                                          // of all these
};

}  // namespace ringhold

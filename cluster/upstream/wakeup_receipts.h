// WakeupReceipts tells the shards that the replies to blocking commands have arrived, so that the shards can
// stop keeping those replies.
//
// The stamps of a client's blocking commands have their own session id, and a shard keeps that session's last
// reply for limits::kTurnKnownFor. Normally only the client's next blocking command acknowledges the reply,
// but a client that is idle or has disconnected sends no such command. A receipt is a command whose stamp
// acknowledges its own sequence number, so no shard executes it. Losing a receipt does no harm.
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

  // Called when a durable shard has answered a blocking command with a reply of `reply_bytes`.
  void add(const UpstreamRequest& request, std::size_t reply_bytes);

 private:
  // The data that is needed to confirm the arrival of one reply.
  struct Receipt {
    std::uint64_t sequence = 0;  // The sequence number in the stamp of the blocking command.
    std::string key;             // Routes the receipt to the right shard, even after a slot migration.
    Database database;
    TenantId tenant = kNoTenant;
    std::size_t reply_bytes = 0;
  };

  void send_receipts();
  void on_reply(std::uint64_t /*tag*/, const TypedReply& /*reply*/, std::string_view /*arguments*/) override {
  }

  Sender receipt_sender_;  // Sends the receipts to the shards.
  std::unique_ptr<Timer> send_timer_;
  // The receipts that have not been sent yet, keyed by the stamp's session id and the shard's index.
  std::map<std::pair<std::uint64_t, std::uint16_t>, Receipt> receipts_;
  // The total size of the replies that `receipts_` will confirm.
  std::size_t reply_bytes_ = 0;
};

}  // namespace ringhold

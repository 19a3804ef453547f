// Monitor: implements a client's MONITOR as a subscription at every leader. It is created for the client's
// first MONITOR.
#pragma once

#include "common/session/reply_stream.h"

namespace ringhold {

class Monitor final : private SubscriptionHandler {
 public:
  Monitor(ClientState& client, ReplyStream& replies, Upstream& upstream)
      : client_(client), replies_(replies), upstream_(upstream) {}

  // Replies once all reachable shards have started to report their commands.
  void start();
  void stop();

 private:
  void on_subscription_changed(std::uint64_t id, std::string_view error) override;
  void on_subscription_message(std::uint64_t id, std::string_view channel, std::string_view text) override;
  void on_subscription_lost() override { replies_.close_for_memory(); }

  ClientState& client_;
  ReplyStream& replies_;
  Upstream& upstream_;
  // Identifies the deferred reply to MONITOR.
  Ticket ticket_ = 0;
  std::uint64_t subscription_id_ = 0;  // The id of the current or next subscription.
};

}  // namespace ringhold

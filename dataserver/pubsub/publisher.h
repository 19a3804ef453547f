// Publisher: sends the messages that transactions and scripts publish. Their PUBLISH returns 0, because only
// the channel's shard knows the subscribers.
#pragma once

#include <memory>
#include <vector>

#include "cluster/upstream/client_pipeline.h"
#include "dataserver/dispatch/forwarder.h"

namespace ringhold {

class Publisher final : public ShardObserver, private ReplySink {
 public:
  explicit Publisher(Forwarder& forwarder) : forwarder_(forwarder) {}
  void on_messages(const std::vector<SentMessage>& messages) override;

 private:
  void on_reply(std::uint64_t /*tag*/, const TypedReply& /*reply*/, std::string_view /*arguments*/) override {
  }

  Forwarder& forwarder_;
  std::unique_ptr<ClientPipeline> pipeline_;  // created for the first message
};

}  // namespace ringhold

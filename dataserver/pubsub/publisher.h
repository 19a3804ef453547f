// Publisher: sends the messages that transactions and scripts publish. Their PUBLISH returns 0, because only
// the channel's shard knows the subscribers.
#pragma once

#include <memory>
#include <vector>

#include "cluster/upstream/client_pipeline.h"
#include "dataserver/commands/sent_message.h"

namespace ringhold {

struct Node;

class Publisher final : private ReplySink {
 public:
  explicit Publisher(Node& node) : node_(node) {}
  void send(const std::vector<SentMessage>& messages);

 private:
  void on_reply(std::uint64_t /*tag*/, std::string_view /*reply*/, std::string_view /*arguments*/) override {}

  Node& node_;
  std::unique_ptr<ClientPipeline> channel_;  // created for the first message
};

}  // namespace ringhold

#include "dataserver/pubsub/publisher.h"

#include "common/base/log.h"
#include "dataserver/node.h"

namespace ringhold {

void Publisher::send(const std::vector<SentMessage>& messages) {
  node_.reach_itself();
  if (!node_.can_forward())
    return log::warn("cannot publish a transaction's message: no topology is known yet");
  if (channel_ == nullptr) channel_ = std::make_unique<ClientPipeline>(node_.router, /*client=*/0);
  const CommandRow& row = command_row(CommandId::kSendMessage);
  for (const SentMessage& message : messages) {
    const char kind[] = {static_cast<char>(message.kind), '\0'};
    const std::string_view args[] = {row.name, message.channel, kind, message.text};
    channel_->submit({row, args}, *this, 0);
  }
}

}  // namespace ringhold

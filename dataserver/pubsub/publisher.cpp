#include "dataserver/pubsub/publisher.h"

#include "common/base/log.h"

namespace ringhold {

void Publisher::on_messages(const std::vector<SentMessage>& messages) {
  forwarder_.reach_itself();
  if (!forwarder_.can_forward())
    return log::warn("cannot publish a transaction's message: no topology is known yet");
  if (pipeline_ == nullptr) pipeline_ = std::make_unique<ClientPipeline>(forwarder_.router(), /*client=*/0);
  const CommandRow& row = command_row(CommandId::kSendMessage);
  const std::size_t bytes_max = limits::link_share(forwarder_.router().world().network.memory().limit());
  for (const SentMessage& message : messages) {
    if (pipeline_->held_bytes() > bytes_max)
      return log::warn("dropped messages of scripts or transactions: earlier ones fill --buffer-memory");
    const char kind[] = {static_cast<char>(message.kind), '\0'};
    const std::string_view args[] = {row.name, message.channel, kind, message.text};
    pipeline_->set_tenant(message.tenant);
    pipeline_->submit({.row = row, .args = args, .database = message.home}, *this, 0);
  }
}

}  // namespace ringhold

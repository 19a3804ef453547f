// Publisher: sends the messages that transactions and scripts publish, in their order, once their writes are
// committed. Their replies wait here until the channels' shards have delivered these messages, so that
// nothing which the client does next can overtake them.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/upstream/client_pipeline.h"
#include "common/base/guard.h"
#include "dataserver/dispatch/forwarder.h"

namespace ringhold {

class Publisher final : public ShardObserver, private ReplySink {
 public:
  using SendReply = std::function<void(std::string_view reply)>;

  // `deadline` is that of commands.
  Publisher(const World& world, Forwarder& forwarder, std::chrono::milliseconds deadline);
  void on_messages(const std::vector<SentMessage>& messages) override;

  // Whether the reply of a transaction or script that has just ended should wait for messages.
  bool must_hold(std::string_view reply) const { return !unanswered_.empty() && is_worth_holding(reply); }
  // Calls `send` in a later callback: when all messages so far are delivered, or have taken too long.
  void hold(std::string_view reply, SendReply send);

 private:
  struct HeldReply {
    std::uint64_t last_message = 0;
    MonoTime until{};
    std::string reply;
    SendReply send;
  };

  bool is_worth_holding(std::string_view reply) const;
  void release_replies();
  void on_reply(std::uint64_t tag, const TypedReply& reply, std::string_view arguments) override;

  World world_;
  Forwarder& forwarder_;
  std::chrono::milliseconds hold_time_max_;
  std::map<std::uint64_t, MonoTime> unanswered_;  // when each message was sent, by its number
  std::uint64_t last_message_ = 0;
  std::deque<HeldReply> held_;
  std::size_t held_bytes_ = 0;
  bool releases_soon_ = false;
  std::unique_ptr<Timer> timer_;
  std::unique_ptr<ClientPipeline> pipeline_;  // created for the first message
  Guard guard_;
};

}  // namespace ringhold

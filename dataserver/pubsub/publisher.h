// Publisher sends the messages that transactions and scripts publish, in order, once their writes are
// committed. It holds the reply of a transaction or script until the channels' shards have delivered the
// messages. So nothing that the client does next can overtake the messages.
//
// A leader that was paused or cut off may go on long after its successor has answered the clients, which have
// published more since. Its messages would then arrive out of order, so it drops them.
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

  // `deadline` is the timeout of commands.
  Publisher(const World& world, LocalShard& shard, Forwarder& forwarder, std::chrono::milliseconds deadline);
  void on_messages(const std::vector<SentMessage>& messages) override;
  void on_election() override;

  // Returns true if the reply of a transaction or script that has just ended should be passed to hold().
  bool must_hold(std::string_view reply) const {
    return !unanswered_messages_.empty() && is_worth_holding(reply);
  }
  // Delays the reply of a transaction or script. Calls `send` in a later callback, when all Pub/Sub messages
  // so far have been delivered or have taken too long.
  void hold(std::string_view reply, SendReply send);

 private:
  struct HeldReply {
    std::uint64_t last_message = 0;  // The number of the last Pub/Sub message that the reply waits for.
    MonoTime until{};                // The reply is sent at this time at the latest.
    std::string reply;
    SendReply send;
  };

  // Passes the most recently published messages to `pipeline_`.
  void send_newest(const std::vector<SentMessage>& messages);
  // Stops waiting for the delivery of the `count` most recently published messages.
  void forget_newest(std::size_t count);
  // Returns true if the command has published messages, and they are likely to be delivered soon.
  bool is_worth_holding(std::string_view reply) const;
  // Sends the held replies whose Pub/Sub messages have been delivered or have taken too long.
  void release_replies();
  void on_reply(std::uint64_t tag, const TypedReply& reply, std::string_view arguments) override;

  World world_;
  LocalShard& shard_;
  Forwarder& forwarder_;
  std::chrono::milliseconds hold_time_max_;
  // For each Pub/Sub message that has not been delivered yet, when it was published. Keyed by message number.
  std::map<std::uint64_t, MonoTime> unanswered_messages_;
  std::uint64_t last_message_number_ = 0;  // The number of the last Pub/Sub message that was published.
  // The newest Pub/Sub messages, while they wait until a majority has confirmed that this server still leads.
  std::vector<SentMessage> unsent_messages_;
  std::deque<HeldReply> held_replies_;
  std::size_t held_bytes_ = 0;  // The memory that `held_replies_` uses.
  bool is_release_scheduled_ = false;
  std::unique_ptr<Timer> hold_timer_;
  // Sends the Pub/Sub messages to the shards of their channels. Created for the first message.
  std::unique_ptr<ClientPipeline> pipeline_;
  Guard guard_;
};

}  // namespace ringhold

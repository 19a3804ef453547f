// Inquiry asks a shard which elements it has popped for a blocking command whose reply did not arrive.
//
// It sends a BLPOP with an invalid timeout, under the original command's stamp and over the same connection.
// If the shard has kept a reply under that stamp, it repeats the reply. Otherwise the BLPOP fails, so the
// inquiry itself never pops an element. The question is repeated for as long as the shard would remember a
// pop. After that, the inquiry reports that the outcome is unknown.
//
// Owned by AbandonedWaits.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/upstream/put_back.h"
#include "cluster/upstream/sender.h"
#include "common/reactor/scheduler.h"

namespace ringhold {

class Inquiry final : private ReplySink {
 public:
  // Receives the command's reply, or an empty string if there is none. It must not destroy this object
  // directly.
  using Done = std::function<void(std::string_view reply)>;

  Inquiry(Router& router, const UpstreamRequest& request);
  ~Inquiry() override;
  Inquiry(const Inquiry&) = delete;
  Inquiry& operator=(const Inquiry&) = delete;

  // Nothing is sent until a later callback.
  void start(Done done);
  const PoppingClient& popping_client() const { return popping_client_; }
  std::vector<std::string_view> command() const { return sink_arguments(arguments_); }

 private:
  void send_inquiry();
  void on_reply(std::uint64_t tag, const TypedReply& reply, std::string_view arguments) override;
  void finish(std::string_view reply);

  Router& router_;
  PoppingClient popping_client_;
  RequestState original_state_;         // A copy of the original request's state. Its pointers are not used.
  std::string arguments_;               // The encoded arguments of the blocking command.
  std::string key_;                     // The first key of the blocking command.
  Sender inquiry_sender_;               // Sends the inquiry to the key's shard.
  std::unique_ptr<Timer> retry_timer_;  // Null once the inquiry has ended.
  Done done_;
};

}  // namespace ringhold

// Inquiry: asks a shard what it has taken for a blocking command whose reply did not arrive.
//
// It sends a BLPOP with an invalid timeout under that command's stamp, on that command's lane. If the shard
// has kept a reply under the stamp, it repeats the reply. Otherwise the BLPOP fails, so nothing is taken now.
// It asks again for as long as the shard would remember a take, and then reports that the fate is unknown.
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
  // Gets the command's reply, or an empty text. It must not destroy this object at once.
  using Done = std::function<void(std::string_view reply)>;

  Inquiry(Router& router, const UpstreamRequest& request);
  ~Inquiry() override;
  Inquiry(const Inquiry&) = delete;
  Inquiry& operator=(const Inquiry&) = delete;

  // It sends nothing before a later callback.
  void start(Done done);
  const Taker& taker() const { return taker_; }
  std::vector<std::string_view> command() const { return sink_arguments(arguments_); }

 private:
  void ask();
  void on_reply(std::uint64_t tag, const TypedReply& reply, std::string_view arguments) override;
  void finish(std::string_view reply);

  Router& router_;
  Taker taker_;
  RequestState lost_;  // of the command; its pointers are not used
  std::string arguments_;
  std::string key_;
  Sender sender_;
  std::unique_ptr<Timer> timer_;  // null once it has ended
  Done done_;
};

}  // namespace ringhold

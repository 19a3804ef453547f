// CountedSubscriptions tells the shard of an unsharded database which channels one client of that database
// has subscribed to.
//
// A script runs at the shard of its database. Its PUBLISH must return the number of subscribers immediately,
// although the channel may belong to another shard. So each channel is registered a second time, under the
// database's number. That registration is only counted, and never receives a message.
//
// Owned by a ClusterClient.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string_view>

#include "cluster/upstream/sender.h"
#include "common/base/channel_kind.h"
#include "common/base/guard.h"
#include "common/reactor/world.h"

namespace ringhold {

class CountedSubscriptions final : private ReplySink {
 public:
  // Called once, possibly immediately, when the shard has answered or a short timeout has passed. The timeout
  // is short because the subscription itself needs only its channel's shard.
  using Done = std::function<void()>;

  // `router` outlives this object.
  CountedSubscriptions(Router& router, std::uint64_t client);

  // Registers a subscription. `name.home` is the database that the client has selected.
  void begin(std::uint64_t id, const ChannelName& name, TenantId tenant, Done done);
  void end(std::uint64_t id, Done done);
  std::size_t held_bytes() const;

 private:
  void await_answer(std::uint64_t id, Done done);
  void stop_awaiting(std::uint64_t id);
  void stop_awaiting_all();
  void on_waiting(std::uint64_t id) override;
  void on_reply(std::uint64_t id, const TypedReply& reply, std::string_view arguments) override;

  Sender subscription_sender_;
  std::set<std::uint64_t> active_ids_;  // The ids of the subscriptions that have begun and not ended.
  // The callback of each subscription that waits for its shard's answer, keyed by subscription id.
  std::map<std::uint64_t, Done> pending_callbacks_;
  std::unique_ptr<Timer> answer_timer_;  // Calls `pending_callbacks_` if the shard does not answer in time.
  Guard guard_;
};

}  // namespace ringhold

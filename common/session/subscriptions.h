// Subscriptions: the channels and patterns of one client, with their confirmations and messages in Redis's
// format.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/byte_buffer.h"
#include "common/base/channel_kind.h"
#include "common/resp/reply_writer.h"

namespace ringhold {

class Subscriptions {
 public:
  bool empty() const { return names_.empty(); }
  std::size_t count(ChannelKind kind) const;

  // Writes the confirmation. Returns the number of the new subscription, or 0 if it already existed.
  std::uint64_t add(ChannelKind kind, std::string_view name, ReplyWriter& reply);
  // Writes the confirmation of its end. Returns the subscription's number, or 0 if there was none.
  std::uint64_t remove(ChannelKind kind, std::string_view name, ReplyWriter& reply);
  // Removes a subscription without a confirmation.
  void drop(std::uint64_t id);
  std::vector<std::string> names(ChannelKind kind) const;
  std::vector<std::uint64_t> clear();
  // The reply to UNSUBSCRIBE without any subscription.
  void write_none(ChannelKind kind, ReplyWriter& reply) const;
  // False if the subscription no longer exists.
  bool write_message(std::uint64_t id, std::string_view channel, std::string_view text,
                     ReplyWriter& reply) const;

 private:
  std::size_t told_count(ChannelKind kind) const;

  std::map<ChannelName, std::uint64_t> names_;
  std::map<std::uint64_t, const ChannelName*> by_id_;
  std::uint64_t next_id_ = 1;
  std::size_t counts_[3] = {};
};

}  // namespace ringhold

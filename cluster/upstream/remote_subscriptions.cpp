#include "cluster/upstream/remote_subscriptions.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "cluster/upstream/router.h"
#include "common/command/command_table.h"

namespace ringhold {

namespace {

auto find_tag(const std::map<std::string, std::uint64_t>& tags, std::uint64_t tag) {
  return std::find_if(tags.begin(), tags.end(), [tag](const auto& entry) { return entry.second == tag; });
}

}  // namespace

void RemoteSubscriptions::begin(std::uint64_t id, ChannelKind kind, std::string_view name, TenantId tenant,
                                Database home) {
  subscription_sender_.set_tenant(tenant);
  database_ = home;
  Subscription& subscription = subscriptions_[id];
  subscription.name = name;
  subscription.kind = kind;
  subscription.is_everywhere = is_everywhere(kind, name);
  if (kind == ChannelKind::kPattern && pattern_order_ == nullptr && router_.topology() != nullptr)
    pattern_order_ = std::make_unique<PatternOrder>(router_, subscription_sender_, handler_);
  if (subscription.is_everywhere && router_.topology() != nullptr)
    return subscribe_everywhere(id, subscription);
  subscription.is_everywhere
      ? handler_.on_subscription_changed(id, "-CLUSTERDOWN no topology is known yet\r\n")
      : subscribe_at(id, subscription, "", /*keeps_retrying=*/false);
}

void RemoteSubscriptions::subscribe_everywhere(std::uint64_t id, Subscription& subscription) {
  std::vector<std::string> shards;
  for (const Shard& shard : router_.topology()->shards) {
    if (!subscription.tags.contains(shard.name)) shards.push_back(shard.name);
  }
  // Mark all shards as missing first, because the first request may be answered immediately.
  for (const std::string& shard : shards)
    subscription.unanswered_tags.insert(subscription.tags[shard] = ++next_tag_);
  for (const std::string& shard : shards) {
    const auto still = subscriptions_.find(id);
    if (still == subscriptions_.end()) return;
    subscribe_at(id, still->second, shard, still->second.is_confirmed);
  }
}

void RemoteSubscriptions::subscribe_at(std::uint64_t id, Subscription& subscription, const std::string& shard,
                                       bool keeps_retrying) {
  std::uint64_t& tag = subscription.tags[shard];
  if (tag == 0) subscription.unanswered_tags.insert(tag = ++next_tag_);
  id_by_tag_[tag] = id;
  std::string kind(1, static_cast<char>(subscription.kind));
  if (hidden_ && subscription.is_everywhere) kind += std::to_string(hidden_->number);
  const std::string name = subscription.name;
  const CommandRow& row =
      command_row(subscription.is_everywhere ? CommandId::kListenEverywhere : CommandId::kListen);
  const std::string_view args[] = {row.name, name, kind};
  ClientCommand command{row, args};
  command.database = database_;
  command.keeps_retrying = keeps_retrying;
  subscription.is_everywhere ? subscription_sender_.submit_to_shard(command, shard, *this, tag)
                             : subscription_sender_.submit(command, *this, tag);
}

void RemoteSubscriptions::end(std::uint64_t id) {
  const auto found = subscriptions_.find(id);
  if (found == subscriptions_.end()) return handler_.on_subscription_changed(id, {});
  const Subscription subscription = std::move(found->second);
  subscriptions_.erase(found);
  std::vector<std::uint64_t> asked;
  for (const auto& [shard, tag] : subscription.tags) {
    if (id_by_tag_.erase(tag) > 0) asked.push_back(tag);
  }
  if (asked.empty()) return handler_.on_subscription_changed(id, {});
  unconfirmed_end_counts_[id] = asked.size();
  for (const std::uint64_t tag : asked) {
    ending_id_by_tag_[tag] = id;
    subscription_sender_.end_wait(tag);
  }
}

void RemoteSubscriptions::record_end(std::uint64_t tag) {
  const auto ended = ending_id_by_tag_.extract(tag);
  if (!ended || --unconfirmed_end_counts_[ended.mapped()] > 0) return;
  unconfirmed_end_counts_.erase(ended.mapped());
  handler_.on_subscription_changed(ended.mapped(), {});
}

void RemoteSubscriptions::on_topology_changed() {
  std::vector<std::uint64_t> everywhere;
  for (const auto& [id, subscription] : subscriptions_) {
    if (subscription.is_everywhere) everywhere.push_back(id);
  }
  for (const std::uint64_t id : everywhere) {
    if (const auto subscription = subscriptions_.find(id); subscription != subscriptions_.end())
      subscribe_everywhere(id, subscription->second);
    // Slots may have moved to a shard that does not have the subscription yet.
    if (const auto still = subscriptions_.find(id);
        still != subscriptions_.end() && still->second.is_confirmed && !still->second.unanswered_tags.empty())
      handler_.on_subscription_gap(id);
  }
}

// A pattern counts as active once all reachable shards have it. A shard that is down cannot send messages
// anyway.
void RemoteSubscriptions::record_answer(std::uint64_t id, Subscription& subscription, std::uint64_t tag,
                                        std::string_view error) {
  subscription.unanswered_tags.erase(tag);
  if (subscription.is_confirmed) return handler_.on_subscription_gap(id);
  if (!subscription.unanswered_tags.empty()) return;
  subscription.is_confirmed = true;
  handler_.on_subscription_changed(id, subscription.is_everywhere ? std::string_view() : error);
}

void RemoteSubscriptions::on_waiting(std::uint64_t tag) {
  const auto id = id_by_tag_.find(tag);
  if (id != id_by_tag_.end()) record_answer(id->second, subscriptions_[id->second], tag, {});
}

void RemoteSubscriptions::on_interrupted(std::uint64_t tag) {
  const auto id = id_by_tag_.find(tag);
  if (id == id_by_tag_.end() || !subscriptions_[id->second].is_confirmed) return;
  subscriptions_[id->second].unanswered_tags.insert(tag);
  handler_.on_subscription_gap(id->second);
}

// A subscription gets a reply when it has been ended, or when its shard has left the cluster or is
// unreachable.
void RemoteSubscriptions::on_reply(std::uint64_t tag, const TypedReply& reply,
                                   std::string_view /*arguments*/) {
  const auto found = id_by_tag_.find(tag);
  if (found == id_by_tag_.end()) return record_end(tag);
  const std::uint64_t id = found->second;
  id_by_tag_.erase(found);
  Subscription& subscription = subscriptions_[id];
  const auto part = find_tag(subscription.tags, tag);
  const std::string shard = part->first;
  subscription.tags.erase(part);
  if (reply.error == ErrorKind::kBuffersFull || reply.error == ErrorKind::kRequestTooLarge)
    return handler_.on_subscription_lost();
  record_answer(id, subscription, tag, reply.bytes);
  const auto still = subscriptions_.find(id);
  // Keep retrying until the shard is back, however long that takes.
  if (still != subscriptions_.end() && still->second.is_everywhere &&
      router_.topology()->find_shard(shard) != nullptr)
    subscribe_at(id, still->second, shard, /*keeps_retrying=*/true);
}

void RemoteSubscriptions::on_event_skipped(std::uint64_t tag) {
  if (id_by_tag_.contains(tag)) handler_.on_subscription_lost();
}

void RemoteSubscriptions::on_event(std::uint64_t tag, std::string_view channel, std::string_view text) {
  const auto id = id_by_tag_.find(tag);
  if (id == id_by_tag_.end()) return;
  // Keyspace notifications come from the shard of their key, not from the shard of their channel.
  if (pattern_order_ != nullptr && pattern_order_->is_needed() && !is_about_keys(channel)) {
    const Subscription& subscription = subscriptions_[id->second];
    if (subscription.kind == ChannelKind::kPattern)
      return pattern_order_->on_message(id->second, find_tag(subscription.tags, tag)->first,
                                        slot_of(channel, database_), channel, text);
  }
  handler_.on_subscription_message(id->second, channel, text);
}

}  // namespace ringhold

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
  sender_.set_tenant(tenant);
  home_ = home;
  Subscription& subscription = all_[id];
  subscription.name = name;
  subscription.kind = kind;
  subscription.is_everywhere = is_everywhere(kind, name);
  if (kind == ChannelKind::kPattern && pattern_order_ == nullptr && router_.topology() != nullptr)
    pattern_order_ = std::make_unique<PatternOrder>(router_, sender_, handler_);
  if (subscription.is_everywhere && router_.topology() != nullptr) return ask_everywhere(id, subscription);
  subscription.is_everywhere
      ? handler_.on_subscription_changed(id, "-CLUSTERDOWN no topology is known yet\r\n")
      : ask(id, subscription, "", /*keeps_retrying=*/false);
}

void RemoteSubscriptions::ask_everywhere(std::uint64_t id, Subscription& subscription) {
  std::vector<std::string> shards;
  for (const Shard& shard : router_.topology()->shards) {
    if (!subscription.tags.contains(shard.name)) shards.push_back(shard.name);
  }
  // Mark all shards as missing first, because the first request may be answered immediately.
  for (const std::string& shard : shards) subscription.missing.insert(subscription.tags[shard] = ++next_tag_);
  for (const std::string& shard : shards) {
    const auto still = all_.find(id);
    if (still == all_.end()) return;
    ask(id, still->second, shard, still->second.is_confirmed);
  }
}

void RemoteSubscriptions::ask(std::uint64_t id, Subscription& subscription, const std::string& shard,
                              bool keeps_retrying) {
  std::uint64_t& tag = subscription.tags[shard];
  if (tag == 0) subscription.missing.insert(tag = ++next_tag_);
  by_tag_[tag] = id;
  const char kind[] = {static_cast<char>(subscription.kind), '\0'};
  const std::string name = subscription.name;
  const CommandRow& row =
      command_row(subscription.is_everywhere ? CommandId::kListenEverywhere : CommandId::kListen);
  const std::string_view args[] = {row.name, name, kind};
  ClientCommand command{row, args};
  command.database = home_;
  command.keeps_retrying = keeps_retrying;
  subscription.is_everywhere ? sender_.submit_to_shard(command, shard, *this, tag)
                             : sender_.submit(command, *this, tag);
}

void RemoteSubscriptions::end(std::uint64_t id) {
  const auto found = all_.find(id);
  if (found == all_.end()) return handler_.on_subscription_changed(id, {});
  const Subscription subscription = std::move(found->second);
  all_.erase(found);
  std::vector<std::uint64_t> asked;
  for (const auto& [shard, tag] : subscription.tags) {
    if (by_tag_.erase(tag) > 0) asked.push_back(tag);
  }
  if (asked.empty()) return handler_.on_subscription_changed(id, {});
  ends_missing_[id] = asked.size();
  for (const std::uint64_t tag : asked) {
    ending_[tag] = id;
    sender_.end_wait(tag);
  }
}

void RemoteSubscriptions::record_end(std::uint64_t tag) {
  const auto ended = ending_.extract(tag);
  if (!ended || --ends_missing_[ended.mapped()] > 0) return;
  ends_missing_.erase(ended.mapped());
  handler_.on_subscription_changed(ended.mapped(), {});
}

void RemoteSubscriptions::on_topology_changed() {
  std::vector<std::uint64_t> everywhere;
  for (const auto& [id, subscription] : all_) {
    if (subscription.is_everywhere) everywhere.push_back(id);
  }
  for (const std::uint64_t id : everywhere) {
    if (const auto subscription = all_.find(id); subscription != all_.end())
      ask_everywhere(id, subscription->second);
    // Slots may have moved to a shard that does not have the subscription yet.
    if (const auto still = all_.find(id);
        still != all_.end() && still->second.is_confirmed && !still->second.missing.empty())
      handler_.on_subscription_gap(id);
  }
}

// A pattern counts as active once all reachable shards have it. A shard that is down cannot send messages
// anyway.
void RemoteSubscriptions::record_answer(std::uint64_t id, Subscription& subscription, std::uint64_t tag,
                                        std::string_view error) {
  subscription.missing.erase(tag);
  if (subscription.is_confirmed) return handler_.on_subscription_gap(id);
  if (!subscription.missing.empty()) return;
  subscription.is_confirmed = true;
  handler_.on_subscription_changed(id, subscription.is_everywhere ? std::string_view() : error);
}

void RemoteSubscriptions::on_waiting(std::uint64_t tag) {
  const auto id = by_tag_.find(tag);
  if (id != by_tag_.end()) record_answer(id->second, all_[id->second], tag, {});
}

void RemoteSubscriptions::on_interrupted(std::uint64_t tag) {
  const auto id = by_tag_.find(tag);
  if (id == by_tag_.end() || !all_[id->second].is_confirmed) return;
  all_[id->second].missing.insert(tag);
  handler_.on_subscription_gap(id->second);
}

// A subscription gets a reply when it has been ended, or when its shard has left the cluster or is
// unreachable.
void RemoteSubscriptions::on_reply(std::uint64_t tag, const TypedReply& reply,
                                   std::string_view /*arguments*/) {
  const auto found = by_tag_.find(tag);
  if (found == by_tag_.end()) return record_end(tag);
  const std::uint64_t id = found->second;
  by_tag_.erase(found);
  Subscription& subscription = all_[id];
  const auto part = find_tag(subscription.tags, tag);
  const std::string shard = part->first;
  subscription.tags.erase(part);
  if (reply.error == ErrorKind::kBuffersFull || reply.error == ErrorKind::kRequestTooLarge)
    return handler_.on_subscription_lost();
  record_answer(id, subscription, tag, reply.bytes);
  const auto still = all_.find(id);
  // Keep retrying until the shard is back, however long that takes.
  if (still != all_.end() && still->second.is_everywhere && router_.topology()->find_shard(shard) != nullptr)
    ask(id, still->second, shard, /*keeps_retrying=*/true);
}

void RemoteSubscriptions::on_event_skipped(std::uint64_t tag) {
  if (by_tag_.contains(tag)) handler_.on_subscription_lost();
}

void RemoteSubscriptions::on_event(std::uint64_t tag, std::string_view channel, std::string_view text) {
  const auto id = by_tag_.find(tag);
  if (id == by_tag_.end()) return;
  // Keyspace notifications come from the shard of their key, not from the shard of their channel.
  if (pattern_order_ != nullptr && pattern_order_->is_needed() && !is_about_keys(channel)) {
    const Subscription& subscription = all_[id->second];
    if (subscription.kind == ChannelKind::kPattern)
      return pattern_order_->take(id->second, find_tag(subscription.tags, tag)->first,
                                  slot_of(channel, home_), channel, text);
  }
  handler_.on_subscription_message(id->second, channel, text);
}

}  // namespace ringhold

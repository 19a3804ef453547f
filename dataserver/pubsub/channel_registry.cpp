#include "dataserver/pubsub/channel_registry.h"

#include <algorithm>

#include "common/base/bug.h"
#include "common/base/limits.h"
#include "common/base/slot.h"
#include "common/base/text.h"
#include "common/tracking/limits.h"

namespace ringhold {

namespace {

constexpr std::string_view kUnsubscribed = "+OK\r\n";

// Returns true if the channel or pattern may match a keyspace notification channel.
bool may_match_key_events(ChannelKind kind, std::string_view name) {
  constexpr std::string_view kPrefix = "__key";
  const std::size_t plain = kind == ChannelKind::kPattern ? name.find_first_of("*?[\\") : name.size();
  return kind != ChannelKind::kShard && !is_feed(kind) &&
         name.substr(0, std::min(plain, kPrefix.size())) ==
             kPrefix.substr(0, std::min(plain, kPrefix.size()));
}

// The last argument of LISTEN has the letter of the kind, and then perhaps the number of a database.
std::optional<Database> hidden_database_in(std::string_view kind) {
  const auto number = kind.empty() ? std::nullopt : parse_int64(kind.substr(1));
  if (!number) return std::nullopt;
  return Database{static_cast<std::uint8_t>(*number)};
}

}  // namespace

void ChannelRegistry::add(const HeldRequest& held, HeldRequestHandler& handler, std::uint64_t request) {
  const auto args = held.args;
  const auto kind = static_cast<ChannelKind>(args[2].empty() ? 'c' : args[2].front());
  const ChannelName name{kind, held.database, std::string(args[1])};
  Subscribers& subscribers = subscribers_by_name_[name];
  subscribers.is_everywhere = find_command(args).row->id == CommandId::kListenEverywhere;
  if (kind == ChannelKind::kPattern && subscribers.pattern == nullptr) {
    // A pattern that exceeds the limits matches nothing.
    if (Result<Glob> glob = Glob::parse(name.text); glob.ok())
      subscribers.pattern = std::make_unique<Glob>(std::move(*glob));
  }
  const std::optional<Database> hidden = hidden_database_in(args[2]);
  auto group = std::ranges::find_if(subscribers.links, [&](const LinkSubscriptions& known) {
    return known.handler == &handler && known.hidden == hidden;
  });
  if (group == subscribers.links.end()) group = subscribers.links.insert(group, {&handler, hidden, {}});
  group->requests.insert(request);
  name_by_subscription_[{&handler, request}] = name;
  report_subscribers(kind);
  if (!subscribers.matches_key_events && may_match_key_events(name.kind, name.text)) {
    subscribers.matches_key_events = true;
    subscribers.asks_for_key_events = name.text.contains("__key");
    on_key_subscribers(++key_event_name_count_ > 0);
  }
}

void ChannelRegistry::remove(std::map<Request, ChannelName>::iterator request) {
  const auto& [who, name] = *request;
  const auto subscribers = subscribers_by_name_.find(name);
  std::vector<LinkSubscriptions>& links = subscribers->second.links;
  const auto group = std::find_if(links.begin(), links.end(), [&who = who](const LinkSubscriptions& known) {
    return known.handler == who.first && known.requests.contains(who.second);
  });
  group->requests.erase(who.second);
  if (group->requests.empty()) links.erase(group);
  if (links.empty()) {
    if (subscribers->second.matches_key_events) on_key_subscribers(--key_event_name_count_ > 0);
    subscribers_by_name_.erase(subscribers);
    report_subscribers(name.kind);
  }
  name_by_subscription_.erase(request);
}

void ChannelRegistry::cancel(HeldRequestHandler& handler, std::uint64_t request) {
  const auto found = name_by_subscription_.find({&handler, request});
  if (found == name_by_subscription_.end()) return;
  remove(found);
  handler.on_wait_ended(request, ReplyStatus::kDone, kUnsubscribed);
}

void ChannelRegistry::forget(HeldRequestHandler& handler) {
  for (auto next = name_by_subscription_.lower_bound({&handler, 0});
       next != name_by_subscription_.end() && next->first.first == &handler;)
    remove(next++);
}

template <typename Visit>
void ChannelRegistry::for_each_match(const ChannelName& name, Visit&& visit) const {
  const auto& [kind, home, channel] = name;
  if (const auto found = subscribers_by_name_.find(name); found != subscribers_by_name_.end())
    visit(found->second);
  if (kind == ChannelKind::kShard) return;
  for (auto next = subscribers_by_name_.lower_bound({ChannelKind::kPattern, home, {}});
       next != subscribers_by_name_.end() && next->first.kind == ChannelKind::kPattern &&
       (next->first.home == home || broken("channel-shared"));
       ++next) {
    const Subscribers& subscribers = next->second;
    if (subscribers.pattern != nullptr && subscribers.pattern->matches(channel)) visit(subscribers);
  }
}

bool ChannelRegistry::has_no_receiver(const ChannelName& name) const {
  if (is_ownership_check_scheduled_ || world_.clock.turn_time() < settled_at_ ||
      subscribers_by_name_.contains(name))
    return false;
  bool has_none = true;
  for_each_match(name, [&has_none](const Subscribers& /*subscribers*/) { has_none = false; });
  return has_none;
}

// If the channel belongs to another shard, this server knows only the matching patterns, and the subscribers
// that have selected the publisher's database (cluster/upstream/counted_subscriptions.h).
std::size_t ChannelRegistry::count_receivers(const SentMessage& message, Database database) const {
  std::size_t receivers = 0;
  const auto add = [&receivers](const Subscribers& subscribers) {
    for (const LinkSubscriptions& group : subscribers.links) receivers += group.requests.size();
  };
  ChannelName name{message.kind, message.home, message.channel};
  for_each_match(name, add);
  if (subscribers_by_name_.contains(name) || broken("subscribers-uncounted")) return receivers;
  name.home = database;
  if (const auto counted = subscribers_by_name_.find(name); counted != subscribers_by_name_.end())
    add(counted->second);
  return receivers;
}

std::size_t ChannelRegistry::send(const ChannelName& name, std::string_view text,
                                  std::optional<Database> about, bool only_if_asked) {
  if (!about && before_message) before_message();
  std::size_t count = 0;
  for_each_match(name, [&](const Subscribers& subscribers) {
    if (only_if_asked && !subscribers.asks_for_key_events) return;
    for (const LinkSubscriptions& group : subscribers.links) {
      if (about && about == group.hidden) continue;
      count += group.requests.size();
      group.handler->on_message({group.requests.begin(), group.requests.end()}, name.text, text);
    }
  });
  return count;
}

void ChannelRegistry::report_subscribers(ChannelKind kind) const {
  const auto& report = kind == ChannelKind::kPrefix ? on_prefix_subscribers : on_monitors;
  if (!is_feed(kind) || !report) return;
  const auto first = subscribers_by_name_.lower_bound({kind, {}, {}});
  report(first != subscribers_by_name_.end() && first->first.kind == kind);
}

void ChannelRegistry::for_each_prefix(const std::function<void(const ChannelName&)>& visit) const {
  for (auto next = subscribers_by_name_.lower_bound({ChannelKind::kPrefix, {}, {}});
       next != subscribers_by_name_.end() && next->first.kind == ChannelKind::kPrefix; ++next)
    visit(next->first);
}

bool ChannelRegistry::feed(const ChannelName& name, std::string_view text) {
  const auto found = subscribers_by_name_.find(name);
  if (found == subscribers_by_name_.end()) return true;
  std::vector<Request> missed;
  for (const auto& [handler, hidden, requests] : found->second.links) {
    if (handler->unsent() <= limits::kFeedBytesMax) {
      handler->on_message({requests.begin(), requests.end()}, {}, text);
    } else {
      for (const std::uint64_t request : requests) missed.emplace_back(handler, request);
    }
  }
  if (name.kind == ChannelKind::kPrefix && !missed.empty()) {
    world_.scheduler.defer(guard_.wrap([this, missed] {
      for (const Request& one : missed) {
        if (name_by_subscription_.contains(one)) cancel(*one.first, one.second);
      }
    }));
  }
  return missed.empty();
}

// A channel that is registered at every leader is counted and listed only by the owner of its slot.
bool ChannelRegistry::is_served_here(const ChannelName& name, const Subscribers& subscribers) const {
  return !subscribers.is_everywhere || shard_.placement().ownership().owns(slot_of(name.text, name.home));
}

std::size_t ChannelRegistry::count(const ChannelName& name) const {
  const auto found = subscribers_by_name_.find(name);
  if (found == subscribers_by_name_.end() || !is_served_here(found->first, found->second)) return 0;
  std::size_t count = 0;
  for (const LinkSubscriptions& group : found->second.links) count += group.requests.size();
  return count;
}

void ChannelRegistry::list(ChannelKind kind, Database home, std::span<const std::string_view> pattern,
                           ReplyWriter& reply) const {
  const Result<Glob> glob = Glob::parse(pattern.empty() ? std::string_view("*") : pattern.front());
  if (!glob) return reply.error(glob.error().message);
  std::vector<std::string_view> found;
  for (const auto& [name, subscribers] : subscribers_by_name_) {
    if (name.kind == kind && name.home == home && is_served_here(name, subscribers) &&
        glob->matches(name.text))
      found.emplace_back(name.text);
  }
  reply.array(found.size());
  for (const std::string_view name : found) reply.bulk(name);
}

void ChannelRegistry::answer(const Call& call, ReplyWriter& reply) const {
  const CommandRow& row = *call.row;
  const Database home = call.database;
  const bool is_sharded =
      row.id == CommandId::kPubsubShardchannels || row.id == CommandId::kPubsubShardnumsub;
  const ChannelKind kind = is_sharded ? ChannelKind::kShard : ChannelKind::kChannel;
  const auto own = call.args.subspan(2);
  if (row.id == CommandId::kPubsubNumpat) {
    const auto patterns =
        std::count_if(subscribers_by_name_.begin(), subscribers_by_name_.end(), [home](const auto& entry) {
          return entry.first.kind == ChannelKind::kPattern && entry.first.home == home;
        });
    return reply.integer(patterns);
  }
  if (row.id == CommandId::kPubsubChannels || row.id == CommandId::kPubsubShardchannels)
    return list(kind, home, own, reply);
  reply.array(2 * own.size());
  for (const std::string_view name : own) {
    reply.bulk(name);
    reply.integer(static_cast<std::int64_t>(count({kind, home, std::string(name)})));
  }
}

void ChannelRegistry::remove_direct_subscriber(const ChannelName& name) {
  if (const auto found = direct_subscribers_.find(name); --found->second == 0)
    direct_subscribers_.erase(found);
}

std::size_t ChannelRegistry::count_proxy_subscribers(const ChannelName& name) const {
  const auto found = subscribers_by_name_.find(name);
  if (found == subscribers_by_name_.end() || !is_served_here(name, found->second)) return 0;
  std::size_t count = 0;
  for (const LinkSubscriptions& group : found->second.links)
    count += group.handler->is_data_server() ? 0 : group.requests.size();
  return count;
}

void ChannelRegistry::answer_cluster_client(const CommandRow& row, std::span<const std::string_view> args,
                                            ReplyWriter& reply) const {
  if (row.id == CommandId::kPubsubNumpat) {
    const auto is_pattern = [](const auto& entry) {
      return entry.first.kind == ChannelKind::kPattern && !entry.first.home.is_whole();
    };
    const auto at_proxies =
        std::count_if(subscribers_by_name_.begin(), subscribers_by_name_.end(), [&](const auto& entry) {
          return is_pattern(entry) && !direct_subscribers_.contains(entry.first) &&
                 count_proxy_subscribers(entry.first) > 0;
        });
    return reply.integer(at_proxies +
                         std::count_if(direct_subscribers_.begin(), direct_subscribers_.end(), is_pattern));
  }
  const ChannelKind kind =
      row.id == CommandId::kPubsubShardnumsub ? ChannelKind::kShard : ChannelKind::kChannel;
  reply.array(2 * (args.size() - 2));
  for (const std::string_view text : args.subspan(2)) {
    const ChannelName name{kind, {}, std::string(text)};
    const auto own = direct_subscribers_.find(name);
    reply.bulk(text);
    reply.integer(static_cast<std::int64_t>(count_proxy_subscribers(name) +
                                            (own == direct_subscribers_.end() ? 0 : own->second)));
  }
}

// --- changes of leader and slots ---

void ChannelRegistry::on_ownership_changed() {
  if (std::exchange(is_ownership_check_scheduled_, true)) return;
  world_.scheduler.defer(guard_.wrap([this] {
    is_ownership_check_scheduled_ = false;
    return_unserved_subscriptions();
  }));
}

bool ChannelRegistry::has_new_channels() const {
  return shard_.leads() &&
         (!was_leader_ || served_since_version_ != shard_.placement().ownership().changed_at());
}

// One read from a link can bring a topology and a PUBLISH, which then runs before the deferred check.
MonoTime ChannelRegistry::settled_at() const {
  if (is_ownership_check_scheduled_ && has_new_channels())
    return world_.clock.turn_time() + limits::kListenersReturn;
  return settled_at_;
}

void ChannelRegistry::return_unserved_subscriptions() {
  const bool leads = shard_.leads();
  const bool is_new = has_new_channels();
  was_leader_ = leads;
  served_since_version_ = shard_.placement().ownership().changed_at();
  if (is_new) settled_at_ = world_.clock.turn_time() + limits::kListenersReturn;
  for (auto next = name_by_subscription_.begin(); next != name_by_subscription_.end();) {
    const auto request = next++;
    const bool is_here =
        subscribers_by_name_.find(request->second)->second.is_everywhere ||
        shard_.placement().ownership().owns(slot_of(request->second.text, request->second.home));
    if (leads && is_here) continue;
    const Request who = request->first;
    remove(request);
    who.first->on_wait_ended(who.second, leads ? ReplyStatus::kNotOwner : ReplyStatus::kNotLeader,
                             kUnsubscribed);
  }
}

}  // namespace ringhold

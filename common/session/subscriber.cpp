#include "common/session/subscriber.h"

#include <utility>

#include "common/base/bug.h"
#include "common/base/log.h"

namespace ringhold {

namespace {

bool subscribes(const CommandRow& row) {
  return row.id == CommandId::kSubscribe || row.id == CommandId::kPsubscribe ||
         row.id == CommandId::kSsubscribe;
}

}  // namespace

ChannelKind channel_kind(const CommandRow& row) {
  if (row.id == CommandId::kPsubscribe || row.id == CommandId::kPunsubscribe) return ChannelKind::kPattern;
  const bool is_of_shard = row.id == CommandId::kSsubscribe || row.id == CommandId::kSunsubscribe ||
                           row.id == CommandId::kSpublish;
  return is_of_shard ? ChannelKind::kShard : ChannelKind::kChannel;
}

bool changes_subscriptions(const CommandRow& row) {
  return subscribes(row) || row.id == CommandId::kUnsubscribe || row.id == CommandId::kPunsubscribe ||
         row.id == CommandId::kSunsubscribe;
}

void Subscriber::execute(const CommandRow& row, Args args) {
  replies_.ignore_reply_mode();
  if (subscribes(row)) return subscribe(channel_kind(row), args.subspan(1));
  unsubscribe(channel_kind(row), args.subspan(1));
}

void Subscriber::subscribe(ChannelKind kind, Args names) {
  if (subscriptions_.count(kind) + names.size() > limits::kSubscriptionsMax)
    return replies_.error(
        fmt::format("ERR a client can subscribe to at most {} channels", limits::kSubscriptionsMax));
  ReplyWriter writer = begin_change();
  std::vector<std::pair<std::uint64_t, std::string_view>> added;
  for (const std::string_view name : names) {
    if (const std::uint64_t id = subscriptions_.add(kind, name, writer); id != 0)
      added.emplace_back(id, name);
  }
  record_counts();
  if (added.empty()) return end_change();
  // List all before the first is sent: each may be answered at once, and the last answer ends the change.
  for (const auto& [id, name] : added) change_->missing.insert(id);
  for (const auto& [id, name] : added) upstream_.subscribe(id, kind, name, *this);
}

void Subscriber::unsubscribe(ChannelKind kind, Args given) {
  std::vector<std::string> names(given.begin(), given.end());
  if (names.empty()) names = subscriptions_.names(kind);
  ReplyWriter writer = begin_change();
  if (names.empty()) subscriptions_.write_none(kind, writer);
  std::vector<std::uint64_t> removed;
  for (const std::string& name : names) {
    if (const std::uint64_t id = subscriptions_.remove(kind, name, writer); id != 0) removed.push_back(id);
  }
  remove_upstream(removed);
}

void Subscriber::reset() {
  begin_change().simple("RESET");
  remove_upstream(subscriptions_.clear());
}

void Subscriber::remove_upstream(const std::vector<std::uint64_t>& ids) {
  record_counts();
  if (ids.empty()) return end_change();
  change_->missing.insert(ids.begin(), ids.end());
  for (const std::uint64_t id : ids) upstream_.unsubscribe(id, *this);
}

ReplyWriter Subscriber::begin_change() {
  change_ = std::make_unique<Change>();
  change_->ticket = replies_.defer();
  replies_.hold();
  return {change_->reply, client_.version};
}

void Subscriber::on_subscription_changed(std::uint64_t id, std::string_view error) {
  if (change_ == nullptr || change_->missing.erase(id) == 0) return;
  if (!error.empty() && change_->error.empty()) change_->error = error;
  if (!error.empty()) change_->failed.push_back(id);
  if (change_->missing.empty()) end_change();
}

void Subscriber::end_change() {
  const std::unique_ptr<Change> ended = std::exchange(change_, nullptr);
  replies_.release(/*resume=*/false);
  for (const std::uint64_t id : ended->failed) {
    subscriptions_.drop(id);
    upstream_.unsubscribe(id, *this);
  }
  record_counts();
  replies_.complete(ended->ticket, ended->error.empty() ? ended->reply.view() : ended->error);
  replies_.send_messages(ended->messages.view());
}

void Subscriber::record_counts() {
  client_.channels = subscriptions_.count(ChannelKind::kChannel);
  client_.patterns = subscriptions_.count(ChannelKind::kPattern);
  client_.shard_channels = subscriptions_.count(ChannelKind::kShard);
}

void Subscriber::on_subscription_message(std::uint64_t id, std::string_view channel, std::string_view text) {
  if (replies_.is_closed()) return;
  const bool is_early = change_ != nullptr && !broken(Bug::kMessageBeforeConfirmation);
  ByteBuffer& out = is_early ? change_->messages : replies_.message_buffer();
  const std::size_t before = out.size();
  ReplyWriter writer(out, client_.version);
  if (!subscriptions_.write_message(id, channel, text, writer)) return;
  stats_.record_output(out.size() - before);
  const std::size_t waiting =
      replies_.unsent_with_messages() + (change_ != nullptr ? change_->messages.size() : 0);
  if (!is_too_slow_for(waiting)) return replies_.stream().flush();
  log::warn("client {} id={}: closing the connection: it does not read its messages, and {} MiB are waiting",
            client_.address.text(), client_.id, waiting / limits::kMiB);
  replies_.kill();
}

// The same rule as Redis's client-output-buffer-limit for pubsub.
bool Subscriber::is_too_slow_for(std::size_t waiting) {
  if (waiting <= limits::kMessagesWaitingHigh) {
    slow_since_.reset();
    return false;
  }
  const MonoTime now = clock_.turn_time();
  if (!slow_since_) slow_since_ = now;
  return waiting > limits::kMessagesWaitingMax || now - *slow_since_ > limits::kSlowListenerTime;
}

}  // namespace ringhold

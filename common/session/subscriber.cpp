#include "common/session/subscriber.h"

#include <algorithm>
#include <utility>

#include "common/acl/user.h"
#include "common/base/bug.h"
#include "common/base/checksum.h"
#include "common/base/log.h"
#include "common/base/text.h"
#include "common/process/client_names.h"
#include "common/resp/memory_errors.h"

namespace ringhold {

namespace {

bool subscribes(const CommandRow& row) {
  return row.id == CommandId::kSubscribe || row.id == CommandId::kPsubscribe ||
         row.id == CommandId::kSsubscribe;
}

// Adds the prefix of the channel kind, which turns "subscribe" into "psubscribe" or "ssubscribe".
std::string with_prefix(ChannelKind kind, std::string_view word) {
  return std::string(kind == ChannelKind::kChannel   ? ""
                     : kind == ChannelKind::kPattern ? "p"
                                                     : "s")
      .append(word);
}

// Returns true if the channel carries the keyspace notifications of a database that the user may not use.
bool is_hidden_from(const acl::User& user, std::string_view channel) {
  if (!is_about_keys(channel)) return false;
  channel.remove_prefix(channel.find('@') + 1);
  const auto database = parse_int64(channel.substr(0, channel.find('_')));
  return database && !user.allows_database(*database);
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

bool Subscriber::is_allowed_by(const acl::User& user) const {
  return std::all_of(ids_by_name_.begin(), ids_by_name_.end(), [&user](const auto& one) {
    return user.allows_channel(one.first.text, one.first.kind == ChannelKind::kPattern);
  });
}

void Subscriber::add_names(ClientNames& names) const {
  for (const auto& [kind, counted] : {std::pair{ChannelKind::kChannel, ClientNames::kChannel},
                                      std::pair{ChannelKind::kPattern, ClientNames::kPattern},
                                      std::pair{ChannelKind::kShard, ClientNames::kShardChannel}}) {
    names[counted].count = subscription_count(kind);
    for (auto next = ids_by_name_.lower_bound({kind, {}, ""});
         next != ids_by_name_.end() && next->first.kind == kind; ++next) {
      if (!names[counted].add(client_.channel_database(), next->first.text)) break;
    }
  }
}

void Subscriber::execute(const CommandRow& row, Args args) {
  replies_.ignore_reply_mode();
  if (subscribes(row)) return subscribe(channel_kind(row), args.subspan(1));
  unsubscribe(channel_kind(row), args.subspan(1));
}

void Subscriber::subscribe(ChannelKind kind, Args names) {
  if (subscription_count(kind) + names.size() > limits::kSubscriptionsMax)
    return replies_.error(
        fmt::format("ERR a client can subscribe to at most {} channels", limits::kSubscriptionsMax));
  if (!replies_.reserve_subscriptions(upstream_.subscribed_bytes(),
                                      upstream_.bytes_to_subscribe(kind, names)))
    return replies_.error(text_of_error(kNoBufferMemory));
  ReplyWriter writer = begin_change();
  std::vector<std::pair<std::uint64_t, std::string_view>> added;
  for (const std::string_view name : names) {
    if (const auto [entry, is_new] = ids_by_name_.try_emplace({kind, {}, std::string(name)}, next_id_);
        is_new) {
      names_by_id_[next_id_] = &entry->first;
      added.emplace_back(next_id_++, name);
      ++subscription_count(kind);
    }
    write_confirmation(writer, kind, "subscribe", name);
  }
  if (added.empty()) return end_change();
  // Record all ids before sending the first, because each may be answered synchronously, and the last answer
  // ends the change.
  for (const auto& [id, name] : added) pending_change_->unconfirmed_ids.insert(id);
  for (const auto& [id, name] : added) upstream_.subscribe(id, kind, name, *this);
}

void Subscriber::unsubscribe(ChannelKind kind, Args given) {
  std::vector<std::string> names(given.begin(), given.end());
  if (given.empty()) {
    for (const auto& [name, id] : ids_by_name_) {
      if (name.kind == kind) names.push_back(name.text);
    }
  }
  ReplyWriter writer = begin_change();
  if (names.empty()) write_confirmation(writer, kind, "unsubscribe", std::nullopt);
  std::vector<std::uint64_t> removed;
  for (const std::string& name : names) {
    if (const auto found = ids_by_name_.find({kind, {}, name}); found != ids_by_name_.end()) {
      removed.push_back(found->second);
      drop_subscription(found->second);
    }
    write_confirmation(writer, kind, "unsubscribe", name);
  }
  unsubscribe_at_shards(removed);
}

void Subscriber::reset() {
  begin_change().simple("RESET");
  std::vector<std::uint64_t> all;
  for (const auto& [id, name] : names_by_id_) all.push_back(id);
  for (const std::uint64_t id : all) drop_subscription(id);
  unsubscribe_at_shards(all);
}

void Subscriber::drop_subscription(std::uint64_t id) {
  const auto dropped = names_by_id_.extract(id);
  if (!dropped) return;
  --subscription_count(dropped.mapped()->kind);
  ids_by_name_.erase(ids_by_name_.find(*dropped.mapped()));
}

void Subscriber::write_confirmation(ReplyWriter& reply, ChannelKind kind, std::string_view verb,
                                    std::optional<std::string_view> name) const {
  reply.push(3);
  reply.bulk(with_prefix(kind, verb));
  name ? reply.bulk(*name) : reply.null();
  // As in Redis, the reply counts the channels of SSUBSCRIBE separately from other channels and patterns.
  const std::size_t total =
      kind == ChannelKind::kShard ? client_.shard_channels : client_.channels + client_.patterns;
  reply.integer(static_cast<std::int64_t>(total));
}

void Subscriber::unsubscribe_at_shards(const std::vector<std::uint64_t>& ids) {
  if (ids.empty()) return end_change();
  pending_change_->unconfirmed_ids.insert(ids.begin(), ids.end());
  for (const std::uint64_t id : ids) upstream_.unsubscribe(id, *this);
}

ReplyWriter Subscriber::begin_change() {
  pending_change_ = std::make_unique<PendingChange>();
  pending_change_->ticket = replies_.defer();
  replies_.hold();
  return {pending_change_->reply, client_.version};
}

void Subscriber::on_subscription_changed(std::uint64_t id, std::string_view error) {
  if (pending_change_ == nullptr || pending_change_->unconfirmed_ids.erase(id) == 0) return;
  if (!error.empty() && pending_change_->error.empty()) pending_change_->error = error;
  if (!error.empty()) pending_change_->failed_ids.push_back(id);
  if (pending_change_->unconfirmed_ids.empty()) end_change();
}

void Subscriber::end_change() {
  const std::unique_ptr<PendingChange> ended = std::exchange(pending_change_, nullptr);
  replies_.release(/*resume=*/false);
  for (const std::uint64_t id : ended->failed_ids) {
    drop_subscription(id);
    upstream_.unsubscribe(id, *this);
  }
  replies_.complete(ended->ticket, ended->error.empty() ? ended->reply.view() : ended->error);
  const std::string_view messages[] = {ended->messages.view()};
  replies_.send_messages(messages);
}

void Subscriber::on_publish(std::string_view channel, std::string_view text) {
  // Nothing needs to be recorded during EXEC, because all messages wait for the end of EXEC anyway.
  if (has_subscriptions() && !replies_.is_in_reply())
    pending_publishes_.push_back({replies_.queue().mark() + 1, checksum(text, checksum(channel)), {}});
}

void Subscriber::on_replies() {
  while (!pending_publishes_.empty() &&
         (replies_.queue().empty() || replies_.queue().has_passed(pending_publishes_.front().mark))) {
    const ByteBuffer ready = std::move(pending_publishes_.front().messages);
    pending_publishes_.pop_front();
    delayed_bytes_ -= ready.size();
    const std::string_view messages[] = {ready.view()};
    replies_.send_messages(messages);
  }
}

ByteBuffer* Subscriber::waiting_buffer_for(std::string_view channel, std::string_view text,
                                           std::size_t bytes) {
  if (pending_change_ != nullptr && !broken("message-before-confirmation")) return &pending_change_->messages;
  if (pending_publishes_.empty()) return nullptr;
  // Messages keep their order. This message goes behind the last waiting message, unless it comes from one of
  // the client's own later PUBLISH commands; then it waits for that command.
  const auto last = std::find_if(pending_publishes_.rbegin(), pending_publishes_.rend(),
                                 [](const PendingPublish& one) { return !one.messages.empty(); });
  const auto own = std::find_if(
      last.base(), pending_publishes_.end(),
      [sum = checksum(text, checksum(channel))](const PendingPublish& one) { return one.checksum == sum; });
  if (own == pending_publishes_.end() && last == pending_publishes_.rend()) return nullptr;
  delayed_bytes_ += bytes;
  return own != pending_publishes_.end() ? &own->messages : &last->messages;
}

void Subscriber::on_subscription_message(std::uint64_t id, std::string_view channel, std::string_view text) {
  const auto found = names_by_id_.find(id);
  if (replies_.is_closed() || found == names_by_id_.end()) return;
  if (client_.rules != nullptr && is_hidden_from(*client_.rules, channel)) return;
  const ChannelName& name = *found->second;
  ByteBuffer head;
  ReplyWriter writer(head, client_.version);
  const bool is_pattern = name.kind == ChannelKind::kPattern;
  writer.push(is_pattern ? 4 : 3);
  writer.bulk(with_prefix(name.kind, "message"));
  if (is_pattern) writer.bulk(name.text);
  writer.bulk(channel);
  writer.bulk_head(text.size());
  const std::string_view pieces[] = {head.view(), text, "\r\n"};
  const std::size_t bytes = head.size() + text.size() + 2;
  stats_.record_output(bytes);
  const std::size_t waiting = bytes + delayed_bytes_ + replies_.unsent_with_messages() +
                              (pending_change_ != nullptr ? pending_change_->messages.size() : 0);
  if (!is_client_too_slow(waiting)) {
    ByteBuffer* const place = waiting_buffer_for(channel, text, bytes);
    if (place == nullptr) return replies_.send_messages(pieces);
    if (!replies_.reserve_held(bytes)) return replies_.close_for_memory();
    for (const std::string_view piece : pieces) place->append(piece);
    return;
  }
  log::warn("client {} id={}: closing the connection: it does not read its messages, and {} MiB are waiting",
            client_.address.text(), client_.id, waiting / limits::kMiB);
  replies_.kill();
}

// Returns true if the client reads its messages too slowly, by the same rule as Redis's
// client-output-buffer-limit for pubsub.
bool Subscriber::is_client_too_slow(std::size_t waiting) {
  if (waiting <= limits::kMessagesWaitingHigh) {
    slow_since_.reset();
    return false;
  }
  const MonoTime now = clock_.turn_time();
  if (!slow_since_) slow_since_ = now;
  return waiting > limits::kMessagesWaitingMax || now - *slow_since_ > limits::kSlowListenerTime;
}

}  // namespace ringhold

// Messages in a RespSession: SUBSCRIBE and related commands, PUBLISH, and the messages of subscriptions.
#include <algorithm>
#include <utility>

#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/base/limits.h"
#include "common/base/log.h"
#include "common/session/resp_session.h"
#include "common/session/resp_session_exec.h"

namespace ringhold {

namespace {

ChannelKind kind_of(const CommandRow& row) {
  switch (row.id) {
    case CommandId::kPsubscribe:
    case CommandId::kPunsubscribe:
      return ChannelKind::kPattern;
    case CommandId::kSsubscribe:
    case CommandId::kSunsubscribe:
    case CommandId::kSpublish:
      return ChannelKind::kShard;
    default:
      return ChannelKind::kChannel;
  }
}

bool subscribes(const CommandRow& row) {
  return row.id == CommandId::kSubscribe || row.id == CommandId::kPsubscribe ||
         row.id == CommandId::kSsubscribe;
}

bool unsubscribes(const CommandRow& row) {
  return row.id == CommandId::kUnsubscribe || row.id == CommandId::kPunsubscribe ||
         row.id == CommandId::kSunsubscribe;
}

}  // namespace

// Its confirmations stand between replies, not in the middle of what is still to come.
bool RespSession::must_come_last(const CommandRow& row) const {
  return !replies_.empty() && (subscribes(row) || unsubscribes(row) || row.id == CommandId::kWait ||
                               (row.id == CommandId::kReset && subscriptions_ != nullptr));
}

// In RESP2 a client that listens cannot tell other replies from messages.
bool RespSession::only_listens() const {
  return client_.version == RespVersion::k2 && subscriptions_ != nullptr && !subscriptions_->empty();
}

bool RespSession::may_come_to_listener(const CommandRow& row) {
  return subscribes(row) || unsubscribes(row) || row.id == CommandId::kPing || row.id == CommandId::kQuit ||
         row.id == CommandId::kReset;
}

void RespSession::publish(const CommandRow& row, Args args) {
  const char kind[] = {static_cast<char>(kind_of(row)), '\0'};
  const CommandRow& sent = command_row(CommandId::kSendMessage);
  rewritten_.assign({sent.name, args[1], kind, args[2]});
  dispatch(sent, rewritten_, row);
}

void RespSession::answer_about_messages(const CommandRow& row, Args args) {
  confirms_ = true;
  if (subscriptions_ == nullptr) subscriptions_ = std::make_unique<Subscriptions>();
  if (subscribes(row)) return subscribe(kind_of(row), args.subspan(1));
  INVARIANT(unsubscribes(row));
  unsubscribe(kind_of(row), args.subspan(1));
}

ReplyWriter RespSession::begin_subscribe() {
  subscribing_ = std::make_unique<Subscribing>();
  subscribing_->ticket = defer();
  ++holds_;
  return {subscribing_->reply, client_.version};
}

// It is confirmed when the shards know, so that no later PUBLISH counts this client.
void RespSession::unsubscribe(ChannelKind kind, Args given) {
  std::vector<std::string> names(given.begin(), given.end());
  if (names.empty()) names = subscriptions_->names(kind);
  ReplyWriter writer = begin_subscribe();
  if (names.empty()) subscriptions_->write_none(kind, writer);
  std::vector<std::uint64_t> removed;
  for (const std::string& name : names) {
    if (const std::uint64_t id = subscriptions_->remove(kind, name, writer); id != 0) removed.push_back(id);
  }
  await_end(removed);
}

void RespSession::await_end(const std::vector<std::uint64_t>& ids) {
  note_subscriptions();
  if (ids.empty()) return end_subscribe();
  subscribing_->missing.insert(ids.begin(), ids.end());
  for (const std::uint64_t id : ids) stop_listening(id);
}

void RespSession::subscribe(ChannelKind kind, Args names) {
  if (subscriptions_->count(kind) + names.size() > limits::kSubscriptionsMax)
    return reply().error(
        fmt::format("ERR a client can subscribe to at most {} channels", limits::kSubscriptionsMax));
  ReplyWriter writer = begin_subscribe();
  std::vector<std::pair<std::uint64_t, std::string_view>> added;
  for (const std::string_view name : names) {
    if (const std::uint64_t id = subscriptions_->add(kind, name, writer); id != 0)
      added.emplace_back(id, name);
  }
  note_subscriptions();
  for (const auto& [id, name] : added) subscribing_->missing.insert(id);
  // Each may be answered at once, and the last one ends it.
  const std::uint64_t last = added.empty() ? 0 : added.back().first;
  for (const auto& [id, name] : added) {
    listen(id, kind, name);
    if (id == last) return;
  }
  end_subscribe();
}

void RespSession::on_listening(std::uint64_t id, std::string_view error) {
  if (subscribing_ == nullptr || subscribing_->missing.erase(id) == 0) return;
  if (!error.empty() && subscribing_->error.empty()) subscribing_->error = error;
  if (!error.empty()) subscribing_->failed.push_back(id);
  if (subscribing_->missing.empty()) end_subscribe();
}

void RespSession::end_subscribe() {
  const std::unique_ptr<Subscribing> ended = std::exchange(subscribing_, nullptr);
  --holds_;
  for (const std::uint64_t id : ended->failed) {
    subscriptions_->drop(id);
    stop_listening(id);
  }
  note_subscriptions();
  complete(ended->ticket, ended->error.empty() ? ended->reply.view() : std::string_view(ended->error));
  if (gone_ || closing_ || ended->messages.empty()) return;
  if (execution_ != nullptr) return execution_->messages.append(ended->messages.view());
  stream_->output().append(ended->messages.view());
  stream_->flush();
}

void RespSession::on_message(std::uint64_t id, std::string_view channel, std::string_view text) {
  if (gone_ || closing_ || subscriptions_ == nullptr) return;
  // Nothing comes in the middle of a reply, nor before it is confirmed that it may come.
  Subscribing* const unconfirmed = broken(Bug::kMessageBeforeConfirmation) ? nullptr : subscribing_.get();
  Execution* const execution = execution_.get();
  const bool is_in_reply = slow_reply_ != nullptr && !broken(Bug::kPushInsideReply);
  ByteBuffer& out = unconfirmed != nullptr ? unconfirmed->messages
                    : execution != nullptr ? execution->messages
                    : is_in_reply          ? behind_slow_reply_
                                           : stream_->output();
  const std::size_t before = out.size();
  ReplyWriter writer(out, client_.version);
  if (!subscriptions_->write_message(id, channel, text, writer)) return;
  environment_.stats.record_output(out.size() - before);
  const std::size_t waiting = stream_->unsent() + behind_slow_reply_.size() +
                              (subscribing_ != nullptr ? subscribing_->messages.size() : 0) +
                              (execution_ != nullptr ? execution_->messages.size() : 0);
  if (is_too_slow_for(waiting)) {
    log::warn(
        "client {} id={}: closing the connection: it does not read its messages, and {} MiB are waiting",
        client_.address.text(), client_.id, waiting / limits::kMiB);
    return kill();
  }
  stream_->flush();
}

// As Redis's client-output-buffer-limit for pubsub.
bool RespSession::is_too_slow_for(std::size_t waiting) {
  if (waiting <= limits::kMessagesWaitingHigh) {
    slow_since_.reset();
    return false;
  }
  const MonoTime now = world().clock.turn_time();
  if (!slow_since_) slow_since_ = now;
  return waiting > limits::kMessagesWaitingMax || now - *slow_since_ > limits::kSlowListenerTime;
}

void RespSession::note_subscriptions() {
  client_.channels = subscriptions_->count(ChannelKind::kChannel);
  client_.patterns = subscriptions_->count(ChannelKind::kPattern);
  client_.shard_channels = subscriptions_->count(ChannelKind::kShard);
}

// Answers RESET. Precondition: there are subscriptions.
void RespSession::end_subscriptions() {
  begin_subscribe().simple("RESET");
  await_end(subscriptions_->clear());
}

}  // namespace ringhold

// Clients of a PeerSession who wait for an element, or listen to messages.
#include <fmt/core.h>

#include <utility>

#include "common/base/limits.h"
#include "dataserver/blocking/stream_waits.h"
#include "dataserver/session/peer_session.h"

namespace ringhold {

bool PeerSession::handle_end_wait(std::string_view body) {
  EndWaitMessage message;
  if (!read_message(body, message)) return false;
  node_.waiters.cancel(*this, message.request);
  node_.channels.cancel(*this, message.request);
  node_.copies.cancel(*this, message.request);
  return true;
}

void PeerSession::wait_for_turn(const CommandMessage& message) {
  const CommandRow& row = *find_command(args_).row;
  const std::string known = with_last_ids(node_.store, row, args_, message.database, node_.log_time());
  write_message(stream_->output(), ReplyMessage{message.request, ReplyStatus::kWaits, known});
  HeldRequests* holder = &node_.waiters;
  if (row.has(kPubSub)) holder = &node_.channels;
  if (row.id == CommandId::kWaitCopies) holder = &node_.copies;
  holder->add(
      {args_, known.empty() ? message.arguments : known, message.resp, message.database, stamp_of(message),
       link_ ^ message.client, node_.log_time() - static_cast<UnixMs>(message.waited)},
      *this, message.request);
}

void PeerSession::on_unblocked(std::uint64_t request, ReplyStatus status, std::string_view reply) {
  if (closing_) return;
  ByteBuffer& out = stream_->output();
  const std::size_t before = out.size();
  write_message(out, ReplyMessage{request, status, reply});
  node_.stats.record_output(out.size() - before);
  stream_->flush();
  if (finishing_ && is_done()) say_goodbye();
}

void PeerSession::send_message(const CommandMessage& message) {
  const MonoTime settled_at = node_.channels.settled_at();
  const bool is_settled = settled_at <= node_.world.clock.turn_time();
  if (is_settled && (held_messages_ == nullptr || held_messages_->empty())) return deliver(message);
  if (held_messages_ == nullptr)
    held_messages_ =
        std::make_unique<HeldMessages>(node_.world, [this](const CommandMessage& held) { send_held(held); });
  held_messages_->add(message, settled_at);
}

// Its slot or the leadership may have gone meanwhile.
void PeerSession::send_held(const CommandMessage& message) {
  if (closing_ || gone_) return;
  const Verdict verdict = judge(message);
  verdict.call ? deliver(message) : answer(message.request, message.resp, verdict);
  stream_->flush();
}

// The other side may have subscribers, so the reply is sent after the message.
void PeerSession::deliver(const CommandMessage& message) {
  const auto kind = static_cast<ChannelKind>(args_[2].empty() ? 'c' : args_[2].front());
  const std::size_t heard = node_.channels.send(kind, args_[1], args_[3]);
  const std::string reply = fmt::format(":{}\r\n", heard);
  write_message(stream_->output(), ReplyMessage{message.request, ReplyStatus::kDone, reply});
  node_.stats.record_call(CommandId::kPublish, 0, reply);
}

void PeerSession::on_message(std::vector<std::uint64_t> requests, std::string_view channel,
                             std::string_view text) {
  if (closing_ || gone_) return;
  // By the topology, the other side knows that the channel has moved here (PatternOrder).
  show_topology();
  const std::size_t before = stream_->output().size();
  write_message(stream_->output(), EventMessage{std::move(requests), channel, text});
  node_.stats.record_output(stream_->output().size() - before);
  stream_->flush();
}

void PeerSession::on_unsubscribed(std::uint64_t request, ReplyStatus status) {
  if (closing_ || gone_) return;
  write_message(stream_->output(), ReplyMessage{request, status, "+OK\r\n"});
  stream_->flush();
}

bool PeerSession::is_alive() const {
  return node_.world.clock.listening_time() - heard_at_ < limits::kPeerSilenceMax;
}

}  // namespace ringhold

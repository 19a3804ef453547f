#include "common/session/reply_stream.h"

#include <algorithm>
#include <utility>

#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/base/log.h"
#include "common/resp/memory_errors.h"
#include "common/session/subscriber.h"

namespace ringhold {

namespace {

// Returns true if the command certainly changes no data and no subscription. `row` is the command as the client
// sent it. A script or a transaction is assumed to have written.
bool changes_nothing(const CommandRow& row) {
  if (changes_subscriptions(row)) return false;
  return row.has(kReadOnly) || (!row.is_for_shards() && row.id != CommandId::kExec && !is_script(row));
}

std::size_t size_of_pieces(std::span<const std::string_view> pieces) {
  std::size_t bytes = 0;
  for (const std::string_view piece : pieces) bytes += piece.size();
  return bytes;
}

}  // namespace

[[gnu::flatten]] Ticket ReplyStream::defer() {
  if (exec_reply_ != nullptr) return kPartTicket;
  const bool muted = !ignores_reply_mode_ &&
                     (client_.reply_mode == ReplyMode::kOff || client_.reply_mode == ReplyMode::kSkipThis);
  const Ticket ticket = queue_.push({client_.last_command, clock_.turn_time(), muted, filter_});
  if (filter_ != nullptr) std::exchange(filter_, nullptr)->on_deferred(ticket);
  return ticket;
}

void ReplyStream::complete(Ticket ticket, std::string_view reply) {
  if (closed_) {
    const bool is_waiting = ticket != kPartTicket && !queue_.has_passed(ticket + 1);
    if (is_waiting && waiting(ticket).filter != nullptr) waiting(ticket).filter->holds_back(reply);
    return;
  }
  if (ReplyFilter* filter = waiting(ticket).filter; filter != nullptr) {
    if (filter->holds_back(reply)) return;
    reply = filter->on_reply(ticket, reply);
    if (ticket == kPartTicket) return;
  }
  deliver(ticket, reply, clock_.turn_time());
  owner_.on_completed();
}

bool ReplyStream::send_large(Ticket ticket, std::string_view& reply) {
  const ReplyQueue::Waiting& waiting = queue_.waiting(ticket);
  // The reply to a write is never replaced, because data that the write removed exists only in that reply.
  // Instead, the clients that hold the most memory are closed.
  if (!waiting.muted && !stream_->reserve(reply.size()) && changes_nothing(*waiting.row))
    reply = reply_too_large(true);
  if (!queue_.is_next(ticket)) return false;
  stream_->send(reply);
  return true;
}

void ReplyStream::on_waiting(Ticket ticket) {
  if (has_filter(ticket)) waiting(ticket).filter->on_waiting();
}

bool ReplyStream::was_slow(Ticket ticket) const {
  return !closed_ && slowlog_.is_slow(work_usec(waiting(ticket), clock_.turn_time()));
}

void ReplyStream::record_slow(Ticket ticket, Args args) {
  const ReplyQueue::Waiting& command = waiting(ticket);
  const std::string_view name_only[] = {command.row->name, "..."};
  if (args.empty() || command.row->id == CommandId::kExec) args = name_only;
  slowlog_.record(*command.row, args, work_usec(command, clock_.turn_time()), clock_.wall_ms(), client_);
}

void ReplyStream::release(bool resume) {
  INVARIANT(hold_count_ > 0);
  --hold_count_;
  if (resume) owner_.resume();
}

ByteBuffer& ReplyStream::erase_written() {
  reply_buffer_->truncate(reply_start_);
  return *reply_buffer_;
}

void ReplyStream::write_fatal(std::string_view text) {
  reply_buffer_ = nullptr;
  error(text);
  if (reply_buffer_ != &stream_->output()) queue_.settle();
}

void ReplyStream::write_slowly(std::unique_ptr<ReplySource> source) {
  INVARIANT(reply_buffer_ == &stream_->output() && slow_reply_ == nullptr);
  slow_reply_ = std::move(source);
}

void ReplyStream::write_slow_piece() {
  ByteBuffer& out = stream_->output();
  const std::size_t before = out.size();
  ReplyWriter writer(out, client_.version);
  if (!slow_reply_->write_some(writer, limits::slow_reply_piece_bytes)) slow_reply_.reset();
  stats_.record_output(out.size() - before);
  if (slow_reply_ != nullptr || messages_after_slow_reply_.empty()) return;
  out.append(messages_after_slow_reply_.view());
  messages_after_slow_reply_ = ByteBuffer();
}

ByteBuffer& ReplyStream::begin_compound() {
  const Ticket ticket = defer();
  exec_reply_ = std::make_unique<ExecReply>();
  exec_reply_->ticket = ticket;
  hold();
  return exec_reply_->reply;
}

void ReplyStream::begin_part(const CommandRow& row, ReplyFilter& filter) {
  reply_buffer_ = nullptr;
  exec_reply_->part = {&row, clock_.turn_time(), /*muted=*/false, &filter};
}

void ReplyStream::end_compound() {
  const std::unique_ptr<ExecReply> ended = std::exchange(exec_reply_, nullptr);
  reply_buffer_ = nullptr;
  release(/*resume=*/false);
  INVARIANT(ended->ticket != kPartTicket);
  complete(ended->ticket, ended->reply.view());
  const std::string_view messages[] = {ended->messages.view()};
  send_messages(messages);
}

// Returns the buffer in which messages wait for the end of a reply, or null if they can be sent now.
ByteBuffer* ReplyStream::message_buffer() {
  if (exec_reply_ != nullptr) return &exec_reply_->messages;
  return slow_reply_ != nullptr && !broken("push-inside-reply") ? &messages_after_slow_reply_ : nullptr;
}

void ReplyStream::send_messages(std::span<const std::string_view> pieces) {
  if (closed_ || drops_messages_ || size_of_pieces(pieces) == 0) return;
  ByteBuffer* waiting = message_buffer();
  if (!(waiting == nullptr ? stream_->send_shared(pieces) : reserve_held(size_of_pieces(pieces))))
    return close_for_memory();
  if (waiting == nullptr) return;
  for (const std::string_view piece : pieces) waiting->append(piece);
}

void ReplyStream::push(std::span<const std::string_view> pieces) {
  if (closed_) return;
  // Count only the bytes of Pub/Sub messages, because a large reply in transit does not show that the client
  // reads slowly.
  pushed_bytes_ = std::min(pushed_bytes_, unsent_with_messages()) + size_of_pieces(pieces);
  stats_.record_output(size_of_pieces(pieces));
  if (pushed_bytes_ <= limits::kMessagesWaitingMax) return send_messages(pieces);
  log::warn("client {} id={}: closing the connection: it does not read its messages", client_.address.text(),
            client_.id);
  kill();
}

bool ReplyStream::reserve_held(std::size_t bytes) {
  if (!stream_->reserve(bytes)) return false;
  stream_->set_held(stream_->held() + bytes);
  return true;
}

bool ReplyStream::reserve_subscriptions(std::size_t present, std::size_t added) {
  return present + added <= limits::subscriptions_share(memory_.limit()) && reserve_held(added);
}

void ReplyStream::close_for_memory() {
  if (closed_) return;
  log::warn("client {} id={}: closing the connection: --buffer-memory has no room for what it has asked for",
            client_.address.text(), client_.id);
  kill();
}

std::size_t ReplyStream::unsent_with_messages() const {
  return stream_->unsent() + messages_after_slow_reply_.size() +
         (exec_reply_ != nullptr ? exec_reply_->messages.size() : 0);
}

std::size_t ReplyStream::held_bytes() const {
  return queue_.bytes() +
         (slow_reply_ != nullptr ? slow_reply_->held() + messages_after_slow_reply_.capacity() : 0) +
         (exec_reply_ != nullptr ? exec_reply_->reply.capacity() + exec_reply_->messages.capacity() : 0);
}

void ReplyStream::clear() {
  queue_.clear();
  slow_reply_.reset();
}

}  // namespace ringhold

// The replies of a RespSession: where each goes, what it counts for, and those that are written slowly.
#include <algorithm>
#include <utility>

#include "common/base/check.h"
#include "common/command/command_traits.h"
#include "common/session/resp_session.h"
#include "common/session/resp_session_exec.h"

namespace ringhold {

ByteBuffer& RespSession::held_reply() {
  Execution* const execution = execution_.get();
  return execution != nullptr ? execution->reply : replies_.push_ready();
}

void RespSession::reply_slowly(std::unique_ptr<ReplySource> source) {
  INVARIANT(reply_buffer_ == &stream_->output() && slow_reply_ == nullptr);
  slow_reply_ = std::move(source);
}

// Until the stream has enough to tell when it has sent most of that (on_drained).
void RespSession::write_slow_reply() {
  if (slow_reply_ == nullptr) return;
  ByteBuffer& out = stream_->output();
  ReplyWriter writer(out, client_.version);
  while (slow_reply_ != nullptr && stream_->unsent() <= limits::kOutputHighBytes && !in_line_) {
    if (environment_.turns.over()) return stand_in_line();
    const std::size_t before = out.size();
    if (!slow_reply_->write_some(writer, limits::kSlowReplyPieceBytes)) slow_reply_.reset();
    environment_.stats.record_output(out.size() - before);
  }
  if (slow_reply_ == nullptr && !behind_slow_reply_.empty()) {
    out.append(behind_slow_reply_.view());
    behind_slow_reply_.clear();
  }
  note_held();
}

std::size_t RespSession::held() const {
  return replies_.bytes() + bytes_under_way() + (slow_reply_ != nullptr ? slow_reply_->held() : 0) +
         (transaction_ != nullptr ? transaction_->bytes() : 0) +
         (execution_ != nullptr ? execution_->transaction.bytes() + execution_->reply.size() : 0);
}

void RespSession::note_held() {
  const std::size_t now = held();
  if (now == stream_->held() || gone_ || closing_) return;
  stream_->set_held(now);
  stream_->flush();
}

RespSession::Ticket RespSession::defer() {
  if (execution_ != nullptr) return kPartTicket;
  const bool muted =
      !confirms_ && (client_.reply_mode == ReplyMode::kOff || client_.reply_mode == ReplyMode::kSkipThis);
  last_ticket_ = replies_.push({client_.last_command, world().clock.turn_time(), muted});
  if (!to_record_.empty()) executing_.emplace(last_ticket_, std::exchange(to_record_, {}));
  if (std::exchange(may_wait_, false)) begin_wait(last_ticket_);
  return last_ticket_;
}

void RespSession::complete(Ticket ticket, std::string_view reply) {
  if (gone_ || closing_) return;
  if (ticket == kPartTicket) return complete_part(reply);
  std::string state;
  if (!to_watch_.empty() && ticket == last_ticket_) {
    state = take_state(reply);
    reply = state;
    --holds_;
  }
  if (long_wait_ != nullptr && ticket == long_wait_->ticket) {
    reply = end_of_wait(reply);
    if (reply.empty()) return kill();
  }
  const ReplyQueue::Waiting command = replies_.complete(ticket, reply, stream_->output());
  reply_bytes_expected_ = std::max(reply.size(), (reply_bytes_expected_ * 7 + reply.size()) / 8);
  const std::int64_t usec = work_usec(command);
  environment_.stats.record_call(command.row->id, static_cast<std::uint64_t>(usec), reply);
  if (const auto executed = executing_.empty() ? executing_.end() : executing_.find(ticket);
      executed != executing_.end()) {
    record_executed(executed->second, reply);
    executing_.erase(executed);
  }
  environment_.stats.record_output(reply.size());
  if (is_monitoring(command.row->id)) environment_.stats.record_monitoring_reply(reply.size());
  if (processing_) return;
  const std::size_t held_before = stream_->held();
  stream_->set_held(held());
  // Also when a large command has ended without a reply: what is held is counted with a flush.
  if (!stream_->output().empty() || std::max(held_before, replies_.bytes()) > limits::kOutputLowBytes)
    stream_->flush();
  // A paused stream may have nothing in its input and much behind it.
  if (finishing_ || client_.close_after_reply || paused_ || !stream_->input().empty()) process();
}

std::int64_t RespSession::usec_since(MonoTime then) const {
  return (world().clock.turn_time() - then).count();
}

// Waiting for an element is no work.
std::int64_t RespSession::work_usec(const ReplyQueue::Waiting& command) const {
  return command.row->has(kBlocking) ? 0 : usec_since(command.since);
}

// What is under way with this ticket.
ReplyQueue::Waiting RespSession::waiting(Ticket ticket) const {
  if (ticket != kPartTicket) return replies_.waiting(ticket);
  const CommandRow* row = execution_->row;
  return {row != nullptr ? row : &command_row(CommandId::kExec), execution_->since, /*muted=*/false};
}

bool RespSession::was_slow(Ticket ticket) const {
  if (gone_ || closing_) return false;
  const ReplyQueue::Waiting command = waiting(ticket);
  return environment_.slowlog.is_slow(work_usec(command));
}

void RespSession::record_slow(Ticket ticket, Args args) {
  const ReplyQueue::Waiting command = waiting(ticket);
  const std::string_view name_alone[] = {command.row->name, "..."};
  if (args.empty() || command.row->id == CommandId::kExec) args = name_alone;
  environment_.slowlog.record(*command.row, args, work_usec(command), world().clock.wall_ms(), client_);
}

}  // namespace ringhold

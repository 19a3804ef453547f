// Blocking commands (BLPOP and similar ones) in a RespSession: their time-outs, and other reasons for them to
// end. Elements are assigned elsewhere.
#include <utility>

#include "common/base/limits.h"
#include "common/command/wait_time.h"
#include "common/session/resp_session.h"

namespace ringhold {

void RespSession::begin_wait(Ticket ticket) {
  long_wait_ = std::make_unique<LongWait>();
  long_wait_->ticket = ticket;
  // Others may go by it, so it is said only once the shard knows of the wait. A WAIT is this session's own.
  client_.is_waiting = client_.last_command->id == CommandId::kWait;
  ++holds_;
}

void RespSession::note_waiting(Ticket ticket) {
  if (long_wait_ != nullptr && long_wait_->ticket == ticket) client_.is_waiting = true;
}

void RespSession::time_wait(const CommandRow& row, Args args) {
  const auto time = wait_time(row, args);
  if (!time || *time == std::chrono::milliseconds(0)) return;  // an error is its shard's to tell
  long_wait_->timer = world().scheduler.make_timer([this] { end_wait(long_wait_->ticket); });
  long_wait_->timer->start(*time);
}

void RespSession::unblock(bool with_error) {
  if (long_wait_ == nullptr) return;
  long_wait_->with_error = with_error;
  end_wait(long_wait_->ticket);
}

bool RespSession::on_goodbye() {
  if (long_wait_ == nullptr || closing_) return false;
  long_wait_.reset();
  client_.is_waiting = false;
  closing_ = true;
  leave_wait(guard_.wrap([this] { stream_->close(); }));
  return true;
}

// Empty: the connection is to be closed instead. That tells a client more than that nothing has come.
std::string_view RespSession::end_of_wait(std::string_view reply) {
  // Its timer may be on the stack.
  const std::unique_ptr<LongWait> wait = std::exchange(long_wait_, nullptr);
  world().scheduler.destroy_later(std::move(wait->timer));
  client_.is_waiting = false;
  --holds_;
  if (!is_nothing(reply)) return reply;
  if (finishing_) return {};
  return wait->with_error ? "-UNBLOCKED client unblocked via CLIENT UNBLOCK\r\n" : reply;
}

bool RespSession::listens() const {
  return long_wait_ != nullptr && !finishing_ && stream_->input().size() < limits::kInputWhileWaitingMax;
}

}  // namespace ringhold

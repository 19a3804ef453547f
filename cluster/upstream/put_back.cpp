#include "cluster/upstream/put_back.h"

#include <algorithm>
#include <utility>

#include "common/base/log.h"
#include "common/base/text.h"

namespace ringhold {

namespace {

bool is_temporary_refusal(const TypedReply& reply) {
  switch (reply.error) {
    case ErrorKind::kMemoryFull:
    case ErrorKind::kBuffersFull:
    case ErrorKind::kScriptRunning:
    case ErrorKind::kDirectoryLost:
    case ErrorKind::kDiskFull:
    case ErrorKind::kShardUnavailable:
      return reply.outcome == CommandOutcome::kNotExecuted;
    default:
      return false;
  }
}

}  // namespace

PutBack::PutBack(Scheduler& scheduler, std::size_t& retried_bytes, Sender& sender, Database database,
                 std::vector<std::string> command, AfterAttempt after_attempt)
    : retried_bytes_(retried_bytes),
      sender_(sender),
      database_(database),
      command_(std::move(command)),
      after_attempt_(std::move(after_attempt)),
      timer_(scheduler.make_timer([this] { send(); })) {}

PutBack::~PutBack() {
  if (timer_ != nullptr) log_loss("this process is stopping");
}

void PutBack::send() {
  const std::vector<std::string_view> args(command_.begin(), command_.end());
  sender_.submit({*find_command(args).row, args, RespVersion::k2, Role::kClient, {}, database_}, *this, 0);
}

void PutBack::on_reply(std::uint64_t /*tag*/, const TypedReply& reply, std::string_view /*arguments*/) {
  if (is_temporary_refusal(reply) && schedule_retry()) return after_attempt_(/*is_last=*/false);
  if (reply.is_error()) log_loss(text_of_error(reply.bytes));
  retried_bytes_ -= bytes_;
  timer_.reset();
  after_attempt_(/*is_last=*/true);
}

bool PutBack::schedule_retry() {
  if (retries_ == 0) {
    bytes_ = limits::kPutBackOverheadBytes;
    for (const std::string& word : command_) bytes_ += sizeof(std::string) + word.size();
    retried_bytes_ += bytes_;
  }
  if (++retries_ > limits::kPutBackRetriesMax || retried_bytes_ > limits::kPutBackBytesMax) return false;
  timer_->start(pause_);
  pause_ = std::min(2 * pause_, limits::kPutBackPauseMax);
  return true;
}

void PutBack::log_loss(std::string_view why) const {
  log::error("elements of '{}' may be lost: their client has gone, and putting them back failed: {}",
             printable(command_[1]), why);
}

}  // namespace ringhold

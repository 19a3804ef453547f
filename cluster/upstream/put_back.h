// PutBack: sends the command that returns popped elements to their key. It holds their only copy, so it
// retries a temporary refusal, and logs an error if it ends without success.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/upstream/limits.h"
#include "cluster/upstream/sender.h"
#include "common/reactor/scheduler.h"

namespace ringhold {

class PutBack final : private ReplySink {
 public:
  using AfterAttempt = std::function<void(bool is_last)>;

  // `retried_bytes` is the size of all put-backs of this loop that have been refused and go on.
  PutBack(Scheduler& scheduler, std::size_t& retried_bytes, Sender& sender, Database database,
          std::vector<std::string> command, AfterAttempt after_attempt);
  ~PutBack() override;
  PutBack(const PutBack&) = delete;
  PutBack& operator=(const PutBack&) = delete;

  // `after_attempt` follows, perhaps before this returns. It must not destroy this object at once.
  void send();

 private:
  void on_reply(std::uint64_t tag, const TypedReply& reply, std::string_view arguments) override;
  // Returns false if a limit is reached.
  bool schedule_retry();
  void log_loss(std::string_view why) const;

  std::size_t& retried_bytes_;
  Sender& sender_;
  Database database_;
  std::vector<std::string> command_;
  AfterAttempt after_attempt_;
  std::unique_ptr<Timer> timer_;  // null once it has ended
  std::chrono::milliseconds pause_ = limits::kPutBackPauseMin;
  int retries_ = 0;
  std::size_t bytes_ = 0;  // its share of retried_bytes_
};

}  // namespace ringhold

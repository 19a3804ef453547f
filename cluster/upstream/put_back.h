// PutBack sends the command that returns popped elements to their key. It holds the only copy of those
// elements, so it retries until the command succeeds, and reports a loss if it has to give up. At a durable
// shard the command has a stamp, so it is also retried if its outcome is unknown.
//
// Owned by AbandonedWaits.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/upstream/client_pipeline.h"
#include "cluster/upstream/limits.h"
#include "common/reactor/scheduler.h"

namespace ringhold {

struct ReplyValue;

// Identifies the client for which elements were popped.
struct PoppingClient {
  std::uint64_t client = 0;
  TenantId tenant = kNoTenant;
  Database database;
  std::uint64_t session = 0;  // The session id in the stamp of the client's blocking command.

  static PoppingClient of(const Sender& sender, Database database) {
    return {sender.client(), sender.tenant(), database, sender.wait_session()};
  }
};

class PutBack final : private ReplySink {
 public:
  using AfterAttempt = std::function<void(bool is_last)>;

  // `retried_bytes` is a counter that all PutBack objects of an event loop share. It holds the total size of
  // their commands that wait for a retry.
  PutBack(Router& router, std::size_t& retried_bytes, const PoppingClient& popping_client,
          std::vector<std::string> command);
  ~PutBack() override;
  PutBack(const PutBack&) = delete;
  PutBack& operator=(const PutBack&) = delete;

  // `after_attempt` is called after each attempt, possibly before this function returns. It must not destroy
  // this object directly.
  void start(AfterAttempt after_attempt);

 private:
  void send();
  void on_reply(std::uint64_t tag, const TypedReply& reply, std::string_view arguments) override;
  void restore_expiry();
  bool may_retry(const TypedReply& reply);
  // Returns false if the limit on retries or on `retried_bytes_` is reached.
  bool schedule_retry();
  void report_loss(std::string_view why) const;

  Router& router_;
  std::size_t& retried_bytes_;
  ClientPipeline push_pipeline_;  // Sends `command_` to the key's shard.
  Database database_;
  std::uint64_t session_;             // See PoppingClient.
  std::vector<std::string> command_;  // The command that pushes the elements back.
  MonoTime began_at_;
  // True once the elements are back. `command_` then only restores the key's expiry.
  bool are_elements_restored_ = false;
  AfterAttempt after_attempt_;
  std::unique_ptr<Timer> retry_timer_;  // Null once the elements are back or have been given up.
  Stamp stamp_;
  bool is_stamped_ = false;  // True if the last attempt had a stamp.
  MonoTime sent_at_{};
  // Set if the shard may have executed the command already. The shard recognises a retry by its stamp until
  // this time. A later retry could push the elements twice.
  std::optional<MonoTime> recognised_until_;
  std::chrono::milliseconds retry_pause_ = limits::kPutBackPauseMin;
  int retries_ = 0;
  std::size_t charged_bytes_ = 0;  // This object's contribution to `retried_bytes_`.
};

// Returns true if a command was refused because an export, a restore or an import has closed its database.
bool is_database_closed(const TypedReply& reply);

// Returns the command that undoes the pop or move in `args`, or an empty vector if `reply` shows that nothing
// was taken. The second word of the result is the key. See PoppingClient for `session`.
std::vector<std::string> command_to_put_back(std::span<const std::string_view> args, const ReplyValue& reply,
                                             std::uint64_t session);

}  // namespace ringhold

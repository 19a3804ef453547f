// CLIENT PAUSE and CLIENT UNPAUSE, which suspend the clients of one process. Links between servers and
// elections continue.
#pragma once

#include <atomic>
#include <mutex>
#include <optional>

#include "common/base/guard.h"
#include "common/reactor/wait_report.h"
#include "common/reactor/world.h"
#include "common/session/reply_stream.h"

namespace ringhold {

class SessionBackend;
struct SessionEnvironment;

// Returns true if CLIENT PAUSE WRITE suspends the command.
bool is_paused_as_write(const CommandRow& row, Args args, SessionBackend& backend);

// The pause state of a process. It is thread-safe, and all event loops share it.
class Pause {
 public:
  // Returns false if there is certainly no pause. This check needs no lock.
  bool may_be_active() const { return may_be_active_.load(std::memory_order_relaxed); }
  // Returns how long a command must wait. The result is zero or negative if it need not wait.
  std::chrono::microseconds left(bool is_write, MonoTime now);
  bool holds_writes(MonoTime now) { return may_be_active() && left(/*is_write=*/true, now).count() > 0; }
  // Starts or extends a pause. An existing pause is never shortened.
  void extend(bool is_for_all, MonoTime until);
  void end();
  void report_waits(WaitReport& waits, MonoTime now);

 private:
  // False if there is certainly no pause. It lets commands skip the mutex.
  std::atomic<bool> may_be_active_ = false;
  std::mutex mutex_;
  MonoTime writes_paused_until_{};
  MonoTime all_paused_until_{};
};

// One client's side of a pause. It is created when the client first encounters a pause or requests one.
class ClientPause {
 public:
  ClientPause(const SessionEnvironment& environment, const ClientState& client, ReplyStream& replies);

  // Returns true if the command must wait. The session is then resumed when the pause ends.
  bool holds(const CommandRow& row, bool is_write);
  // Returns true if the client's next command is waiting for the pause to end.
  bool is_holding() const { return held_at_command_count_ == client_.commands; }
  // Executes CLIENT PAUSE or CLIENT UNPAUSE. CLIENT PAUSE replies once no client of the process has a write
  // in progress.
  void execute(const CommandRow& row, Args args);

 private:
  void answer_if_writes_done();

  const SessionEnvironment& environment_;
  const ClientState& client_;
  ReplyStream& replies_;
  std::optional<std::uint64_t>
      held_at_command_count_;  // The client's command count when a command was last held.
  std::unique_ptr<Timer> pause_end_timer_;
  // Polls until the writes in progress have ended, so that CLIENT PAUSE can be answered.
  std::unique_ptr<Timer> pending_writes_timer_;
  // Identifies the deferred reply to CLIENT PAUSE.
  Ticket ticket_ = 0;
  Guard guard_;
};

}  // namespace ringhold

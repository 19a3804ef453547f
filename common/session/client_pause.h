// CLIENT PAUSE and UNPAUSE, which hold the clients of one process. Links, elections and expiry go on.
#pragma once

#include <atomic>
#include <mutex>
#include <optional>

#include "common/base/guard.h"
#include "common/reactor/wait_report.h"
#include "common/reactor/world.h"
#include "common/session/reply_stream.h"

namespace ringhold {

struct SessionEnvironment;

// Whether CLIENT PAUSE WRITE holds the command.
bool is_paused_as_write(const CommandRow& row, Args args);

// The pause of a process. Shared by its loops; thread-safe.
class Pause {
 public:
  // False if there certainly is none.
  bool is_possible() const { return is_possible_.load(std::memory_order_relaxed); }
  // For how long a command must wait; zero or less if it need not.
  std::chrono::microseconds left(bool is_write, MonoTime now);
  // An earlier pause is never shortened by it.
  void extend(bool is_for_all, MonoTime until);
  void end();
  void report_waits(WaitReport& waits, MonoTime now);

 private:
  std::atomic<bool> is_possible_ = false;
  std::mutex mutex_;
  MonoTime writes_until_{};
  MonoTime all_until_{};
};

// One client's part in it. Created when the client first meets a pause, or asks for one.
class ClientPause {
 public:
  ClientPause(const SessionEnvironment& environment, const ClientState& client, ReplyStream& replies);

  // If so, the session is resumed when the pause has ended.
  bool holds(const CommandRow& row, bool is_write);
  // Whether the client's next command is held.
  bool is_holding() const { return held_after_ == client_.commands; }
  // CLIENT PAUSE replies when no write of the process's clients is under way any more.
  void execute(const CommandRow& row, Args args);

 private:
  void answer_if_settled();

  const SessionEnvironment& environment_;
  const ClientState& client_;
  ReplyStream& replies_;
  std::optional<std::uint64_t> held_after_;  // so many commands of the client
  std::unique_ptr<Timer> end_timer_;
  std::unique_ptr<Timer> settle_timer_;
  Ticket ticket_ = 0;
  Guard guard_;
};

}  // namespace ringhold

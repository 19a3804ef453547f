#include "common/session/client_pause.h"

#include <algorithm>

#include "common/base/text.h"
#include "common/command/command_traits.h"
#include "common/command/script_names.h"
#include "common/session/resp_session.h"

namespace ringhold {

namespace {

bool may_write(const CommandRow& row) {
  return row.is_write() || is_message(row) || (is_script(row) && !row.is_read_only());
}

}  // namespace

// Returns true if CLIENT PAUSE WRITE suspends the command. PFCOUNT is included because Redis pauses it too.
bool is_paused_as_write(const CommandRow& row, Args args, SessionBackend& backend) {
  if (row.id == CommandId::kEval) return !declares_no_writes(args[1]);
  if (row.id == CommandId::kEvalsha || row.id == CommandId::kFcall)
    return !backend.is_read_only_script(row, args[1]);
  return may_write(row) || row.id == CommandId::kPfcount;
}

std::chrono::microseconds Pause::left(bool is_write, MonoTime now) {
  const std::scoped_lock lock(mutex_);
  if (now >= writes_paused_until_) may_be_active_ = false;
  return (is_write ? writes_paused_until_ : all_paused_until_) - now;
}

void Pause::extend(bool is_for_all, MonoTime until) {
  const std::scoped_lock lock(mutex_);
  writes_paused_until_ = std::max(writes_paused_until_, until);
  if (is_for_all) all_paused_until_ = std::max(all_paused_until_, until);
  may_be_active_ = true;
}

void Pause::end() {
  const std::scoped_lock lock(mutex_);
  writes_paused_until_ = all_paused_until_ = {};
}

void Pause::report_waits(WaitReport& waits, MonoTime now) {
  if (!may_be_active()) return;
  const std::scoped_lock lock(mutex_);
  if (now >= writes_paused_until_) return;
  const bool is_for_all = now < all_paused_until_;
  waits.add_ongoing(
      WaitName("client-pause"), 0, "CLIENT PAUSE holds {} for {} s more",
      is_for_all ? "all commands" : "writes",
      std::chrono::ceil<std::chrono::seconds>((is_for_all ? all_paused_until_ : writes_paused_until_) - now)
          .count());
}

ClientPause::ClientPause(const SessionEnvironment& environment, const ClientState& client,
                         ReplyStream& replies)
    : environment_(environment),
      client_(client),
      replies_(replies),
      pause_end_timer_(environment.world.scheduler.make_timer([this] { replies_.resume(); })),
      pending_writes_timer_(environment.world.scheduler.make_timer([this] { answer_if_writes_done(); })) {}

// Some commands are exempt, so that an administrator can always log in and end the pause, and health probes
// do not conclude that the process is dead.
bool ClientPause::holds(const CommandRow& row, bool is_write) {
  if (row.has(kNoAuth) || row.id == CommandId::kClientUnpause || row.id == CommandId::kClientSetinfo ||
      is_monitoring(row.id))
    return false;
  const auto left = environment_.pause.left(is_write, environment_.world.clock.turn_time());
  if (left.count() <= 0) return false;
  pause_end_timer_->start(left);
  held_at_command_count_ = client_.commands;
  return true;
}

void ClientPause::execute(const CommandRow& row, Args args) {
  if (row.id == CommandId::kClientUnpause) {
    environment_.pause.end();
    const auto resume = [](RespSession& session) {
      session.resume();
      return false;
    };
    environment_.owner.visit(std::nullopt, resume, [](bool /*any*/) {});
    return replies_.write().ok();
  }
  if (args.size() > 4)
    return replies_.error(
        "ERR unknown subcommand or wrong number of arguments for 'pause'. Try CLIENT HELP.");
  const bool is_for_all = args.size() == 3 || equals_ignore_case(args[3], "all");
  if (!is_for_all && !equals_ignore_case(args[3], "write"))
    return replies_.error("ERR CLIENT PAUSE mode must be WRITE or ALL");
  const auto ms = parse_int64(args[2]);
  if (!ms) return replies_.error("ERR timeout is not an integer or out of range");
  if (*ms < 0) return replies_.error("ERR timeout is negative");
  constexpr std::chrono::milliseconds kForEver = std::chrono::hours(24 * 365);
  environment_.pause.extend(
      is_for_all, environment_.world.clock.turn_time() + std::min(std::chrono::milliseconds(*ms), kForEver));
  ticket_ = replies_.defer();
  replies_.hold();
  answer_if_writes_done();
}

void ClientPause::answer_if_writes_done() {
  constexpr std::chrono::milliseconds kPollInterval{5};
  // If this CLIENT PAUSE is inside a transaction, do not wait for that transaction, which has already made
  // its writes.
  const auto is_writing = [](RespSession& session) {
    const bool is_pausing = session.client().last_command == &command_row(CommandId::kClientPause);
    return session.replies().queue().awaits([is_pausing](const CommandRow& row) {
      return (row.id == CommandId::kExec && !is_pausing) ||
             (may_write(row) && !row.has(kBlocking) && !row.has(kMayBlock));
    });
  };
  environment_.owner.visit(std::nullopt, is_writing, guard_.wrap([this, kPollInterval](bool any) {
    if (any && environment_.pause.left(/*is_write=*/true, environment_.world.clock.turn_time()).count() > 0)
      return pending_writes_timer_->start(kPollInterval);
    replies_.release(/*resume=*/false);
    replies_.complete(ticket_, "+OK\r\n");
  }));
}

}  // namespace ringhold

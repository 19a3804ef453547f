#include "dataserver/session/shutdown_command.h"

#include <string>

#include "common/base/log.h"
#include "common/command/lookup_error.h"

namespace ringhold {

void ShutdownCommand::execute(const ShutdownOptions& options, const ShutdownDone& done) {
  if (options.abort) {
    if (waiting_commands_.empty()) return done(Error{kNoShutdownToAbort});
    answer_all(shutdown_refused("another client has sent SHUTDOWN ABORT"));
    return done({});
  }
  if (!options.nosave && shard_.work().is_long()) return done(Error{std::string(kBusy)});
  if (options.save && !options.force && shard_.backups() == nullptr)
    return done(
        shutdown_refused("this server has no file to save to; SHUTDOWN NOSAVE stops it without saving"));
  waiting_commands_.push_back(done);
  is_forced_ = is_forced_ || options.force;
  if (options.nosave && backups_ != nullptr) backups_->journal().discard_flushes();
  if (options.nosave) return stop(/*discards=*/true);
  shard_.set_shutting_down(backups_ != nullptr);
  if (!options.save && (backups_ == nullptr || !backups_->is_outdated())) return stop(/*discards=*/false);
  ShardBackups* backups = shard_.backups();
  if (backups == nullptr) return stop(/*discards=*/false);
  backups->save(save_guard_.watch(), [this](const Result<void>& outcome) { on_saved(outcome); });
}

void ShutdownCommand::on_saved(const Result<void>& outcome) {
  if (outcome) return stop(/*discards=*/false);
  log::warn("SHUTDOWN cannot save, and {}: {}", is_forced_ ? "is forced" : "is refused",
            outcome.error().message);
  if (is_forced_) return stop(/*discards=*/true);
  answer_all(shutdown_refused(outcome.error().message + "; SHUTDOWN NOSAVE stops it without saving"));
}

void ShutdownCommand::answer_all(const Result<void>& outcome) {
  save_guard_ = Guard();
  is_forced_ = false;
  if (!outcome) shard_.set_shutting_down(false);
  for (const ShutdownDone& done : std::exchange(waiting_commands_, {})) done(outcome);
}

void ShutdownCommand::stop(bool discards) {
  skips_save_ = skips_save_ || discards;
  if (discards && backups_ != nullptr) backups_->close();
  answer_all({});
  stop_();
}

}  // namespace ringhold

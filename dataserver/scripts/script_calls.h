// ScriptCalls: redis.call, for one script while it runs: which commands it may execute, and on which keys.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/acl/user.h"
#include "common/base/database.h"
#include "common/base/ids.h"
#include "common/command/command_table.h"
#include "dataserver/commands/handler.h"
#include "dataserver/lua/redis_library.h"

namespace ringhold {

// How a script fails its trial. No client gets this error: the script runs again.
inline constexpr std::string_view kNeedsLog = "ERR the script needs the log";

class ScriptCalls final : public lua::ScriptHost {
 public:
  enum class Outcome : std::uint8_t { kDone, kFailed, kRejected };
  // Each may be empty.
  struct Hooks {
    // The script's caller may not execute one of its calls.
    std::function<void(const acl::User& user, const acl::Denial& denial, const CommandRow& script)> on_denial;
    std::function<void(std::span<const std::string_view> args, Database database)> on_call;
    // The script has executed FLUSHALL or FLUSHDB.
    std::function<void(const CommandRow& row, Database database)> on_flush;
    // For WAIT: how many followers have the whole log; nullopt if the shard has no log.
    std::function<std::optional<std::uint64_t>()> count_followers;
    // For statistics: how a call has ended; and its error, unless the script replies with that.
    std::function<void(const CommandRow& row, Outcome outcome)> on_outcome;
    std::function<void(std::string_view error)> on_caught_error;
    // Returns true if the cluster has several shards.
    std::function<bool()> has_other_shards;
    // The script has used a key of database 0 that it could not use if the slots were on several shards.
    std::function<void()> on_undeclared_key;
  };
  struct Rights {
    bool may_write = true;
    bool may_add = true;                     // there is memory for it
    std::optional<Slot> slot;                // of the keys that it has named; none: it has named none
    std::span<const std::string_view> keys;  // that it has declared
    acl::UserPtr user;                       // null: its caller may do everything
  };
  // `context`: of the command that runs the script. Keys expire by its time; `now` is the running clock.
  ScriptCalls(CommandContext& context, Rights rights, const std::function<UnixMs()>& now, const Hooks& hooks);

  void call(std::span<const std::string_view> args, ReplyWriter& reply) override;
  bool may_call(std::span<const std::string_view> args) override;
  std::int64_t now_ms() override { return now_ ? now_() : context_.now; }
  bool is_final_run() override;
  // The script has ended with this reply.
  void end(std::string_view reply);
  // Whether the script is on trial (Store::try_without_change), and one of its calls needs the log.
  bool has_failed_trial() const { return has_failed_trial_; }
  bool has_written() const { return has_written_; }
  // Null only in the replay of an imported file.
  const CommandWrites* writes() const { return context_.writes; }

 private:
  void call_on_trial(std::span<const std::string_view> args, ReplyWriter& reply);
  // Writes the reply. False if the call is refused.
  bool execute(const CommandLookup& found, std::span<const std::string_view> args, ReplyWriter& reply);
  void report_error_unless_in(std::string_view reply);
  acl::Denial check(const CommandRow& row, std::span<const std::string_view> args) const;
  UnixMs time_to_tell();
  void select(std::string_view number, ReplyWriter& reply);
  void answer_wait(const CommandRow& row, std::span<const std::string_view> args, ReplyWriter& reply) const;
  // Why it may not be executed; empty: it may.
  std::string_view refused(const CommandRow& row, std::span<const std::string_view> args);
  void report_if_undeclared(const CommandRow& row, std::span<const std::string_view> args);
  bool has_foreign_key(const CommandRow& row, std::span<const std::string_view> args);

  CommandContext& context_;
  Rights rights_;
  const std::function<UnixMs()>& now_;
  const Hooks& hooks_;
  Database database_;
  bool is_at_home_ = true;  // false: the script has selected another one
  UnixMs time_ahead_ = 0;   // of this server's clock
  std::uint64_t time_calls_ = 0;
  bool has_written_ = false;
  bool has_failed_trial_ = false;
  bool has_undeclared_key_ = false;
  std::vector<const CommandRow*> tried_;     // the calls of a trial, which count only if it succeeds
  std::string last_error_;                   // the start of it; empty once it is reported
  std::vector<std::string_view> rewritten_;  // the full form of a short form
  std::vector<std::uint32_t> positions_;
};

}  // namespace ringhold

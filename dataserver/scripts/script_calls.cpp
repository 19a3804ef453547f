#include "dataserver/scripts/script_calls.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "common/base/bug.h"
#include "common/base/limits.h"
#include "common/base/slot.h"
#include "common/base/text.h"
#include "common/command/effects.h"
#include "common/command/key_reach.h"
#include "common/command/scatter_traits.h"
#include "common/command/script_names.h"
#include "common/command/wait_time.h"
#include "dataserver/commands/command_writes.h"
#include "dataserver/commands/key_copies.h"
#include "dataserver/commands/nested_command.h"
#include "dataserver/commands/own_limits.h"
#include "dataserver/commands/runs_to_end.h"
#include "dataserver/commands/trial.h"
#include "dataserver/store/store.h"

namespace ringhold {

namespace {

constexpr std::string_view kNotAllowed = "ERR This Redis command is not allowed from script";

constexpr std::string_view kForeignDatabase =
    "ERR a script can use the keys of its own database only: others may be on other shards";

constexpr std::string_view kNotKnownYet =
    "ERR not all replicas of this shard know this command yet: upgrade the others first";
constexpr std::string_view kReadOnlyScript = "ERR Write commands are not allowed from read-only scripts.";

// Redis has these and lets no script call them.
bool is_not_allowed_anyway(std::string_view name) {
  constexpr std::string_view kNames[] = {"acl",      "bgrewriteaof", "cluster",   "failover", "fcall",
                                         "fcall_ro", "function",     "latency",   "module",   "monitor",
                                         "psync",    "replconf",     "replicaof", "slaveof",  "sync"};
  return std::any_of(std::begin(kNames), std::end(kNames),
                     [name](std::string_view known) { return equals_ignore_case(name, known); });
}

// Returns why the log cannot take the command, or an empty string if it can.
std::string_view refused_by_log(const CommandWrites* writes, const CommandRow& row,
                                std::span<const std::string_view> args) {
  if (writes == nullptr) return {};
  if (writes->is_full())
    return "ERR the script has exceeded the write limit of a durable shard: write less per call";
  return row.is_write() && needs_level_above(writes->level(), row, args) ? kNotKnownYet : "";
}

}  // namespace

ScriptCalls::ScriptCalls(CommandContext& context, Rights rights, const std::function<UnixMs()>& now,
                         const Hooks& hooks)
    : context_(context),
      rights_(std::move(rights)),
      now_(now),
      hooks_(hooks),
      database_(context.store.database()) {}

void ScriptCalls::call(std::span<const std::string_view> args, ReplyWriter& reply) {
  if (context_.store.is_on_trial()) return call_on_trial(args, reply);
  const CommandLookup found = find_full_command(args, rewritten_);
  const std::size_t start = reply.out().size();
  Outcome outcome = execute(found, args, reply) ? Outcome::kDone : Outcome::kRejected;
  if (const std::string_view written = reply.out().view().substr(start); written.starts_with('-')) {
    constexpr std::size_t kComparedBytes = 100;
    report_error_unless_in({});
    last_error_ = written.substr(0, std::min(written.find('\r'), kComparedBytes));
    if (outcome == Outcome::kDone)
      outcome = is_out_of_memory(written) ? Outcome::kRejected : Outcome::kFailed;
  }
  const CommandRow* row = found.row != nullptr ? found.row : found.rejected;
  if (row != nullptr && hooks_.on_outcome) hooks_.on_outcome(*row, outcome);
}

// A script that fails its trial runs again, so it must leave no trace in MONITOR, ACL LOG or the statistics.
void ScriptCalls::call_on_trial(std::span<const std::string_view> args, ReplyWriter& reply) {
  const CommandLookup found = find_full_command(args, rewritten_);
  const std::size_t start = reply.out().size();
  if (!has_failed_trial_ && !hooks_.on_call && found.row != nullptr && may_call_on_trial(*found.row) &&
      !waits_for_copies(*found.row) && !check(*found.row, args)) {
    try {
      if (execute(found, args, reply) && !reply.out().view().substr(start).starts_with('-'))
        return tried_.push_back(found.row);
    } catch (const ChangeRefused&) {
    }
  }
  has_failed_trial_ = true;
  reply.out().truncate(start);
  reply.error(kNeedsLog);
}

// If a trial could draw a random number, the script would get a second draw whenever the first made it write.
bool ScriptCalls::is_final_run() {
  if (context_.store.is_on_trial()) has_failed_trial_ = true;
  return !has_failed_trial_;
}

void ScriptCalls::end(std::string_view reply) {
  report_error_unless_in(reply);
  if (!is_valid_trial_reply(reply) || !hooks_.on_outcome) return;
  for (const CommandRow* row : tried_) hooks_.on_outcome(*row, Outcome::kDone);
}

void ScriptCalls::report_error_unless_in(std::string_view reply) {
  if (!reply.starts_with(last_error_) && hooks_.on_caught_error) hooks_.on_caught_error(last_error_);
  last_error_.clear();
}

bool ScriptCalls::execute(const CommandLookup& found, std::span<const std::string_view> args,
                          ReplyWriter& reply) {
  const auto refuse = [&reply](std::string_view error) {
    reply.error(error);
    return false;
  };
  CommandWrites* const writes = context_.writes;
  // The script has caught the error of a limit, and is about to be ended.
  if (writes != nullptr && writes->is_cancelled()) return refuse(writes->error());
  if (found.row == nullptr) {
    if (is_not_allowed_anyway(args.front())) return refuse(kNotAllowed);
    return refuse(found.rejected != nullptr ? "ERR Wrong number of args calling Redis command from script"
                                            : "ERR Unknown Redis command called from script");
  }
  const CommandRow& row = *found.row;
  if (const acl::Denial denial = check(row, args)) {
    if (hooks_.on_denial) hooks_.on_denial(*rights_.user, denial, *find_command_row(context_.args));
    return refuse("ERR ACL failure in script: " + denial.text(printable(rights_.user->name())));
  }
  if (row.id == CommandId::kSelect) {
    select(args[1], reply);
    return true;
  }
  if (const std::string_view why = refused(row, args); !why.empty()) {
    // One Redis would have gone on, so the script must not remain half done. The keys are reloaded for that only if
    // the script can be run again, because that happens once.
    const bool is_own_limit =
        why == kForeignDatabase || (why == kNotAllowed && row.id == CommandId::kFlushall);
    if (writes != nullptr && !runs_to_end(writes) &&
        (why == kForeignKey || (is_own_limit && (!writes->can_undo || writes->can_undo()))))
      writes->refuse(std::string(why), /*in_script=*/true);
    return refuse(why);
  }
  if (const std::string_view why = refused_by_log(writes, row, args); !why.empty()) {
    writes->refuse(std::string(why), /*in_script=*/true);
    return refuse(why);
  }
  if (hooks_.on_call) hooks_.on_call(args, database_);
  if (waits_for_copies(row)) {
    answer_wait(row, args, reply);
    return true;
  }
  has_written_ = has_written_ || row.is_write();
  // Others may have selected theirs since the last call.
  context_.store.select(database_);
  CommandContext one{.args = args,
                     .reply = reply,
                     .store = context_.store,
                     .now = row.id == CommandId::kTime && now_ ? time_to_tell() : context_.now,
                     .seed = context_.seed.split(),
                     .clustered = context_.clustered,
                     .in_script = true,
                     .microseconds = context_.microseconds,
                     .writes = context_.writes,
                     .messages = context_.messages,
                     .subscribers = context_.subscribers,
                     .bounds = context_.bounds};
  const std::size_t start = reply.out().size();
  if (!run_nested(row, one)) return refuse(kNotAllowed);
  if (const std::string_view limit = own_limit_in(reply.out().view().substr(start), one); !limit.empty())
    refuse_whole(one, limit);
  if (is_flush(row) && is_flush_option(args.subspan(1)) && hooks_.on_flush) hooks_.on_flush(row, database_);
  return true;
}

bool ScriptCalls::may_call(std::span<const std::string_view> args) {
  if (rights_.user == nullptr) return true;
  const CommandRow* row = find_full_command(args, rewritten_).row;
  return row != nullptr && !check(*row, args);
}

acl::Denial ScriptCalls::check(const CommandRow& row, std::span<const std::string_view> args) const {
  if (rights_.user == nullptr || broken("script-unchecked")) return {};
  const acl::Request request{row, args, context_.store.tenants().number_of(database_)};
  if (const acl::Denial denial = rights_.user->check(request)) return denial;
  return rights_.user->hidden_types(request).empty()
             ? acl::Denial()
             : acl::Denial{acl::Denial::Reason::kCommand, 0, row.name};
}

// TIME stands still, like the time by which keys expire. But a script that asks again and again is waiting
// for the clock, and would never end. On copies, the time of the script may be ahead of this server's clock.
UnixMs ScriptCalls::time_to_tell() {
  constexpr std::uint64_t kCallsWithStillTime = 100;
  const UnixMs own = now_();
  time_ahead_ = std::max(time_ahead_, context_.now - own);
  return ++time_calls_ <= kCallsWithStillTime ? context_.now : own + time_ahead_;
}

// Another database may be on another shard: that is told to whoever uses its keys.
void ScriptCalls::select(std::string_view number, ReplyWriter& reply) {
  const auto wanted = parse_int64(number);
  if (!wanted) return reply.error("ERR value is not an integer or out of range");
  if (*wanted < 0 || *wanted >= kSelectableDatabases) return reply.error("ERR DB index is out of range");
  const std::int64_t own = context_.store.tenants().number_of(database_);
  is_at_home_ = *wanted == own;
  reply.ok();
}

// As in Redis, the script does not wait, and its own writes do not count.
void ScriptCalls::answer_wait(const CommandRow& row, std::span<const std::string_view> args,
                              ReplyWriter& reply) const {
  const Result<WantedCopies> wanted = copies_wanted(row, args);
  if (!wanted) return reply.error(wanted.error().message);
  const std::optional<std::uint64_t> followers =
      hooks_.count_followers ? hooks_.count_followers() : std::nullopt;
  if (wanted->needs_log && !followers) return reply.error(kNoLogToWaitFor);
  if (row.id == CommandId::kWaitaof) {
    reply.array(2);
    reply.integer(followers ? 1 : 0);
  }
  reply.integer(static_cast<std::int64_t>(followers.value_or(0)));
}

std::string_view ScriptCalls::refused(const CommandRow& row, std::span<const std::string_view> args) {
  if (row.has(kNoScript) || row.has(kInternal)) return kNotAllowed;
  if (database_.is_for_tenants() && !row.is_open_to_tenants()) return kNotAllowed;
  const bool is_about_keys = row.is_for_shards();
  if (!is_at_home_ && is_about_keys && row.group != CommandGroup::kScripting) return kForeignDatabase;
  // It would clear what others have on this shard.
  if (row.id == CommandId::kFlushall &&
      (database_.is_whole() || (hooks_.has_other_shards && hooks_.has_other_shards())))
    return kNotAllowed;
  if (!rights_.may_write && (row.is_write() || is_message(row))) return kReadOnlyScript;
  // What has begun to write comes to its end.
  if (!rights_.may_add && row.has(kDenyOom) && !has_written_)
    return "OOM command not allowed when used memory > 'maxmemory'.";
  // The keys of the other databases are not locked.
  if (row.id == CommandId::kFlushall && context_.clustered) return kNotAllowed;
  if (context_.clustered && has_foreign_key(row, args)) return kForeignKey;
  if (!context_.clustered && !database_.is_whole() && !has_undeclared_key_) report_if_undeclared(row, args);
  return {};
}

void ScriptCalls::report_if_undeclared(const CommandRow& row, std::span<const std::string_view> args) {
  constexpr std::size_t kSearchedKeysMax = 64;  // With more keys, the search would slow the script down.
  if (!hooks_.on_undeclared_key || rights_.keys.size() > kSearchedKeysMax || row.has(kPubSub)) return;
  const auto is_undeclared = [&](std::uint32_t at) {
    return !std::ranges::contains(rights_.keys, args[at]) && rights_.slot != slot_of(args[at]);
  };
  has_undeclared_key_ =
      row.routing == Routing::kScatter ||
      ((row.routing == Routing::kKeys || row.routing == Routing::kSplit) &&
       key_positions(row, args, positions_) && std::ranges::any_of(positions_, is_undeclared));
  if (has_undeclared_key_) hooks_.on_undeclared_key();
}

bool ScriptCalls::has_foreign_key(const CommandRow& row, std::span<const std::string_view> args) {
  const KeyCopies* copies = copies_of(context_);
  if (copies != nullptr && copies->has_all_keys()) return false;
  if (is_about_all_keys(row) ||
      (row.keys.patterns && reach_of(row, args, copies != nullptr) != KeyReach::kNamedKeys))
    return true;
  if (row.routing != Routing::kKeys && row.routing != Routing::kSplit) return false;
  // Where the arguments do not say which keys are meant, that is the command's reply: it looks at none.
  if (!key_positions(row, args, positions_)) return false;
  return std::any_of(positions_.begin(), positions_.end(), [&](std::uint32_t at) {
    return copies != nullptr ? !copies->has(args[at]) : rights_.slot != slot_of(args[at]);
  });
}

}  // namespace ringhold

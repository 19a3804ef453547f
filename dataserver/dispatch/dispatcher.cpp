#include "dataserver/dispatch/dispatcher.h"

#include <fmt/format.h>

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "cluster/peer/messages.h"
#include "cluster/raft_io/disk_room.h"
#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/command/envelopes.h"
#include "common/command/scatter_traits.h"
#include "dataserver/archive/archive_commands.h"
#include "dataserver/commands/functions.h"
#include "dataserver/commands/own_limits.h"
#include "dataserver/replica/client_stamps.h"
#include "dataserver/replica/shared_stamps.h"
#include "dataserver/shard/cache_journal.h"

namespace ringhold {

namespace {

// Holds a copy of a script's command and its reply, because the script may outlive its session.
struct ScriptJob {
  ByteBuffer bytes;
  std::vector<std::string_view> args;
  Stamp stamp;
  ByteBuffer reply;
};

bool has_client_stamp(const Call& call) {
  return call.stamp->sharing == StampSharing::kSame && call.stamp->session != 0 && !call.row->is_read_only();
}

bool logs_no_touch(const Call& call, LocalShard& shard) {
  return call.no_touch && shard.state().level() >= kLevelOfSameResults;
}

// Returns true if the call is one of the commands in `ids`, or a transaction that contains one of them.
bool has_command(const Call& call, std::initializer_list<CommandId> ids) {
  bool is_found = false;
  for_each_command(*call.row, call.args, [&](const CommandRow& row, Envelope::Args /*args*/) {
    is_found = is_found || std::find(ids.begin(), ids.end(), row.id) != ids.end();
  });
  return is_found;
}

// Returns true if the command may close or open a cache for an export, or record that the export has finished.
bool may_change_export(const CommandRow& row) {
  return row.id == CommandId::kLoadBegin || row.id == CommandId::kLoadEnd || row.id == CommandId::kLoadFinish;
}

}  // namespace

Result<void> Dispatcher::find_keys(Call& call) {
  const CommandRow& row = *call.row;
  if (row.routing != Routing::kKeys && row.routing != Routing::kSplit) return {};
  if (Result<void> found = key_positions(row, call.args, key_positions_); !found) return found;
  INVARIANT(!key_positions_.empty());
  call.keys = key_positions_;
  const Slot first = shard_.store().slot(call.args[key_positions_.front()], call.database);
  const bool one_slot = std::all_of(key_positions_.begin() + 1, key_positions_.end(), [&](std::uint32_t at) {
    return slot_of(call.args[at], call.database) == first;
  });
  call.spans_slots = !one_slot;
  // If the whole database is here, the keys that a script or a pattern of SORT uses may be in any slot.
  if (one_slot && (!row.keys.patterns || shard_.confines_commands(call.database))) call.slot = first;
  return {};
}

std::string_view Dispatcher::encode(const Call& call) {
  constexpr std::size_t kKeptBytes = 64 * limits::kKiB;
  encoded_arguments_.clear();
  if (encoded_arguments_.capacity() > kKeptBytes) encoded_arguments_.release_if_empty();
  encode_arguments(encoded_arguments_, call.args);
  return encoded_arguments_.view();
}

// On a cache with a journal, a flush runs like a script, because its reply has to wait for the journal. So
// do the commands of an export.
Verdict Dispatcher::admit_possible_flush(const Call& call, const AdmissionFacts& facts) {
  Verdict verdict = ringhold::admit(call, facts);
  if (verdict.action == Action::kRun &&
      (may_change_export(*call.row) ||
       has_command(call, {CommandId::kFlushall, CommandId::kFlushdb, CommandId::kFunctionFlush})))
    verdict.action = Action::kRunScript;
  return verdict;
}

Verdict Dispatcher::admit_to_log(Call& call, AdmissionFacts facts) {
  const CommandRow& row = *call.row;
  ShardState& state = shard_.state();
  if (call.encoded.empty()) call.encoded = encode(call);
  // A write that was executed before needs no memory, and gets its stored reply.
  const auto is_repeated = [&] {
    return !row.is_read_only() &&
           (state.records().has(*call.stamp) || state.locks().outcome_with(*call.stamp) != nullptr);
  };
  facts.level = state.level();
  facts.has_room = has_room(call) || is_repeated();
  facts.has_directory = !shard_.has_lost_directory() || is_repeated();
  facts.has_voters = !shard_.lacks_voters() || is_repeated();
  raft::DiskRoom disk = shard_.disk_room();
  // One command may be larger than the margin of free space, and the log would stall in the middle of it.
  if (call.encoded.size() > limits::kDiskStepBytes && !shard_.has_disk_space_for(call.encoded.size()))
    disk = std::max(disk, raft::DiskRoom::kReserve);
  if (disk != raft::DiskRoom::kEnough && !is_repeated()) facts.disk = disk;
  Verdict verdict = ringhold::admit(call, facts);
  // This happens if the stored reply has migrated to a shard of an older level, whose log cannot accept the
  // command.
  if (verdict.action == Action::kRefuse && is_repeated())
    verdict.error = fmt::format(
        "UNCERTAIN the command was sent again and refused ({}); whether it took effect is unknown",
        verdict.error);
  const bool adds_functions = row.id == CommandId::kFunctionLoad || row.id == CommandId::kFunctionRestore;
  if (adds_functions && verdict.action == Action::kLog && !is_repeated()) {
    // Check the code with Lua here. Earlier entries may still add libraries, so a duplicate name is refused
    // only when the log is applied.
    const Result<NewLibraries> added = read_new_libraries(row, call.args, FunctionLibraries());
    verdict.error =
        added ? check_new_libraries(*added, state.functions(), shard_.scripts()) : added.error().message;
    if (verdict.error.empty()) return verdict;
    verdict.action = Action::kRefuse;
    // Like Redis, report a duplicate library name in preference to any other mistake.
    if (const auto named = read_new_libraries(row, call.args, state.functions()); !named)
      verdict.error = named.error().message;
  }
  return verdict;
}

void Dispatcher::submit(const Call& call, ReplicaClient& client, std::uint64_t tag) {
  const CommandRow& row = *call.row;
  const bool is_chained = is_in_chain(call.stamp->sharing);
  ReplicaCommand command{
      {call.resp, row.is_read_only() && !is_chained ? Stamp() : *call.stamp, call.encoded, call.database},
      call.sender,
      call.slot,
      /*is_followed=*/true,
      runs_scripts(row) || is_chained || may_stop_halfway(row, call.args),
      estimate_growth(call),
      call.noloop_client,
      row.is_read_only()};
  command.command.no_touch = logs_no_touch(call, shard_);
  if (has_client_stamp(call)) {
    command.command.session_kind = SessionKind::kClient;
    if (may_stamp_be_refused(shard_.state().records(), *call.stamp)) command.runs_ahead = true;
  }
  // Several commands may carry the same stamp. Log that fact only if it matters for this command.
  if (StampSharing& sharing = command.command.stamp.sharing; sharing != StampSharing::kNone && !is_chained) {
    if (!is_recorded_by_slot(row, call.database)) sharing = StampSharing::kNone;
  }
  shard_.submit(command, &call, client, tag);
}

void Dispatcher::answer_archive_request(const Call& call,
                                        const std::function<void(std::string_view reply)>& done) {
  archive_.answer(call, done);
}

bool Dispatcher::may_run_now(const Call& call) {
  // The writes of a paused script may still be rolled back, so they must not be read.
  return !has_log_ || (!shard_.work().is_busy() && !shard_.needs_log(call) &&
                       !backpressure_.must_wait(*call.row, call.database) && shard_.may_read(clock_.now()));
}

void Dispatcher::submit_wakeup(const Call& call, ReplicaClient& client, std::uint64_t tag) {
  const SessionKind kind = call.stamp->session != 0 ? SessionKind::kWakeup : SessionKind::kProxy;
  const ReplicaCommand command{
      {call.resp, *call.stamp, encode(call), call.database, kind, logs_no_touch(call, shard_)},
      call.sender,
      call.slot,
      /*is_followed=*/call.sender == kAllSenders,
      /*runs_ahead=*/false,
      estimate_growth(call)};
  shard_.submit(command, nullptr, client, tag);
}

void Dispatcher::run_script(const Call& call, MonoTime now,
                            const std::function<void(std::string_view reply)>& done) {
  const auto job = std::make_shared<ScriptJob>();  // Shared by the two lambdas below.
  encode_arguments(job->bytes, call.args);
  INVARIANT(decode_arguments(job->bytes.view(), job->args));
  job->stamp = *call.stamp;
  const Call own{.row = call.row,
                 .args = job->args,
                 .database = call.database,
                 .resp = call.resp,
                 .no_touch = call.no_touch,
                 .stamp = is_flush(*call.row) ? &job->stamp : &kUnstamped,
                 .noloop_client = call.noloop_client};
  const auto run = [this, job, own, now] {
    ReplyWriter reply(job->reply, own.resp);
    execute(own, reply, {.now = now});
    if (journal_ != nullptr && has_command(own, {CommandId::kFunctionFlush}))
      journal_->record_function_flush();
  };
  const bool is_for_export = journal_ != nullptr && may_change_export(*call.row);
  const auto answer = [this, job, done, is_for_export,
                       flushes = journal_ != nullptr ? journal_->flushes() : 0] {
    if (is_for_export) {
      journal_->record_exports();
      // A failed disk must not prevent the export that rescues the keys. The export notices a restart by itself.
      return journal_->when_synced([job, done](const Result<void>& /*outcome*/) { done(job->reply.view()); });
    }
    if (journal_ == nullptr || journal_->flushes() == flushes || broken("flush-answered-early"))
      return done(job->reply.view());
    journal_->when_flushes_recorded([job, done](const std::string& error) {
      if (!error.empty()) {
        job->reply.clear();
        ReplyWriter(job->reply, RespVersion::k2).error(error);
      }
      done(job->reply.view());
    });
  };
  if (shard_.work().run(run, answer)) answer();
}

}  // namespace ringhold

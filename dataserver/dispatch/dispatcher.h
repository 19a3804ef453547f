// Dispatcher is the only path from a client's command to the shard. A session calls find_keys(), checks that
// this server serves the keys, calls admit(), and then calls the method that carries out the verdict.
//
// Each server has one instance, which runs on the server's loop.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>
#include <vector>

#include "common/base/byte_buffer.h"
#include "dataserver/dispatch/admission.h"
#include "dataserver/dispatch/backpressure.h"
#include "dataserver/dispatch/idle_writes.h"
#include "dataserver/dispatch/refused_put_backs.h"
#include "dataserver/load/step_runner.h"
#include "dataserver/shard/local_shard.h"

namespace ringhold {

class ArchiveCommands;

// The client that has sent a command.
struct Origin {
  TenantId tenant = kNoTenant;
  // A combination of TrackingFlags.
  std::uint8_t tracking = 0;
  // The client's id at the process to which the client is connected.
  std::uint64_t client = 0;
  // The id of the link from that process, or 0 for a direct client.
  std::uint64_t link = 0;
  // The address of the link, or the address of a direct client.
  const Address& address;
};

class Dispatcher {
 public:
  Dispatcher(Clock& clock, LocalShard& shard, Backpressure& backpressure, ArchiveCommands& archive)
      : clock_(clock),
        shard_(shard),
        backpressure_(backpressure),
        archive_(archive),
        journal_(shard.journal()),
        has_log_(shard.deduplicates()) {}

  // Sets the call's keys and slot. Returns Redis's error message if the arguments do not identify the keys.
  Result<void> find_keys(Call& call);
  // Returns true if find_keys() may be skipped, because this server is a standalone cache and ignores slots.
  bool ignores_slots() const { return !has_log_ && shard_.placement().topology().current() == nullptr; }
  // Returns true if the command would have to wait for a script. If Backpressure::must_wait has let the
  // command through, the script has run for too long, and the command is refused.
  bool is_too_busy_for(const CommandRow& row) const { return waits_for_script(shard_.work(), row); }

  // Decides what to do with the command. Checks the tenant, calls `on_tracked` and `on_monitored`, and passes
  // the shard's state to ringhold::admit. May set `call.encoded`, which is valid until the next call.
  [[gnu::always_inline]] Verdict admit(Call& call, const Origin& origin) {
    if (!shard_.is_open_to(origin.tenant, call.database)) return {Action::kRefuse, std::string(kOtherTenant)};
    if (shard_.is_shutting_down() && call.row->is_write()) [[unlikely]]
      return {Action::kRefuse, std::string(kShuttingDown)};
    if (const ShardLoader& loader = shard_.state().loader(); loader.restricts()) [[unlikely]] {
      const std::string_view error = refused_put_backs_.check(call, loader, clock_.turn_time());
      if (!error.empty()) return {Action::kRefuse, std::string(error)};
    }
    // The hooks take the Origin by value, so that the compiler need not store it in memory for other
    // commands.
    if (origin.tracking != 0) on_tracked(call, origin);
    if (on_monitored) on_monitored(call, origin);
    AdmissionFacts facts{.is_busy = is_too_busy_for(*call.row), .deduplicates = has_log_};
    if (journal_ != nullptr && (call.row->routing == Routing::kScatter ||
                                call.row->routing == Routing::kShard || is_transaction(*call.row)))
        [[unlikely]]
      return admit_possible_flush(call, facts);
    if (!has_log_ || facts.is_busy) return ringhold::admit(call, facts);
    // A blocking read may enter the log later, when an element arrives for it. See may_run_now().
    const bool is_judged_later = call.row->has(kBlocking) && call.row->is_read_only();
    facts.needs_log = !is_judged_later && shard_.needs_log(call);
    return facts.needs_log ? admit_to_log(call, facts) : ringhold::admit(call, facts);
  }
  // Called for each command of a client that uses CLIENT TRACKING.
  std::function<void(Call&, Origin)> on_tracked;
  // Called for each command. The function is empty while no client is in MONITOR mode.
  std::function<void(const Call&, Origin)> on_monitored;

  // Carries out Action::kRun. Writes the reply, or returns a source that will write a large reply in pieces.
  // Precondition: `call.row->is_for_shards()`.
  std::unique_ptr<ReplySource> execute(const Call& call, ReplyWriter& reply, const Caller& caller) {
    if (has_room(call)) return shard_.execute(call, reply, caller);
    reply.error(no_room_error(*call.row));
    return nullptr;
  }
  // Carries out Action::kRunScript. Calls `done` with the reply, during this call or later. The script
  // continues even if its session ends. If the script has flushed a cache, the reply waits until the flush is
  // in the journal.
  void run_script(const Call& call, MonoTime now, const std::function<void(std::string_view reply)>& done);
  // Carries out Action::kArchive. Calls `done` with the reply, during this call or later.
  void answer_archive_request(const Call& call, const std::function<void(std::string_view reply)>& done);
  // May be called for Action::kLog before submit(). Returns the reply if the command changes nothing, and
  // otherwise an empty string. See IdleWrites.
  std::string_view answer_if_unchanged(const Call& call, MonoTime now) {
    return idle_writes_.answer(call, now);
  }
  // Carries out Action::kLog. A later callback passes the outcome to `client`, together with `tag`, a number
  // by which the caller recognises the command.
  void submit(const Call& call, ReplicaClient& client, std::uint64_t tag);

  // When an element arrives for a blocked command (Action::kWait), the caller executes the command if
  // may_run_now() is true, and otherwise submits it to the log with submit_wakeup(). submit_wakeup() differs
  // from submit() in two ways. The sender's later reads do not wait for the command, and the CommandObserver
  // is not notified.
  bool may_run_now(const Call& call);
  void submit_wakeup(const Call& call, ReplicaClient& client, std::uint64_t tag);

 private:
  // Like admit(), for a command that may flush a cache or change its jobs. Its reply then has to wait for the journal.
  static Verdict admit_possible_flush(const Call& call, const AdmissionFacts& facts);
  // Like admit(), for a command that has to go through the log.
  Verdict admit_to_log(Call& call, AdmissionFacts facts);
  // Returns true if the store has enough memory for the command. May evict keys.
  bool has_room(const Call& call) { return shard_.memory().has_room(*call.row, call.args, call.database); }
  Growth estimate_growth(const Call& call) const {
    if (!shard_.memory().may_bound(call.database) || call.row->is_read_only()) return {};
    return call.row->id == CommandId::kLoadStep ? growth_of_step(call.args)
                                                : effects_of(*call.row, call.args).growth;
  }
  // Encodes the call's arguments for the log. The result is valid until the next call.
  std::string_view encode(const Call& call);

  Clock& clock_;
  LocalShard& shard_;
  Backpressure& backpressure_;
  ArchiveCommands& archive_;
  // Null unless the shard is a cache with a backup file.
  CacheJournal* const journal_;
  // True if the shard is durable. Caching this fact saves several virtual calls for each command.
  const bool has_log_;
  std::vector<std::uint32_t> key_positions_;  // The storage behind Call::keys.
  ByteBuffer encoded_arguments_;              // The storage behind Call::encoded.
  IdleWrites idle_writes_{shard_};
  RefusedPutBacks refused_put_backs_;
};

}  // namespace ringhold

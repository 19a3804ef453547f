// The part of Sender that decides in which form a command on keys travels: as it is, or wrapped in ATOMIC, with
// marks or with the lock on all keys. README.md#the-form-of-a-command has the rules.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/upstream/router.h"
#include "cluster/upstream/script_scopes.h"
#include "cluster/upstream/sender.h"
#include "common/base/bug.h"
#include "common/base/slot.h"
#include "common/command/envelopes.h"
#include "common/command/key_reach.h"
#include "common/command/lookup_error.h"
#include "common/command/pop_options.h"
#include "common/command/scatter_traits.h"

namespace ringhold {

namespace {

constexpr std::string_view kScriptWasOvertaken =
    "TRYAGAIN the script has used a key that it has not declared, and later commands of the connection have "
    "been "
    "sent already; it has had no effect, and will work when it is called again";

// Returns true for a write that does nothing unless one of its keys exists.
bool needs_existing_key(const KnownCommand& command) {
  const CommandId id = command.row->id;
  if (id == CommandId::kLmpop || id == CommandId::kZmpop) return parse_pop(*command.row, command.args).ok();
  return id == CommandId::kDel || id == CommandId::kUnlink;
}

bool is_in_one_slot(std::span<const std::string_view> args, std::span<const std::uint32_t> keys, Slot slot,
                    Database database) {
  return std::ranges::all_of(keys.subspan(1),
                             [&](std::uint32_t at) { return slot_of(args[at], database) == slot; });
}

}  // namespace

void Sender::submit_on_keys(const ClientCommand& command, ReplySink& sink, std::uint64_t tag) {
  constexpr std::size_t kPositionsKept = 256;
  const CommandRow& row = command.row;
  if (const Result<void> found = key_positions(row, command.args, key_positions_); !found)
    return answer_error(command, sink, tag, found.error().message);
  INVARIANT(!key_positions_.empty());
  const std::string_view key = command.args[key_positions_.front()];
  const Slot slot = slot_of(key, command.database);
  const bool is_one_slot = is_in_one_slot(command.args, key_positions_, slot, command.database);
  // A router without a topology is going to get one, so it assumes that database 0 will be sharded.
  const bool is_sharded = !router_.is_unsharded(command.database);
  const std::uint64_t scripts = runs_scripts(row) && is_sharded ? ScriptScopes::id_of(row, command.args) : 0;
  const bool is_wrapped = is_atomic(row) ||
                          (scripts != 0 && router_.script_scopes().needs_all_keys(scripts)) ||
                          wraps(command, is_one_slot, /*must_stay_whole=*/false);
  if (key_positions_.capacity() > kPositionsKept) key_positions_ = std::vector<std::uint32_t>();
  if (is_wrapped) return submit_atomic(command, key, scripts, sink, tag);
  const bool names_one_slot = is_one_slot && (is_sharded || !row.keys.patterns);
  if (names_one_slot && !runs_scripts(row)) return submit_to_slot(command, slot, sink, tag);
  if (!is_one_slot && is_sharded && row.routing != Routing::kSplit)
    return answer_error(command, sink, tag, kCrossSlot);
  UpstreamRequest& request = make_request(command, sink, tag);
  request.target = {.slot = slot, .many_slots = !names_one_slot};
  request.scripts = scripts;
  mark_first_run(request);
  start(request);
}

bool Sender::wraps(const ClientCommand& command, bool is_one_slot, bool must_stay_whole) const {
  const CommandRow& row = command.row;
  if (command.database.is_whole() || (router_.is_alone() && router_.topology() != nullptr)) return false;
  const bool is_sharded = !router_.is_unsharded(command.database);
  const bool may_reach_further =
      row.id == CommandId::kTransactScripts ||
      (is_sharded && (is_transaction(row) ? row.is_write() : row.keys.patterns && !row.has(kInternal)));
  const KeyReach reach =
      may_reach_further ? reach_of(row, command.args, /*on_copies=*/false) : KeyReach::kNamedKeys;
  if (reach == KeyReach::kAllDatabases || (reach == KeyReach::kAllKeys && is_sharded)) return true;
  // A command with a stamp from its client may have begun as a transaction across shards before. The shard looks
  // for that transaction only if it gets an ATOMIC.
  const bool may_be_repeated = command.stamp.session != 0 && !router_.is_alone();
  if (!is_sharded && !may_be_repeated) return false;
  if (needs_atomic(row, command.args, is_one_slot)) return true;
  if (is_one_slot || row.routing != Routing::kSplit || row.id == CommandId::kWatch) return false;
  if (router_.topology() == nullptr || (may_be_repeated && row.is_write())) return true;
  const Topology& topology = *router_.topology();
  const auto owner_of = [&](std::uint32_t at) { return topology.owner_index(slot_of(command.args[at])); };
  const std::size_t first_owner = owner_of(key_positions_.front());
  if (std::ranges::all_of(key_positions_, [&](std::uint32_t at) { return owner_of(at) == first_owner; }))
    return false;
  if (must_stay_whole) return true;
  // If a failed invalidation wrote nothing, it would leave stale entries readable on the caches that still work.
  const auto is_on_dead_cache = [&](std::uint32_t at) { return router_.is_dead_cache(owner_of(at)); };
  if (row.is_write() && router_.has_dead_cache() && std::ranges::any_of(key_positions_, is_on_dead_cache))
    return false;
  return !router_.has_old_shard() && !broken("keys-split-by-shard");
}

// A command with a stamp from its client may have been sent before, so it must go to the same coordinating
// shard again.
void Sender::submit_atomic(const ClientCommand& command, std::string_view key, std::uint64_t scripts,
                           ReplySink& sink, std::uint64_t tag) {
  std::vector<std::string_view> args =
      is_atomic(command.row) ? std::vector<std::string_view>(command.args.begin(), command.args.end())
                             : wrap_in_atomic(command.row, command.args, key);
  if (scripts != 0 && router_.script_scopes().needs_all_keys(scripts))
    args.front() = command_row(CommandId::kAtomicAll).name;
  if (command.stamp.session == 0 && !router_.is_alone() && !router_.route_state().has_one_owner &&
      !command.row.is_read_only()) {
    const KnownCommand inner = without_atomic(command.row, command.args);
    const MonoTime now = router_.world().clock.turn_time();
    args[1] = router_.hot_slots().choose_home_key(inner, client(), *router_.topology(), now).value_or(key);
  }
  UpstreamRequest& request = make_request(
      {.row = *find_command_row(args), .args = args, .stamp = command.stamp, .tracking = command.tracking},
      sink, tag);
  request.context = command.context();
  request.scripts = scripts;
  backlog_.update(request, [&] { aim_atomic(request, args); });
  mark_first_run(request);
  start(request);
}

void Sender::aim_atomic(UpstreamRequest& request, std::span<const std::string_view> args) {
  const CommandRow& row = *request.row;
  const KnownCommand inner = without_atomic(row, args);
  request.target = {.slot = slot_of(args[1]), .many_slots = true};
  request.several_slots.clear();
  if (inner.row == nullptr) return;
  request.target.locks_all_keys = reach_of(row, args, /*on_copies=*/true) != KeyReach::kNamedKeys;
  if (router_.is_unsharded({})) return;
  if (row.is_read_only()) {
    request.target.uses_marks = inner.row->routing != Routing::kKeys || is_transaction(*inner.row);
  } else {
    request.target.uses_marks =
        router_.route_state().retries_writes && !request.is_stamped() && needs_existing_key(inner);
  }
}

// The first key decides where the command goes. So it finds the reply to an earlier attempt, which has moved with that key.
void Sender::wrap(UpstreamRequest& request) {
  const CommandRow& row = *request.row;
  const std::vector<std::string_view> args = sink_arguments(request.arguments.view());
  const std::string key = row.routing == Routing::kScatter ? std::string() : first_key_of(request);
  std::vector<std::string_view> wrapped = is_atomic(row) ? args : wrap_in_atomic(row, args, key);
  // The shard may have kept the reply of this read, but it looks for kept replies only for an ATOMIC that writes.
  if (request.is_in_doubt() && find_command_row(wrapped)->is_read_only())
    wrapped.front() = command_row(CommandId::kAtomic).name;
  if (runs_scripts(row) && router_.script_scopes().needs_all_keys(request.scripts))
    wrapped.front() = command_row(CommandId::kAtomicAll).name;
  backlog_.update(request, [&] {
    request.row = find_command_row(wrapped);
    request.context.database = {};
    request.may_begin_run = false;
    aim_atomic(request, wrapped);
    request.arguments = encoded_arguments(wrapped);
  });
}

void Sender::mark_first_run(UpstreamRequest& request) {
  const bool is_first = runs_scripts(*request.row) && request.scripts != 0 &&
                        !request.target.locks_all_keys &&
                        !router_.script_scopes().has_finished(request.scripts);
  if (is_first != request.target.is_first_run)
    backlog_.update(request, [&] { request.target.is_first_run = is_first; });
}

bool Sender::adapt_to_several_shards(UpstreamRequest& request) {
  const CommandRow& row = *request.row;
  const bool may_change = request.target.many_slots || row.keys.patterns || is_transaction(row);
  if (!may_change || !request.shard.empty() || row.routing == Routing::kScatter ||
      (is_atomic(row) && !runs_scripts(row)) || router_.is_unsharded(request.context.database))
    return true;
  const std::vector<std::string_view> args = sink_arguments(request.arguments.view());
  if (runs_scripts(row)) request.scripts = ScriptScopes::id_of(row, args);
  bool must_wrap = runs_scripts(row) && row.id != CommandId::kAtomicAll &&
                   router_.script_scopes().needs_all_keys(request.scripts);
  if (!is_atomic(row)) {
    INVARIANT(key_positions(row, args, key_positions_).ok());
    const bool is_one_slot = is_in_one_slot(args, key_positions_, request.target.slot, {});
    if (request.may_wait() && !is_one_slot) {
      router_.hand_to_sink(request);
      return false;
    }
    must_wrap = must_wrap || wraps({.row = row, .args = args}, is_one_slot,
                                   request.is_in_doubt() || request.has_client_stamp());
    if (is_one_slot) request.target.many_slots = false;
  }
  if (must_wrap) wrap(request);
  mark_first_run(request);
  return true;
}

// A flush with a numbered stamp has begun shard by shard, and goes on that way. So does one while a cache is down.
bool Sender::wrap_if_on_all_keys(UpstreamRequest& request) {
  const CommandRow& row = *request.row;
  const Database database = request.context.database;
  if (!request.shard.empty() || request.stamp.sharing == StampSharing::kNumbered || router_.is_alone())
    return false;
  if (row.id == CommandId::kFlushall) {
    const Topology& topology = *router_.topology();
    const auto serves = [&topology](const Shard& shard) { return topology.serves(shard); };
    if (database.number >= kSelectableDatabases || std::ranges::count_if(topology.shards, serves) < 2)
      return false;
  } else {
    // A pattern without a wildcard concerns only one shard.
    const bool lists_keys =
        row.id == CommandId::kKeys &&
        first_arguments(request.arguments.view())[1].find_first_of("*?[\\") != std::string_view::npos;
    if (database.is_whole() || router_.route_state().has_one_owner ||
        (!lists_keys && row.id != CommandId::kDbsize && row.id != CommandId::kFlushdb))
      return false;
  }
  if (router_.has_old_shard() || (is_flush(row) && router_.has_dead_cache()) ||
      broken("all-keys-shard-by-shard"))
    return false;
  wrap(request);
  return true;
}

bool Sender::handle_script_reply(UpstreamRequest& request, std::string_view reply) {
  if (request.context.database.is_whole() || request.target.locks_all_keys) return false;
  if (!has_needed_all_keys(reply)) {
    // These errors come before the script has run.
    const bool has_run = !reply.starts_with("-NOSCRIPT") && !reply.starts_with("-CLUSTERDOWN") &&
                         !reply.starts_with("-BUSY") && !reply.starts_with("-OOM");
    if (request.target.is_first_run && has_run) router_.script_scopes().record_finished(request.scripts);
    return false;
  }
  request.scripts = ScriptScopes::id_of(*request.row, sink_arguments(request.arguments.view()));
  router_.script_scopes().record_need_of_all_keys(request.scripts);
  if (!text_of_error(reply).ends_with(kScriptHadNoEffect)) return false;
  const auto is_held_behind = [&request](const UpstreamRequest* other) {
    return other->origin.order > request.origin.order && other->place == RequestPlace::kHeld &&
           other->shard.empty() && !other->delivery.may_have_run;
  };
  const auto held = static_cast<std::uint64_t>(std::ranges::count_if(backlog_.queue, is_held_behind));
  if (request.origin.order + 1 + held != next_order_ && !broken("overtaken-script-repeated")) {
    router_.complete(request, classify_reply(encode_error(kScriptWasOvertaken)));
    return true;
  }
  // The shard has recorded the refusal under a router's stamp, unless it was that of a transaction across shards.
  if (!is_atomic(*request.row) && !request.has_client_stamp()) request.delivery.may_have_run = false;
  if (!request.delivery.may_have_run) request.forget_stamp();
  request.delivery.script = {};
  wrap(request);
  router_.hold_again(request);
  return true;
}

}  // namespace ringhold

#include "dataserver/replica/shard_state.h"

#include <algorithm>
#include <utility>

#include "common/base/bug.h"
#include "common/base/log.h"
#include "common/base/old_levels.h"
#include "common/base/slot.h"
#include "common/command/key_reach.h"
#include "dataserver/replica/cache_users.h"
#include "dataserver/replica/shared_stamps.h"
#include "dataserver/replica/step_effects.h"

namespace ringhold {

namespace {
constexpr std::uint8_t kCacheStateHasArrivals = 1;  // 2 is taken by cache_users.h.
}  // namespace

void ShardState::execute_slow_path(const CommandRow& row, CommandContext& context, const Stamp* shared) {
  if (row.id == CommandId::kTransactStep) return apply_transaction_step(*this, context);
  if (row.routing == Routing::kShard) {
    const std::uint64_t changes = store_.changes();
    loader_.execute(row, context, {moves_.topology().get(), moves_.served(), moves_.unsettled()});
    if (store_.changes() != changes) ++load_commands_;
    return;
  }
  const std::string_view refusal = loader_.restricts() ? loader_.refusal(row, store_.database()) : "";
  if (!refusal.empty()) return context.reply.error(refusal);
  shared == nullptr ? run_handler(row, context) : run_part(row, context, *shared, moves_.served(), records_);
}

bool ShardState::touches_frozen_slot(const CommandRow& row, Args args, Database database) {
  if (row.routing == Routing::kScatter) return !row.is_read_only();
  if (!key_positions(row, args, key_positions_)) return false;
  return std::any_of(key_positions_.begin(), key_positions_.end(), [&](std::uint32_t at) {
    return moves_.fence()->slots[unit_of(slot_of(args[at], database))];
  });
}

bool ShardState::touches_locked_slot(const CommandRow& row, Args args, Database database) {
  const LockScope scope = lock_scope_of(row, database);
  if (scope != LockScope::kOfKeys) return scope == LockScope::kAll;
  return locks_.holds_up(awaited_locks(row, args, database), row.is_read_only());
}

void ShardState::apply_topology(TopologyPtr topology, const Id128& own) {
  // Earlier changes in imported slots are unknown here, so a new topology marks every watched key as changed.
  // A topology that keeps the slots is exempt only if it has users or settings, because older releases, which have no
  // exemption, cannot read such a topology.
  const TopologyPtr& before = moves_.topology();
  const bool keeps_slots =
      (!topology->users.empty() || !topology->settings.empty()) && before != nullptr &&
      before->shards == topology->shards && before->slots == topology->slots &&
      before->units() <= topology->units() &&
      std::equal(before->databases.begin(), before->databases.end(), topology->databases.begin());
  if (!keeps_slots) changed_keys_.end();
  const TenantTable tenants = store_.tenants();
  moves_.apply_topology(std::move(topology), own, /*keys_move=*/level_ >= kLevelOfMoves);
  const DatabaseSet cleared = store_.tenants().cleared_since(tenants);
  if (DeletionWitness* witness = loader_.witness()) witness->before_drop(tenants, cleared);
  cleared.for_each([this](Database database) {
    if (const std::uint64_t keys = store_.figures(database).keys; keys > 0)
      log::info("deleting {} keys of a tenant that no longer has database {}", keys, database.number);
    loader_.give_up(database);
    store_.flush(database);
  });
}

bool ShardState::apply_move(std::string_view payload) {
  if (const std::optional<Fence> fence = decode_fence(payload); fence) {
    const SlotSet locked = broken("fence-passes-lock") ? SlotSet() : locks_.pinned();
    if ((fence->slots & (loader_.pinned() | locked)).none()) moves_.apply_fence(*fence);
    return true;
  }
  if (const std::optional<Arrival> step = decode_arrival(payload); step) {
    moves_.apply_arrival(*step, records_);
    // A shard that has slots receives each change of functions directly, so its functions may be newer than
    // the sender's.
    const bool keeps_own = level_ >= kLevelOfSharedStamps && moves_.served().any();
    if (level_ < kLevelOfFunctions || step->step != Arrival::Step::kEnd || keeps_own) return false;
    if (const auto theirs = moves_.functions_of(*step)) functions_.on_arrival(*theirs, moves_.served().any());
  }
  return false;
}

void ShardState::write_transfers(WireWriter& out) const {
  loader_.write(out);
  claims_.write(out);
}

bool ShardState::read_transfers(WireReader& in) {
  return loader_.read(in) && claims_.read(in);
}

void ShardState::clear_transfers() {
  loader_.clear();
  claims_ = {};
}

std::string ShardState::encode_cache_state(std::optional<UnixMs> log_time) const {
  const bool has_arrivals = log_time && moves_.has_arrivals() && !broken("backup-without-arrivals");
  if (functions_.all().empty() && !has_transfers() && !has_arrivals) return {};
  ByteBuffer out;
  WireWriter writer(out);
  writer.u8(0);
  functions_.write(writer);
  write_transfers(writer);
  if (has_arrivals) {
    writer.u8(kCacheStateHasArrivals);
    moves_.write(writer, *log_time);
  }
  return std::string(out.view());
}

bool ShardState::decode_cache_state(std::string_view state, std::optional<UnixMs> log_time) {
  take_cache_users(state);
  if (state.empty()) return true;
  WireReader in(state.substr(1));
  if (!functions_.read(in) || !read_transfers(in)) return false;
  if (in.done()) return true;
  return in.u8() == kCacheStateHasArrivals && (!log_time || (moves_.read(in, *log_time) && in.done()));
}

}  // namespace ringhold

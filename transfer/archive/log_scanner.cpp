#include "transfer/archive/log_scanner.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "cluster/peer/messages.h"
#include "common/base/text.h"
#include "common/command/envelopes.h"
#include "common/command/scatter_traits.h"
#include "common/command/script_names.h"
#include "common/tenants/tenants.h"
#include "dataserver/replica/group_part.h"
#include "dataserver/replica/transaction_part.h"
#include "dataserver/replica/transaction_steps.h"

namespace ringhold::transfer {

namespace {

using Args = std::span<const std::string_view>;

DatabaseSet flushed_by(Args args, Database database, const Topology* topology) {
  const CommandRow* row = find_command_row(args);
  DatabaseSet databases;
  if (row == nullptr) return databases;
  const auto add = [&](const CommandRow& flush) {
    if (flush.id != CommandId::kFlushall) return databases.add(database);
    const std::string_view users = topology != nullptr ? topology->users : std::string_view();
    databases.add(TenantTable::of_users(users).databases_of_flushall(database));
  };
  // A flush across shards counts from its COMMIT, because a restore completes every committed transaction.
  if (row->id == CommandId::kTransactStep &&
      args[kStepKindArgument].starts_with(static_cast<char>(StepKind::kCommit))) {
    const std::optional<CommitStep> commit = decode_step<CommitStep>(args[kStepBodyArgument]);
    if (!commit || commit->outcome.parts.empty()) return databases;
    for (const std::string_view part : parts_in(commit->outcome.parts.front().work)) {
      for (const CommandRow* flush : flushes_in_part(part)) add(*flush);
    }
  }
  for_each_command(*row, args, [&](const CommandRow& inner, Args command) {
    if (is_flush(inner) && is_flush_option(command.subspan(1))) add(inner);
  });
  return databases;
}

// Returns true if a command with this name may be a flush. This quick test avoids decoding the arguments of
// nearly all commands.
bool may_flush(std::string_view name) {
  const std::string_view front = name.substr(0, 5);
  return equals_ignore_case(front, "flush") || front == "trans" || front == "scrip";
}

}  // namespace

// Returns the slots and databases that the shard owns. Unsharded databases that the topology has not assigned
// yet belong to the shard that founded the cluster.
SlotSet LogScanner::owned_units() const {
  if (is_standalone_) return ~SlotSet();
  const Topology* topology = state_.topology.get();
  const Shard* own = topology == nullptr ? nullptr : topology->find_shard(shard_);
  if (own == nullptr) return {};
  const SlotSet unplaced = ~SlotSet() << topology->units();
  return with_unplaced(topology->units_of(own) | (own->name == topology->authority ? unplaced : SlotSet()),
                       topology->units());
}

SlotSet LogScanner::frozen_units() const {
  return state_.fence && state_.topology != nullptr
             ? with_unplaced(state_.fence->slots, state_.topology->units())
             : SlotSet();
}

SlotSet LogScanner::assigned_tenant_databases() const {
  return state_.topology == nullptr ? SlotSet() : ~(shared_units() | ~SlotSet() << state_.topology->units());
}

// Appends `change` to `changes`. Slots and databases that leave get one change for each new owner. Tenant
// databases get separate changes, from which a reader can tell that the cluster has tenants.
void LogScanner::add_change(UnitChange change, std::vector<UnitChange>& changes) const {
  if (change.units.none()) return;
  if (const SlotSet of_tenants = change.units & assigned_tenant_databases();
      of_tenants.any() && of_tenants != change.units) {
    change.units ^= of_tenants;
    add_change(change, changes);
    change.units = of_tenants;
  }
  const Topology* topology = state_.topology.get();
  change.time = state_.time;
  change.version = topology == nullptr ? TopologyVersion() : topology->version;
  if (change.state == UnitChange::State::kServed || topology == nullptr) return changes.push_back(change);
  std::map<Id128, SlotSet> by_new_owner;
  for_each_unit(change.units, [&](std::uint32_t unit) {
    const std::uint32_t like = unit < topology->units() ? unit : unit_of(kOneRedis);
    if (like >= topology->units()) {
      by_new_owner[topology->find_shard(topology->authority)->id].set(unit);
    } else {
      const bool is_gone = change.state == UnitChange::State::kGone;
      by_new_owner[topology->shards[is_gone ? topology->owner_of_unit(like) : topology->wanted_of_unit(like)]
                       .id]
          .set(unit);
    }
  });
  for (const auto& [new_owner, units] : by_new_owner) {
    change.new_owner = new_owner;
    change.units = units;
    changes.push_back(change);
  }
}

std::vector<UnitChange> LogScanner::units() const {
  std::vector<UnitChange> changes;
  add_change({.state = UnitChange::State::kServed, .units = owned_units() & ~frozen_units()}, changes);
  add_change({.state = UnitChange::State::kFenced, .units = frozen_units()}, changes);
  return changes;
}

void LogScanner::scan(const raft::Entry& entry, LogRecord& record) {
  std::string joined;
  const std::string_view payload = state_.joiner.take(entry, joined);
  state_.time = std::max(state_.time, time_brought_by(payload));
  record.last = entry.position;
  record.last_time = state_.time;
  if (payload.empty()) return;
  if (static_cast<PayloadKind>(payload.front()) == PayloadKind::kCommands) return on_batch(payload, record);
  state_.level = std::max(state_.level, decode_level_payload(payload).value_or(kFirstLevel));
  if (const std::optional<Fence> fence = decode_fence(payload)) return on_fence(*fence, record);
  const TopologyVersion present = state_.topology == nullptr ? TopologyVersion() : state_.topology->version;
  if (TopologyPtr topology = topology_after(payload, present)) on_topology(std::move(topology), record);
}

// on_topology() and on_fence() must make the same decisions as SlotMoves does in a data server. A replay
// verifies that the shard has the slots and databases that the index lists.
void LogScanner::on_topology(TopologyPtr topology, LogRecord& record) {
  const auto served = [this] { return owned_units() & ~frozen_units(); };
  const SlotSet owned_before = owned_units();
  const SlotSet served_before = served();
  const SlotSet placed_before = assigned_tenant_databases();
  state_.topology = std::move(topology);
  const Shard* own = state_.topology->find_shard(shard_);
  if (state_.fence && (own == nullptr || own->settled != state_.fence->number)) state_.fence.reset();
  const std::uint64_t index = record.last.index.value;
  add_change({.index = index, .state = UnitChange::State::kGone, .units = owned_before & ~owned_units()},
             record.changes);
  add_change({.index = index,
              .state = UnitChange::State::kServed,
              .units = served() & (~served_before | (assigned_tenant_databases() & ~placed_before))},
             record.changes);
}

void LogScanner::on_fence(const Fence& fence, LogRecord& record) {
  const Shard* own = state_.topology == nullptr ? nullptr : state_.topology->find_shard(shard_);
  if (own == nullptr || own->settled != fence.number || state_.fence || (fence.slots & ~owned_units()).any())
    return;
  state_.fence = fence;
  add_change({.index = record.last.index.value, .state = UnitChange::State::kFenced, .units = frozen_units()},
             record.changes);
}

void LogScanner::on_batch(std::string_view payload, LogRecord& record) const {
  constexpr UnixMs kRepeatedWithinMs = 1000;
  BatchReader batch(payload);
  std::vector<std::string_view> args;
  for (BatchCommand command; batch.next(command);) {
    if (!may_flush(first_arguments(command.arguments).front()) || !decode_arguments(command.arguments, args))
      continue;
    const DatabaseSet databases = flushed_by(args, command.database, state_.topology.get());
    const bool is_repeated = !record.flushes.empty() && record.flushes.back().databases == databases &&
                             state_.time - record.flushes.back().time < kRepeatedWithinMs;
    if (databases.any() && !is_repeated) record.flushes.push_back({state_.time, databases});
  }
}

std::string LogScanner::encode_state() const {
  ByteBuffer bytes;
  WireWriter out(bytes);
  out.u8(state_.level);
  out.bytes(state_.topology == nullptr ? std::string() : encode_topology(*state_.topology));
  out.bytes(state_.fence ? encode_payload(*state_.fence) : std::string());
  return std::string(bytes.view());
}

std::optional<LogScanner::State> LogScanner::decode_state(std::string_view bytes, const LogRecord& record) {
  WireReader in(bytes);
  State state{.joiner = {{}, record.last.term}, .time = record.last_time, .level = in.u8()};
  if (const std::string_view encoded = in.bytes(); !encoded.empty()) {
    Result<Topology> topology = decode_topology(encoded);
    if (!topology) return std::nullopt;
    state.topology = std::make_shared<const Topology>(std::move(*topology));
  }
  state.fence = decode_fence(in.bytes());
  return in.ok() ? std::optional(std::move(state)) : std::nullopt;
}

}  // namespace ringhold::transfer

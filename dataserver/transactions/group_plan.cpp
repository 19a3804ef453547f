#include "dataserver/transactions/group_plan.h"

#include <algorithm>
#include <iterator>
#include <set>

#include "dataserver/transactions/decision.h"
#include "dataserver/transactions/part_check.h"

namespace ringhold {
namespace {

void merge_last_member(GroupPlan& group) {
  const std::size_t member = group.members.size() - 1;
  const TransactionPlan& plan = group.plan_of(member);
  for (const TransactionPlan::Share& own : plan.shares) {
    const auto share = std::ranges::lower_bound(group.shares, own.shard, {}, &GroupPlan::Share::shard);
    group.members.back().shares.push_back(static_cast<std::size_t>(share - group.shares.begin()));
    share->members.push_back(member);
    std::ranges::copy(own.keys.empty() ? whole_slots(own.slots) : own.keys, std::back_inserter(share->keys));
    share->disk_need = std::max(share->disk_need, plan.disk_need);
    share->only_reads = share->only_reads && plan.row->is_read_only();
    share->watched.insert(share->watched.end(), own.watched.begin(), own.watched.end());
    share->watchers.resize(share->watched.size() / 2, member);
    for (const std::string& key : own.copied) share->copied.add(key);
  }
}

// Collects the keys whose contents the transaction's reply may contain. Bitmap commands are skipped, because
// they return only numbers.
void find_returned_keys(GroupPlan& group, GroupPlan::Member& member) {
  const TransactionPlan& plan = member.command->plan;
  for (const TransactionPlan::Command& command : plan.commands) {
    if (command.runs_at_home || command.row->group == CommandGroup::kBitmap) continue;
    const Effects effects = effects_of(*command.row, command.args);
    const std::size_t elements =
        plan.pop ? static_cast<std::size_t>(std::min<std::int64_t>(plan.pop->count, INT32_MAX))
                 : elements_returned_by(*command.row, command.args);
    for (std::size_t i = 0; i < command.keys.size(); ++i) {
      if ((effects.flags_of_key(i) & kKeyAccess) == 0) continue;
      const std::size_t share = plan.share_of(command.keys[i]);
      member.returned.push_back(
          {share, group.shares[member.shares[share]].measured.add(command.keys[i]), elements});
    }
  }
}

// Returns a lower bound for the size of the commit record. Each word needs a byte for its length.
std::size_t least_outcome_bytes(const TransactionPlan& plan) {
  std::size_t bytes = 0;
  for (const TransactionPlan::Share& share : plan.shares) {
    if (share.commands.empty()) continue;
    for (const std::string_view word : share.commands.arguments()) bytes += word.size() + 1;
  }
  return bytes;
}

}  // namespace

Result<PlannedCommandPtr> plan_command(std::shared_ptr<const std::string> atomic, RespVersion resp,
                                       TopologyPtr topology) {
  auto command = std::make_shared<PlannedCommand>();
  command->bytes = std::move(atomic);
  command->resp = resp;
  INVARIANT(decode_arguments(*command->bytes, command->args));
  const CommandRow& row = *find_command_row(command->args);
  Result<TransactionPlan> plan =
      plan_transaction(without_atomic(row, command->args), std::move(topology),
                       row.id == CommandId::kAtomicAll ? KeyReach::kAllKeys : KeyReach::kNamedKeys);
  if (!plan) return plan.error();
  // The decision would refuse it too, but only after all its slots have been locked and its commands checked.
  if (least_outcome_bytes(*plan) > plan->outcome_bytes_max()) return Error{too_many_writes_error(*plan)};
  command->plan = std::move(*plan);
  command->part_checks = plan_part_checks(command->plan);
  return PlannedCommandPtr(std::move(command));
}

std::size_t DistinctStrings::add(std::string_view text) {
  const auto [place, is_new] = positions_.try_emplace(std::string(text), texts_.size());
  if (is_new) texts_.emplace_back(text);
  return place->second;
}

std::size_t DistinctStrings::position_of(std::string_view text) const {
  const auto found = positions_.find(text);
  return found == positions_.end() ? SIZE_MAX : found->second;
}

const TransactionPlan::Share& GroupPlan::share_of(std::size_t member, const Id128& shard) const {
  return *std::ranges::find(plan_of(member).shares, shard, &TransactionPlan::Share::shard);
}

std::size_t GroupPlan::shares_with_copies() const {
  return static_cast<std::size_t>(
      std::ranges::count_if(shares, [](const Share& share) { return !share.copied.all().empty(); }));
}

bool GroupPlan::runs_at_home() const {
  return std::ranges::any_of(members,
                             [](const Member& member) { return member.command->plan.runs_at_home(); });
}

GroupPlan plan_group(const std::vector<PlannedCommandPtr>& commands) {
  GroupPlan group;
  std::set<Id128> shards;
  for (const PlannedCommandPtr& command : commands) {
    for (const TransactionPlan::Share& share : command->plan.shares) shards.insert(share.shard);
  }
  group.shares.reserve(shards.size());
  for (const Id128& shard : shards) group.shares.emplace_back().shard = shard;
  std::map<std::pair<std::string_view, ElementMove::From>, std::size_t> moves;
  for (const PlannedCommandPtr& command : commands) {
    GroupPlan::Member& member = group.members.emplace_back();
    member.command = command;
    merge_last_member(group);
    if (commands.size() > 1) find_returned_keys(group, member);
    for (std::size_t own = 0; own < member.shares.size(); ++own) {
      if (!command->part_checks[own].empty())
        group.shares[member.shares[own]].probes.add(command->part_checks[own]);
    }
    if (const TransactionPlan& plan = command->plan; plan.pop) {
      for (const std::string_view key : plan.pop->keys)
        group.shares[member.shares[plan.share_of(key)]].probes.add(plan.probe_of_pop(key));
    }
    const std::optional<ElementMove>& move = command->plan.move;
    if (!move) continue;
    for (const ElementMove::Probe& probe : move->probes(moves[{move->source, move->from}]++))
      group.shares[member.shares[command->plan.share_of(probe.key)]].probes.add(probe.encoded);
  }
  for (GroupPlan::Share& share : group.shares) {
    put_in_order(share.keys);
    share.slots = slots_of(share.keys);
    if (std::ranges::any_of(share.keys, &LockName::is_whole)) share.keys.clear();
  }
  return group;
}

}  // namespace ringhold

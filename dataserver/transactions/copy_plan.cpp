#include "dataserver/transactions/copy_plan.h"

#include <algorithm>
#include <set>

#include "common/base/text.h"

namespace ringhold {
namespace {

std::set<std::string_view> keys_read_by(const GroupPlan& plan) {
  std::set<std::string_view> keys;
  for (const GroupPlan::Member& member : plan.members) {
    // A script can reach every key that its transaction copies, even a key that it has not declared.
    const bool has_script = std::ranges::any_of(member.command->plan.commands,
                                                [](const auto& one) { return is_script(*one.row); });
    for (const TransactionPlan::Command& command : member.command->plan.commands) {
      for (std::size_t i = 0; command.runs_at_home && i < command.keys.size(); ++i) {
        if (has_script || member.command->plan.locks_all_keys() || replaced_key_of(command) != i)
          keys.insert(command.keys[i]);
      }
    }
  }
  return keys;
}

// Precondition: `group` consists of a single command.
std::optional<CopyPlan::Transfer> find_transfer(const GroupPlan& group, std::span<const LockGrant> grants,
                                                const CopyPlan& copies) {
  const TransactionPlan& plan = group.plan_of(0);
  const TransactionPlan::Command& command = plan.commands.front();
  if (replaced_key_of(command) != 1U || command.keys.size() != 2) return std::nullopt;
  const CopyPlan::Transfer transfer{plan.share_of(command.keys[0]), plan.share_of(command.keys[1])};
  const std::vector<std::string>& fetched = copies.shares[transfer.from].keys;
  const std::vector<CopySize>& sizes = grants[transfer.to].copy_sizes;
  const std::size_t target = group.shares[transfer.to].copied.position_of(std::string(command.keys[1]));
  const bool is_free = target < sizes.size() && sizes[target].bytes == 0;
  const bool will_write = command.args.size() == 3
                              ? is_free || command.row->id == CommandId::kRename
                              : command.args.size() == 4 && equals_ignore_case(command.args[3], "replace");
  if (!will_write || fetched.size() != 1 || fetched.front() != command.keys[0]) return std::nullopt;
  return transfer;
}

}  // namespace

std::optional<std::size_t> replaced_key_of(const TransactionPlan::Command& command) {
  switch (command.row->id) {
    case CommandId::kRename:
    case CommandId::kRenamenx:
    case CommandId::kCopy:
      return 1;
    case CommandId::kSdiffstore:
    case CommandId::kSinterstore:
    case CommandId::kSunionstore:
    case CommandId::kZdiffstore:
    case CommandId::kZinterstore:
    case CommandId::kZrangestore:
    case CommandId::kZunionstore:
      return 0;
    default:
      return std::nullopt;
  }
}

CopyPlan plan_fetch(const GroupPlan& plan, std::span<const LockGrant> grants) {
  const std::set<std::string_view> read = keys_read_by(plan);
  const bool is_one_command = plan.members.size() == 1 && plan.plan_of(0).commands.size() == 1;
  CopyPlan copies;
  std::uint64_t largest = 0;
  for (std::size_t share = 0; share < grants.size(); ++share) {
    const LockGrant& grant = grants[share];
    const std::vector<std::string>& keys = plan.shares[share].copied.all();
    CopyPlan::Share& own = copies.shares.emplace_back();
    if (!grant.lacks_copies) copies.bytes += grant.copies.size();
    for (std::size_t i = 0; grant.lacks_copies && i < keys.size(); ++i) {
      const CopySize& size = grant.copy_sizes[i];
      if (size.has_stand_in && !read.contains(keys[i])) {
        own.replaced.push_back(keys[i]);
        if (is_one_command) own.freed_bytes = size.bytes;
      } else if (size.bytes > 0) {
        own.keys.push_back(keys[i]);
        copies.bytes += size.bytes;
        if (size.bytes > largest)
          std::tie(largest, copies.largest_key, copies.share_of_largest) =
              std::tie(size.bytes, keys[i], share);
      }
    }
  }
  if (is_one_command && largest > 0) copies.transfer = find_transfer(plan, grants, copies);
  return copies;
}

}  // namespace ringhold

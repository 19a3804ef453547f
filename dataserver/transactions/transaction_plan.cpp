#include "dataserver/transactions/transaction_plan.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <map>
#include <set>

#include "cluster/peer/messages.h"
#include "cluster/upstream/request.h"
#include "common/base/bug.h"
#include "common/base/text.h"
#include "common/command/effects.h"
#include "common/command/scatter_traits.h"
#include "common/command/script_names.h"
#include "dataserver/replica/transaction_limits.h"
#include "dataserver/transactions/reply_shape.h"

namespace ringhold {
namespace {

constexpr const char* kMalformedAtomic = "ERR malformed transaction";

using CommandKeys = std::vector<std::string_view>;

// If the key positions are invalid, returns no keys. The command will reply with an error and touch no key.
CommandKeys keys_named_by(const CommandRow& row, CommandArguments args) {
  std::vector<std::uint32_t> positions;
  CommandKeys keys;
  const bool has_keys =
      (row.routing == Routing::kKeys || row.routing == Routing::kSplit) && !row.has(kPubSub);
  if (!has_keys || !key_positions(row, args, positions)) return keys;
  for (const std::uint32_t at : positions) keys.push_back(args[at]);
  return keys;
}

bool is_in_one_slot(const CommandKeys& keys) {
  return std::ranges::all_of(keys,
                             [&keys](std::string_view key) { return slot_of(key) == slot_of(keys.front()); });
}

// Returns true if the key's own shard can execute the command. Every replica executes it after the commit,
// when it can no longer be refused. So scripts and costly commands do not qualify.
bool can_run_in_part(const CommandRow& row, CommandArguments args, const CommandKeys& keys) {
  if (keys.empty() || is_script(row) || effects_of(row, args).growth.is_costly) return false;
  return row.routing == Routing::kSplit || is_in_one_slot(keys);
}

bool may_remove_what_it_returns(const TransactionPlan::Command& command) {
  const CommandRow& row = *command.row;
  if (row.is_read_only()) return false;
  if (is_script(row)) return true;
  const std::uint16_t flags = effects_of(row, command.args).first_key_flags;
  const bool replaces = row.id == CommandId::kSet || row.id == CommandId::kGetset;
  return (flags & kKeyAccess) != 0 && ((flags & kKeyDelete) != 0 || replaces);
}

// Returns the number of elements between the two ranks of an LRANGE or a similar command, or 0 if that number
// depends on the key's length.
std::size_t elements_in_range(CommandArguments args) {
  if (args.size() < 4) return 0;
  const auto keeps_ranks = [](std::string_view option) {
    return equals_ignore_case(option, "withscores") || equals_ignore_case(option, "rev");
  };
  const std::optional<std::int64_t> first = parse_int64(args[2]);
  const std::optional<std::int64_t> last = parse_int64(args[3]);
  if (!first || !last || (*first < 0) != (*last < 0) || !std::ranges::all_of(args.subspan(4), keeps_ranks))
    return 0;
  return static_cast<std::size_t>(std::clamp<std::int64_t>(*last - *first, 0, INT32_MAX)) + 1;
}

class Planner {
 public:
  explicit Planner(TransactionPlan& plan) : plan_(plan) {}

  // Returns false if the command is malformed.
  bool read(const KnownCommand& command) {
    if (!is_envelope(*command.row)) return add(command.args);
    if (!is_transaction(*command.row) && (!runs_scripts(*command.row) || is_atomic(*command.row)))
      return false;
    Envelope envelope(*command.row, command.args);
    plan_.caller = envelope.caller();
    watched_ = envelope.watched();
    for (CommandArguments args; envelope.next(args);) {
      if (!add(args)) return false;
    }
    return envelope.ok();
  }

  void make_shares(const KnownCommand& command) {
    const LockNames names = plan_.locks_all_keys()
                                ? whole_slots(all_slots_within(plan_.reach, *plan_.topology))
                                : named_locks(*command.row, command.args);
    std::vector<LockNames> by_shard(plan_.topology->shards.size());
    for (const LockName name : names) by_shard[plan_.topology->owner_index(name.slot)].push_back(name);
    for (std::size_t shard = 0; shard < by_shard.size(); ++shard) {
      LockNames& own = by_shard[shard];
      if (own.empty()) continue;
      plan_.shares.push_back(
          {.shard = plan_.topology->shards[shard].id, .slots = slots_of(own), .commands = BareTransaction()});
      if (!own.front().is_whole()) plan_.shares.back().keys = std::move(own);
    }
    std::ranges::sort(plan_.shares, {}, &TransactionPlan::Share::shard);
    for (std::size_t i = 0; i < watched_.size(); i += 2) {
      std::vector<std::string>& watched = plan_.shares[plan_.share_of(watched_[i])].watched;
      watched.insert(watched.end(), {std::string(watched_[i]), std::string(watched_[i + 1])});
    }
  }

  // A command that shares a key with a command that runs on copies must also run on copies.
  void plan_copies() {
    if (plan_.locks_all_keys()) return copy_keys_before_flush();
    std::multimap<std::string_view, std::size_t> users;
    std::vector<std::size_t> next;
    for (std::size_t i = 0; i < plan_.commands.size(); ++i) {
      if (plan_.commands[i].runs_at_home) next.push_back(i);
    }
    for (std::size_t i = 0; i < plan_.commands.size() && !next.empty(); ++i) {
      for (const std::string_view key : plan_.commands[i].keys) users.emplace(key, i);
    }
    while (!next.empty()) {
      const std::size_t command = next.back();
      next.pop_back();
      for (const std::string_view key : plan_.commands[command].keys) {
        const auto [first, end] = users.equal_range(key);
        if (first != end) plan_.shares[plan_.share_of(key)].copied.emplace_back(key);
        for (auto user = first; user != end; ++user) {
          if (!std::exchange(plan_.commands[user->second].runs_at_home, true)) next.push_back(user->second);
        }
        users.erase(first, end);
      }
    }
  }

  void plan_parts() {
    for (TransactionPlan::Command& command : plan_.commands) {
      if (command.runs_at_home) continue;
      const CommandRow& row = *command.row;
      const bool is_whole = is_in_one_slot(command.keys);
      std::vector<std::size_t> parts;
      if (is_whole) {
        parts.push_back(add_to_part(row, command.args, command.keys.front()));
      } else if (!is_envelope(*plan_.row) && row.gather != Gather::kInOrder) {
        parts = add_to_parts_by_shard(command);
      } else {
        for (const auto& one : split_by_key(row, command.args))
          parts.push_back(add_to_part(row, one, one[1]));
      }
      add_replies_to_shape(command.reply_shape, is_whole ? Gather::kNone : row.gather, parts);
    }
  }

 private:
  // The keys that no command names are fetched when they are needed.
  void copy_keys_before_flush() {
    std::set<std::string_view> keys;
    for (const TransactionPlan::Command& command : plan_.commands) {
      if (is_flush(*command.row) && is_flush_option(command.args.subspan(1))) break;
      keys.insert(command.keys.begin(), command.keys.end());
    }
    for (const std::string_view key : keys) plan_.shares[plan_.share_of(key)].copied.emplace_back(key);
  }

  // Gives each shard one command with all its keys, and returns those shards.
  std::vector<std::size_t> add_to_parts_by_shard(const TransactionPlan::Command& command) {
    const auto stride = static_cast<std::size_t>(command.row->keys.step);
    std::vector<std::vector<std::string_view>> pieces(plan_.shares.size(), {command.args.front()});
    for (std::size_t at = 1; at + stride <= command.args.size(); at += stride)
      std::ranges::copy(command.args.subspan(at, stride),
                        std::back_inserter(pieces[plan_.share_of(command.args[at])]));
    std::vector<std::size_t> parts;
    for (const std::vector<std::string_view>& piece : pieces) {
      if (piece.size() > 1) parts.push_back(add_to_part(*command.row, piece, piece[1]));
    }
    return parts;
  }

  bool add(CommandArguments args) {
    const CommandRow* row = find_command_row(args);
    if (row == nullptr || row->has(kInternal) || row->id == CommandId::kWatch) return false;
    // The SCRIPT and FUNCTION commands that do not write refer to the scripts of this server.
    const bool is_about_scripts = row->group == CommandGroup::kScripting && !row->is_write();
    if (row->routing == Routing::kScatter && !is_about_scripts && !is_about_all_keys(*row) && !is_flush(*row))
      return false;
    CommandKeys keys = keys_named_by(*row, args);
    const bool runs_at_home = plan_.locks_all_keys() || !can_run_in_part(*row, args, keys);
    plan_.commands.push_back({row, args, std::move(keys), runs_at_home, {}});
    return true;
  }

  std::size_t add_to_part(const CommandRow& row, CommandArguments args, std::string_view key) {
    const std::size_t share = plan_.share_of(key);
    plan_.shares[share].commands.add(args);
    plan_.shares[share].needs.add(row, args);
    return share;
  }

  TransactionPlan& plan_;
  CommandArguments watched_;
};

// A flush is always accepted, because it is the last way to free disk space.
DiskNeed disk_need_of(const TransactionPlan& plan) {
  if (is_flush(*plan.row)) return DiskNeed::kNone;
  const auto may_add = [](const TransactionPlan::Command& one) {
    return is_script(*one.row) ? !one.row->is_read_only() : effects_of(*one.row, one.args).growth.adds;
  };
  return std::ranges::any_of(plan.commands, may_add) ? DiskNeed::kRoom : DiskNeed::kReserve;
}

}  // namespace

void ShareNeeds::add_without_bytes(const Effects& effects) {
  raise_level(effects.level);
  needs_room = needs_room || effects.needs_room;
}

void ShareNeeds::add(const CommandRow& row, CommandArguments args) {
  const Effects effects = effects_of(row, args);
  add_without_bytes(effects);
  if (!effects.growth.adds) return;
  // Any write might unpack a compact collection, or grow a large value into its next size class. Few writes
  // do, so only the largest such growth is counted.
  const std::uint64_t extra = effects.growth.extra_bytes;
  if (extra > std::max(limits::kUnpackedBytesMax, largest_extra_bytes)) largest_extra_bytes = extra;
  for (const std::string_view argument : args) bytes += argument.size() + limits::kGrowthPerWordBytes;
}

std::size_t TransactionPlan::share_of(std::string_view key) const {
  const auto found = std::ranges::lower_bound(shares, topology->owner(slot_of(key)).id, {}, &Share::shard);
  return static_cast<std::size_t>(found - shares.begin());
}

std::vector<std::string_view> TransactionPlan::written_keys(bool on_copies) const {
  std::vector<std::string_view> keys;
  bool has_script = false;
  for (const Command& command : commands) {
    has_script = has_script || is_script(*command.row);
    if (command.runs_at_home == on_copies && (!command.row->is_read_only() || is_script(*command.row)))
      keys.insert(keys.end(), command.keys.begin(), command.keys.end());
  }
  if (!on_copies || !has_script || broken("undeclared-key-overlooked")) return keys;
  keys.clear();
  for (const Share& share : shares) keys.insert(keys.end(), share.copied.begin(), share.copied.end());
  return keys;
}

std::size_t TransactionPlan::outcome_bytes_max() const {
  const bool has_log = std::ranges::any_of(topology->shards, &Shard::is_durable);
  const std::size_t bytes = has_log ? limits::durable_command_bytes_max() : limits::transaction_bytes_max;
  return std::max<std::size_t>(bytes, limits::ordinary_command_bytes_max) + limits::kMiB;
}

std::string TransactionPlan::probe_of_pop(std::string_view key) const {
  const std::array<std::string_view, 2> args = {row->id == CommandId::kLmpop ? "llen" : "zcard", key};
  return std::string(encoded_arguments(args).view());
}

bool TransactionPlan::has_copies() const {
  return locks_all_keys() ||
         std::ranges::any_of(shares, [](const Share& share) { return !share.copied.empty(); });
}

bool TransactionPlan::runs_at_home() const {
  return !move && std::ranges::any_of(commands, &Command::runs_at_home);
}

bool TransactionPlan::depends_on_locked_state() const {
  return move || pop || has_copies() ||
         std::ranges::any_of(shares, [](const Share& share) { return !share.watched.empty(); });
}

// The replies of all shards are merged, and the merged reply must reach the client if it contains popped
// elements. Without pops, one shard may use the whole limit, because a later command may delete the data that a
// read returns.
std::size_t TransactionPlan::reply_shares() const {
  if (std::ranges::none_of(commands, may_remove_what_it_returns)) return 1;
  std::size_t count = runs_at_home() ? 1 : 0;
  for (const Share& share : shares) count += share.commands.empty() ? 0U : 1U;
  return count;
}

// A command with the flag kFast returns about one element for each argument, unless it is a pop with a count.
std::size_t elements_returned_by(const CommandRow& row, CommandArguments args) {
  if (row.id == CommandId::kLrange || row.id == CommandId::kZrange || row.id == CommandId::kZrevrange)
    return elements_in_range(args);
  const bool may_have_count = (effects_of(row, args).first_key_flags & kKeyDelete) != 0 && args.size() > 2;
  return row.has(kFast) && !may_have_count ? args.size() - 1 : 0;
}

std::vector<Slot> all_slots_within(KeyReach reach, const Topology& topology) {
  const std::uint32_t units = reach == KeyReach::kAllDatabases
                                  ? std::min<std::uint32_t>(topology.units(), unit_of(kOneRedis))
                                  : kSlotCount;
  std::vector<Slot> slots(units);
  for (std::uint32_t unit = 0; unit < units; ++unit) slots[unit] = first_slot_of(unit);
  return slots;
}

Result<TransactionPlan> plan_transaction(const KnownCommand& command, TopologyPtr topology, KeyReach reach) {
  if (command.row == nullptr) return Error{kMalformedAtomic};
  TransactionPlan plan{.topology = std::move(topology),
                       .row = command.row,
                       .reach = std::max(reach, reach_of(*command.row, command.args, /*on_copies=*/true))};
  Planner planner(plan);
  if (!planner.read(command)) return Error{kMalformedAtomic};
  planner.make_shares(command);
  plan.disk_need = disk_need_of(plan);
  if (plan.shares.empty() || (!is_transaction(*plan.row) && plan.commands.size() != 1))
    return Error{kMalformedAtomic};
  // An element can be moved without copying its list or set, unless later commands in the same transaction
  // have to see the result.
  if (!is_envelope(*plan.row) && plan.commands.front().runs_at_home)
    plan.move = element_move_of(*plan.row, command.args);
  if (plan.row->id == CommandId::kLmpop || plan.row->id == CommandId::kZmpop) {
    const Result<PopOptions> pop = parse_pop(*plan.row, command.args);
    if (!pop) return pop.error();
    plan.pop = *pop;
    plan.commands.front().runs_at_home = false;
  } else if (!plan.move) {
    planner.plan_copies();
    planner.plan_parts();
  }
  return plan;
}

}  // namespace ringhold

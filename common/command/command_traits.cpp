#include "common/command/command_traits.h"

#include <span>

namespace ringhold {
namespace {

struct FlagName {
  CommandFlags flag;
  std::string_view name;
};

constexpr FlagName kCommandFlagNames[] = {
    {kWrite, "write"},
    {kReadOnly, "readonly"},
    {kDenyOom, "denyoom"},
    {kAdminFlag, "admin"},
    {kPubSub, "pubsub"},
    {kNoScript, "noscript"},
    {kBlocking | kMayBlock, "blocking"},
    {kLoading, "loading"},
    {kStale, "stale"},
    {kSkipMonitor, "skip_monitor"},
    {kSkipSlowlog, "skip_slowlog"},
    {kFast, "fast"},
    {kNoAuth, "no_auth"},
    {kNoMandatoryKeys, "no_mandatory_keys"},
    {kNoAsyncLoading, "no_async_loading"},
    {kNoMulti, "no_multi"},
    {kMovableKeys, "movablekeys"},
    {kAllowBusy, "allow_busy"},
};

constexpr FlagName kKeyFlagNames[] = {
    {kKeyRo, "RO"},         {kKeyRw, "RW"},         {kKeyOw, "OW"},
    {kKeyRm, "RM"},         {kKeyAccess, "access"}, {kKeyUpdate, "update"},
    {kKeyInsert, "insert"}, {kKeyDelete, "delete"}, {kKeyVariableFlags, "variable_flags"},
    {kNotKey, "not_key"},
};

Names names_of(CommandFlags flags, std::span<const FlagName> table) {
  Names names;
  for (const FlagName& entry : table) {
    if ((flags & entry.flag) != 0) names.push_back(entry.name);
  }
  return names;
}

bool is_pure_container(const CommandRow& row) {
  return row.id != CommandId::kCommand && !subcommands_of(row).empty();
}

bool concerns_keyspace(const CommandRow& row) {
  if (row.keys.patterns || row.has(kNotOnKeys) || row.group == CommandGroup::kScripting ||
      waits_for_copies(row))
    return false;
  return row.group == CommandGroup::kGeneric || (row.routing == Routing::kScatter && !row.has(kAdminFlag));
}

bool concerns_connection(const CommandRow& row) {
  if (row.group == CommandGroup::kConnection || waits_for_copies(row)) return true;
  if (row.group == CommandGroup::kCluster) return row.routing == Routing::kConnection && !row.is_subcommand();
  return row.name.substr(0, row.name.find('|')) == "command";
}

// Redis's names of the groups' own categories, where they differ from the group.
std::string_view group_category(const CommandRow& row) {
  if (row.group == CommandGroup::kString) return "@string";
  if (row.group == CommandGroup::kHash) return "@hash";
  if (row.group == CommandGroup::kSet) return "@set";
  if (row.group == CommandGroup::kList) return "@list";
  if (row.group == CommandGroup::kBitmap) return "@bitmap";
  if (row.group == CommandGroup::kSortedSet) return "@sortedset";
  if (row.group == CommandGroup::kScripting) return "@scripting";
  if (row.group == CommandGroup::kHyperloglog) return "@hyperloglog";
  if (row.group == CommandGroup::kGeo) return "@geo";
  if (row.group == CommandGroup::kStream) return "@stream";
  if (row.group == CommandGroup::kJson) return "@json";
  return {};
}

}  // namespace

Names command_flag_names(const CommandRow& row) {
  return names_of(row.flags, kCommandFlagNames);
}

Names key_flag_names(std::uint16_t flags) {
  return names_of(flags, kKeyFlagNames);
}

Names acl_categories(const CommandRow& row) {
  Names names;
  const bool container = is_pure_container(row);
  if (!container && concerns_keyspace(row)) names.emplace_back("@keyspace");
  if (row.has(kReadOnly) && !is_script(row)) names.emplace_back("@read");
  if (row.has(kWrite)) names.emplace_back("@write");
  if (const std::string_view own = group_category(row); !own.empty() && !container) names.push_back(own);
  if (row.keys.patterns) names.insert(names.end(), {"@set", "@sortedset", "@list"});  // SORT
  if (row.has(kPubSub)) names.emplace_back("@pubsub");
  const bool is_admin = row.has(kAdminFlag) || row.id == CommandId::kRole || row.id == CommandId::kLastsave;
  if (is_admin) names.emplace_back("@admin");
  names.emplace_back(row.has(kFast) ? "@fast" : "@slow");
  if (row.has(kBlocking) || row.has(kMayBlock)) names.emplace_back("@blocking");
  if (is_admin || row.has(kDangerous)) names.emplace_back("@dangerous");
  if (!container && concerns_connection(row)) names.emplace_back("@connection");
  if (row.group == CommandGroup::kTransactions) names.emplace_back("@transaction");
  return names;
}

Names command_tips(const CommandRow& row) {
  Names tips;
  if (row.group == CommandGroup::kPubsub) return tips;
  if (row.has(kRandomOutput)) tips.emplace_back("nondeterministic_output");
  if (row.routing == Routing::kSplit && row.gather != Gather::kWords)
    tips.emplace_back("request_policy:multi_shard");
  if (row.routing == Routing::kScatter) {
    const bool is_for_all_nodes = row.id == CommandId::kScriptLoad || row.id == CommandId::kScriptFlush;
    tips.emplace_back(row.gather == Gather::kScan ? "request_policy:special"
                      : is_for_all_nodes          ? "request_policy:all_nodes"
                                                  : "request_policy:all_shards");
  }
  switch (row.gather) {
    case Gather::kSum:
      tips.emplace_back("response_policy:agg_sum");
      break;
    case Gather::kAllOk:
    case Gather::kSame:
      tips.emplace_back("response_policy:all_succeeded");
      break;
    case Gather::kMost:
      tips.emplace_back("response_policy:agg_logical_and");
      break;
    case Gather::kAnyOk:
      tips.emplace_back("response_policy:one_succeeded");
      break;
    case Gather::kRandom:
    case Gather::kNone:
    case Gather::kInOrder:
    case Gather::kConcat:
    case Gather::kScan:
    case Gather::kWords:
      break;
  }
  if (row.has(kRandomOrder)) tips.emplace_back("nondeterministic_output_order");
  return tips;
}

}  // namespace ringhold

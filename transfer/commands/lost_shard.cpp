#include "transfer/commands/lost_shard.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>

namespace ringhold::transfer {

Result<std::optional<LostShard>> find_lost_shard(const Context& context) {
  const std::string& name = context.request.load.selection.shard();
  if (name.empty()) return std::optional<LostShard>();
  const Result<std::string> text =
      ShardLink(context.cluster, {context.cluster.address().text(), ""}).call_for_text({"CLUSTER", "STATUS"});
  if (!text) return text.error();
  const nlohmann::json status = nlohmann::json::parse(*text, nullptr, /*allow_exceptions=*/false);
  std::string others;
  for (const nlohmann::json& line : status.contains("lost") ? status["lost"] : nlohmann::json::array()) {
    std::optional<LostShard> lost = LostShard::decode(line.is_string() ? line.get<std::string>() : "");
    if (lost && lost->name == name) return lost;
    if (lost) others += fmt::format("{}'{}'", others.empty() ? ", only " : " and ", printable(lost->name));
  }
  return Error{
      fmt::format("{} has not seen the cluster give up a shard '{}'{}; nothing was changed. "
                  "Run `ringhold cluster forget` first, and connect to the same proxy",
                  context.cluster.address().text(), printable(name), others)};
}

void select_lost_shard(const LostShard& lost, const SourceUsers& users, const Layout& layout,
                       bool is_of_this_cluster, Selection& selection) {
  SlotSet units = lost.units & shared_units();
  const TenantTable backed_up = users.tenants();
  const TenantTable running = layout.tenants();
  for (Tenant source : backed_up.all()) {
    const Tenant* target = running.find(source.name);
    if (target == nullptr || (is_of_this_cluster && target->id != source.id) ||
        selection.chooses_databases() || selection.renames())
      continue;
    for (std::size_t number = 0; number < kSelectableDatabases; ++number) {
      Database& database = source.databases[number];
      const Database place = target->databases[number];
      if (!database.is_whole() || !place.is_whole() || !lost.units[unit_of(place)] ||
          !users.has_keys_of(source, database)) {
        database = {};
      } else {
        units.set(unit_of(database));
      }
    }
    if (source.all_databases().any()) selection.add_tenant(source, *target);
  }
  selection.take_only_units(units);
}

}  // namespace ringhold::transfer

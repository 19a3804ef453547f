#include "dataserver/session/script_reports.h"

#include <utility>

namespace ringhold {

void report_script_calls(LocalShard& shard, ProcessState& process, const Clock& clock,
                         std::function<const ClientState*(std::uint64_t id)> client_with) {
  ScriptCalls::Hooks& hooks = shard.scripts().hooks;
  hooks.on_outcome = [&process](const CommandRow& row, ScriptCalls::Outcome outcome) {
    CallCounts& counts = process.stats.in_scripts(row.id);
    ++(outcome == ScriptCalls::Outcome::kRejected ? counts.rejected_calls : counts.calls);
    if (outcome == ScriptCalls::Outcome::kFailed) ++counts.failed_calls;
  };
  hooks.count_followers = [&shard]() -> std::optional<std::uint64_t> {
    if (!shard.is_durable()) return std::nullopt;
    return shard.leads() ? shard.copies_of(shard.log_end()) : 0;
  };
  hooks.on_caught_error = [&process](std::string_view error) { process.stats.record_error(error); };
  hooks.has_other_shards = [&shard] {
    const TopologyPtr& topology = shard.placement().topology().current();
    return topology != nullptr && topology->shards.size() > 1;
  };
  hooks.on_undeclared_key = [&process, &shard] { process.undeclared_key_used_at = shard.log_time(); };
  hooks.on_denial = [&, client_with = std::move(client_with)](
                        const acl::User& user, const acl::Denial& denial, const CommandRow& script) {
    const MonoTime now = clock.turn_time();
    // For a client of a proxy, this server knows only the id and the user.
    ClientState client{.id = shard.noloop_client() & ~kWithoutNoloop,
                       .user = user.name(),
                       .connected_at = now,
                       .last_active_at = now};
    if (const ClientState* own = client_with(client.id)) client = *own;
    client.last_command = &script;
    process.acl_log.record({denial.reason_name(), "lua", denial.object, user.name()},
                           client_info_line(client, now), clock.wall_ms());
  };
}

}  // namespace ringhold

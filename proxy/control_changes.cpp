// Changes that are requested by commands. Everything that servers.json can express is written there
// (file_edits.h), and then applied like an edit by a person.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <string>
#include <utility>

#include "cluster/admin/plan_json.h"
#include "cluster/topology/lost_shard.h"
#include "common/base/log.h"
#include "common/tenants/database_name.h"
#include "common/tenants/tenants.h"
#include "proxy/control.h"

namespace ringhold {

namespace {

constexpr const char* kChangeInProgress = "another change is in progress; try again";

// "; it also has the databases 1, 4"; empty if it has none.
std::string databases_at(const Topology& topology, const Shard& shard) {
  const TenantTable tenants = TenantTable::of_users(topology.users);
  std::vector<std::string> names;
  for (std::size_t i = 0; i < topology.databases.size(); ++i) {
    if (&topology.shards[topology.databases[i]] == &shard)
      names.push_back(name_of(Database{static_cast<std::uint8_t>(i + 1)}, tenants));
  }
  return names.empty() ? "" : fmt::format("; it also has the databases {}", fmt::join(names, ", "));
}

}  // namespace

void Control::change(const ClusterChange& change, ChangeDone done) {
  if (topology_.current() == nullptr) return done(Error{"no topology is known yet"});
  switch (change.command) {
    case CommandId::kClusterPlan:
      return refresh_figures([this, text = change.text, answer = std::move(done)] { answer(plan(text)); });
    case CommandId::kClusterBalance:
      return refresh_figures([this, text = change.text, answer = std::move(done)] {
        balancer_.start(text, status().shards, answer);
      });
    case CommandId::kClusterShow:
      return done(format_servers_file(reconciler_.running_file()));
    case CommandId::kClusterPause:
      return ask({EditMessage::Pace::kPause, {}}, std::move(done));
    case CommandId::kClusterResume:
      return ask({EditMessage::Pace::kResume, {}}, std::move(done));
    case CommandId::kClusterForget:
      return forget(change, std::move(done));
    case CommandId::kClusterDrain:
    case CommandId::kClusterUndrain:
      return drain(change, std::move(done));
    case CommandId::kConfigSet:
      return set_leader_zones(change.text, std::move(done));
    default:
      return edits_.add(change, std::move(done));
  }
}

void Control::ask(const control::ChangeAsked& change, ChangeDone done) {
  if (asked_ != 0) return done(Error{kChangeInProgress});
  const control::Output output = reconciler_.step(world_.clock.turn_time(), change);
  if (!output.request) return done(Error{output.refusal});
  asked_ = output.request->number;
  asked_done_ = std::move(done);
  send(*output.request);
}

void Control::answer_asked(const Result<std::string>& outcome) {
  if (std::exchange(asked_, 0) != 0) std::exchange(asked_done_, nullptr)(outcome);
}

// The client must first confirm what will be lost.
void Control::forget(const ClusterChange& change, ChangeDone done) {
  const Topology& topology = *topology_.current();
  const Shard* shard = topology.find_shard(change.shard);
  if (shard == nullptr) return done(Error{fmt::format("no such shard: '{}'", change.shard)});
  // No edit of the file can remove an authority that has no leader.
  const bool is_lost_authority = shard->name == topology.authority && !has_leader(*shard);
  if (!shard->leaves && !is_lost_authority)
    return done(Error{fmt::format("remove shard '{}' from servers.json first", change.shard)});
  const std::uint32_t slots = topology.slots_of(change.shard);
  if (change.slots == slots || (shard->leaves && !topology.serves(*shard)))
    return ask({EditMessage::Pace::kAsBefore, change.shard}, std::move(done));
  const std::optional<std::uint64_t> keys = last_keys(*shard);
  const std::string count =
      keys ? fmt::format("; it had {} keys when it was last heard of", *keys) : std::string();
  const std::string_view rescue =
      is_lost_authority && shard->is_durable()
          ? ". If one of its replicas still has its directory, --force-new-group keeps the keys"
          : "";
  done(Error{
      fmt::format("shard '{0}' still has {1} slots{3}{2}. Forgetting it loses all their keys for good; to "
                  "do that, run CLUSTER FORGET {0} {1}{4}",
                  change.shard, slots, databases_at(topology, *shard), count, rescue)});
}

Result<std::string> Control::plan(const std::string& text) {
  const Result<ServersFile> file = parse_servers_file(text);
  if (!file) return file.error();
  const Result<Topology> next = reconciler_.preview(*file);
  if (!next) return next.error();
  const Topology& running = *topology_.current();
  MemoryForecast forecast = forecast_memory(running, status().shards, *next);
  const auto has_undeclared_keys = [this](const Address& address) {
    const auto server = servers_.find(address);
    return server != servers_.end() && server->second.pong && server->second.pong->has_undeclared_keys;
  };
  const Shard& owner = running.owner(Slot{});
  const bool keeps_slots = std::ranges::any_of(forecast.shards, [&owner](const ShardForecast& one) {
    return one.name == owner.name && one.slots == kSlotCount;
  });
  if (running.has_one_owner() && !keeps_slots && std::ranges::any_of(owner.replicas, has_undeclared_keys))
    forecast.shard_with_undeclared_keys = owner.name;
  return move_plan_json(forecast);
}

// The leader's figure is the last one to count. Nullopt: no server has told.
std::optional<std::uint64_t> Control::last_keys(const Shard& shard) const {
  std::optional<control::ServerFacts::Holdings> last;
  for (const Address& address : shard.replicas) {
    const control::ServerFacts* server = find(reconciler_.servers(), address);
    if (server == nullptr || !server->held || (shard.is_durable() && server->held->applied == 0)) continue;
    if (!last || server->held->applied > last->applied) last = server->held;
  }
  return last ? std::optional(last->keys) : std::nullopt;
}

std::vector<std::string> Control::lost_shards() const {
  std::vector<std::string> lines;
  if (topology() == nullptr) return lines;
  for (const std::string_view line : split_at(lost_file_.text(), '\n')) {
    if (line.starts_with(topology()->cluster.hex())) lines.emplace_back(line);
  }
  return lines;
}

void Control::record_lost_shard(const Topology& before, const Shard& shard) {
  constexpr std::size_t kKept = 16;
  std::vector<std::string> lines = {
      LostShard{shard.name, before.cluster.hex(), before.version, before.units_of(&shard)}.encode()};
  for (std::string& line : lost_shards()) {
    const std::optional<LostShard> known = LostShard::decode(line);
    // After a restart, the proxy may learn an older topology first, from a replica that is behind.
    if (known && known->name == shard.name && before.version < known->version) return;
    if (known && known->name != shard.name && lines.size() < kKept) lines.push_back(std::move(line));
  }
  lost_file_.store(fmt::format("{}\n", fmt::join(lines, "\n")));
}

// For `ringhold status`, because a common mistake is to stop servers too early.
void Control::note_left_shards(const Topology& before, const Topology& now) {
  constexpr std::size_t kKept = 16;
  const auto is_back = [&now](const auto& shard) { return now.find_shard(shard.name) != nullptr; };
  std::erase_if(left_, is_back);
  std::erase_if(given_up_, is_back);
  for (const Shard& shard : before.shards) {
    const bool may_be_forgotten = shard.name == before.authority && !has_leader(shard);
    if ((!shard.leaves && !may_be_forgotten) || now.find_shard(shard.name) != nullptr) continue;
    std::vector<std::string> replicas;
    replicas.reserve(shard.replicas.size());
    for (const Address& address : shard.replicas) replicas.push_back(address.text());
    // Only a leader can hand over slots.
    if (before.units_of(&shard).any() && !has_leader(shard)) {
      record_lost_shard(before, shard);
      given_up_.insert(given_up_.begin(), GivenUpShard{shard.name, std::move(replicas), last_keys(shard)});
      log::warn("shard '{}' was given up with its keys", shard.name);
    } else {
      FlushStats flushes;
      for (const Address& address : shard.replicas) {
        const auto server = servers_.find(address);
        if (server != servers_.end() && server->second.pong) flushes.add(server->second.pong->flushes);
      }
      left_.insert(left_.begin(), LeftShard{shard.name, std::move(replicas), flushes.kept_until});
      log::info("shard '{}' has handed over all its slots: its servers can be stopped", shard.name);
      if (flushes.kept_until != 0)
        log::warn(
            "shard '{}' has left with the keys of a flush: `ringhold undo-flush` needs one of its servers, "
            "or a data directory",
            shard.name);
    }
  }
  // A server that another shard lists meanwhile must not be stopped.
  for (LeftShard& shard : left_) {
    std::erase_if(shard.replicas, [&now](const std::string& text) {
      const Result<Address> address = parse_address(text);
      return address.ok() && now.find_shard_at(*address) != nullptr;
    });
  }
  std::erase_if(left_, [](const LeftShard& shard) { return shard.replicas.empty(); });
  if (left_.size() > kKept) left_.resize(kKept);
  if (given_up_.size() > kKept) given_up_.resize(kKept);
}

}  // namespace ringhold

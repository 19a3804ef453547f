#include "cluster/control/decision.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "cluster/control/lost_authority.h"
#include "cluster/topology/servers_file.h"
#include "common/reactor/draw_id.h"

namespace ringhold::control {

namespace {

// `cache` is one of those that bring keys. The proxy has asked the server with the newest backup.
Decision found_on_caches(const Decider& decider, const EditMessage& edit, const ServersFile& file,
                         const ShardFounder& cache, Rng& rng) {
  const Topology* origin = cache.shard.is_none() ? nullptr : decider.origin.get();
  Result<Topology> first = found_topology_on_caches(file, rng, edit.founders, origin);
  // The answer is not final, because the cure is to start a server again.
  if (!first) return Answer{EditStatus::kNotAuthority, first.error().message};
  const Shard* own = first->find_shard_at(decider.self.address);
  if (own == nullptr || (!cache.shard.is_none() && own->id != decider.self.cached)) {
    return Answer{
        EditStatus::kNotAuthority,
        fmt::format("{} cannot create the cluster; is --advertise right?", decider.self.address.text())};
  }
  first->authority = own->name;
  name_founders(*first, edit.founders);
  if (first->users.empty()) set_users(*first, edit.first_users);
  return Found{std::move(*first)};
}

Decision found(const Decider& decider, const EditMessage& edit, const ServersFile& file, Rng& rng) {
  if (std::string twins = shards_of_one_founder(edit.founders); !twins.empty())
    return Answer{EditStatus::kRefused, std::move(twins)};
  for (const ShardFounder& founder : edit.founders) {
    if (founder.replica.is_none()) return found_on_caches(decider, edit, file, founder, rng);
  }
  Topology topology = found_topology(file, rng, edit.know_databases);
  name_founders(topology, edit.founders);
  if (edit.know_databases) set_users(topology, edit.first_users);
  // A durable shard may have keys already, and its leader may be anywhere in the list.
  const Shard& first = topology.shards.front();
  const bool is_founder = first.is_durable() ? first.founder == decider.self.replica &&
                                                   topology.find_shard_at(decider.self.address) == &first
                                             : first.replicas.front() == decider.self.address;
  if (is_founder) return Found{std::move(topology)};
  return Answer{EditStatus::kNotAuthority,
                fmt::format("{} cannot create the cluster: that is up to shard '{}' at {}",
                            decider.self.address.text(), first.name, first.replicas.front().text())};
}

// The shard that replaces an authority that `next` removes. Empty if `next` keeps the authority, as it does
// with a durable one that has slots.
std::string successor_of(const EditMessage& edit, const Topology& current, const Topology& next) {
  if (next.find_shard(current.authority) != nullptr) return {};
  if (current.find_shard(current.authority)->is_durable() || edit.forgotten == current.authority) {
    const Shard* successor = successor_of_lost_authority(current);
    return successor == nullptr ? std::string() : successor->name;
  }
  const auto stays = std::find_if(next.shards.begin(), next.shards.end(), [&current](const Shard& shard) {
    return current.find_shard(shard.name) != nullptr;
  });
  return stays == next.shards.end() ? std::string() : stays->name;
}

// A durable shard is identified by its log, because its address in the topology may be wrong, which only the
// shard itself can correct. A cache is identified by its address, unless it has the keys of another shard.
bool belongs_to(const Decider& decider, const Shard& shard) {
  if (shard.is_durable()) return decider.self.shard == shard.id;
  return shard.replicas.front() == decider.self.address &&
         (decider.self.cached.is_none() || decider.self.cached == shard.id);
}

// Whether this server has started from the backup of that cache, and `next` lists the cache at its address.
bool has_moved_here(const Decider& decider, const Topology& next, const Shard& shard) {
  const Shard* listed = next.find_shard_at(decider.self.address);
  return decider.self.cached == shard.id && listed != nullptr && listed->id == shard.id;
}

// A shard that was listed at another shard's server now has its own server, which may create it.
void found_anew(const Topology& current, Topology& next, const std::vector<ShardFounder>& founders,
                Rng& rng) {
  for (Shard& shard : next.shards) {
    const Shard* before = current.find_shard(shard.name);
    if (before == nullptr || before->replicas == shard.replicas || !is_never_founded(shard, founders))
      continue;
    shard.id = draw_id(rng);
    shard.founder = {};
  }
}

// An error if the edit removes a shard but keeps one that was listed at the same server and never created.
std::string why_not_kept(const Topology& current, const Topology& next,
                         const std::vector<ShardFounder>& founders) {
  for (const ShardFounder& founder : founders) {
    const auto holds_it = [&founder](const Shard& shard) { return shard.id == founder.shard; };
    const auto before = std::find_if(current.shards.begin(), current.shards.end(), holds_it);
    const Shard* kept = next.find_shard(founder.shard_name);
    if (kept == nullptr || before == current.shards.end() || !is_never_founded(*kept, founders) ||
        std::any_of(next.shards.begin(), next.shards.end(), holds_it))
      continue;
    return fmt::format(
        "the server listed for shard '{0}' holds the data of shard '{1}': keep '{1}' in servers.json, and "
        "remove '{0}'",
        kept->name, before->name);
  }
  return {};
}

// Why this server cannot decide the next topology after `current`; nullopt if it can.
std::optional<Answer> why_not_decided(const Decider& decider, const EditMessage& edit,
                                      const Topology& current, const Topology& next) {
  const std::string authority = edit.takeover ? successor_of(edit, current, next) : current.authority;
  if (authority.empty()) {
    return Answer{
        EditStatus::kRefused,
        fmt::format("shard '{}' decides the topology, and this edit does not remove it", current.authority)};
  }
  const Shard& deciding = *current.find_shard(authority);
  if (!belongs_to(decider, deciding) && !has_moved_here(decider, next, deciding)) {
    return Answer{EditStatus::kNotAuthority, fmt::format("shard '{}' decides the topology, not {}", authority,
                                                         decider.self.address.text())};
  }
  // Topologies that only settled hand-overs are not conflicting edits.
  if (edit.expected < current.edited_at() || edit.expected > current.version) {
    return Answer{EditStatus::kConflict,
                  fmt::format("the topology has changed to {}, but the edit was made for {}",
                              current.version.text(), edit.expected.text())};
  }
  return std::nullopt;
}

// A cache that was restarted cannot know what it had decided before; a log does.
bool may_have_forgotten(const Decider& decider) {
  return !decider.has_decided && !decider.self.keeps_log;
}

Topology next_with_same_shards(const Decider& decider) {
  Topology next = *decider.topology;
  next.edited = decider.topology->edited_at();  // edits of servers.json that are under way stay valid
  ++next.version.epoch.value;
  if (may_have_forgotten(decider)) ++next.version.generation;
  return next;
}

Decision succeed(const Decider& decider, const EditMessage& edit, const ServersFile& file, Rng& rng) {
  const Topology& current = *decider.topology;
  if (std::string why = why_revision_refused(current, file); !why.empty())
    return Answer{EditStatus::kRefused, std::move(why)};
  const bool new_generation = edit.takeover || may_have_forgotten(decider);
  Result<Topology> edited = edit_topology(current, file, rng, new_generation,
                                          {edit.founders, edit.ask == EditAsk::kMovingEdit, edit.caches,
                                           edit.forgotten, edit.know_databases, edit.absent_caches});
  if (!edited) return Answer{EditStatus::kRefused, edited.error().message};
  Topology next = std::move(*edited);
  if (std::string why = why_not_kept(current, next, edit.founders); !why.empty())
    return Answer{EditStatus::kRefused, std::move(why)};
  found_anew(current, next, edit.founders, rng);
  const bool is_same = next.version == current.version;
  const bool pauses = edit.pace == EditMessage::Pace::kPause;
  const bool changes_pace = edit.pace != EditMessage::Pace::kAsBefore && pauses != current.paused;
  if (changes_pace) next.paused = pauses;
  if ((name_founders(next, edit.founders) || changes_pace) && is_same) ++next.version.epoch.value;
  if (next.version == current.version) return Answer{};  // nothing to change
  if (auto why = why_not_decided(decider, edit, current, next)) return *std::move(why);
  return Succeed{std::move(next)};
}

}  // namespace

bool is_of_authority(const Decider& decider) {
  const Topology* topology = decider.topology.get();
  return topology != nullptr && belongs_to(decider, *topology->find_shard(topology->authority));
}

Decision decide_users(const Decider& decider, std::string_view change) {
  if (!is_of_authority(decider))
    return Answer{EditStatus::kNotReady, "its shard does not decide the topology"};
  const Topology& current = *decider.topology;
  if (current.databases.empty())
    return Answer{EditStatus::kNotReady, "not all servers of the cluster have been up yet"};
  const std::optional<std::string_view> users = users_after_change(change, current.users);
  if (!users) return Answer{EditStatus::kConflict, "the users have changed"};
  if (*users == current.users) return Answer{};
  Topology next = next_with_same_shards(decider);
  set_users(next, std::string(*users));
  return Succeed{std::move(next)};
}

Decision decide_settings(const Decider& decider, std::string_view encoded) {
  if (!is_of_authority(decider))
    return Answer{EditStatus::kNotReady, "its shard does not decide the topology"};
  const Topology& current = *decider.topology;
  if (current.databases.empty())
    return Answer{EditStatus::kNotReady, "not all servers of the cluster have been up yet"};
  Result<ClusterSettings> settings = ClusterSettings::decode(encoded);
  if (!settings) return Answer{EditStatus::kRefused, settings.error().message};
  // A change that is sent again finds its own result.
  if (*settings == current.settings) return Answer{};
  if (settings->change != current.settings.change + 1)
    return Answer{EditStatus::kConflict, "the settings have changed"};
  Topology next = next_with_same_shards(decider);
  next.settings = std::move(*settings);
  fit_settings_to_shards(next, current);  // The sender may not have known of the last edit.
  return Succeed{std::move(next)};
}

Decision decide(const Decider& decider, const EditMessage& edit, Rng& rng) {
  const Result<ServersFile> file = parse_servers_file(edit.servers);
  if (!file) return Answer{EditStatus::kRefused, file.error().message};
  if (decider.topology != nullptr) return succeed(decider, edit, *file, rng);
  if (decider.remembered != nullptr) {
    return Answer{EditStatus::kNotAuthority,
                  fmt::format("{} has restored topology {} and is waiting for its confirmation",
                              decider.self.address.text(), decider.remembered->version.text())};
  }
  if (!edit.expected.is_none()) {
    return Answer{
        EditStatus::kNotAuthority,
        fmt::format("{} has no topology yet, so there is nothing to change", decider.self.address.text())};
  }
  return found(decider, edit, *file, rng);
}

}  // namespace ringhold::control

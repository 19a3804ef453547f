#include "cluster/control/servers.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "cluster/control/caches.h"
#include "common/base/bug.h"
#include "common/base/limits.h"
#include "common/base/linear_search.h"

namespace ringhold::control {

const ServerFacts* find(const Servers& servers, const Address& address) {
  const auto found = servers.find(address);
  return found == servers.end() ? nullptr : &found->second;
}

const Address* leader_of(const Servers& servers, const Id128& shard) {
  const auto found = std::find_if(servers.begin(), servers.end(), [&shard](const auto& item) {
    return item.second.leads && item.second.holds && item.second.holds->shard == shard;
  });
  return found == servers.end() ? nullptr : &found->first;
}

bool is_replica_of(const ServerFacts& server, const Shard& shard) {
  return shard.is_durable() && server.leadership.shard == shard.id;
}

const Address& leader_or_first(const Servers& servers, const Shard& shard) {
  const Servers::value_type* best = nullptr;
  const auto consider = [&best](const Servers::value_type& one) {
    if (!one.second.is_up || !one.second.leads) return;
    if (best == nullptr || one.second.leadership.term > best->second.leadership.term) best = &one;
  };
  for (const Address& address : shard.replicas) {
    if (const auto found = servers.find(address); found != servers.end()) consider(*found);
  }
  // The topology may have a wrong address, so the shard is identified by its id.
  for (const auto& item : servers) {
    if (is_replica_of(item.second, shard)) consider(item);
  }
  return best == nullptr ? shard.replicas.front() : best->first;
}

bool is_led(const Servers& servers, const Shard& shard) {
  const ServerFacts* leader = find(servers, leader_or_first(servers, shard));
  return leader != nullptr && leader->is_up && leader->leads;
}

std::string caches_that_get_keys(const Servers& servers, const Topology& next) {
  std::vector<bool> gets(next.shards.size());
  for (std::uint32_t unit = 0; unit < next.wanted.size(); ++unit) {
    const std::uint16_t owner = next.owner_of_unit(unit);
    if (next.wanted[unit] != owner && next.shards[owner].is_durable()) gets[next.wanted[unit]] = true;
  }
  for (std::size_t i = 0; i < next.shards.size(); ++i) {
    for (const Address& address : next.shards[i].replicas) {
      const ServerFacts* server = gets[i] ? find(servers, address) : nullptr;
      if (server == nullptr || !server->is_up || !server->is_cache()) continue;
      return fmt::format(
          "{} is a cache and cannot take over keys from durable shards: start it with --data-dir",
          address.text());
    }
  }
  return {};
}

bool are_all_up(const Servers& servers) {
  return std::ranges::all_of(servers, [](const auto& item) { return item.second.is_up; });
}

bool names_databases(const std::vector<ShardSpec>& specs) {
  return std::any_of(specs.begin(), specs.end(),
                     [](const ShardSpec& spec) { return !spec.databases.empty() || !spec.tenants.empty(); });
}

std::string replicated_caches_in(const Servers& servers, const std::vector<ShardSpec>& specs) {
  for (const ShardSpec& spec : specs) {
    if (spec.replicas.size() == 1) continue;
    for (const Address& address : spec.replicas) {
      const ServerFacts* server = find(servers, address);
      if (server == nullptr || !server->is_up || !server->is_cache()) continue;
      return fmt::format(
          "shard '{}' has several replicas, but {} is a cache, which cannot be replicated: start it with "
          "--data-dir",
          spec.name, address.text());
    }
  }
  return {};
}

namespace {

// The identity of the server at `address`; empty if unknown. A server with a data directory has an id. A
// cache is identified by its advertised address; but if that is not listed, several caches may have the same
// wrong one.
std::string identity_of(const Servers& servers, const Address& address) {
  const ServerFacts* server = find(servers, address);
  if (server == nullptr || !server->is_up) return {};
  if (server->holds && !server->holds->replica.is_none()) return server->holds->replica.hex();
  if (!server->is_cache()) return {};
  const Result<Address> own = parse_address(server->leadership.leader);
  return own.ok() && servers.count(*own) > 0 ? own->text() : address.text();
}

bool leads_to_another_name(const Servers& servers, const Address& address) {
  const ServerFacts* server = find(servers, address);
  return address.is_named() && server != nullptr && server->answered_by && server->answered_by->is_named();
}

}  // namespace

std::optional<DuplicateServer> find_duplicate(const Servers& servers, const std::vector<ShardSpec>& specs,
                                              const Topology* running) {
  const auto is_running = [running](const Address& address) {
    return running != nullptr && running->find_shard_at(address) != nullptr;
  };
  std::map<std::string, Address> known;
  for (const ShardSpec& spec : specs) {
    for (const Address& address : spec.replicas) {
      const ServerFacts* server = find(servers, address);
      const std::string identity =
          identity_of(servers, server != nullptr ? server->answered_by.value_or(address) : address);
      if (identity.empty()) continue;
      const auto [first, is_first] = known.try_emplace(identity, address);
      if (is_first || (is_running(first->second) && is_running(address))) continue;
      return DuplicateServer{
          fmt::format("{} and {} are the same server: remove one of them from servers.json",
                      first->second.text(), address.text()),
          leads_to_another_name(servers, first->second) || leads_to_another_name(servers, address)};
    }
  }
  return std::nullopt;
}

namespace {

// Why the server cannot serve the keys of that durable shard, or copy them first; empty if it can.
std::string why_unfit(const ServerFacts& server, const Shard& shard) {
  if (!server.is_up) return server.why_down;
  if (server.is_cache()) return "it is a cache: start it with --data-dir";
  if (!server.holds || server.holds->shard.is_none() || server.holds->shard == shard.id) return {};
  return "it holds the data of another shard: move its data directory away and restart it";
}

std::optional<StrandedShard> strand_durable(const Servers& servers, const Shard& shard,
                                            const ShardSpec& next) {
  std::vector<std::string> unfit;
  for (const Address& address : next.replicas) {
    const ServerFacts* server = find(servers, address);
    const std::string why = server == nullptr ? "connecting" : why_unfit(*server, shard);
    if (why.empty()) return std::nullopt;
    unfit.push_back(fmt::format("{} ({})", address.text(), why));
  }
  return StrandedShard{
      fmt::format("shard '{}' stays at {}, because no server that the file lists for it can take over its "
                  "keys: {}; start that server, or correct its address",
                  shard.name, leader_or_first(servers, shard).text(), fmt::join(unfit, ", "))};
}

bool is_about_to_report(const ServerFacts* server) {
  return server != nullptr && (server->is_up ? !server->holds : !server->was_tried);
}

// The keys of a cache get to another server of the same name only in its backup file.
std::optional<StrandedShard> strand_cache(const Servers& servers, const Topology& running, const Shard& shard,
                                          const ShardSpec& next) {
  const Address& now = shard.replicas.front();
  const Address& then = next.replicas.front();
  const ServerFacts* present = find(servers, now);
  const ServerFacts* coming = find(servers, then);
  const bool is_coming_up = coming != nullptr && coming->is_up;
  const std::string why_down = coming == nullptr ? "connecting" : coming->why_down;
  const bool has_slots = running.serves(shard);
  const bool has_file = has_backup_file(servers, shard) && has_slots;
  if (has_left_its_address(servers, shard)) {
    if (!has_slots || holds_cache(coming, shard) || broken("cache-replaced-by-empty-one"))
      return std::nullopt;
    if (!has_file) {
      return StrandedShard{
          fmt::format("shard '{0}' stays at {1}, which may still have its keys; give the entry for {2} a new "
                      "name, and if "
                      "{1} is lost, run `ringhold cluster forget {0}`",
                      shard.name, now.text(), then.text())};
    }
    return StrandedShard{fmt::format(
        "shard '{0}' stays at {1}, because its keys are not at {2} ({3}); start that server with the shard's "
        "backup file; or, if that is lost, give the entry a new name and run `ringhold cluster forget {0}`",
        shard.name, now.text(), then.text(), is_coming_up ? "it has not loaded them" : why_down)};
  }
  if (present == nullptr || !present->is_up) {
    if (!has_slots) return std::nullopt;
    return StrandedShard{fmt::format("waiting for {} to identify itself", now.text())};
  }
  if (!is_coming_up) {
    return StrandedShard{fmt::format(
        "shard '{}' stays at {}, because no server answers at {} ({}); start that server, or correct its "
        "address",
        shard.name, now.text(), then.text(), why_down)};
  }
  if (has_slots && (!present->holds || !coming->holds))
    return StrandedShard{
        fmt::format("waiting for {} to identify itself", (present->holds ? then : now).text())};
  const std::uint64_t keys = present->holds ? present->holds->keys : 0;
  if (keys == 0 || identity_of(servers, now) == identity_of(servers, then)) return std::nullopt;
  const std::string other_way =
      has_file ? fmt::format("; or stop {}, start {} with its backup file, and save servers.json again",
                             now.text(), then.text())
               : "";
  return StrandedShard{
      fmt::format("shard '{}' is a cache, and its {} keys would be lost with its server {}; to move them "
                  "to {}, give that entry a new name{}",
                  shard.name, keys, now.text(), then.text(), other_way),
      /*may_change=*/false};
}

}  // namespace

std::optional<StrandedShard> find_stranded(const Servers& servers, const Topology& running,
                                           const std::vector<ShardSpec>& next) {
  for (const ShardSpec& spec : next) {
    const Shard* shard = running.find_shard(spec.name);
    if (shard == nullptr) continue;
    const auto is_kept = [&spec](const Address& address) { return contains(spec.replicas, address); };
    // The authority refuses an address of another shard, and says why.
    const auto is_taken = [&running, shard](const Address& address) {
      const Shard* owner = running.find_shard_at(address);
      return owner != nullptr && owner != shard;
    };
    const ServerFacts* coming = find(servers, spec.replicas.front());
    const bool may_have_moved =
        !shard->is_durable() && has_backup_file(servers, *shard) &&
        (has_left_its_address(servers, *shard) || holds_cache(coming, *shard) || is_about_to_report(coming));
    if (std::all_of(shard->replicas.begin(), shard->replicas.end(), is_kept) ||
        (std::any_of(spec.replicas.begin(), spec.replicas.end(), is_taken) && !may_have_moved))
      continue;
    auto stranded = shard->is_durable() ? strand_durable(servers, *shard, spec)
                                        : strand_cache(servers, running, *shard, spec);
    if (stranded) return stranded;
  }
  return std::nullopt;
}

}  // namespace ringhold::control

// What is known about the data servers: the state of the link to each, and what each reports about itself and
// its shard.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/peer/messages.h"
#include "cluster/topology/topology.h"
#include "common/reactor/address.h"
#include "common/reactor/clock.h"

namespace ringhold::control {

struct ServerFacts {
  bool is_up = false;
  bool was_tried = false;  // whether a connection has succeeded or failed at least once
  std::string why_down = "connecting";
  MonoTime down_since{};
  std::optional<Address> answered_by;  // while down: the server at this address advertises that one
  // The rest was reported by the server on its last connection.
  LeaderMessage leadership;  // term 0: a cache
  bool leads = false;        // its shard; true of a cache
  TopologyVersion version;   // of the topology that it uses
  ReleaseLevel level = kOwnLevel;
  bool remembers = false;  // it uses no topology, but has restored one from its backup, which it has shown or
                           // is about to show
  TopologyPtr remembered;  // that one
  struct Holdings {
    Id128 replica;  // none: a cache
    Id128 shard;    // the shard whose replica it is; none: no shard yet
    std::uint64_t applied = 0;
    std::uint64_t keys = 0;
    std::optional<CacheFigures> cache = {};  // nullopt: it is no cache
  };
  std::optional<Holdings> holds;
  // Like `holds`, but the Reconciler keeps the last value while the server is down.
  std::optional<Holdings> held;

  // A cache that cannot serve the shard that lists it reports a term, so that it is sent no commands.
  bool is_cache() const { return leadership.term == 0 || (held && held->cache); }
  // A server with a data directory reports its replica id as soon as that is on disk.
  bool has_introduced_itself() const { return holds && (is_cache() || !holds->replica.is_none()); }
  // A leader that has just been elected does not know yet how many keys its shard has.
  bool knows_keys() const { return holds && (is_cache() || holds->applied > 0); }
  // A replica without a leader may have been removed, and have only stale keys.
  bool has_keys() const { return holds && holds->keys > 0 && (is_cache() || !leadership.leader.empty()); }
};

using Servers = std::map<Address, ServerFacts>;

const ServerFacts* find(const Servers& servers, const Address& address);

// The server that reports to lead the shard with that id; null if there is none.
const Address* leader_of(const Servers& servers, const Id128& shard);
// The shard's leader, at whichever address, or its first replica if no server reports to lead it.
const Address& leader_or_first(const Servers& servers, const Shard& shard);
// Whether a server that is up reports to lead the shard.
bool is_led(const Servers& servers, const Shard& shard);
// Whether the server reports to have the shard's log, even if the topology lists it elsewhere.
bool is_replica_of(const ServerFacts& server, const Shard& shard);

// An error if `next` moves keys of durable shards to caches, which is never possible; else an empty text.
std::string caches_that_get_keys(const Servers& servers, const Topology& next);
bool are_all_up(const Servers& servers);
bool names_databases(const std::vector<ShardSpec>& specs);

// A shard that `next` keeps, but whose keys none of its listed servers could serve.
struct StrandedShard {
  std::string why;         // and what to do about it
  bool may_change = true;  // false: the edit has to be refused
};
// Nullopt if there is no such shard. Only a shard that loses a replica can be one.
std::optional<StrandedShard> find_stranded(const Servers& servers, const Topology& running,
                                           const std::vector<ShardSpec>& next);

// An error if a shard with several replicas lists a cache, else an empty text.
std::string replicated_caches_in(const Servers& servers, const std::vector<ShardSpec>& specs);

// One server that is listed twice, under two spellings of its address.
struct DuplicateServer {
  std::string error;
  bool may_be_stale_dns;  // a name leads to another name's server, as after a swap of IP addresses
};
// Pairs that are already in `running` are accepted, so that an edit can correct them.
std::optional<DuplicateServer> find_duplicate(const Servers& servers, const std::vector<ShardSpec>& specs,
                                              const Topology* running);

}  // namespace ringhold::control

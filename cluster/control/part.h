// Part: the role that a topology gives to a server.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "cluster/topology/topology.h"

namespace ringhold::control {

struct Self {
  Address address;  // advertised
  bool keeps_log = false;
  Id128 replica;      // none: a cache
  Id128 shard;        // the shard whose log it has; none: no log yet
  Id128 cached = {};  // the shard whose keys a cache holds; none: it has not had a shard
};

enum class Part : std::uint8_t {
  kUnlisted,
  kCache,      // serves its shard from memory
  kSpare,      // not needed: the shard is a cache on another server, or has no founder yet
  kFounder,    // creates its shard's log
  kJoiner,     // asks its shard to add it
  kReplica,    // has its shard's log
  kReturner,   // has the log of a shard that has left, and is about to be named the founder of its new one
  kMisplaced,  // has the log or the keys of another shard, and serves nothing
  kNeedsLog,   // its shard is durable, but it has no data directory, and serves nothing
};

// Why a cache does not join a cluster that would delete its keys, as a sentence without its subject.
inline constexpr std::string_view kCacheHasOutsideKeys =
    "has keys from outside this cluster: start it empty, without its backup file; or, to keep them, remove "
    "it "
    "from servers.json, and copy them with `ringhold restore FILE`";

Part part_of(const Topology& topology, const Self& self);

// Why the server cannot serve the shard that lists it; empty if it can.
std::string trouble_of(Part part);

}  // namespace ringhold::control

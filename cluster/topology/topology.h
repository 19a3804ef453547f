// The topology: which shards there are, where their replicas are, and which shard serves which slot.
//
// An immutable, versioned value. It is decided in one place (the authority: the shard named in it), spread
// over peer connections, and shared within a process as shared_ptr<const Topology>.
#pragma once

#include <algorithm>
#include <compare>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/ring/ring.h"
#include "cluster/topology/cluster_settings.h"
#include "cluster/topology/servers_file.h"
#include "cluster/topology/slot_set.h"
#include "common/base/ids.h"
#include "common/base/result.h"
#include "common/base/slot.h"
#include "common/reactor/address.h"
#include "common/reactor/clock.h"

namespace ringhold {

// Topologies of one cluster are ordered by this; the default is "none".
struct TopologyVersion {
  std::uint64_t generation = 0;
  Epoch epoch;
  auto operator<=>(const TopologyVersion&) const = default;
  bool is_none() const { return epoch.value == 0; }
  std::string text() const;  // "1.7": generation.epoch
};

struct Shard {
  std::string name;
  Id128 id;
  std::uint32_t weight = 1;
  std::vector<Address> replicas;  // 1..7
  // The replica that creates the shard. It is named only once, so that a replica whose directory was wiped
  // cannot create the shard a second time. None for a cache, which has no log.
  Id128 founder;
  // The topology version that settled the shard's last hand-over (settle_hand_overs), or that added the
  // shard. It is the number of its next hand-over, and is never reused. None while Topology::is_at_rest.
  TopologyVersion settled = {};
  // The shard is no longer in servers.json: it serves its slots until their keys have moved, and is removed
  // once archives have the end of its log.
  bool leaves = false;
  std::vector<std::uint8_t> databases = {};  // the databases that servers.json assigns to this shard
  std::vector<std::string> tenants = {};     // ... and the tenants
  bool operator==(const Shard&) const = default;
  bool is_durable() const { return !founder.is_none(); }
};

// A server that may create a new shard; or, without a `replica`, a cache that brings the keys of `shard`.
struct ShardFounder {
  std::string shard_name;
  Id128 shard;  // the shard whose replica it already is; none if it has no data
  Id128 replica;
  bool operator==(const ShardFounder&) const = default;
};

struct Topology {
  Id128 cluster;
  TopologyVersion version;
  std::vector<Shard> shards;  // ascending by name
  SlotTable slots{};          // the owner of each slot, as an index into `shards`
  std::string authority;      // the name of the shard that decides the next version
  // The owner of each whole database, as an index into `shards`. Empty until all servers have been up at
  // once. Those for tenants are added when they are first needed.
  std::vector<std::uint16_t> databases = {};
  // The shard where each unit (slot.h) should be, as an index into `shards`. Empty if no unit has to move.
  std::vector<std::uint16_t> wanted = {};
  // The version that was made by the last edit; later ones only settled hand-overs. None while is_at_rest().
  TopologyVersion edited = {};
  bool paused = false;  // no further slot starts moving until CLUSTER RESUME
  // The highest "revision" of a servers.json that was applied; 0: none. It needs `databases`.
  std::uint64_t revision = 0;
  // acl::UserSet::encode; empty if no user was ever defined. It needs `databases`.
  std::string users = {};
  ClusterSettings settings = {};  // They need `databases`.

  // The number of units that have an owner: all slots and, unless `databases` is empty, the whole databases.
  std::uint32_t units() const { return kSlotCount + static_cast<std::uint32_t>(databases.size()); }
  std::uint16_t& owner_of_unit(std::uint32_t unit) {
    return unit < kSlotCount ? slots[unit] : databases[unit - kSlotCount];
  }
  std::uint16_t owner_of_unit(std::uint32_t unit) const {
    return unit < kSlotCount ? slots[unit] : databases[unit - kSlotCount];
  }
  std::uint16_t wanted_of_unit(std::uint32_t unit) const {
    return wanted.empty() ? owner_of_unit(unit) : wanted[unit];
  }
  // Precondition: it is one of `shards`, or null, which owns nothing.
  SlotSet units_of(const Shard* shard) const;
  bool has_owner(Slot slot) const { return unit_of(slot) < units(); }
  // As an index into `shards`. Precondition: it has one.
  std::uint16_t owner_index(Slot slot) const { return owner_of_unit(unit_of(slot)); }
  const Shard& owner(Slot slot) const { return shards[owner_index(slot)]; }
  const Shard& wanted_owner(Slot slot) const { return shards[wanted_of_unit(unit_of(slot))]; }
  TopologyVersion edited_at() const { return edited.is_none() ? version : edited; }
  std::uint32_t slots_to_move() const;  // and databases
  // Whether no slot has ever moved with its keys, or has to. Such a topology has a shorter format.
  bool is_at_rest() const;
  const Shard* find_shard(std::string_view name) const;      // null if there is none
  const Shard* find_shard_at(const Address& address) const;  // by any replica's address
  std::uint32_t slots_of(std::string_view name) const;       // number of slots that it owns
  std::optional<Slot> first_slot(const Shard& shard) const;  // nullopt if it owns none
  bool has_one_owner() const;                                // whether one shard owns all slots
  bool serves(const Shard& shard) const;                     // whether it owns a slot or a database
  const Shard* find_shard(const Id128& id) const;
  // The shards as servers.json would list them.
  std::vector<ShardSpec> specs() const;
  bool operator==(const Topology&) const = default;
};

using TopologyPtr = std::shared_ptr<const Topology>;

// The first topology of a new cluster (generation 1, epoch 1); ids are drawn from `rng`. The shard with the
// smallest name becomes the authority. `has_databases`: whole databases are assigned to the shards in turn.
Topology found_topology(const ServersFile& file, Rng& rng, bool has_databases = false);

// The same for caches that have keys already, which are the `founders` without a replica. Their slots and
// databases stay with them, and are wanted elsewhere where the file says so. `origin` is the last topology of
// the cluster that their backups are from, and gives the new one its users and settings. If it is null, there is one such
// cache, and that has all keys. Error: no listed cache has the keys of one of the shards of `origin`.
Result<Topology> found_topology_on_caches(const ServersFile& file, Rng& rng,
                                          const std::vector<ShardFounder>& founders, const Topology* origin);

// What the proxy that requests an edit knows about the servers.
struct ShardNews {
  // Servers with a data directory that have identified themselves. One of them creates a new shard.
  std::vector<ShardFounder> founders;
  // Whether the request says which caches have keys to move (EditAsk::kMovingEdit).
  bool keys_can_move = false;
  // The names of the caches that are up, whose keys can move.
  std::vector<std::string> caches;
  // A removed shard, or the authority, that will never come back: its slots get new owners without their
  // keys.
  std::string forgotten;
  // Whether all servers are up, so that whole databases can be given their owners.
  bool know_databases = false;
  // The names of the caches that are down, and may come back with their keys.
  std::vector<std::string> absent_caches = {};
};

// The topology after an edit: shards keep their ids by name, slots move as little as they must
// (rebalance_slots), epoch + 1. Whole databases go where the file wants them; the others stay as long as
// their shard, and those of one that leaves go to those that have the fewest. Slots of a shard that keeps a
// log, or of a cache that is there or may come back, stay where they are, and are wanted elsewhere, until
// their keys have moved; a shard that is no longer listed leaves when it has none. Slots of others change
// hands at once: of caches that are given up, and of shards that were never founded. If the authority is
// removed, another shard takes its place: one that has answered or, failing that, later the first one that
// gets slots. Errors: an address that belongs to a live shard under another name (with advice). An edit that
// changes nothing returns `current` with its version unchanged; neither the order of shards nor that of a
// shard's replicas is a change. `new_generation`: the authority is a restarted cache, which cannot know
// whether it had made another topology with that epoch.
Result<Topology> edit_topology(const Topology& current, const ServersFile& file, Rng& rng,
                               bool new_generation, const ShardNews& news = {});

// Gives `next`, which has its new version, these users. New databases of tenants get their shards.
void set_users(Topology& next, std::string users);
// Whether a shard in the list names tenants, which releases without users cannot read.
template <typename Shards>
bool names_tenants(const Shards& shards) {
  return std::any_of(shards.begin(), shards.end(), [](const auto& shard) { return !shard.tenants.empty(); });
}

// Whether a shard in the list has "databases": [0], and so is to have all slots.
template <typename Shards>
bool places_database_0(const Shards& shards) {
  return std::ranges::any_of(shards,
                             [](const auto& shard) { return std::ranges::contains(shard.databases, 0); });
}

// Why the revision of `file`, which is in the long form, forbids applying it; empty if it has none, a higher
// one, or changes nothing.
std::string why_revision_refused(const Topology& current, const ServersFile& file);

// --- slots that move with their keys: cluster/control/README.md ---

// An attempt of a shard to hand over slots. Later attempts are greater.
struct MoveAttempt {
  std::uint64_t term = 0;  // of the leader that makes it
  std::uint64_t count = 0;
  auto operator<=>(const MoveAttempt&) const = default;
};

// The shard `from` asks the authority to make `to` the owner of these slots.
struct HandOver {
  Id128 from;
  TopologyVersion number;  // Shard::settled of `from` when it ceased to serve the slots
  Id128 to;                // none: the hand-over was abandoned, and `from` serves its slots again
  SlotSet slots;
  // If `from` leaves, and these are its last slots, it stays in the topology until a hand-over without this.
  bool stays = false;
  bool operator==(const HandOver&) const = default;
};

// For each of the shards, whether it has slots to give or to get.
std::vector<bool> shards_in_moves(const Topology& topology);

// Whether `from` owns all these slots, and they should move to `to`.
bool are_to_move(const Topology& topology, const SlotSet& slots, const Id128& from, const Id128& to);

// The topology after these hand-overs, with the next epoch. A hand-over counts only if its number is still
// the shard's, and moves its slots only if all of them should still move there. Nullopt if none counts.
std::optional<Topology> settle_hand_overs(const Topology& current, const std::vector<HandOver>& hand_overs);

// Sets the founder of shards that have none, and their id if the founder already has one. True if any shard
// was changed.
bool name_founders(Topology& topology, const std::vector<ShardFounder>& founders);
// Whether a shard that has a founder exists only in the topology. This happens when two shards were listed at
// one server, under two spellings of its address: the server then holds the other shard, and never changes to
// this one.
bool is_never_founded(const Shard& shard, const std::vector<ShardFounder>& founders);
// The error if one server is named as the founder of several shards; empty if none is.
std::string shards_of_one_founder(const std::vector<ShardFounder>& founders);

// The short form names servers by address. One that belongs to a live shard means that shard, under its name,
// so that an operator may switch between the forms; the others stay named by their address. A file in the
// long form is returned as it is. Error: two addresses are replicas of one shard, which the short form cannot
// say.
Result<ServersFile> resolve_short_form(const Topology& current, ServersFile file);

// For people: one line per difference between two lists of shards that are ascending by name:
// "+ d 127.0.0.1:9504 weight 1", "- b 127.0.0.1:9502 weight 1", "~ a weight 1 -> 2, + 127.0.0.1:9505".
// Empty if they mean the same.
std::vector<std::string> describe_difference(const std::vector<ShardSpec>& from,
                                             const std::vector<ShardSpec>& to);

// Whether every invariant holds: ids and version are set, 1..limits::kShardsMax shards ascending by name,
// weights and addresses as servers.json may have them, no address or id twice, every slot has an owner and is
// wanted by a shard that stays, the authority is one of the shards. The error says which does not.
Result<void> check_topology(const Topology& topology);

// The form for peers and files (topology_codec.h says how it is laid out). Decoding never trusts a length or
// an index; what it returns satisfies check_topology.
std::string encode_topology(const Topology& topology);
Result<Topology> decode_topology(std::string_view bytes);
// Returns true if releases before level 17 cannot read the topology.
bool needs_newest_format(const Topology& topology);

}  // namespace ringhold

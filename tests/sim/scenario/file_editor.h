// Edits servers.json of the proxies as operators and editors do: well, badly, in steps, by rename, by
// deleting it. Hasty ones (Plan::hasty_edits, file_editor_hasty.cpp) do not wait for what they did before.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cluster/topology/servers_file.h"
#include "tests/sim/scenario/cluster.h"
#include "tests/sim/scenario/plan.h"
#include "tests/sim/world/sim_world.h"

namespace ringhold::sim {

class FileEditor {
 public:
  FileEditor(SimWorld& world, SimCluster& cluster, const Plan& plan);

  // Every proxy gets the first file; nobody watches yet.
  void write_first() { write_first(wanted_.servers.size()); }
  // Only the first so many shards; of replicas.
  void write_first(std::size_t shards);
  void start();
  // Makes one more edit now.
  void edit();
  // The last word, in every proxy's file: good, and the same everywhere. Called again, it saves it again.
  void end();
  // Does a server other than the shard `but` know the topology, and do the proxies know of that server? A
  // cluster of caches of which nobody knows anything any more is founded anew, as another cluster, to which
  // older processes do not belong.
  bool has_witness_but(const std::string& but) const;
  // Others have edited instead.
  void adopt(std::vector<ShardSpec> specs) { wanted_.servers = std::move(specs); }
  const std::vector<ShardSpec>& wanted() const { return wanted_.servers; }
  const std::vector<std::string>& history() const { return history_; }  // of edits, for messages

 private:
  void next();
  bool change_wanted();
  bool is_known_without(const std::string& but) const;
  bool change_replicas();
  void place_databases();
  void gather_or_spread();
  void place_tenants();
  bool favour_one_shard();
  bool has_keys_without(const ShardSpec& spec, const Address& leaves) const;
  // Hasty ones.
  void edit_hastily();
  void edit_at(const std::function<bool()>& moment, int patience, std::size_t shard);
  void edit_at_once(std::size_t shard, std::int64_t more);
  std::vector<Address> rearranged(const ShardSpec& spec);
  bool keeps_keys(const std::vector<ShardSpec>& specs) const;
  void hand_out();
  void save(SimFiles& files, const std::string& text);
  void save_badly(SimFiles& files, const std::string& good);
  std::string text() const;
  std::string bad_text(const std::string& good);
  ShardSpec spec_of(const SimServer& server) const;
  void note(const std::string& what);

  SimWorld& world_;
  SimCluster& cluster_;
  const Plan& plan_;
  SimRng rng_;
  ServersFile wanted_;
  std::set<Address> listed_;  // replicas that were ever wanted: one that has left does not come back
  std::map<std::string, std::vector<Address>> former_;   // by shard: its replicas before the last hasty edit
  std::map<std::string, std::vector<Address>> removed_;  // by shard: its replicas when it was removed
  bool over_ = false;
  std::string last_words_;
  std::vector<std::string> history_;
};

}  // namespace ringhold::sim

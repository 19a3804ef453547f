#include "tests/sim/scenario/file_editor.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "tests/sim/scenario/team.h"

namespace ringhold::sim {

using std::chrono::milliseconds;

FileEditor::FileEditor(SimWorld& world, SimCluster& cluster, const Plan& plan)
    : world_(world), cluster_(cluster), plan_(plan), rng_(plan.seed, "editor") {
  wanted_.short_form = plan.short_form;
  for (std::size_t i = 0; i < plan.servers; ++i)
    wanted_.servers.push_back(spec_of(cluster.servers()[i * plan.servers_per_shard()]));
  std::sort(wanted_.servers.begin(), wanted_.servers.end(),
            [](const auto& a, const auto& b) { return a.name < b.name; });
}

ShardSpec FileEditor::spec_of(const SimServer& server) const {
  ShardSpec spec{server.shard, 1, {}};
  for (const SimServer& other : cluster_.servers()) {
    if (other.shard == server.shard) spec.replicas.push_back(other.address);
  }
  spec.replicas.resize(std::max(plan_.replicas, 1U));  // the others are spares
  return spec;
}

std::string FileEditor::text() const {
  if (!plan_.short_form) return format_servers_file(wanted_);
  std::string list;
  for (const ShardSpec& spec : wanted_.servers) {
    list += fmt::format("{}{{\"addr\": \"{}\", \"weight\": {}}}", list.empty() ? "" : ",\n ",
                        spec.replicas[0].text(), spec.weight);
  }
  return "[" + list + "]\n";
}

void FileEditor::write_first(std::size_t shards) {
  ServersFile some = wanted_;
  some.servers.resize(shards);
  const std::string content = shards < wanted_.servers.size() ? format_servers_file(some) : text();
  for (SimProxy& proxy : cluster_.proxies()) proxy.process->files().write(kServersFile, content);
}

void FileEditor::start() {
  if (plan_.edit_interval_ms <= 0) return;
  // The first one comes with the first writes.
  if (plan_.moves_slots) world_.after(milliseconds(rng_.between(0, 60)), [this] { edit(); });
  next();
}

void FileEditor::end() {
  over_ = true;
  // Not quite the same bytes as before, so that a proxy that has read them at its start sees an edit.
  last_words_ += "\n";
  for (SimProxy& proxy : cluster_.proxies()) {
    const bool is_done = cluster_.disagreement(wanted_.servers).empty();
    proxy.process->files().write(
        kServersFile, (is_done ? text() : file_after_looking(proxy, wanted_.servers)) + last_words_);
  }
}

void FileEditor::next() {
  world_.after(milliseconds(rng_.between(100, 2 * plan_.edit_interval_ms)), [this] {
    if (over_) return;
    edit();
    next();
  });
}

void FileEditor::edit() {
  if (over_) return;
  const std::size_t first = rng_.below(cluster_.proxies().size());
  // A data server with a proxy could not restart while its file is bad.
  if (rng_.one_in(4) && !plan_.hosts_proxies) {
    // Nothing may change: not for this proxy, and not for the others.
    note("a bad edit at " + cluster_.proxies()[first].name);
    save_badly(cluster_.proxies()[first].process->files(), text());
    return;
  }
  if (plan_.hasty_edits) return edit_hastily();
  if (!change_wanted()) return;
  // One proxy's file is enough; the operator brings the others up to date later.
  for (std::size_t i = 0; i < cluster_.proxies().size(); ++i) {
    SimFiles& files = cluster_.proxies()[(first + i) % cluster_.proxies().size()].process->files();
    const auto delay = i == 0 ? milliseconds(0) : milliseconds(rng_.between(1, 90));
    world_.after(delay, [this, &files, content = text()] {
      if (!over_) save(files, content);
    });
  }
}

bool FileEditor::has_witness_but(const std::string& but) const {
  // What a log holds is not forgotten.
  return plan_.proxies == 0 || plan_.replicas > 0 || is_known_without(but);
}

bool FileEditor::is_known_without(const std::string& but) const {
  const auto& list = wanted_.servers;
  return std::any_of(cluster_.servers().begin(), cluster_.servers().end(), [&](const SimServer& server) {
    const bool listed =
        std::any_of(list.begin(), list.end(), [&](const auto& s) { return s.name == server.shard; });
    const TopologyPtr topology = server.program ? server.program->topology() : nullptr;
    return listed && server.shard != but && topology != nullptr &&
           topology->find_shard(server.shard) != nullptr;
  });
}

// If only servers with empty directories are left in the file, it is that of a new cluster.
bool FileEditor::has_keys_without(const ShardSpec& spec, const Address& leaves) const {
  return std::any_of(cluster_.servers().begin(), cluster_.servers().end(), [&](const SimServer& server) {
    if (server.address == leaves || !is_listed({spec}, server) || !server.program) return false;
    const raft::Core* core = server.program->replica().core;
    return core != nullptr && core->membership().has_voter(core->self());
  });
}

// One is added, one goes, or one takes the place of another.
bool FileEditor::change_replicas() {
  ShardSpec& spec = wanted_.servers[rng_.below(wanted_.servers.size())];
  listed_.insert(spec.replicas.begin(), spec.replicas.end());
  std::vector<Address> fresh;
  for (const SimServer& server : cluster_.servers()) {
    if (server.shard == spec.name && !listed_.contains(server.address)) fresh.push_back(server.address);
  }
  // With one less, the failure of another may be one too many.
  const bool may_shrink = spec.replicas.size() > 1 && !plan_.faults.one_at_a_time;
  const bool adds = !fresh.empty() && rng_.percent(80);
  const Address leaves = rng_.pick(spec.replicas);
  const bool removes = (adds ? rng_.one_in(2) : may_shrink) && has_keys_without(spec, leaves);
  if (removes) {
    note(fmt::format("{} loses {}", spec.name, leaves.text()));
    std::erase(spec.replicas, leaves);
  }
  if (adds) {
    spec.replicas.push_back(rng_.pick(fresh));
    note(fmt::format("{} gets {}", spec.name, spec.replicas.back().text()));
  }
  return adds || removes;
}

// Each of those that clients use is asked for at some shard, or at none.
void FileEditor::place_databases() {
  constexpr std::uint8_t kDatabasesInUse = 5;
  std::vector<ShardSpec>& list = wanted_.servers;
  for (ShardSpec& spec : list) spec.databases.clear();
  for (std::uint8_t number = 1; number <= kDatabasesInUse; ++number) {
    if (!rng_.one_in(4)) list[rng_.below(list.size())].databases.push_back(number);
  }
  for (const ShardSpec& spec : list)
    note(fmt::format("{} is to have the databases [{}]", spec.name, fmt::join(spec.databases, ", ")));
}

// Database 0 goes to one shard, or back to all.
void FileEditor::gather_or_spread() {
  std::vector<ShardSpec>& list = wanted_.servers;
  if (places_database_0(list)) {
    for (ShardSpec& spec : list) std::erase(spec.databases, 0);
    return note("database 0 is to be spread");
  }
  ShardSpec& spec = list[rng_.below(list.size())];
  spec.databases.insert(spec.databases.begin(), 0);
  note(spec.name + " is to have database 0");
}

// All other shards give it slots at once.
bool FileEditor::favour_one_shard() {
  constexpr std::uint32_t kFavouredWeight = 20;
  for (ShardSpec& spec : wanted_.servers) spec.weight = 1;
  ShardSpec& favoured = wanted_.servers[rng_.below(wanted_.servers.size())];
  favoured.weight = kFavouredWeight;
  note(fmt::format("weight of {} becomes {}, and of all others 1", favoured.name, favoured.weight));
  return true;
}

void FileEditor::place_tenants() {
  for (ShardSpec& spec : wanted_.servers) spec.tenants.clear();
  for (const std::string& name : plan_.moving_tenants)
    wanted_.servers[rng_.below(wanted_.servers.size())].tenants.push_back(name);
  for (const ShardSpec& spec : wanted_.servers)
    note(fmt::format("{} is to have the tenants [{}]", spec.name, fmt::join(spec.tenants, ", ")));
}

bool FileEditor::change_wanted() {
  if (!plan_.moving_tenants.empty() && rng_.one_in(2)) {
    place_tenants();
    return true;
  }
  if (plan_.has_long_moves) return favour_one_shard();
  if (plan_.gathers_slots() && !rng_.one_in(3)) {
    gather_or_spread();
    return true;
  }
  const std::uint64_t kind = plan_.mixed_clients > 0 || plan_.has_traffic ? rng_.below(4) : 0;
  if (kind == 1 && plan_.replica_spares > 0) return change_replicas();
  if (kind == 3 && plan_.has_traffic) return favour_one_shard();
  if (kind == 2 || (kind == 1 && plan_.has_traffic) ||
      (plan_.has_applications && !plan_.has_stamped_spread)) {
    place_databases();
    return true;
  }
  if (plan_.replicas > 0 && !plan_.moves_slots) return change_replicas();
  std::vector<ShardSpec>& list = wanted_.servers;
  constexpr std::uint64_t kRollOfWeight = 7;
  const std::uint64_t roll = plan_.has_stamped_spread ? kRollOfWeight : rng_.below(10);
  if (roll < 4) {
    std::vector<ShardSpec> absent;
    for (const SimServer& server : cluster_.servers()) {
      ShardSpec spec = spec_of(server);
      if (removed_.contains(spec.name)) spec.replicas = removed_[spec.name];
      if (std::none_of(list.begin(), list.end(), [&](const auto& s) { return s.name == spec.name; }))
        absent.push_back(spec);
    }
    if (absent.empty()) return false;
    list.push_back(rng_.pick(absent));
    note("add " + list.back().name);
  } else if (roll < kRollOfWeight) {
    if (list.size() < 2) return false;
    const std::size_t at = rng_.below(list.size());
    // A file that lists only servers which know of no cluster is that of a new one.
    if (!is_known_without(list[at].name)) return false;
    note("remove " + list[at].name);
    removed_[list[at].name] = list[at].replicas;
    list.erase(list.begin() + static_cast<std::ptrdiff_t>(at));
  } else {
    ShardSpec& spec = list[rng_.below(list.size())];
    spec.weight = static_cast<std::uint32_t>(rng_.between(1, 5));
    note(fmt::format("weight of {} becomes {}", spec.name, spec.weight));
  }
  std::sort(list.begin(), list.end(), [](const auto& a, const auto& b) { return a.name < b.name; });
  return true;
}

void FileEditor::save(SimFiles& files, const std::string& content) {
  const auto later = [this, &files, content](std::int64_t ms) {
    world_.after(milliseconds(ms), [this, &files, content] {
      if (!over_) files.write(kServersFile, content);
    });
  };
  // The last two ways leave a bad file for a moment.
  switch (rng_.below(plan_.hosts_proxies ? 2 : 4)) {
    case 0:
      files.write(kServersFile, content);
      return;
    case 1:
      files.write(std::string(kServersFile) + ".tmp", content);
      files.rename(std::string(kServersFile) + ".tmp", kServersFile);
      return;
    case 2:
      files.write(kServersFile, content.substr(0, rng_.below(content.size())));
      later(rng_.between(1, 60));
      return;
    default:
      files.remove(kServersFile);
      later(rng_.between(1, 60));
  }
}

void FileEditor::save_badly(SimFiles& files, const std::string& good) {
  if (rng_.one_in(4)) {
    files.remove(kServersFile);
  } else {
    files.write(kServersFile, bad_text(good));
  }
  world_.after(milliseconds(rng_.between(1, 800)), [this, &files] {
    if (!over_) files.write(kServersFile, text());
  });
}

std::string FileEditor::bad_text(const std::string& good) {
  const std::string address = wanted_.servers[0].replicas[0].text();
  switch (rng_.below(7)) {
    case 0:
      return "[]";
    case 1:
      return "";
    case 2:
      return good.substr(0, good.size() / 2);
    case 3:
      return fmt::format("[{{\"addr\": \"{0}\"}}, {{\"addr\": \"{0}\"}}]", address);
    case 4:
      return "[{\"addr\": \"10.0.1.1:99999\"}]";
    case 5:
      return fmt::format("[{{\"addr\": \"{}\", \"weight\": -1}}]", address);
    default:
      return "{\"servers\": \"none\"}";
  }
}

void FileEditor::note(const std::string& what) {
  history_.push_back(fmt::format("{:.6f}: {}", seconds_of(world_.now()), what));
}

}  // namespace ringhold::sim

#include "tests/sim/scenario/team.h"

#include <fmt/format.h>

#include <algorithm>

namespace ringhold::sim {

using std::chrono::milliseconds;

namespace {

TopologyPtr topology_at(const SimProxy& proxy) {
  return proxy.program ? proxy.program->topologies().front() : nullptr;
}

auto find_named(std::vector<ShardSpec>& specs, const std::string& name) {
  return std::find_if(specs.begin(), specs.end(), [&name](const auto& spec) { return spec.name == name; });
}

}  // namespace

std::string file_after_looking(const SimProxy& proxy, std::vector<ShardSpec> specs) {
  ServersFile file{std::move(specs)};
  if (const TopologyPtr topology = topology_at(proxy)) file.epoch = topology->version.epoch.value;
  return format_servers_file(file);
}

Team::Team(SimWorld& world, SimCluster& cluster, const Plan& plan, const std::vector<ShardSpec>& first)
    : world_(world),
      cluster_(cluster),
      plan_(plan),
      rng_(plan.seed, "team"),
      editors_(cluster.proxies().size()),
      revisions_{first} {
  for (const SimServer& server : cluster.servers()) {
    if (find_named(all_, server.shard) == all_.end()) all_.push_back({server.shard, 1, {}});
    find_named(all_, server.shard)->replicas.push_back(server.address);
  }
}

void Team::start() {
  // The last person opens the file, and goes away for long enough that its proxy updates it.
  editors_.back() = ServersFile{revisions_.front()};
  all_are_back_at_ = world_.now() + milliseconds(rng_.between(0, plan_.duration_ms / 2));
  watch();
  edit_later();
}

void Team::edit_later() {
  world_.after(milliseconds(rng_.between(1, 2 * plan_.edit_interval_ms)), [this] {
    if (is_over_) return;
    const std::size_t people = editors_.size() - (world_.now() < all_are_back_at_ ? 1 : 0);
    plan_.team == TeamWork::kRevisions ? publish_revision() : edit_own_file(rng_.below(people));
    if (plan_.team == TeamWork::kOwnFiles && people < editors_.size()) stand_in();
    edit_later();
  });
}

// The first shard stays: a file that lists only servers which know of no cluster is that of a new one.
std::string Team::change(std::vector<ShardSpec>& specs) {
  ShardSpec chosen = rng_.pick(all_);
  chosen.weight = ++last_weight_;
  const auto listed = find_named(specs, chosen.name);
  const bool removes = listed != specs.end() && chosen.name != all_.front().name && rng_.one_in(3);
  if (listed != specs.end()) specs.erase(listed);
  if (removes) {
    ++removals_[chosen.name];
    return "remove " + chosen.name;
  }
  specs.push_back(chosen);
  std::sort(specs.begin(), specs.end(), [](const auto& a, const auto& b) { return a.name < b.name; });
  return fmt::format("{} with weight {}", chosen.name, chosen.weight);
}

void Team::edit_own_file(std::size_t person) {
  SimProxy& proxy = cluster_.proxies()[person];
  SimFiles& files = proxy.process->files();
  std::optional<ServersFile>& open = editors_[person];
  const TopologyPtr topology = topology_at(proxy);
  std::string_view source = "the open editor";
  if (topology != nullptr && rng_.one_in(3)) {
    if (open) take_back(open->servers, topology->specs());
    open = parse_servers_file(file_after_looking(proxy, topology->specs())).value();
    source = "`cluster show`";
  } else if (!open || rng_.one_in(3)) {
    open = parse_servers_file(files.read(kServersFile, limits::kServersFileBytesMax).value()).value();
    source = "the file";
  }
  history_.push_back(fmt::format("{:.6f}: at {}, from {} (epoch {}): {}", seconds_of(world_.now()),
                                 proxy.name, source, open->epoch.value_or(0), change(open->servers)));
  files.write(kServersFile, format_servers_file(*open));
}

// Edits the file that the absent person has open, once its proxy has updated it.
void Team::stand_in() {
  SimProxy& proxy = cluster_.proxies().back();
  SimFiles& files = proxy.process->files();
  ServersFile file =
      parse_servers_file(files.read(kServersFile, limits::kServersFileBytesMax).value()).value();
  if (!file.epoch) return;
  history_.push_back(fmt::format("{:.6f}: at {}, by another person (epoch {}): {}", seconds_of(world_.now()),
                                 proxy.name, *file.epoch, change(file.servers)));
  files.write(kServersFile, format_servers_file(file));
}

// A person's own edit may be under way while he looks, and he may undo that one.
void Team::take_back(std::vector<ShardSpec> saved, std::vector<ShardSpec> shown) {
  for (const ShardSpec& spec : saved) {
    if (find_named(shown, spec.name) == shown.end()) ++removals_[spec.name];
  }
  for (const ShardSpec& spec : shown) {
    const auto own = find_named(saved, spec.name);
    if (own == saved.end() || own->weight != spec.weight) may_return_.emplace(spec.name, spec.weight);
  }
}

void Team::publish_revision() {
  ServersFile file{.servers = revisions_.back(), .revision = revisions_.size()};
  const std::string what = change(file.servers);
  // Somebody forgets to raise the number.
  const bool is_mistake = newest_ != nullptr && newest_->revision > 0 && rng_.one_in(5);
  if (is_mistake) file.revision = newest_->revision;
  if (!is_mistake) revisions_.push_back(file.servers);
  history_.push_back(fmt::format("{:.6f}: revision {}: {}", seconds_of(world_.now()), *file.revision, what));
  for (SimProxy& proxy : cluster_.proxies()) deliver(proxy, file, rng_.one_in(2) ? 90 : 3000);
}

void Team::deliver(SimProxy& proxy, const ServersFile& file, std::int64_t within_ms) {
  world_.after(milliseconds(rng_.between(0, within_ms)), [this, &proxy, text = format_servers_file(file)] {
    if (!is_over_) proxy.process->files().write(kServersFile, text);
  });
}

std::vector<ShardSpec> Team::finish() {
  is_over_ = true;
  SimProxy& proxy = cluster_.proxies()[rng_.below(cluster_.proxies().size())];
  if (plan_.team == TeamWork::kOwnFiles) {
    // An edit that waits for a shard may still be applied.
    world_.run_for(std::chrono::seconds(8));
    std::vector<ShardSpec> specs = newest_->specs();
    history_.push_back(fmt::format("at last, at {}: {}", proxy.name, change(specs)));
    proxy.process->files().write(kServersFile, file_after_looking(proxy, specs));
    return specs;
  }
  // As in Kubernetes, where a new file may come with a new pod.
  ServersFile file{.servers = revisions_.back(), .revision = revisions_.size()};
  history_.push_back(fmt::format("at last, while {} is down: {}", proxy.name, change(file.servers)));
  revisions_.push_back(file.servers);
  cluster_.crash(proxy, CrashMode::kReset);
  proxy.process->files().write(kServersFile, format_servers_file(file));
  if (!cluster_.start(proxy)) world_.violation(proxy.name + " does not start");
  return file.servers;
}

void Team::watch() {
  for (const SimProxy& proxy : cluster_.proxies()) {
    const TopologyPtr topology = topology_at(proxy);
    if (topology == nullptr || (newest_ != nullptr && topology->version <= newest_->version)) continue;
    if (newest_ != nullptr)
      plan_.team == TeamWork::kRevisions ? check_revision(*topology) : check_nothing_is_undone(*topology);
    newest_ = topology;
  }
  world_.after(milliseconds(5), [this] { watch(); });
}

void Team::check_revision(const Topology& topology) {
  if (topology.revision < newest_->revision) {
    world_.violation(fmt::format("topology {} has revision {}, after {}", topology.version.text(),
                                 topology.revision, newest_->revision));
  } else if (!describe_difference(topology.specs(), revisions_.at(topology.revision)).empty()) {
    world_.violation(
        fmt::format("topology {} is not what revision {} says", topology.version.text(), topology.revision));
  }
}

void Team::check_nothing_is_undone(const Topology& topology) {
  std::vector<ShardSpec> specs = topology.specs();
  for (const ShardSpec& before : newest_->specs()) {
    const auto now = find_named(specs, before.name);
    if (now == specs.end() || now->weight != before.weight) former_.emplace(before.name, before.weight);
    if (now == specs.end() && --removals_[before.name] < 0) {
      world_.violation(fmt::format("topology {} lacks {}, which nobody has removed", topology.version.text(),
                                   before.name));
    }
  }
  for (const ShardSpec& spec : specs) {
    const std::pair weight{spec.name, spec.weight};
    if (former_.erase(weight) == 0 || may_return_.erase(weight) > 0) continue;
    world_.violation(fmt::format("topology {} undoes an edit: {} has the weight {} again",
                                 topology.version.text(), spec.name, spec.weight));
  }
}

}  // namespace ringhold::sim

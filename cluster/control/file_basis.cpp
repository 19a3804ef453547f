#include "cluster/control/file_basis.h"

#include <algorithm>
#include <set>
#include <utility>

#include "common/base/bug.h"
#include "common/base/limits.h"

namespace ringhold::control {

namespace {

using Specs = std::vector<ShardSpec>;

bool are_equal_specs(const Specs& one, const Specs& other) {
  return describe_difference(one, other).empty();
}

// Returns null if there is no such shard. `specs` must be sorted by name.
const ShardSpec* spec_named(const Specs& specs, const std::string& name) {
  const auto found =
      std::lower_bound(specs.begin(), specs.end(), name,
                       [](const ShardSpec& spec, const std::string& key) { return spec.name < key; });
  return found != specs.end() && found->name == name ? &*found : nullptr;
}

// One shard's entry in three versions of servers.json: an earlier version, the version that the cluster runs,
// and the file on disk. Each pointer may be null.
struct ShardSpecVersions {
  const ShardSpec* earlier;
  const ShardSpec* running;
  const ShardSpec* file;

  // Returns true if the file lacks a change that was made between the earlier version and the running
  // version.
  bool lacks_change() const {
    if (running == nullptr) return earlier != nullptr && file != nullptr;
    if (earlier == nullptr) return file == nullptr;
    // A file may remove a shard even if its weight or replicas were changed elsewhere.
    if (file == nullptr) return false;
    const auto lacks = [this](const auto& part_of) {
      return part_of(*earlier) != part_of(*running) && part_of(*file) != part_of(*running);
    };
    const auto lacks_replica = [&lacks](const Address& address) {
      return lacks([&address](const ShardSpec& spec) {
        return std::count(spec.replicas.begin(), spec.replicas.end(), address);
      });
    };
    return lacks([](const ShardSpec& spec) { return spec.weight; }) ||
           lacks([](const ShardSpec& spec) { return spec.databases; }) ||
           lacks([](const ShardSpec& spec) { return spec.tenants; }) ||
           std::any_of(earlier->replicas.begin(), earlier->replicas.end(), lacks_replica) ||
           std::any_of(running->replicas.begin(), running->replicas.end(), lacks_replica);
  }
};

}  // namespace

std::string FileBasis::encode() const {
  // If begin() had to guess which version the file is based on, the guess is not stored. After the next start
  // it would look like a known fact.
  if (shard_lists_.empty() || is_assumed_) return {};
  std::string text = cluster_.hex() + "\n";
  for (const ShardList& list : shard_lists_) text += "\n" + format_servers_file({list.specs, list.epoch});
  return text;
}

void FileBasis::restore(std::string_view stored) {
  constexpr std::string_view kGap = "\n\n";
  if (!stored.starts_with(cluster_.hex())) return;
  for (std::size_t at = stored.find(kGap); at != std::string_view::npos;) {
    stored.remove_prefix(at + kGap.size());
    at = stored.find(kGap);
    Result<ServersFile> file = parse_servers_file(stored.substr(0, at));
    if (!file || !file->epoch || shard_lists_.size() == limits::kFileBasisListsMax)
      return shard_lists_.clear();
    shard_lists_.push_back({*file->epoch, std::move(file->servers)});
  }
}

void FileBasis::begin(const Topology& running, std::string_view stored, const ServersFile& at_start) {
  cluster_ = running.cluster;
  restore(stored);
  is_assumed_ = shard_lists_.empty() && !are_equal_specs(running.specs(), at_start.servers);
  if (is_assumed_) {
    shard_lists_.push_back({0, at_start.servers});
    unapplied_files_.push_back({at_start});
  }
  on_topology(running);
}

void FileBasis::on_topology(const Topology& running) {
  running_epoch_ = running.version.epoch.value;
  Specs specs = running.specs();
  if (!shard_lists_.empty() && are_equal_specs(shard_lists_.back().specs, specs)) return;
  if (shard_lists_.size() == limits::kFileBasisListsMax) shard_lists_.erase(shard_lists_.begin() + 1);
  shard_lists_.push_back({running.edited_at().epoch.value, std::move(specs)});
  const auto own =
      std::find_if(unapplied_files_.begin(), unapplied_files_.end(), [this](const SavedFile& said) {
        return are_equal_specs(said.file.servers, shard_lists_.back().specs);
      });
  if (own == unapplied_files_.end()) return;
  own->is_by_command ? catch_up_with_command(own->file) : catch_up(own->file);
  // Keep the versions of the file that were saved later, because the cluster may still apply them.
  unapplied_files_.erase(unapplied_files_.begin(), own + 1);
}

void FileBasis::on_saved(const ServersFile& file, bool has_request, bool is_by_command) {
  if (are_equal_specs(file.servers, shard_lists_.back().specs)) {
    if (has_missed_edits(file)) catch_up(file);
    if (broken("update-hides-stale-edit")) catch_up({});
    if (!has_request) unapplied_files_.clear();
    return;
  }
  if (!unapplied_files_.empty() && unapplied_files_.back().file.servers == file.servers)
    unapplied_files_.pop_back();
  if (unapplied_files_.size() == limits::kFileBasisListsMax) unapplied_files_.pop_front();
  unapplied_files_.push_back({file, is_by_command});
}

void FileBasis::on_new_epoch(const ServersFile& file) {
  const std::size_t index = basis_index_of(file);
  if (index > 0 && file.epoch && is_unedited(file)) shard_lists_[index].epoch = *file.epoch;
}

void FileBasis::catch_up(const ServersFile& file) {
  const auto basis = shard_lists_.begin() + static_cast<std::ptrdiff_t>(basis_index_of(file));
  shard_lists_.back().epoch = basis->epoch;
  shard_lists_.erase(basis, shard_lists_.end() - 1);
  is_assumed_ = false;
}

void FileBasis::catch_up_with_command(const ServersFile& file) {
  const std::size_t basis = basis_index_of(file);
  if (!file.epoch || *file.epoch > running_epoch_ || *file.epoch < shard_lists_[basis].epoch ||
      basis + 1 == shard_lists_.size())
    return catch_up(file);
  shard_lists_.back().epoch = *file.epoch;
  shard_lists_.erase(shard_lists_.begin() + static_cast<std::ptrdiff_t>(basis) + 1, shard_lists_.end() - 1);
  is_assumed_ = false;
}

// Returns the index in shard_lists_ of the list on which the file is based. An epoch that the cluster has not
// reached cannot have been written by a proxy, so it is ignored.
std::size_t FileBasis::basis_index_of(const ServersFile& file) const {
  std::size_t index = 0;
  if (!file.epoch || *file.epoch > running_epoch_) return index;
  while (index + 1 < shard_lists_.size() && shard_lists_[index + 1].epoch <= *file.epoch) ++index;
  return index;
}

bool FileBasis::is_unedited(const ServersFile& file) const {
  return are_equal_specs(shard_lists_[basis_index_of(file)].specs, file.servers);
}

std::vector<std::string> FileBasis::undone_by(const ServersFile& file) const {
  if (broken("stale-file-applied")) return {};
  const Specs& running = shard_lists_.back().specs;
  std::set<std::string> names;
  for (std::size_t index = basis_index_of(file); index + 1 < shard_lists_.size(); ++index) {
    const Specs& earlier = shard_lists_[index].specs;
    for (const Specs* specs : {&earlier, &running}) {
      for (const ShardSpec& spec : *specs) {
        const ShardSpecVersions three{spec_named(earlier, spec.name), spec_named(running, spec.name),
                                      spec_named(file.servers, spec.name)};
        // If the shard was added after the file's author last saw the cluster, the author cannot have seen
        // its weight or its replicas.
        const bool is_new = three.earlier == nullptr && three.running != nullptr && three.file != nullptr;
        if (is_new ? !are_equal_specs({*three.running}, {*three.file}) : three.lacks_change())
          names.insert(spec.name);
      }
    }
  }
  const auto those_of = [&names](Specs specs) {
    std::erase_if(specs, [&names](const ShardSpec& spec) { return !names.contains(spec.name); });
    return specs;
  };
  return describe_difference(those_of(running), those_of(file.servers));
}

}  // namespace ringhold::control

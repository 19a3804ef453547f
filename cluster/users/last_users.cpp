#include "cluster/users/last_users.h"

#include <fmt/format.h>

#include <utility>

#include "common/base/bug.h"
#include "common/base/limits.h"
#include "common/base/log.h"

namespace ringhold {

Result<void> LastUsers::read(std::string own_of_backup) {
  if (Result<void> read = read_file(); !read) return read;
  if (standalone_users_.empty()) standalone_users_ = std::move(own_of_backup);
  if (on_own) on_own(standalone_users_);
  return {};
}

Result<void> LastUsers::read_file() {
  if (path_.empty() || !disk_.file_exists(path_) || broken("users-forgotten-at-restart")) return {};
  const Result<std::string> bytes = disk_.read_file(path_, limits::kTopologyBytesMax);
  if (!bytes) return bytes.error();
  if (bytes->empty() || bytes->starts_with("change ") || bytes->starts_with("tenant ")) {
    standalone_users_ = *bytes;
    return {};
  }
  Result<Topology> topology = decode_topology(*bytes);
  if (!topology)
    return Error{fmt::format("{}: {}; delete this file, it is only a copy", path_, topology.error().message)};
  newest_topology_ = std::make_shared<const Topology>(std::move(*topology));
  return {};
}

const std::string& LastUsers::newest(const TopologyPtr& topology) {
  static const std::string none;
  // NOLINTNEXTLINE(clang-analyzer-core.NullDereference): it does not follow the comparison of a shared_ptr
  const std::string& users = newest_topology_ != nullptr ? newest_topology_->users : none;
  if (topology == nullptr || topology->users == users) return users;
  if (newest_topology_ == nullptr || newest_topology_->cluster != topology->cluster ||
      newest_topology_->version < topology->version) {
    newest_topology_ = topology;
    if (!std::exchange(standalone_users_, {}).empty() || !is_cache_) save();
  }
  return newest_topology_->users;
}

void LastUsers::keep_own(std::string users, DiskDone done) {
  newest_topology_.reset();
  standalone_users_ = std::move(users);
  save();
  if (done) path_.empty() ? done({}) : void(on_saved_ = std::move(done));
}

void LastUsers::save() {
  if (on_own) on_own(standalone_users_);
  needs_another_save_ = is_saving_;
  if (path_.empty() || is_saving_) return;
  is_saving_ = true;
  saver_.save(
      path_,
      newest_topology_ != nullptr && !is_cache_ ? encode_topology(*newest_topology_) : standalone_users_,
      [this](const Result<void>& saved) {
        is_saving_ = false;
        if (!saved)
          log::warn("{}; after a restart, this server has older users until it has caught up",
                    saved.error().message);
        if (needs_another_save_) return save();
        if (on_saved_) std::exchange(on_saved_, nullptr)(saved);
      });
}

}  // namespace ringhold

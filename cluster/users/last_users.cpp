#include "cluster/users/last_users.h"

#include <fmt/format.h>

#include "common/base/bug.h"
#include "common/base/limits.h"
#include "common/base/log.h"

namespace ringhold {

Result<void> LastUsers::read() {
  if (path_.empty() || !disk_.file_exists(path_) || broken("users-forgotten-at-restart")) return {};
  const Result<std::string> bytes = disk_.read_file(path_, limits::kTopologyBytesMax);
  if (!bytes) return bytes.error();
  if (bytes->starts_with("change ") || bytes->starts_with("tenant ")) {
    own_ = *bytes;
    return {};
  }
  Result<Topology> topology = decode_topology(*bytes);
  if (!topology)
    return Error{fmt::format("{}: {}; delete this file, it is only a copy", path_, topology.error().message)};
  known_ = std::make_shared<const Topology>(std::move(*topology));
  return {};
}

const std::string& LastUsers::newest(const TopologyPtr& topology) {
  static const std::string none;
  // NOLINTNEXTLINE(clang-analyzer-core.NullDereference): it does not follow the comparison of a shared_ptr
  const std::string& users = known_ != nullptr ? known_->users : none;
  if (topology == nullptr || topology->users == users) return users;
  if (known_ == nullptr || known_->cluster != topology->cluster || known_->version < topology->version) {
    known_ = topology;
    save();
  }
  return known_->users;
}

void LastUsers::keep_own(std::string users) {
  known_.reset();
  own_ = std::move(users);
  save();
}

void LastUsers::save() {
  needs_another_save_ = is_saving_;
  if (path_.empty() || is_saving_) return;
  is_saving_ = true;
  saver_.save(path_, known_ != nullptr ? encode_topology(*known_) : own_, [this](const Result<void>& saved) {
    is_saving_ = false;
    if (!saved)
      log::warn("{}; after a restart, this server has older users until it has caught up",
                saved.error().message);
    if (needs_another_save_) save();
  });
}

}  // namespace ringhold

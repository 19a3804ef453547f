#include "common/disk/file_access.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <system_error>

namespace ringhold {

std::string follow_links(const std::string& path) {
  std::error_code failed;
  const std::filesystem::path real = std::filesystem::canonical(path, failed);
  return failed ? path : real.string();
}

void copy_access(const std::string& from, const std::string& to) {
  struct stat before {};
  if (::stat(from.c_str(), &before) != 0) return;
  mode_t mode = before.st_mode & 0777U;
  constexpr auto kSameOwner = static_cast<uid_t>(-1);
  const bool is_group_kept = ::chown(to.c_str(), before.st_uid, before.st_gid) == 0 ||
                             ::chown(to.c_str(), kSameOwner, before.st_gid) == 0;
  if (!is_group_kept) mode &= ~static_cast<mode_t>(S_IRWXG) | ((mode & S_IRWXO) << 3U);
  // If this fails, the file is readable for its owner alone, as it was created.
  (void)::chmod(to.c_str(), mode);
}

std::string file_stamp(const std::string& path) {
  struct stat info {};
  if (::stat(path.c_str(), &info) != 0) return {};
  return fmt::format("{}:{}:{}.{}", info.st_dev, info.st_ino, info.st_mtim.tv_sec, info.st_mtim.tv_nsec);
}

}  // namespace ringhold

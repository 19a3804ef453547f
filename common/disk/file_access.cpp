#include "common/disk/file_access.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/limits.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <system_error>

#include "common/loop/descriptor.h"

namespace ringhold {

namespace {

constexpr int kLinksInRowMax = 40;  // as in Linux

// With an ACL, the group's bits of a mode are only a mask: without it they would give the group more rights.
bool copy_acl(const std::string& from, int to) {
  constexpr const char* kName = "system.posix_acl_access";
  std::string acl(XATTR_SIZE_MAX, '\0');
  const ssize_t size = ::getxattr(from.c_str(), kName, acl.data(), acl.size());
  if (size > 0) return ::fsetxattr(to, kName, acl.data(), static_cast<std::size_t>(size), 0) == 0;
  (void)::fremovexattr(to, kName);  // it may have inherited one from its directory
  return true;
}

}  // namespace

std::string follow_links(const std::string& path) {
  struct stat info {};
  if (::stat(path.c_str(), &info) == 0 ? !S_ISREG(info.st_mode) : errno != ENOENT) return path;
  std::filesystem::path real(path);
  for (int links = 0; links < kLinksInRowMax; ++links) {
    std::error_code no_link;
    const std::filesystem::path next = std::filesystem::read_symlink(real, no_link);
    if (no_link) break;
    real = real.parent_path() / next;
  }
  return real.string();
}

// Where a step fails, the file is readable for its owner alone, as it was created.
void copy_access(const std::string& from, const std::string& to) {
  struct stat before {};
  if (::stat(from.c_str(), &before) != 0 || !S_ISREG(before.st_mode)) return;
  const Descriptor file(::open(to.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK));
  if (file.get() < 0) return;
  mode_t mode = before.st_mode & 0777U;
  constexpr auto kSameOwner = static_cast<uid_t>(-1);
  const bool is_group_kept = ::fchown(file.get(), before.st_uid, before.st_gid) == 0 ||
                             ::fchown(file.get(), kSameOwner, before.st_gid) == 0;
  if (!is_group_kept || !copy_acl(from, file.get()))
    mode &= ~static_cast<mode_t>(S_IRWXG) | ((mode & S_IRWXO) << 3U);
  (void)::fchmod(file.get(), mode);
}

std::string file_stamp(const std::string& path) {
  struct stat info {};
  if (::stat(path.c_str(), &info) != 0) return {};
  return fmt::format("{}:{}:{}.{}", info.st_dev, info.st_ino, info.st_mtim.tv_sec, info.st_mtim.tv_nsec);
}

}  // namespace ringhold

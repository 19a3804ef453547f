#include "transfer/process/work_dir.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>

namespace ringhold::transfer {

namespace {

constexpr std::string_view kPattern = "ringhold-transfer-work.XXXXXX";
constexpr std::string_view kPrefix = kPattern.substr(0, kPattern.find('X'));
// Creation is retried, because another process may mistake a new directory for an abandoned one before it is
// locked.
constexpr int kAttempts = 5;

}  // namespace

// Locks the directory. Returns null if it is in use, does not exist, or belongs to another user.
std::unique_ptr<WorkDir> WorkDir::try_lock(const std::string& path) {
  const int lock = open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
  if (lock < 0) return nullptr;
  struct stat status {};
  if (flock(lock, LOCK_EX | LOCK_NB) == 0 && lstat(path.c_str(), &status) == 0 && status.st_uid == geteuid())
    return std::unique_ptr<WorkDir>(new WorkDir(path, lock));
  close(lock);
  return nullptr;
}

Result<std::unique_ptr<WorkDir>> WorkDir::make(const std::string& root) {
  std::error_code code;
  std::filesystem::create_directories(root, code);
  for (std::filesystem::directory_iterator entry(root, code), end; !code && entry != end;
       entry.increment(code)) {
    const std::string name = entry->path().filename();
    if (name.starts_with(kPrefix) && name.size() == kPattern.size()) try_lock(entry->path()).reset();
  }
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    std::string path = fmt::format("{}/{}", root, kPattern);
    if (mkdtemp(path.data()) == nullptr) break;
    if (std::unique_ptr<WorkDir> made = try_lock(path)) return made;
  }
  return Error{fmt::format("cannot make and lock a directory in {}: {}; name another with --work-dir", root,
                           std::strerror(errno))};
}

WorkDir::~WorkDir() {
  std::error_code ignored;
  std::filesystem::remove_all(path_, ignored);
  close(lock_descriptor_);
}

}  // namespace ringhold::transfer

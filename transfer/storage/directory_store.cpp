// An object is written under a temporary name, synced, and renamed; the rename syncs the directory.
#include "transfer/storage/directory_store.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <utility>

#include "common/reactor/file_replacement.h"
#include "transfer/base/limits.h"

namespace ringhold::transfer {

namespace {

// This character appears in the names of temporary files, and never in the names of objects.
constexpr char kTemporaryMark = '~';
// Each removal waits for a sync of the directory, and libuv's thread pool has four threads.
constexpr std::size_t kRemovalsAtOnce = 4;
// The size of the cache of folders that are known to be synced. A miss only costs one more sync.
constexpr std::size_t kDurableFoldersMax = 1024;

std::string without_final_slashes(std::string path) {
  while (path.size() > 1 && path.back() == '/') path.pop_back();
  return path;
}

std::string folder_of(const std::string& name) {
  const std::size_t slash = name.rfind('/');
  return slash == std::string::npos ? std::string() : name.substr(0, slash);
}

class DirectoryStore final : public ObjectStore {
 public:
  DirectoryStore(Tasks& tasks, std::string path)
      : tasks_(tasks), disk_(tasks.world().disk), root_(without_final_slashes(std::move(path))) {}

  std::string location() const override;
  Result<void> put(const std::string& name, std::string bytes) override;
  Result<std::optional<std::string>> get(const std::string& name) override;
  Result<std::vector<std::string>> list(const std::string& folder) override;
  Result<void> remove(const std::string& name) override;
  Result<void> remove_folder(const std::string& folder) override;

 private:
  std::string path_of(const std::string& name) const;
  Result<void> check_root();
  Result<bool> exists(const std::string& name, PathInfo::Kind expected);
  Result<void> make_folder(const std::string& folder);
  Result<void> write_and_rename(const FileReplacement& replacement, std::string bytes);

  template <typename Start>
  Result<void> on_disk(Start&& start) {
    return tasks_.await<Result<void>>(std::forward<Start>(start));
  }

  Tasks& tasks_;
  Disk& disk_;
  std::string root_;
  std::optional<std::uint64_t> device_;  // The device of the root directory, once that is known.
  std::set<std::string> durable_folders_;
};

std::string DirectoryStore::location() const {
  std::error_code code;
  const std::filesystem::path absolute = std::filesystem::absolute(root_, code);
  return code ? root_ : without_final_slashes(absolute.lexically_normal().string());
}

std::string DirectoryStore::path_of(const std::string& name) const {
  if (name.empty()) return root_;
  return root_ == "/" ? root_ + name : root_ + '/' + name;
}

// Detects an unmounted file system. Otherwise all objects would seem to be missing, and new objects would go
// to another disk.
Result<void> DirectoryStore::check_root() {
  const Result<PathInfo> root = disk_.inspect_path(root_);
  if (!root) return root.error();
  if (root->kind == PathInfo::Kind::kFile) {
    return Error{fmt::format("{} is a file, but an archive is a directory; name a directory", root_)};
  }
  const bool is_there = root->kind == PathInfo::Kind::kDirectory;
  if (device_ && (!is_there || root->device != *device_)) {
    return Error{fmt::format("{} {}; check that its file system is mounted, and start again", root_,
                             is_there ? "is on another file system than before" : "has disappeared")};
  }
  if (is_there) device_ = root->device;
  return {};
}

// Returns false only if it is certain that nothing has this name.
Result<bool> DirectoryStore::exists(const std::string& name, PathInfo::Kind expected) {
  const Result<PathInfo> found = disk_.inspect_path(path_of(name));
  if (Result<void> root = check_root(); !root) return root.error();
  if (!found) return found.error();
  if (found->kind == PathInfo::Kind::kMissing) return false;
  if (found->kind == expected) return true;
  return Error{fmt::format("{} is not a {}, so it is not part of an archive; move it away", path_of(name),
                           expected == PathInfo::Kind::kFile ? "file" : "directory")};
}

// Creates a folder durably. An existing folder is also created and synced once, because the process that
// created it may have ended before the sync.
Result<void> DirectoryStore::make_folder(const std::string& folder) {
  const Result<bool> is_there = exists(folder, PathInfo::Kind::kDirectory);
  if (!is_there) return is_there.error();
  if (*is_there && durable_folders_.contains(folder)) return {};
  if (!folder.empty()) {
    if (Result<void> parent = make_folder(folder_of(folder)); !parent) return parent;
  }
  if (Result<void> made = disk_.make_directory(path_of(folder)); !made) return made;
  if (durable_folders_.size() >= kDurableFoldersMax) durable_folders_.clear();
  durable_folders_.insert(folder);
  return check_root();
}

Result<void> DirectoryStore::write_and_rename(const FileReplacement& replacement, std::string bytes) {
  auto created = tasks_.await<Result<std::unique_ptr<WritableFile>>>(
      [&](auto done) { disk_.create_file(replacement.temporary_path(), done); });
  if (!created) return created.error();
  WritableFile& file = **created;
  if (auto written = on_disk([&](auto done) { file.append(std::move(bytes), done); }); !written)
    return written;
  if (auto synced = on_disk([&](auto done) { file.sync(done); }); !synced) return synced;
  return on_disk([&](auto done) { replacement.commit(done); });
}

Result<void> DirectoryStore::put(const std::string& name, std::string bytes) {
  const std::string path = path_of(name);
  if (bytes.size() > limits::kObjectBytesMax) {
    return Error{fmt::format("{} would be larger than {} bytes, the limit", path, limits::kObjectBytesMax)};
  }
  if (Result<void> root = check_root(); !root) return root;
  const FileReplacement replacement(disk_, path,
                                    fmt::format("{}{:016x}", kTemporaryMark, tasks_.world().rng.next()));
  Result<void> outcome = make_folder(folder_of(name));
  if (outcome) outcome = write_and_rename(replacement, std::move(bytes));
  if (outcome) return check_root();
  // Remove the temporary file, to free space on a full disk. If that fails too, only the first error is
  // reported.
  (void)on_disk([&](auto done) { disk_.remove_file(replacement.temporary_path(), done); }).ok();
  return Error{
      fmt::format("{}; check that {} is writable and has free space", outcome.error().message, root_)};
}

Result<std::optional<std::string>> DirectoryStore::get(const std::string& name) {
  const std::string path = path_of(name);
  const Result<bool> is_there = exists(name, PathInfo::Kind::kFile);
  if (!is_there) return is_there.error();
  if (!*is_there) return std::optional<std::string>();
  auto bytes = tasks_.await<Result<std::string>>(
      [&](auto done) { disk_.read_range(path, 0, limits::kObjectBytesMax + 1, done); });
  if (!bytes) {
    const Result<bool> remains = exists(name, PathInfo::Kind::kFile);
    if (remains && !*remains) return std::optional<std::string>();  // It was removed in the meantime.
    return bytes.error();
  }
  if (bytes->size() > limits::kObjectBytesMax) {
    return Error{fmt::format("{} is larger than {} bytes, so it is not part of an archive; move it away",
                             path, limits::kObjectBytesMax)};
  }
  return std::optional(std::move(*bytes));
}

Result<std::vector<std::string>> DirectoryStore::list(const std::string& folder) {
  const Result<bool> is_there = exists(folder, PathInfo::Kind::kDirectory);
  if (!is_there) return is_there.error();
  if (!*is_there) return std::vector<std::string>();
  auto names = disk_.list_directory(path_of(folder));
  if (!names) return names;
  auto folders = disk_.list_subdirectories(path_of(folder));
  if (!folders) return folders;
  std::erase_if(*names,
                [](const std::string& name) { return name.find(kTemporaryMark) != std::string::npos; });
  names->insert(names->end(), folders->begin(), folders->end());
  std::sort(names->begin(), names->end());
  return names;
}

Result<void> DirectoryStore::remove(const std::string& name) {
  const Result<bool> is_there = exists(name, PathInfo::Kind::kFile);
  if (!is_there) return is_there.error();
  if (!*is_there) return {};
  const std::string path = path_of(name);
  return on_disk([&](auto done) { disk_.remove_file(path, done); });
}

Result<void> DirectoryStore::remove_folder(const std::string& folder) {
  INVARIANT(!folder.empty());
  const Result<bool> is_there = exists(folder, PathInfo::Kind::kDirectory);
  if (!is_there) return is_there.error();
  if (!*is_there) return {};
  const auto names = disk_.list_directory(path_of(folder));
  if (!names) return names.error();
  Result<void> emptied = tasks_.run_all(names->size(), kRemovalsAtOnce,
                                        [&](std::size_t i) { return remove(folder + '/' + (*names)[i]); });
  if (!emptied) return emptied;
  durable_folders_.erase(folder);
  if (Result<void> removed = disk_.remove_directory(path_of(folder)); !removed) return removed;
  return on_disk([&](auto done) { disk_.sync_directory(path_of(folder_of(folder)), done); });
}

}  // namespace

std::unique_ptr<ObjectStore> make_directory_store(Tasks& tasks, std::string path) {
  return std::make_unique<DirectoryStore>(tasks, std::move(path));
}

}  // namespace ringhold::transfer

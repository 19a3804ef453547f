// Disk: the file operations that everything above the reactor uses.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/result.h"

namespace ringhold {

// Destroying it ends the watch.
class FileWatch {
 public:
  virtual ~FileWatch() = default;
};

// The block size of disks and file systems, and the size of a memory page.
inline constexpr std::size_t kBlockBytes = 4096;

// Gets the outcome of an operation; called once, in a later turn. Errors name the file and say why.
using DiskDone = std::function<void(Result<void>)>;

// Whether the text of an error has the system's words for ENOSPC or EDQUOT.
inline bool says_disk_is_full(std::string_view error) {
  return error.find("No space left") != std::string_view::npos ||
         error.find("quota exceeded") != std::string_view::npos;
}

// Bytes that are written without a copy, with their owner. They must not be changed until the operation has
// ended.
class SharedBytes {
 public:
  SharedBytes(std::shared_ptr<const void> owner, std::string_view view)
      : owner_(std::move(owner)), view_(view) {}
  explicit SharedBytes(std::string bytes) {
    auto owner = std::make_shared<const std::string>(std::move(bytes));
    view_ = *owner;
    owner_ = std::move(owner);
  }
  std::string_view view() const { return view_; }

 private:
  std::shared_ptr<const void> owner_;
  std::string_view view_;
};

// How preallocated space is filled with zeros. kWritten: later synced writes are faster, because the file
// system need not record that the blocks have content. kWrittenSlowly: the same with pauses, in which the
// synced writes of others get through. kImplied: the disk writes each byte only once.
enum class Zeros : std::uint8_t { kWritten, kWrittenSlowly, kImplied };

// An open file for writing, either by appending or by changes in place. One operation at a time. Destroying
// it closes the file; the callback of a running operation is then not called.
//
// What was written and not synced survives a crash sector by sector (512 bytes): each is as it was or as it
// was to be.
class WritableFile {
 public:
  virtual ~WritableFile() = default;
  // Appends all of `bytes`; the first append writes to the file's beginning. The bytes may stay in memory
  // until sync(): until then, other processes may not see them, and errors may be reported late. After an
  // error, the content after the last sync() is undefined.
  virtual void append(std::string bytes, DiskDone done) = 0;
  // The same, but less than a block stays in memory: the caller decides how much the disk gets at once.
  virtual void append_unbuffered(std::string bytes, DiskDone done) {
    append(std::move(bytes), std::move(done));
  }
  // Writes all of `bytes` at `offset` and syncs, as one job. The file grows if necessary. If offset, size and
  // memory are multiples of kBlockBytes, the bytes are not copied.
  virtual void write_synced(std::uint64_t offset, SharedBytes bytes, DiskDone done) = 0;
  // Extends the file durably to `size` bytes. The new space is zero and allocated on disk, so that writing to
  // it cannot fail because the disk is full. Never makes a file shorter.
  virtual void allocate(std::uint64_t size, Zeros zeros, DiskDone done) = 0;
  // Truncates the file durably to `size` bytes. Never makes it longer.
  virtual void truncate(std::uint64_t size, DiskDone done) = 0;
  // Makes appended bytes durable. After a failed sync, do not use the file any more: the kernel may have
  // dropped the bytes, and would report success the next time.
  virtual void sync(DiskDone done) = 0;
};

// A file that is read from its beginning. Blocks: for start-up and tools only.
class ReadableFile {
 public:
  virtual ~ReadableFile() = default;
  virtual std::uint64_t size() const = 0;
  // The next bytes, `bytes_max` of them unless the file ends before; empty at its end.
  virtual Result<std::string> read(std::size_t bytes_max) = 0;
};

// A lock that is held until this object is destroyed or the process ends in any way.
class FileLock {
 public:
  virtual ~FileLock() = default;
};

struct LockAttempt {
  std::unique_ptr<FileLock> lock;  // null: another process has it
  std::string holder;              // that process, if known: "pid 4711"
};

struct PathInfo {
  enum class Kind : std::uint8_t { kMissing, kFile, kDirectory };
  Kind kind = Kind::kMissing;
  std::uint64_t device = 0;  // tells file systems apart
};

class Disk {
 public:
  virtual ~Disk() = default;
  // Tries to lock the file at `path`, without waiting. The file is created if it is missing, and remains
  // after the lock is released. Errors: locking is not possible here (no such directory, a file system
  // without locks).
  virtual Result<LockAttempt> lock_file(const std::string& path) = 0;
  // Creates an empty file (mode 0600), replacing any file at `path`. Its name is durable only after
  // sync_directory, or a rename in that directory, has succeeded.
  virtual void create_file(const std::string& path,
                           std::function<void(Result<std::unique_ptr<WritableFile>>)> done) = 0;
  // Opens an existing file without changing it.
  virtual void open_for_update(const std::string& path,
                               std::function<void(Result<std::unique_ptr<WritableFile>>)> done) = 0;
  // Reads up to `bytes_max` bytes of the file at `path` from `offset` on; fewer only at its end. The file may
  // be open for writing.
  virtual void read_range(const std::string& path, std::uint64_t offset, std::size_t bytes_max,
                          std::function<void(Result<std::string>)> done) = 0;
  // Makes names that were created or removed in the directory durable.
  virtual void sync_directory(const std::string& path, DiskDone done) = 0;
  // Creates the directory (mode 0700) and its missing parents, durably, unless it exists. Blocks, like the
  // following functions: for start-up.
  virtual Result<void> make_directory(const std::string& path) = 0;
  // The names (without the directory's) of the files in it, sorted.
  virtual Result<std::vector<std::string>> list_directory(const std::string& path) = 0;
  // The same for the directories in it.
  virtual Result<std::vector<std::string>> list_subdirectories(const std::string& path) = 0;
  // Removes an empty directory. That is durable only after sync_directory of its parent.
  virtual Result<void> remove_directory(const std::string& path) = 0;
  // What is at `path`. An error if that is unknown, if a file is in the place of one of its parents, or if it
  // leads through a symbolic link whose target is missing.
  virtual Result<PathInfo> inspect_path(const std::string& path) = 0;
  // Renames `from` to `to` atomically, replacing an existing file, and syncs the directory. Both must be in
  // the same directory. After a crash, the rename has either happened or not.
  virtual void rename_file(const std::string& from, const std::string& to, DiskDone done) = 0;
  // Makes `to` a second name of the file at `from`, atomically replacing an existing file.
  virtual void link_file(const std::string& from, const std::string& to, DiskDone done) = 0;
  virtual void remove_file(const std::string& path, DiskDone done) = 0;
  // A missing file is an error: call file_exists first if that is expected.
  virtual Result<std::unique_ptr<ReadableFile>> open_file(const std::string& path) = 0;
  virtual bool file_exists(const std::string& path) = 0;

  // For files of people that a program replaces: common/disk/file_access.h. A simulated disk has neither
  // links nor owners.
  virtual std::string follow_links(const std::string& path) { return path; }
  virtual void copy_access(const std::string& /*from*/, const std::string& /*to*/) {}
  // Another text after each time that the file was written or replaced, even by what it had; empty if that is
  // not known.
  virtual std::string file_stamp(const std::string& /*path*/) { return {}; }

  // The whole file. Errors name the file and say why: missing, unreadable, larger than `bytes_max`.
  virtual Result<std::string> read_file(const std::string& path, std::size_t bytes_max) = 0;
  // Calls `on_change` after the file at `path` may have changed: written, replaced by a rename, deleted,
  // created again. The directory is watched, because editors replace files. Several changes may cause one
  // call, and there may be calls without a change; the caller debounces and reads the file.
  virtual Result<std::unique_ptr<FileWatch>> watch_file(const std::string& path,
                                                        std::function<void()> on_change) = 0;
};

}  // namespace ringhold

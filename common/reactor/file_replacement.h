// FileReplacement: atomically replaces a file with a new version. A symbolic link is preserved, and the file
// that it points to keeps its permissions (common/disk/file_access.h). A file that did not exist before is
// accessible only to its owner.
//
// The caller creates, writes and syncs the file at temporary_path(), and then calls commit().
#pragma once

#include <string>
#include <utility>

#include "common/reactor/disk.h"

namespace ringhold {

class FileReplacement {
 public:
  FileReplacement(Disk& disk, const std::string& path, const std::string& suffix = ".new")
      : disk_(&disk), target_(disk.follow_links(path)), temporary_path_(target_ + suffix) {}

  // target() is the file's real path after following links. temporary_path() is a path next to it.
  const std::string& target() const { return target_; }
  const std::string& temporary_path() const { return temporary_path_; }

  // Renames the temporary file atomically and durably, like Disk::rename_file(). This object need not outlive
  // the call.
  void commit(DiskDone done) const {
    disk_->copy_access(target_, temporary_path_);
    disk_->rename_file(temporary_path_, target_, std::move(done));
  }

 private:
  Disk* disk_;
  std::string target_;
  std::string temporary_path_;
};

}  // namespace ringhold

// FileReplacement: atomically replaces a file with a new version. A symbolic link is preserved, and the file
// that it points to keeps its permissions (common/disk/file_access.h). A file that did not exist before is
// accessible only to its owner.
//
// The caller creates, writes and syncs aside(), and then calls commit().
#pragma once

#include <string>
#include <utility>

#include "common/reactor/disk.h"

namespace ringhold {

class FileReplacement {
 public:
  FileReplacement(Disk& disk, const std::string& path, const std::string& suffix = ".new")
      : disk_(&disk), target_(disk.follow_links(path)), aside_(target_ + suffix) {}

  // target() is the file's real path after following links. aside() is the temporary path next to it.
  const std::string& target() const { return target_; }
  const std::string& aside() const { return aside_; }

  // Renames the temporary file atomically and durably, like Disk::rename_file(). This object need not outlive
  // the call.
  void commit(DiskDone done) const {
    disk_->copy_access(target_, aside_);
    disk_->rename_file(aside_, target_, std::move(done));
  }

 private:
  Disk* disk_;
  std::string target_;
  std::string aside_;
};

}  // namespace ringhold

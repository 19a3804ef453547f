// FileReplacement: how a program puts a new file into the place of an old one. A symbolic link stays one, and
// the file that it leads to keeps who may use it (common/disk/file_access.h). A file that did not exist is
// for its owner alone.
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

  // Where the file really is, and the temporary name beside it.
  const std::string& target() const { return target_; }
  const std::string& aside() const { return aside_; }

  // Atomic and durable, as Disk::rename_file. This object need not outlive the call.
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

// FileSaver: replaces a file atomically, so that readers see either the old or the new content.
//
//   PATH.new created ─▶ written and synced ─▶ renamed over PATH (see FileReplacement)
//
// If anything fails, PATH is unchanged. If the saver is destroyed during a save, `done` is not called.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "common/base/guard.h"
#include "common/reactor/disk.h"

namespace ringhold {

class FileSaver {
 public:
  explicit FileSaver(Disk& disk) : disk_(disk) {}
  FileSaver(const FileSaver&) = delete;
  FileSaver& operator=(const FileSaver&) = delete;

  // One save at a time. `done` is called in a later turn.
  void save(const std::string& path, std::string content, DiskDone done);
  // The same for a file that people edit, too. `is_unchanged` is asked just before the rename; if it says no,
  // somebody has saved the file meanwhile, and the save fails.
  void replace(const std::string& path, std::string content, std::function<bool()> is_unchanged,
               DiskDone done);

 private:
  void write(const std::string& path, std::string content, DiskDone done);
  void end(const Result<void>& outcome);

  Disk& disk_;
  DiskDone done_;
  std::function<bool()> is_unchanged_;  // empty: nobody else writes the file
  std::unique_ptr<WritableFile> file_;
  Guard guard_;
};

}  // namespace ringhold

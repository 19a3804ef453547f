// WorkDir: a private directory of this process, which the destructor removes with its content. If a process
// is killed, the next process removes the directory that it has left behind.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "common/base/result.h"

namespace ringhold::transfer {

class WorkDir {
 public:
  // Creates a work directory in `root`. Also creates `root` if necessary.
  static Result<std::unique_ptr<WorkDir>> make(const std::string& root);
  ~WorkDir();
  WorkDir(const WorkDir&) = delete;
  WorkDir& operator=(const WorkDir&) = delete;

  const std::string& path() const { return path_; }

 private:
  WorkDir(std::string path, int lock) : path_(std::move(path)), lock_descriptor_(lock) {}
  static std::unique_ptr<WorkDir> try_lock(const std::string& path);

  std::string path_;
  int lock_descriptor_;
};

}  // namespace ringhold::transfer

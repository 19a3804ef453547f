// WorkDir: a directory for this process alone, which is removed with its content at the end. What a killed
// process has left is removed by the next one.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "common/base/result.h"

namespace ringhold::transfer {

class WorkDir {
 public:
  // Makes it in `root`, and `root` if that is missing.
  static Result<std::unique_ptr<WorkDir>> make(const std::string& root);
  ~WorkDir();
  WorkDir(const WorkDir&) = delete;
  WorkDir& operator=(const WorkDir&) = delete;

  const std::string& path() const { return path_; }

 private:
  WorkDir(std::string path, int lock) : path_(std::move(path)), lock_(lock) {}
  static std::unique_ptr<WorkDir> take(const std::string& path);

  std::string path_;
  int lock_;
};

}  // namespace ringhold::transfer

// HiddenFile: a small file in which a proxy keeps state for its next start. If servers.json is called NAME,
// the file is ".NAME.SUFFIX" in the same directory. It is not an error if the directory is read-only.
//
// The object runs on the control loop.
#pragma once

#include <string>
#include <string_view>

#include "common/reactor/file_saver.h"
#include "common/reactor/world.h"

namespace ringhold {

class HiddenFile {
 public:
  // Reads the file.
  HiddenFile(const World& world, const std::string& servers_file, std::string_view suffix);

  // Returns the text that was last stored, even before a restart, or an empty string if there is none.
  const std::string& text() const { return text_; }
  // Saves the text in the background, if it has changed.
  void store(std::string text);

 private:
  void save();

  std::string path_;
  std::string text_;
  FileSaver saver_;
  bool is_saving_ = false;
};

}  // namespace ringhold

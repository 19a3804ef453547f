// HiddenFile: a small file in which a proxy keeps something for its next start. It is ".NAME.SUFFIX", beside
// the servers.json that is called NAME. A folder that cannot be written is no error.
//
// Lives on the control loop.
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

  // What was last stored, also before a restart; empty if there is nothing.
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

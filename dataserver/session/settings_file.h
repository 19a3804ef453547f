// SettingsFile stores the settings that a server has got while no cluster could keep them. The file has a
// checksum in its first line, and then the text of ClusterSettings::encode().
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "cluster/topology/cluster_settings.h"
#include "common/reactor/file_saver.h"

namespace ringhold {

class SettingsFile {
 public:
  // If `path` is empty, nothing is stored. `on_saved` is called whenever is_saving() becomes false.
  SettingsFile(Disk& disk, std::string path, std::function<void()> on_saved)
      : disk_(disk), path_(std::move(path)), on_saved_(std::move(on_saved)), saver_(disk) {}

  // Returns empty settings if there is no file.
  Result<ClusterSettings> read() const;
  void save(const ClusterSettings& settings);
  bool is_saving() const { return is_saving_; }
  // Returns why the last save has failed, or an empty string.
  const std::string& failure() const { return failure_; }

 private:
  void write_next();

  Disk& disk_;
  std::string path_;
  std::function<void()> on_saved_;
  FileSaver saver_;
  std::optional<std::string> next_;  // The content that waits for the save in progress.
  bool is_saving_ = false;
  std::string failure_;
};

}  // namespace ringhold

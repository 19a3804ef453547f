// LastUsers: the file in which a durable server keeps the users that it has last seen.
//
// After a restart, the server has the topology of its snapshot until a leader has confirmed the rest of its
// log. Without this file it would admit clients by the users of that time, or by none.
#pragma once

#include <string>

#include "cluster/topology/topology.h"
#include "common/reactor/file_saver.h"

namespace ringhold {

class LastUsers {
 public:
  // `path`: empty if nothing is kept.
  LastUsers(Disk& disk, std::string path) : disk_(disk), path_(std::move(path)), saver_(disk) {}

  // Errors: the file is there, and cannot be read.
  Result<void> read();
  // The newest users of `topology`, which may be null, and of the file. Writes the file if they have changed.
  const std::string& newest(const TopologyPtr& topology);
  // The topology that brought them, or null.
  const TopologyPtr& topology() const { return known_; }
  // The encoded users of a server that stands alone. The file has them until a cluster has users.
  const std::string& own() const { return own_; }
  void keep_own(std::string users);

 private:
  void save();

  Disk& disk_;
  std::string path_;
  FileSaver saver_;
  TopologyPtr known_;  // has the newest users; null: there were none
  std::string own_;
  bool is_saving_ = false;
  bool has_news_ = false;  // since that save began
};

}  // namespace ringhold

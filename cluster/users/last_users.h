// LastUsers manages the file in which a data server stores the last set of users that it has seen.
//
// After a restart, the server has only the topology of its snapshot, until a leader confirms the rest of its
// log. Without this file, the server would authenticate clients against outdated users, or against no users
// at all.
//
// A cache has the topology in its backup and its journal, so it stores only the users that it has outside a cluster.
// Its backup has these too, but the file is written at each change, and so is at least as new.
#pragma once

#include <functional>
#include <string>

#include "cluster/topology/topology.h"
#include "common/reactor/file_saver.h"

namespace ringhold {

class LastUsers {
 public:
  // If `path` is empty, nothing is stored.
  LastUsers(Disk& disk, std::string path, bool is_cache)
      : disk_(disk), path_(std::move(path)), is_cache_(is_cache), saver_(disk) {}

  // Returns an error if the file exists but cannot be read. `own_of_backup` counts if the file has no users.
  Result<void> read(std::string own_of_backup);
  // Returns the encoded users of `topology` or of the file, whichever are newer. Rewrites the file if they
  // have changed. `topology` may be null.
  const std::string& newest(const TopologyPtr& topology);
  // Returns the topology that contained the newest users, or null.
  const TopologyPtr& topology() const { return newest_topology_; }
  // Returns the encoded users of a standalone server. The file holds them until a cluster has users.
  const std::string& own() const { return standalone_users_; }
  // `done` may be null, and may be called immediately. Only one call at a time may have one.
  void keep_own(std::string users, DiskDone done);
  // Called with own() after read(), and whenever it may have changed. May be null.
  std::function<void(const std::string& users)> on_own;

 private:
  Result<void> read_file();
  void save();

  Disk& disk_;
  std::string path_;
  bool is_cache_;
  FileSaver saver_;
  DiskDone on_saved_;
  TopologyPtr newest_topology_;  // The topology with the newest users, or null if there have been none.
  std::string standalone_users_;
  bool is_saving_ = false;
  bool needs_another_save_ = false;  // True if the users have changed since the current save began.
};

}  // namespace ringhold

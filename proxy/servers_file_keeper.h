// ServersFileKeeper: manages a proxy's servers.json on disk. It reports each version of the file together
// with who wrote it, and saves new versions. It also stores the state of FileBasis
// (cluster/control/file_basis.h), which detects stale edits, in ".NAME.seen" next to the file.
//
// Control owns it, and it runs on the control loop.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "cluster/control/reconciler.h"
#include "cluster/topology/servers_watch.h"
#include "common/reactor/file_saver.h"
#include "proxy/hidden_file.h"

namespace ringhold {

class ServersFileKeeper {
 public:
  using OnFile = std::function<void(const Result<ServersFile>& file, control::Origin origin)>;
  ServersFileKeeper(World world, std::string path, OnFile on_file);

  // The next three functions are described in ServersWatch.
  Result<ServersFile> start() { return watch_.start(); }
  void read_if_new() { watch_.read_if_new(); }
  std::uint64_t reports() const { return watch_.reports(); }
  // Reads the file and passes it to `on_file`, even if it has not changed.
  void read(control::Origin origin);
  // Sets a callback for when the file is saved without a change to its content.
  void on_saved_unchanged(std::function<void()> callback) { watch_.on_saved_unchanged = std::move(callback); }

  bool is_saving() const { return saver_ != nullptr; }
  // Replaces the file, unless somebody else changes it in the meantime. The new content is reported before
  // `done` is called. Precondition: !is_saving().
  void save(const std::string& text, control::Origin origin, DiskDone done);

  // Returns the last value passed to store_basis(), even before a restart, or an empty string.
  const std::string& basis() const { return basis_.text(); }
  // Saves the encoded FileBasis in the background. It is not an error if the directory is read-only.
  void store_basis(std::string basis);

 private:
  World world_;
  std::string path_;
  control::Origin next_origin_ =
      control::Origin::kSaved;  // The origin of the next version that watch_ reports.
  ServersWatch watch_;
  std::unique_ptr<FileSaver> saver_;
  HiddenFile basis_;
};

}  // namespace ringhold

// ServersFileKeeper: a proxy's servers.json on the disk. It reports each content with where that came from,
// saves new ones, and keeps the file's basis (cluster/control/file_basis.h) in ".NAME.seen" beside it.
//
// Owned by Control, on its loop.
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

  // See ServersWatch.
  Result<ServersFile> start() { return watch_.start(); }
  void read_if_new() { watch_.read_if_new(); }
  std::uint64_t reports() const { return watch_.reports(); }
  // Reports the file, even if it has not changed.
  void read(control::Origin origin);
  // Called when the file was saved with the content that it had.
  void on_saved_unchanged(std::function<void()> callback) { watch_.on_saved_unchanged = std::move(callback); }

  bool is_saving() const { return saver_ != nullptr; }
  // Replaces the file, unless somebody else does meanwhile, and reports it before `done` is called.
  // Precondition: !is_saving().
  void save(const std::string& text, control::Origin origin, DiskDone done);

  // What the last store_basis() of any earlier life has left; empty if there is nothing.
  const std::string& basis() const { return basis_.text(); }
  // A folder that cannot be written is no error.
  void store_basis(std::string basis);

 private:
  World world_;
  std::string path_;
  control::Origin origin_ = control::Origin::kSaved;  // of what the watch reports
  ServersWatch watch_;
  std::unique_ptr<FileSaver> saver_;
  HiddenFile basis_;
};

}  // namespace ringhold

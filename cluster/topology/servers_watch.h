// ServersWatch: follows servers.json, and reports each new content.
//
// Owned by the proxy's Control, and lives on its loop. A missing or invalid file is reported with the reason;
// the owner then keeps what it has. A file that cannot be read is tried again until it can. One that keeps
// changing is read after limits::kFileDebounceMax.
#pragma once

#include <functional>
#include <string>

#include "cluster/topology/servers_file.h"
#include "common/base/result.h"
#include "common/reactor/watched_files.h"
#include "common/reactor/world.h"

namespace ringhold {

class ServersWatch {
 public:
  // The file's content, or why it is refused: "PATH: line 7: …; the running topology is unchanged". `text` is
  // the whole file, empty if it could not be read. Called when text or reason differ from what was reported
  // last, and by read().
  using OnChange = std::function<void(const Result<ServersFile>& file, const std::string& text)>;

  // `world` outlives the watch. `on_change` must not destroy the watch: use Scheduler::defer.
  ServersWatch(World world, std::string path, OnChange on_change);
  ~ServersWatch();
  ServersWatch(const ServersWatch&) = delete;
  ServersWatch& operator=(const ServersWatch&) = delete;

  // Starts watching, and reads the file for the first time; the result counts as reported. Errors: the file
  // is missing or invalid, or cannot be watched. Call it once.
  Result<ServersFile> start();
  // Reads the file now, and reports it even if it has not changed: for an owner that has just written it.
  void read();
  // Reads the file now instead of after the pause, and reports it if it has changed.
  void read_if_new();
  // How often a content has been reported; and whether the file still has the one of that count.
  std::uint64_t reports() const { return reports_; }
  bool is_as_reported(std::uint64_t reports) const;
  // Converts `text` (UTF-8, with '\n') to the encoding and line ends of the present file, for an owner that
  // is about to write it.
  std::string in_form_of_file(std::string_view text) const;

  // Called when the file was saved with the content that was reported last. May call read().
  std::function<void()> on_saved_unchanged;

 private:
  Result<std::string> read_content();
  void report(Result<std::string> content);

  World world_;
  std::string path_;
  OnChange on_change_;
  WatchedFiles file_;
  std::uint64_t reports_ = 0;
  std::string stamp_;                            // Disk::file_stamp before the last read
  Result<std::string> content_ = std::string();  // what was read last, or why it could not be read
};

}  // namespace ringhold

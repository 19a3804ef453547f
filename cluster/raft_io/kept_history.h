// KeptHistory preserves the snapshot and the log segments that lead to chosen points in the log, even after
// the replica has compacted its own files. The preserved files are hard links, so nothing is copied. The
// owner decides which points to keep, and for how long.
//
// A new point is pending, and the replica keeps its own files for it. A background pass, called a round, then
// links those files and saves the list of points.
//
// After a restart, the replica applies the entries after its newest snapshot again, and thereby adds their
// points again. So the list only has to be durable before the next snapshot is renamed into place. See
// store().
//
// Owned by the Driver, on its event loop. No callback is called after its destruction.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/raft_io/identity.h"
#include "cluster/raft_io/kept_list.h"
#include "cluster/raft_io/log_store.h"
#include "cluster/raft_io/snapshot_files.h"
#include "common/base/guard.h"
#include "common/reactor/file_saver.h"

namespace ringhold::raft_io {

class KeptHistory {
 public:
  KeptHistory(const World& world, std::string directory, SnapshotFiles& snapshots,
              std::chrono::milliseconds keep);

  // Reads the list from disk, which blocks. Call this after SnapshotFiles::open(), and before any entry is
  // applied. A damaged list is treated as empty, because the replica can serve without it.
  void open(const Identity& identity);
  // Call this when the log is open. `log` and `core` must stay valid for as long as this object uses them.
  void begin(const LogStore& log, const raft::Core& core);

  const KeptList& list() const { return list_; }
  // Adds a recovery point for the entry that is being applied. Returns false if the list already has that
  // point or a later point.
  bool add(raft::Position entry, std::uint32_t number, std::string note, bool needs_files);
  void set_note(std::size_t point, std::string note);
  void drop_files(std::size_t point);
  // Removes each recovery point whose element in `is_removed` is true.
  void forget(const std::vector<bool>& is_removed);
  // Returns true if the replica itself still uses the recovery point's files, so that they take no extra
  // space.
  bool is_shared(const KeptPoint& point) const;
  // Returns the size of a kept file, or nullopt if the file is not kept. `name` does not include kKeptPrefix.
  std::optional<std::uint64_t> bytes_of(const std::string& name) const;
  std::string path_of(const std::string& name) const;

  // Call this every limits::kHousekeepingInterval.
  void tick();
  // Returns true if dropped files may still be on the disk.
  bool is_removing() const { return has_dropped_files_ || !files_to_remove_.empty(); }
  // Calls `done` when all recovery points so far are durable, or saving them has failed. The call may be
  // immediate.
  void store(std::function<void()> done);
  // Returns the first entry that the replica must keep for a recovery point whose files have not been linked
  // yet.
  std::optional<raft::LogIndex> needs_log_from() const;

 private:
  void find_files();
  void find_segments(KeptPoint& point);
  void give_up(KeptPoint& point, std::string_view why);
  void begin_at_newest(KeptPoint& point);
  void unpin_unneeded();

  void begin_round();
  void remove_next();
  void link_next();
  void on_linked(const Result<void>& outcome);
  void save_list();
  void end_round();

  World world_;
  std::string directory_;
  SnapshotFiles& snapshots_;
  const LogStore* log_ = nullptr;
  const raft::Core* core_ = nullptr;
  KeptList list_;
  std::map<std::string, std::uint64_t> file_sizes_;  // The size of each kept file, keyed by name.
  // The snapshots that are protected from deletion until they have been linked.
  std::map<raft::LogIndex, Id128> pins_;
  bool has_unsaved_changes_ = false;  // True if the list has changes whose saving has not begun yet.
  bool has_dropped_files_ =
      false;  // True if some files are no longer needed, and their removal has not begun yet.

  bool is_saving_ = false;
  MonoTime next_round_at_{};
  int failed_rounds_ = 0;  // The number of consecutive failures to link the files and save the list.
  std::deque<std::string> files_to_remove_;
  std::deque<std::string> files_to_link_;
  // The callbacks of store() that wait for the save in progress.
  std::vector<std::function<void()>> store_callbacks_;
  std::vector<std::function<void()>> next_store_callbacks_;
  FileSaver saver_;
  Guard guard_;
};

}  // namespace ringhold::raft_io

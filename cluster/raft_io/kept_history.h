// KeptHistory: keeps the snapshot and the log segments that lead to chosen points of the log, whatever
// becomes of the replica's own. They are hard links, so nothing is copied. Its owner says which points, and
// for how long.
//
//   add ─▶ pending: the replica keeps its own files ─▶ a round links them, and saves the list ─▶ kept
//
// A start applies the entries behind the newest snapshot again, and so adds their points again. The list
// therefore has to be durable only before the next snapshot gets its name: see store().
//
// Owned by the driver, on its loop. No callback follows its destruction.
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

  // Reads the list, which blocks. Call it after SnapshotFiles::open, and before entries are applied. A list
  // that is damaged counts as empty: the replica needs none of this to serve.
  void open(const Identity& identity);
  // Call it when the log is open. Both outlive their use.
  void begin(const LogStore& log, const raft::Core& core);

  const KeptList& list() const { return list_; }
  // For the entry that is being applied. False if the list has that point, or a later one.
  bool add(raft::Position entry, std::uint32_t number, std::string note, bool needs_files);
  void set_note(std::size_t point, std::string note);
  void drop_files(std::size_t point);
  // Removes the points for which `goes` is true.
  void forget(const std::vector<bool>& goes);
  // Whether the point's files are still the replica's own, and so take no room of their own.
  bool is_shared(const KeptPoint& point) const;
  // The size of a kept file, or nullopt if it is not kept. `name` is without kKeptPrefix.
  std::optional<std::uint64_t> bytes_of(const std::string& name) const;
  std::string path_of(const std::string& name) const;

  // Call it every limits::kHousekeepingInterval.
  void tick();
  // Whether files that were dropped may still be on the disk.
  bool is_removing() const { return has_dropped_ || !removals_.empty(); }
  // Calls `done`, at once if it can, when all points so far are durable, or the attempt has failed.
  void store(std::function<void()> done);
  // The first entry that the replica must keep for a pending point.
  std::optional<raft::LogIndex> needs_log_from() const;

 private:
  void find_files();
  void locate(KeptPoint& point);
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
  std::map<std::string, std::uint64_t> files_;  // their bytes, by name
  std::map<raft::LogIndex, Id128> pins_;        // the snapshots of pending points
  bool is_changed_ = false;                     // since the last round began
  bool has_dropped_ = false;                    // likewise

  bool is_in_round_ = false;
  MonoTime next_round_{};
  int failed_rounds_ = 0;  // in a row
  std::deque<std::string> removals_;
  std::deque<std::string> links_;
  std::vector<std::function<void()>> callers_;  // of store(), which wait for this round
  std::vector<std::function<void()>> next_callers_;
  FileSaver saver_;
  Guard guard_;
};

}  // namespace ringhold::raft_io

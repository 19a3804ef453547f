// FileBasis detects stale edits of one servers.json. It remembers which list of shards the file's author saw
// last, and which lists the cluster has had since. An edit of the file may change anything, except for what
// was changed elsewhere in the meantime.
//
// The author counts as having seen a list after saving a file that contains that list. A proxy or a command
// that rewrites the file puts the topology's epoch into it. A later edit that still has this epoch was made
// after the rewrite. An edit without the epoch may come from an editor that was opened earlier.
// A command that edits the file writes the epoch twice: with the edit, and again once the edit is applied.
//
// FileBasis is a value type, owned by the Reconciler. All files that it gets must be in the long form.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/topology/topology.h"

namespace ringhold::control {

class FileBasis {
 public:
  // Returns the state to store for the next start: the cluster's id, followed by each list in the format of
  // servers.json, with an empty line before each list.
  std::string encode() const;
  // Call this with the first topology. `stored` is the result of an earlier encode(), and is ignored if it is
  // invalid. Without stored state, a file that differs from the topology could be either outdated or edited.
  // It is then assumed to be outdated.
  void begin(const Topology& running, std::string_view stored, const ServersFile& at_start);
  // Returns true if begin() had to guess that the file is outdated, and nothing has settled the question
  // since.
  bool is_assumed() const { return is_assumed_; }

  // Called when the running topology has changed. This function and all following ones require that begin()
  // has been called.
  void on_topology(const Topology& running);
  // Called when the file has been saved. `has_request` is true if the authority may still apply an earlier
  // content of the file. `is_by_command` is true if the proxy wrote the file, in which case an editor may
  // still have the earlier content open.
  void on_saved(const ServersFile& file, bool has_request, bool is_by_command);
  // Called when the proxy has raised the epoch of a file that a command has edited. Files with an earlier
  // epoch lack that edit.
  void on_new_epoch(const ServersFile& file);
  // Records that the author of `file` has seen the running topology. A file that is based on an earlier list
  // of shards still counts as outdated, because it may be open in another editor.
  void catch_up(const ServersFile& file);

  // Returns true if the cluster has been edited since the list of shards on which the file is based.
  bool has_missed_edits(const ServersFile& file) const {
    return basis_index_of(file) + 1 < shard_lists_.size();
  }
  // Returns true if the file contains exactly the list of shards on which it is based.
  bool is_unedited(const ServersFile& file) const;
  // Returns the changes by which the file would undo edits that it has missed, in the format of
  // describe_difference().
  std::vector<std::string> undone_by(const ServersFile& file) const;

 private:
  struct ShardList {
    std::uint64_t epoch = 0;  // Files with this or a later epoch are based on this list.
    std::vector<ShardSpec> specs;
  };

  struct SavedFile {
    ServersFile file;
    bool is_by_command = false;
  };

  void restore(std::string_view stored);
  // Like catch_up(), but files with an earlier epoch than `file` still count as outdated.
  void catch_up_with_command(const ServersFile& file);
  std::size_t basis_index_of(const ServersFile& file) const;

  Id128 cluster_;
  std::uint64_t running_epoch_ = 0;    // The epoch of the running topology.
  std::deque<ShardList> shard_lists_;  // Oldest first. The last element is the running list.
  // The saved contents of the file that have not been applied, oldest first.
  std::deque<SavedFile> unapplied_files_;
  bool is_assumed_ = false;
};

}  // namespace ringhold::control

// FileBasis: which list of shards the author of one servers.json has seen last, and which lists the cluster
// has had since. An edit of the file may change anything but what has changed in between.
//
// The author has seen a list if he has saved a file that says it. A proxy that updates the file writes the
// topology's epoch into it; an edit that still has this epoch was made after the update, and one without it
// may come from an editor that was opened before. A command that edits the file writes the epoch twice:
// with the edit, and again once the edit is applied.
//
// A value, owned by the Reconciler. All files are in the long form.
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
  // What to keep for the next start: the cluster's id, then each list as a servers.json, behind an empty
  // line.
  std::string encode() const;
  // For the first topology. `stored` is an earlier encode(), or anything else. Without that, a file that
  // differs may be behind or edited, and is assumed to be behind.
  void begin(const Topology& running, std::string_view stored, const ServersFile& at_start);
  bool is_assumed() const { return is_assumed_; }

  // Precondition of all that follows: begin() was called.
  void on_topology(const Topology& running);
  // `has_request`: the authority may still make what the file has said before. `is_by_command`: the
  // proxy has written the file, so somebody's editor may still have the earlier content.
  void on_saved(const ServersFile& file, bool has_request, bool is_by_command);
  // The proxy has raised the epoch of a file that a command has edited. Files with an earlier epoch lack
  // that edit.
  void on_new_epoch(const ServersFile& file);
  // The author of this file has seen the running topology. A file that is based on an earlier list stays
  // behind: it may be open in somebody else's editor.
  void catch_up(const ServersFile& file);

  // Whether the cluster was edited since the list on which the file is based.
  bool has_missed_edits(const ServersFile& file) const { return index_of(file) + 1 < lists_.size(); }
  // Whether it says just that list.
  bool is_unedited(const ServersFile& file) const;
  // What the file would do to the shards in which it lacks a missed edit, as by describe_difference.
  std::vector<std::string> undone_by(const ServersFile& file) const;

 private:
  struct List {
    std::uint64_t epoch = 0;  // files from this one on are based on it
    std::vector<ShardSpec> specs;
  };

  struct Saved {
    ServersFile file;
    bool is_by_command = false;
  };

  void restore(std::string_view stored);
  // Like catch_up(), but files with an earlier epoch than this one stay behind.
  void catch_up_with_command(const ServersFile& file);
  std::size_t index_of(const ServersFile& file) const;

  Id128 cluster_;
  std::uint64_t epoch_ = 0;      // of the running topology
  std::deque<List> lists_;       // oldest first; the last is the running one
  std::deque<Saved> unapplied_;  // what the file has said since, oldest first
  bool is_assumed_ = false;
};

}  // namespace ringhold::control

// FileEdits: executes the commands that edit servers.json (CLUSTER ADD, REMOVE and APPLY, and MEMBER ADD and
// REMOVE) one at a time. Each command is answered when the cluster has applied or refused the edit.
//
//   queued ─▶ saved ─┬─ applied ─▶ the new epoch is saved ▶ OK
//      ▲             ├─ undecided for some seconds ───────▶ PENDING; the edit stays in the file
//      │             ├─ refused ─▶ the file is put back ──▶ an error
//      └─────────────┴─ overtaken by another proxy's edit: an ADD or REMOVE begins again from that one
//
// Control owns the object, and it runs on the control loop.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster/control/reconciler.h"
#include "cluster/peer/topology_holder.h"
#include "common/reactor/world.h"
#include "proxy/cluster_change.h"
#include "proxy/servers_file_keeper.h"

namespace ringhold {

class FileEdits {
 public:
  using Done = std::function<void(const Result<std::string>&)>;
  // The referenced objects must outlive this object. `tell_reconciler` passes an event to the reconciler.
  FileEdits(const World& world, ServersFileKeeper& file, const control::Reconciler& reconciler,
            const TopologyHolder& topology, std::function<void(const control::Event&)> tell_reconciler);

  // Queues an edit. `done` is called exactly once, possibly before this function returns. Precondition: a
  // topology is known.
  void add(ClusterChange change, Done done);
  // Called with each new content of the file, before the reconciler gets that content.
  void on_file_changed();
  // Called when the reconciler may have applied or refused the content of the file.
  void on_file_status();

 private:
  struct Edit {
    ClusterChange change;
    Done done;
    MonoTime deadline{};
    // True once the edit has been passed to the reconciler, which applies it to the cluster.
    bool is_submitted = false;
    bool has_written = false;  // True if the file's content was written for this command alone.
    // The value of ServersFileKeeper::reports() when the edit was passed to the reconciler. A different value
    // means that the file has changed again.
    std::uint64_t reports = 0;
    // The shards that the cluster was running before the edit.
    std::vector<ShardSpec> running_before = {};
    ServersFile wanted = {};

    // Returns false for a CLUSTER APPLY that has not written its content to the file.
    bool has_saved() const { return has_written || change.command != CommandId::kClusterApply; }
  };

  void advance_first_edit();
  void begin_command(Edit& edit);
  void begin_apply(Edit& edit);
  void submit_to_reconciler(Edit& edit);
  void check_outcome(Edit& edit);
  void finish_with_ok();
  // Rewrites servers.json with the epoch at which its edit was applied. `done` is also called if the rewrite
  // is unnecessary or fails.
  void renew_epoch(const std::function<void()>& done);
  void refuse_and_restore_file(const Error& why);
  void finish(const Result<std::string>& outcome);
  bool is_in_effect(const Edit& edit) const;
  const Topology& running() const { return *topology_.current(); }

  World world_;
  ServersFileKeeper& file_;
  const control::Reconciler& reconciler_;
  const TopologyHolder& topology_;
  std::function<void(const control::Event&)> tell_reconciler_;
  std::deque<Edit> edits_;  // The first edit is the one in progress.
  // The content that renew_epoch() is saving, until the file changes or the save ends.
  std::optional<ServersFile> renewed_file_;
  // The value of ServersFileKeeper::reports() when a command was answered with PENDING. That command's edit
  // still needs renew_epoch() once it is applied.
  std::optional<std::uint64_t> file_reports_at_pending_reply_;
  std::unique_ptr<Timer> poll_timer_;
};

}  // namespace ringhold

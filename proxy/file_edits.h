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
  // The referenced objects must outlive this object. `apply_unsaved` passes content directly to the
  // reconciler if it could not be saved to the file.
  FileEdits(const World& world, ServersFileKeeper& file, const control::Reconciler& reconciler,
            const TopologyHolder& topology, std::function<void(const ServersFile&)> apply_unsaved);

  // Queues an edit. `done` is called exactly once, possibly before this function returns. Precondition: a
  // topology is known.
  void add(ClusterChange change, Done done);
  // Call it when the reconciler's verdict on the file may have changed.
  void on_file_status();

 private:
  struct Edit {
    ClusterChange change;
    Done done;
    MonoTime deadline{};
    bool is_handed_over = false;  // True once the reconciler has the edit.
    bool has_written = false;     // True if the file's content was written for this command alone.
    std::uint64_t reports = 0;    // ServersFileKeeper::reports() when the edit was handed over.
    std::vector<ShardSpec> running_before = {};
    ServersFile wanted = {};

    // CLUSTER APPLY can also apply a content that it has not saved.
    bool has_saved() const { return has_written || change.command != CommandId::kClusterApply; }
  };

  void proceed();
  void begin_command(Edit& edit);
  void begin_apply(Edit& edit);
  void hand_over(Edit& edit);
  void check_outcome(Edit& edit);
  void succeed();
  // Saves the file with the epoch of its edit. `done` is also called if that is not needed, or fails.
  void renew_epoch(const std::function<void()>& done);
  void refuse(const Error& why);
  void finish(const Result<std::string>& outcome);
  bool is_in_effect(const Edit& edit) const;
  const Topology& running() const { return *topology_.current(); }

  World world_;
  ServersFileKeeper& file_;
  const control::Reconciler& reconciler_;
  const TopologyHolder& topology_;
  std::function<void(const ServersFile&)> apply_unsaved_;
  std::deque<Edit> edits_;  // The first edit is the one in progress.
  // The file's reports() when a command was answered with PENDING; that edit still needs renew_epoch().
  std::optional<std::uint64_t> pending_reports_;
  std::unique_ptr<Timer> timer_;
};

}  // namespace ringhold

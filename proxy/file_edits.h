// FileEdits: carries out the commands that edit servers.json (CLUSTER ADD, REMOVE and APPLY, MEMBER ADD and
// REMOVE), one after the other, and answers each when the cluster has decided.
//
//   queued ─▶ saved ─┬─ applied ─▶ the new epoch is saved ▶ OK
//      ▲             ├─ undecided for some seconds ───────▶ PENDING; the edit stays in the file
//      │             ├─ refused ─▶ the file is put back ──▶ an error
//      └─────────────┴─ overtaken by another proxy's edit: an ADD or REMOVE begins again from that one
//
// Owned by Control, on its loop.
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
  // The references outlive it. `give` hands the reconciler a content that could not be saved.
  FileEdits(const World& world, ServersFileKeeper& file, const control::Reconciler& reconciler,
            const TopologyHolder& topology, std::function<void(const ServersFile&)> give);

  // Precondition: a topology is known. `done` is called once, perhaps at once.
  void add(ClusterChange change, Done done);
  // Call it when the reconciler's verdict on the file may have changed.
  void on_file_status();

 private:
  struct Edit {
    ClusterChange change;
    Done done;
    MonoTime deadline{};
    bool is_handed_over = false;  // the reconciler has it
    bool has_written = false;     // the file has a content that only this command has asked for
    std::uint64_t reports = 0;    // of the file, when it was handed over
    std::vector<ShardSpec> running_before = {};
    ServersFile wanted = {};

    // CLUSTER APPLY can also apply a content that it has not saved.
    bool has_saved() const { return has_written || change.command != CommandId::kClusterApply; }
  };

  void proceed();
  void begin_command(Edit& edit);
  void begin_apply(Edit& edit);
  void hand_over(Edit& edit);
  void judge(Edit& edit);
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
  std::function<void(const ServersFile&)> give_;
  std::deque<Edit> edits_;  // the first is being carried out
  // The file's reports() when a command was answered with PENDING; that edit still needs renew_epoch().
  std::optional<std::uint64_t> pending_reports_;
  std::unique_ptr<Timer> timer_;
};

}  // namespace ringhold

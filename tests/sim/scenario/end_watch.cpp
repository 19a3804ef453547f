#include "tests/sim/scenario/end_watch.h"

#include <fmt/format.h>

#include <utility>

#include "dataserver/replica/replicated_store.h"
#include "dataserver/replica/slot_moves.h"

namespace ringhold::sim {

namespace {
constexpr std::chrono::milliseconds kEndWatchInterval{100};
// Each takes a few commits. The rest is for what the last fault has left: connections to a host that had
// silently gone, an election, a long command.
constexpr std::chrono::milliseconds kActivityTimeMax{8000};
}  // namespace

void EndWatch::start() {
  if (!std::exchange(is_on_, true)) look();
}

void EndWatch::look() {
  if (!is_on_) return;
  std::vector<Endings::Activity> activities;
  for (const SimServer& server : cluster_.servers()) {
    if (server.program) add_activities(server, activities);
  }
  if (const std::string overdue = endings_.observe(world_.now(), activities); !overdue.empty())
    return world_.violation(overdue + ", though nothing fails any more");
  world_.after(kEndWatchInterval, [this] { look(); });
}

void EndWatch::add_activities(const SimServer& server, std::vector<Endings::Activity>& activities) const {
  const DataServer::ReplicaView view = server.program->replica();
  if (view.core == nullptr) return;
  if (const BackupState snapshots = view.state->snapshot_figures(); snapshots.running)
    activities.push_back(
        {fmt::format("snapshot {} of {}", snapshots.done + snapshots.failed + 1, server.name),
         kActivityTimeMax});
  // A replica that has been removed keeps what its log said last.
  if (!view.core->is_leader()) return;
  if (view.is_handing_over) {
    const TopologyPtr& topology = view.moves->topology();
    const Shard* own = topology == nullptr ? nullptr : topology->find_shard(server.shard);
    activities.push_back({fmt::format("the fence of {} after hand-over {}", server.name,
                                      own == nullptr ? "none" : own->settled.text()),
                          kActivityTimeMax});
  }
  if (view.state->is_ahead())
    activities.push_back(
        {fmt::format("batch {} of the scripts of {}", view.state->batch_ahead(), server.name),
         kActivityTimeMax});
}

}  // namespace ringhold::sim

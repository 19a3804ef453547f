// The part of the Driver that handles a disk which is filling up. See "A full disk" in README.md.
#include <utility>

#include "cluster/raft_io/driver.h"
#include "common/base/log.h"

namespace ringhold::raft_io {

using raft::DiskRoom;

void Driver::look_after_room() {
  if (core_ == nullptr || faulty_) return;
  measure_room();
  judge_shard_room();
  // Take the snapshot even if the disk does not look full. The preallocated log segment was shrunk to make
  // space for this snapshot, which may hide that the disk is full.
  if (std::exchange(room_.has_lent, false) && !is_outvoted()) take_snapshot();
  if (is_disk_full()) free_disk();
}

void Driver::measure_room() {
  room_.measured_at_bytes = log_->bytes_written();
  const std::optional<DiskFacts> measured = options_.measure_disk ? options_.measure_disk() : std::nullopt;
  if (!measured) {
    room_.disk = {};
    room_.own = DiskRoom::kEnough;
    return;
  }
  room_.disk = {measured->free_bytes, measured->size_bytes, log_->room()};
  const DiskRoom own = log_lacks_room_ ? DiskRoom::kNone : room_on(room_.disk);
  if (std::exchange(room_.own, own) == own) return;
  if (own == DiskRoom::kEnough) return log::info("the disk of {} has room again", options_.directory);
  log::warn("the disk of {} is full, and the log {} its reserve: make room", options_.directory,
            own == DiskRoom::kReserve ? "is using" : "has used up");
}

// This function is called every time that Raft makes progress, so it must not allocate.
void Driver::judge_shard_room() {
  room_.of_voters.clear();
  for (const raft::Member& member : core_->membership().members()) {
    if (member.role != raft::MemberRole::kVoter) continue;
    const raft::Progress* peer = core_->progress(member.id);
    if (member.id == core_->self()) {
      room_.of_voters.push_back(room_.own);
    } else if (peer != nullptr && peer->room &&
               world_.clock.turn_time() - peer->heard_at <= options_.timing.election_max) {
      room_.of_voters.push_back(*peer->room);
    }
  }
  room_.of_shard = room_of_majority(room_.of_voters, core_->membership().quorum());
}

void Driver::add_room(raft::Message& message) const {
  if (auto* append = std::get_if<raft::AppendReply>(&message.body)) append->room = room_.own;
  if (auto* heartbeat = std::get_if<raft::HeartbeatReply>(&message.body)) heartbeat->room = room_.own;
}

// The log hardly grows on a full disk, so no snapshot would become due by itself.
void Driver::free_disk() {
  const MonoTime now = world_.clock.turn_time();
  if (now < room_.free_again_at || snapshots_.saving() || !may_take_snapshot() || is_outvoted()) return;
  room_.free_again_at = now + limits::kFreeDiskPause;
  const raft::SnapshotMeta old = core_->log().snapshot();
  if (keep_log_from(old) > core_->log().first_index()) return compact(old);
  const SnapshotSizes sizes{.old_bytes = old.bytes, .new_bytes = machine_.bytes()};
  if (core_->applied() == old.position.index || !snapshot_makes_room(room_.disk, sizes)) return;
  if (sizes.new_bytes + limits::kDiskStepBytes <= room_.disk.usable_bytes()) return take_snapshot();
  log_->lend_room();
  room_.has_lent = true;
}

// Entries that are still in memory also stay on disk, for replicas that fall behind, unless the space is
// needed.
raft::LogIndex Driver::recent_log_from() const {
  const raft::LogIndex in_memory = core_->log().memory_first();
  return is_disk_tight() ? std::max(in_memory, log_->after_finished_segments()) : in_memory;
}

}  // namespace ringhold::raft_io

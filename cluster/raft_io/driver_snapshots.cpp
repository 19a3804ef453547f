// The driver's snapshots: taking them, sending them to other replicas, and receiving them.
#include <algorithm>
#include <utility>

#include "cluster/raft_io/driver.h"
#include "common/base/check.h"
#include "common/base/log.h"
#include "common/reactor/draw_id.h"

namespace ringhold::raft_io {

void Driver::carry_out_snapshots(raft::Output& out) {
  for (const raft::ReadLog& wanted : out.read_log) {
    log_->read(wanted.from, wanted.bytes_max, [this, wanted](std::vector<raft::Entry> entries) {
      feed(raft::LogRead{wanted.to, wanted.from, std::move(entries)});
    });
  }
  for (const raft::ReplicaId to : out.transfer_over) {
    std::erase(want_snapshot_, to);
    snapshots_.unpin(to);
  }
  for (const raft::WantSnapshot& wanted : out.want_snapshot) give_snapshot(wanted.to);
  for (const raft::ReadChunk& wanted : out.read_chunk) {
    snapshots_.read_chunk(
        wanted.snapshot, wanted.offset, wanted.bytes_max, [this, wanted](raft::Payload data) {
          feed(raft::ChunkRead{wanted.to, wanted.snapshot.id, wanted.offset, std::move(data)});
        });
  }
  if (out.store_chunk) store(*out.store_chunk);
  if (out.install) install(*out.install);
}

// --- to another ---

void Driver::give_snapshot(raft::ReplicaId to) {
  const raft::SnapshotMeta* newest = snapshots_.newest();
  // What stands in the log from behind it on must be there as well.
  if (newest != nullptr && newest->position.index.next() >= core_->log().first_index()) {
    snapshots_.pin(to, *newest);
    return feed(raft::SnapshotReady{to, *newest});
  }
  want_snapshot_.push_back(to);
  take_snapshot();
}

// --- of its own ---

// So the log is at most about as large as the state, and each byte is written twice.
std::uint64_t Driver::log_bytes_due() const {
  return std::max(options_.snapshot_log_bytes, machine_.bytes());
}

void Driver::take_snapshot_if_due() {
  const std::uint64_t due = log_bytes_due();
  // A wrong state should not replace the snapshot and the log from which a start may find the right one.
  if (log_bytes_ >= due * (is_outvoted() ? limits::kRefillLogFactor : 1)) take_snapshot();
  // Else the log would grow by much more meanwhile, where clients write all they can.
  if (snapshots_.saving() && log_bytes_ >= due / limits::kSnapshotHurryShare) machine_.hurry_save();
  limit_replay();
}

void Driver::postpone_snapshot() {
  if (!postponed_bytes_) postponed_bytes_ = std::exchange(log_bytes_, 0);
}

void Driver::end_postponement() {
  if (postponed_bytes_.value_or(0) == 0) return;
  log_bytes_ += std::exchange(*postponed_bytes_, 0);
  take_snapshot_if_due();
}

void Driver::limit_replay() {
  const auto restore_time = machine_.restore_time();
  if (replay_.is_due(restore_time) && !is_outvoted()) take_snapshot();
  const auto grant = replay_.take_grant();
  if (!snapshots_.saving() || !replay_.is_late(restore_time)) return;
  machine_.hurry_save();
  // One slice in each turn is too little where the entries of a turn take long.
  machine_.grant_to_save(grant);
}

bool Driver::may_take_snapshot() const {
  if (!core_ || faulty_ || installing_ || is_rebuilding()) return false;
  // A joining replica may not have the entry with the members yet: its snapshot would be useless.
  return !core_->log().membership_at(core_->applied()).empty();
}

void Driver::take_snapshot(Saved done) {
  if (is_outvoted()) return done(Error{"this replica differs from the others, and is being refilled"});
  if (!may_take_snapshot()) return done(Error{"this replica is still getting its keys: try again later"});
  savers_.emplace_back(core_->applied(), std::move(done));
  take_snapshot();
  machine_.hurry_save();
}

// A snapshot that was under way may show an earlier moment: then another one follows.
void Driver::answer_savers(const Result<raft::SnapshotMeta>& saved) {
  const Guard::Watch life = guard_.watch();
  for (auto& [index, done] : std::exchange(savers_, {})) {
    if (!saved.ok()) {
      done(saved.error());
    } else if (index <= saved->position.index) {
      done({});
    } else {
      take_snapshot(std::move(done));
    }
    if (life.expired()) return;
  }
}

void Driver::take_snapshot() {
  if (snapshots_.saving() || !may_take_snapshot()) return;
  log_bytes_ = 0;
  postponed_bytes_.reset();
  save_began_ = world_.clock.turn_time();
  replay_.restart();
  snapshots_.save([this] { return core_->describe_applied(draw_id(world_.rng), 0); },
                  [this](const Result<raft::SnapshotMeta>& saved) { on_saved(saved); });
}

void Driver::on_saved(const Result<raft::SnapshotMeta>& saved) {
  if (faulty_) return;
  if (!saved.ok()) log::warn("the snapshot failed: {}", saved.error().message);
  snapshot_lacked_room_ = !saved.ok() && says_disk_is_full(saved.error().message);
  // One from elsewhere may have come in meanwhile, and hold more.
  const bool counts =
      saved.ok() && !installing_ && saved->position.index > core_->log().snapshot().position.index;
  if (counts) compact(*saved);
  const Guard::Watch life = guard_.watch();
  for (const raft::ReplicaId to : std::exchange(want_snapshot_, {})) {
    if (saved.ok()) {
      give_snapshot(to);
    } else {
      feed(raft::SnapshotFailed{to});
    }
    if (life.expired()) return;
  }
  answer_savers(saved);
  // No further entry may come that would start the next one.
  if (!life.expired()) limit_replay();
}

void Driver::compact(const raft::SnapshotMeta& snapshot) {
  const raft::LogIndex keep_from = keep_log_from(snapshot);
  log_->compact(snapshot, keep_from);
  feed(raft::Compacted{snapshot, keep_from});
}

// What replicas that are a little behind may still ask for, and what those need that are given a snapshot.
raft::LogIndex Driver::keep_log_from(const raft::SnapshotMeta& snapshot) const {
  raft::LogIndex keep = std::min(snapshot.position.index.next(), recent_log_from());
  if (const auto pinned = snapshots_.oldest_pinned()) keep = std::min(keep, pinned->next());
  keep = std::min(keep, kept_for_archives().value_or(keep));
  keep = std::min(keep, kept_.needs_log_from().value_or(keep));
  const auto needed = lags_.needed_from();
  if (needed && lags_.behind(needed->previous()) <= 2 * options_.snapshot_log_bytes)
    keep = std::min(keep, *needed);
  if (is_worth_keeping_log(snapshot)) keep = std::min(keep, kept_for_followers(snapshot));
  return std::max(keep, core_->log().first_index());
}

// A follower that takes entries may have just loaded a snapshot, which was up to one interval old when it was
// sent. For a follower that is away, the log is kept while it is cheaper to send than this snapshot.
raft::LogIndex Driver::kept_for_followers(const raft::SnapshotMeta& snapshot) const {
  raft::LogIndex keep = snapshot.position.index.next();
  if (log_stalled_ || is_disk_full()) return keep;
  for (const raft::Member& member : core_->membership().members()) {
    const raft::Progress* peer = core_->progress(member.id);
    if (peer == nullptr || peer->transfer) continue;
    const bool takes_entries = peer->state == raft::Progress::State::kReplicate;
    const raft::LogIndex next = takes_entries ? peer->match.next() : peer->next;
    if (next >= keep || next < core_->log().first_index()) continue;
    // What follows this snapshot is kept in any case.
    const std::uint64_t allowed =
        lags_.missing(snapshot.position.index) + (takes_entries ? 2 * log_bytes_due() : snapshot.bytes);
    if (lags_.missing(next.previous()) <= allowed) keep = next;
  }
  return keep;
}

// --- anew ---

void Driver::distrust_state() {
  is_state_lost_ = true;
  say_whether_it_may_lead();
}

void Driver::rebuild_state() {
  if (core_ == nullptr || faulty_ || installing_) return;
  const auto restored = snapshots_.restore_newest();
  if (!restored.ok()) return fault(restored.error().message);
  rebuilt_to_ = *restored;
  replay_.restart();
  digests_.restart(*restored);
  is_state_lost_ = false;
  held_bytes_ = 0;
  for (const raft::Entry& entry : std::exchange(held_, {})) settle_proposals(entry);
  say_whether_it_may_lead();
  rebuild_more();
}

void Driver::rebuild_more() {
  constexpr std::size_t kBytesAtOnce = limits::kMiB;
  while (rebuilt_to_ && !faulty_) {
    const raft::LogIndex next = rebuilt_to_->next();
    if (next > core_->applied()) {
      rebuilt_to_.reset();
      limit_replay();
      return end_rebuild();
    }
    if (next < core_->log().memory_first()) {
      log_->read(next, kBytesAtOnce, guard_.wrap([this, next](const std::vector<raft::Entry>& entries) {
        if (!rebuilt_to_ || rebuilt_to_->next() != next) return;
        // A newer snapshot has taken their place.
        if (entries.empty()) return rebuild_state();
        rebuild_with(entries);
        rebuild_more();
      }));
      return;
    }
    rebuild_with(core_->log().slice(next, kBytesAtOnce));
  }
}

// A leader has sent commands back meanwhile. Their senders rely on it to execute no later ones in that term.
void Driver::end_rebuild() {
  const Guard::Watch life = guard_.watch();
  if (core_->is_leader()) spoiled_term_ = core_->term();
  say_whether_it_may_lead();
  if (!life.expired() && has_spoiled_term()) feed(raft::RenewTerm{});
  if (!life.expired()) handler_.on_change();
}

void Driver::rebuild_with(const std::vector<raft::Entry>& entries) {
  for (const raft::Entry& entry : entries) {
    if (entry.position.index > core_->applied()) return;
    apply_to_machine(entry);
    rebuilt_to_ = entry.position.index;
  }
}

// --- from another ---

void Driver::store(const raft::StoreChunk& chunk) {
  snapshots_.store_chunk(chunk, [this, id = chunk.snapshot.id](const Result<std::uint64_t>& stored) {
    if (stored.ok()) return feed(raft::ChunkStored{id, *stored});
    log::warn("cannot write the snapshot that the leader is sending: {}", stored.error().message);
    feed(raft::SnapshotUnusable{id});
  });
}

void Driver::install(const raft::SnapshotMeta& snapshot) {
  installing_ = true;
  if (!machine_.may_change(snapshot.position.term, /*is_urgent=*/true)) {
    world_.scheduler.post(guard_.wrap([this, snapshot] { install(snapshot); }));
    return;
  }
  snapshots_.install(snapshot, [this, snapshot](const SnapshotFiles::Installed& outcome) {
    on_installed(snapshot, outcome);
  });
}

// Until the load ends, nothing may read the state or apply entries to it: neither held ones, nor a rebuild's.
void Driver::abandon_state(const raft::SnapshotMeta& successor) {
  is_state_lost_ = true;
  if (rebuilt_to_) rebuilt_to_ = successor.position.index;
  held_.clear();
}

void Driver::on_installed(const raft::SnapshotMeta& snapshot, const SnapshotFiles::Installed& outcome) {
  if (faulty_) return;
  if (outcome.state_is_lost) return fault(outcome.error);
  if (!outcome.error.empty()) {
    installing_ = false;
    log::warn("cannot use the snapshot that the leader sent: {}", outcome.error);
    return feed(raft::SnapshotUnusable{snapshot.id});
  }
  // It is the state by now.
  replay_.restart();
  digests_.restart(snapshot.position.index);
  end_refill(/*is_refilled=*/true);
  is_state_lost_ = false;
  log_->reset(snapshot, [this, snapshot] {
    installing_ = false;
    const Guard::Watch life = guard_.watch();
    feed(raft::SnapshotInstalled{snapshot.id});
    if (life.expired()) return;
    say_whether_it_may_lead();
    rebuild_more();
    if (life.expired()) return;
    update_peers();
    // Whether earlier proposals of this replica are in the snapshot is unknown.
    std::vector<ProposalDone> unknown;
    for (auto it = proposals_.begin(); it != proposals_.end() && it->first <= snapshot.position.index;) {
      unknown.push_back(std::move(it->second.done));
      it = proposals_.erase(it);
    }
    for (const ProposalDone& done : unknown) {
      done(ProposalEnd::kUnknown, "this replica was behind and has installed a snapshot from the leader");
      if (life.expired()) return;
    }
  });
}

}  // namespace ringhold::raft_io

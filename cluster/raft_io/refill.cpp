#include "cluster/raft_io/refill.h"

#include <algorithm>
#include <utility>

#include "common/base/limits.h"
#include "common/base/log.h"
#include "common/reactor/draw_id.h"

namespace ringhold::raft_io {

Refill::Refill(const World& world, const raft::Core& core, SnapshotFiles& snapshots, Options options)
    : world_(world),
      core_(core),
      snapshots_(snapshots),
      options_(std::move(options)),
      retry_timer_(world.scheduler.make_timer([this] { on_timer(); })) {
  // Ask followers first, because the leader has more to do.
  std::stable_partition(options_.sources.begin(), options_.sources.end(),
                        [&core](raft::ReplicaId id) { return core.leader() != id; });
  retry_timer_->start(limits::kRefillPause);
}

void Refill::on_timer() {
  retry_timer_->start(limits::kRefillPause);
  if (is_disk_busy_) return;
  switch (step_) {
    case Step::kSave:
      return save();
    case Step::kFetch:
      return fetch();
    case Step::kAdopt:
      return adopt();
    case Step::kLoad:
      if (snapshots_.newest()->id != snapshot_->id) return fetch_again("it has taken a newer one itself");
      if (options_.may_load()) options_.on_end(true);
      return;
  }
}

void Refill::save() {
  if (snapshots_.saving() || !options_.may_save()) return;
  is_disk_busy_ = true;
  // This lambda must not capture `this`. The Driver outlives the save, but the Refill may not.
  const auto describe = [&core = core_, &rng = world_.rng] { return core.describe_applied(draw_id(rng), 0); };
  snapshots_.save_aside(
      describe, [this, life = guard_.watch(), notify = options_.on_saved](const Result<std::string>& path) {
        if (!life.expired()) on_saved(path);
        notify();
      });
}

void Refill::on_saved(const Result<std::string>& path) {
  is_disk_busy_ = false;
  if (!path) {
    log::error("this replica is not refilled before its keys are kept in a file: {}", path.error().message);
    return retry_timer_->start(limits::kRefillTries * limits::kRefillPause);
  }
  log::warn("the keys of this replica, as they differ, are kept in {}", *path);
  step_ = Step::kFetch;
}

void Refill::fetch() {
  std::vector<raft::ReplicaId>& sources = options_.sources;
  std::erase_if(sources, [this](raft::ReplicaId id) { return core_.membership().find(id) == nullptr; });
  if (sources.empty()) return options_.on_end(false);
  if (++unanswered_requests_ > limits::kRefillTries) {
    unanswered_requests_ = 0;
    std::rotate(sources.begin(), sources.begin() + 1, sources.end());
  }
  request_chunk();
}

// A snapshot older than this replica's newest snapshot is useless, because the log before the newest snapshot
// may be gone.
void Refill::request_chunk() {
  const raft::SnapshotMeta* own = snapshots_.newest();
  const raft::LogIndex least =
      std::max(options_.least, own == nullptr ? raft::LogIndex{} : own->position.index);
  options_.send(options_.sources.front(),
                RefillRequest{least, snapshot_ ? snapshot_->id : Id128{}, stored_bytes_});
}

void Refill::on_chunk(raft::ReplicaId from, const RefillChunk& chunk) {
  if (step_ != Step::kFetch || is_disk_busy_ || from != options_.sources.front()) return;
  const bool goes_on = snapshot_ && snapshot_->id == chunk.snapshot.id;
  if (chunk.offset != (goes_on ? stored_bytes_ : 0) || chunk.snapshot.position.index < options_.least) return;
  unanswered_requests_ = 0;
  is_disk_busy_ = true;
  if (goes_on) return write(std::string(chunk.data));
  snapshot_ = chunk.snapshot;
  stored_bytes_ = 0;
  file_.reset();
  world_.disk.create_file(
      snapshots_.refill_path(),
      guard_.wrap([this, data = std::string(chunk.data)](Result<std::unique_ptr<WritableFile>> file) {
        if (!file) return fetch_again(file.error().message);
        file_ = std::move(*file);
        write(data);
      }));
}

void Refill::write(std::string data) {
  const std::uint64_t end = stored_bytes_ + data.size();
  file_->write_synced(stored_bytes_, SharedBytes(std::move(data)),
                      guard_.wrap([this, end](const Result<void>& written) {
                        if (!written) return fetch_again(written.error().message);
                        is_disk_busy_ = false;
                        stored_bytes_ = end;
                        retry_timer_->start(limits::kRefillPause);
                        if (stored_bytes_ < snapshot_->bytes) return request_chunk();
                        file_.reset();
                        step_ = Step::kAdopt;
                      }));
}

void Refill::adopt() {
  const raft::Position position = snapshot_->position;
  if (core_.applied() < position.index || !options_.may_load()) return;
  const raft::SnapshotMeta* own = snapshots_.newest();
  if (own != nullptr && own->position.index > position.index)
    return fetch_again("it has taken a newer one itself");
  if (!core_.log().has(position)) return fetch_again("its log does not have the snapshot's last entry");
  is_disk_busy_ = true;
  snapshots_.adopt_refill(*snapshot_, guard_.wrap([this](const Result<void>& adopted) {
    if (!adopted) return fetch_again(adopted.error().message);
    is_disk_busy_ = false;
    step_ = Step::kLoad;
    retry_timer_->start(std::chrono::microseconds(0));
  }));
}

// The next attempt uses another source, in case this source's file caused the failure.
void Refill::fetch_again(const std::string& why) {
  log::warn("this replica cannot be refilled from the snapshot that it was fetching: {}", why);
  is_disk_busy_ = false;
  step_ = Step::kFetch;
  unanswered_requests_ = limits::kRefillTries;
  snapshot_.reset();
  stored_bytes_ = 0;
  file_.reset();
}

}  // namespace ringhold::raft_io

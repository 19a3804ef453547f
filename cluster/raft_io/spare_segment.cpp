#include "cluster/raft_io/spare_segment.h"

#include <utility>

#include "common/base/check.h"

namespace ringhold::raft_io {

SpareSegment::SpareSegment(const World& world, std::string path, Options options,
                           std::function<void()> on_change)
    : world_(world),
      path_(std::move(path)),
      options_(options),
      on_change_(std::move(on_change)),
      retry_(world.scheduler.make_timer([this] { make(zeros_); })) {}

void SpareSegment::make(Zeros zeros) {
  zeros_ = zeros;
  create(options_.bytes);
}

bool SpareSegment::try_smaller() {
  if (!says_disk_is_full(why_not_) || !can_halve()) return false;
  if (making_) return true;
  retry_->stop();
  create(bytes_ / 2);
  return true;
}

void SpareSegment::halve(std::function<void()> done) {
  if (lendable_bytes() == 0) return;
  making_ = is_halving_ = true;
  bytes_ /= 2;
  file_->truncate(bytes_, guard_.wrap([this, done = std::move(done)](const Result<void>& outcome) {
    made(outcome);
    if (done && outcome.ok()) done();
  }));
}

void SpareSegment::retry_now() {
  if (retry_->active()) retry_->start(std::chrono::microseconds(0));
}

void SpareSegment::create(std::uint64_t bytes) {
  INVARIANT(!making_ && file_ == nullptr);
  making_ = true;
  bytes_ = bytes;
  const auto created = [this](Result<std::unique_ptr<WritableFile>> file) {
    if (!file.ok()) return made(file.error());
    file_ = std::move(*file);
    file_->allocate(bytes_, zeros_, guard_.wrap([this](const Result<void>& outcome) { made(outcome); }));
  };
  world_.disk.create_file(path_, guard_.wrap(created));
}

void SpareSegment::made(const Result<void>& outcome) {
  making_ = is_halving_ = false;
  if (bytes_ == options_.bytes) lacks_room_ = !outcome.ok() && says_disk_is_full(outcome.error().message);
  if (!outcome.ok()) {
    failed(outcome.error().message);
  } else {
    why_not_.clear();
  }
  on_change_();
}

void SpareSegment::failed(std::string why) {
  file_.reset();
  why_not_ = std::move(why);
  retry_->start(options_.retry_pause);
}

}  // namespace ringhold::raft_io

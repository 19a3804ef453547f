#include "transfer/redis/master_link.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "transfer/redis/limits.h"

namespace ringhold::transfer {

Replication::Replication(SpoolSpace& space, StreamMark first, std::unique_ptr<Spool> rdb)
    : start(std::move(first)), copy(std::move(rdb)), writes(space, limits::kSpooledWritesBytesMax) {}

void Replication::record_receipt(UnixMs now) {
  if (!receipt_times_.empty() && now - receipt_times_.back().second < limits::kReceiptTimeStep.count())
    return;
  if (receipt_times_.size() == limits::kReceiptTimesMax) receipt_times_.pop_back();
  receipt_times_.emplace_back(writes.size(), now);
}

UnixMs Replication::received_at(std::uint64_t offset) {
  while (receipt_times_.size() > 1 && receipt_times_[1].first <= offset) receipt_times_.pop_front();
  return receipt_times_.front().second;
}

MasterLink::MasterLink(SpoolSpace& space, Progress& progress, RedisSource& source, const Options& options)
    : space_(space), progress_(progress), source_(source), options_(options) {
  if (options.from) newest_replication_ = std::make_shared<Replication>(space, *options.from, nullptr);
  task_ = space.tasks.spawn([this] { run(); });
}

std::uint64_t MasterLink::master_offset() const {
  return newest_replication_ == nullptr
             ? 0
             : std::max(newest_replication_->end(), is_streaming_ ? first_offset_ : 0);
}

void MasterLink::disconnect() {
  task_.reset();
  is_streaming_ = false;
}

void MasterLink::run() {
  std::string warned;
  for (std::chrono::microseconds pause = limits::kTransferRetryPause;; space_.tasks.sleep(pause)) {
    ReplicaConnection connection(space_.tasks, source_, options_.master);
    const Result<void> begun = begin(connection);
    if (begun && !std::exchange(warned, {}).empty())
      progress_.say(fmt::format("receiving from {} again", source_.address(options_.master).text()));
    const Error why = begun ? stream(connection) : begun.error();
    is_streaming_ = false;
    if (connection.is_failure_permanent()) {
      error_ = why;
      return;
    }
    const bool has_broken_copy = std::exchange(is_copying_, false) || connection.has_save_failed();
    if (std::exchange(warned, why.message) != why.message) {
      progress_.warn(fmt::format("{}; {}", why.message,
                                 has_broken_copy
                                     ? "asking for the copy again (if it keeps failing, see the source's log)"
                                     : "waiting for the source"));
    }
    pause = begun ? limits::kTransferRetryPause
                  : std::min<std::chrono::microseconds>(
                        2 * pause, has_broken_copy ? limits::kCopyPauseMax : limits::kReconnectPauseMax);
  }
}

// Starts or resumes the replication. `newest_replication_` changes only when a full copy is complete, so a
// broken copy is never continued with PSYNC.
Result<void> MasterLink::begin(ReplicaConnection& connection) {
  std::optional<StreamMark> from;
  if (newest_replication_ != nullptr) from = {newest_replication_->start.id, newest_replication_->end()};
  Result<ReplicaConnection::Answer> answer = connection.open(from, options_.needed);
  if (!answer) return answer.error();
  first_offset_ = connection.first_offset();
  if (!answer->sends_copy) {
    newest_replication_->start.id = answer->mark.id;
    return {};
  }
  if (from)
    progress_.warn(
        fmt::format("{} cannot continue where the import was, and sends all its keys again; a larger "
                    "repl-backlog-size there covers longer breaks",
                    source_.address(options_.master).text()));
  is_copying_ = true;
  auto copy = std::make_unique<Spool>(space_, limits::kSpooledCopyBytesMax);
  Result<void> received = connection.receive_copy(*copy, [this](std::uint64_t bytes, std::uint64_t size) {
    copy_bytes_ = bytes;
    copy_size_ = size;
  });
  if (!received) return received;
  is_copying_ = false;
  newest_replication_ = std::make_shared<Replication>(space_, std::move(answer->mark), std::move(copy));
  options_.needed = 0;
  return {};
}

Error MasterLink::stream(ReplicaConnection& connection) {
  Tasks& tasks = space_.tasks;
  is_streaming_ = true;
  // Acknowledge frequently at first. After a full copy, the master sends nothing until it gets an
  // acknowledgement, and it ignores acknowledgements that arrive before it is ready.
  std::chrono::microseconds interval = limits::kFollowBatchTime;
  for (MonoTime due = tasks.now();;) {
    if (tasks.now() >= due) {
      connection.acknowledge();
      interval = std::min<std::chrono::microseconds>(2 * interval, limits::kFollowHeartbeat);
      due = tasks.now() + interval;
    }
    const Result<std::size_t> bytes = connection.wait_for_writes(due - tasks.now());
    if (!bytes) return bytes.error();
    if (*bytes == 0) continue;
    newest_replication_->record_receipt(tasks.wall_ms());
    if (const Result<void> kept = connection.keep(*bytes, newest_replication_->writes); !kept)
      return kept.error();
  }
}

}  // namespace ringhold::transfer

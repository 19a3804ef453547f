// The part of ReplicatedStore that checks and loads snapshots. A Check or a Load keeps its state in a
// shared_ptr, because a std::function must be copyable.
#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "dataserver/backup/backup_reading.h"
#include "dataserver/backup/read_back.h"
#include "dataserver/backup/restore.h"
#include "dataserver/backup/restorer.h"
#include "dataserver/replica/replicated_store.h"

namespace ringhold {

namespace {

using LoadedOffset = Result<std::optional<std::uint64_t>>;

// A file that limits the size of each read, because a read blocks the event loop. The kernel still reads
// ahead between reads.
class ShortReads final : public ReadableFile {
 public:
  explicit ShortReads(std::unique_ptr<ReadableFile> file) : file_(std::move(file)) {}
  std::uint64_t size() const override { return file_->size(); }
  Result<std::string> read(std::size_t bytes_max) override {
    constexpr std::size_t kLoadReadBytesMax = 128 * limits::kKiB;
    return file_->read(std::min(bytes_max, kLoadReadBytesMax));
  }

 private:
  std::unique_ptr<ReadableFile> file_;
};

raft_io::StateMachine::Load failed_load(const Error& error) {
  return [error]() -> LoadedOffset { return error; };
}

Result<void> load_to_end(const raft_io::StateMachine::Load& step) {
  LoadedOffset offset = step();
  while (offset && offset->has_value()) offset = step();
  return offset ? Result<void>() : offset.error();
}

}  // namespace

Result<std::string> ReplicatedStore::inspect(const std::string& path, bool all) {
  if (all) {
    const auto summary = check_backup(world_.disk, path, {}, /*with_advice=*/false);
    return summary ? check_state(summary->header) : summary.error();
  }
  const auto header = read_backup_header(world_.disk, path);
  if (!header) return header.error();
  return decode_state(header->snapshot, /*take=*/false);
}

Result<void> ReplicatedStore::check_header(const BackupHeader& header) const {
  const Result<std::string> checked = check_state(header);
  return checked ? Result<void>() : checked.error();
}

ReplicatedStore::Check ReplicatedStore::begin_check(std::uint64_t file_bytes) {
  const auto reader =
      std::make_shared<ReadBack>(file_bytes, static_cast<std::uint64_t>(world_.clock.wall_ms()),
                                 [this](const BackupHeader& header) { return check_header(header); });
  return [reader](std::string_view bytes) -> Result<void> {
    reader->give(bytes);
    while (!reader->is_finished() && !reader->wants_bytes()) {
      if (Result<void> good = reader->step(); !good) return good;
    }
    return {};
  };
}

ReplicatedStore::Load ReplicatedStore::begin_load(const std::string& path) {
  const auto header = read_backup_header(world_.disk, path);
  if (!header) return failed_load(header.error());
  if (const auto about = restore_state(*header); !about) return failed_load(about.error());
  Result<std::unique_ptr<ReadableFile>> file = world_.disk.open_file(path);
  if (!file) return failed_load(file.error());
  return [path, step = begin_keys(std::make_unique<ShortReads>(std::move(*file)))]() -> LoadedOffset {
    LoadedOffset offset = step();
    if (offset) return offset;
    return Error{fmt::format("the backup {} cannot be used: {}", path, offset.error().message)};
  };
}

// The state must be restored before the keys, because it contains the seeds that determine their order.
Result<std::string> ReplicatedStore::restore_state(const BackupHeader& header) {
  drop_keys();
  log_time_ = header.log_time;
  store_.keep_due_after(log_time_);
  return decode_state(header.snapshot, /*take=*/true);
}

ReplicatedStore::Load ReplicatedStore::begin_keys(std::unique_ptr<ReadableFile> file) {
  Result<ChunkReader> chunks = ChunkReader::open(std::move(file));
  if (!chunks) return failed_load(chunks.error());
  // A Restorer changes the store's settings while it exists, so each step creates its own.
  const auto restorer = std::make_shared<std::optional<Restorer>>();
  const auto reading = std::make_shared<BackupReading>(
      std::move(*chunks), [restorer](const BackupRecord& record, bool first, bool last) {
        return (*restorer)->take(record, first, last);
      });
  return [this, restorer, reading]() -> LoadedOffset {
    restorer->emplace(store_, log_time_);
    const Result<void> good = reading->next();
    restorer->reset();
    is_loading_ = !reading->is_finished();
    if (!good) return good.error();
    if (is_loading_) return std::optional<std::uint64_t>(reading->chunks().offset());
    state_.changed_keys().go_on();
    if (!topology_.empty()) taker_.on_topology(topology_);
    return std::optional<std::uint64_t>();
  };
}

Result<void> ReplicatedStore::restore(const std::string& path) {
  return load_to_end(begin_load(path));
}

Result<void> ReplicatedStore::restore_keys(std::unique_ptr<ReadableFile> file) {
  return load_to_end(begin_keys(std::move(file)));
}

}  // namespace ringhold

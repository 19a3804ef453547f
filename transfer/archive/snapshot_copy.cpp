#include "transfer/archive/snapshot_copy.h"

#include <fmt/format.h>

#include <limits>
#include <utility>

#include "common/command/command_table.h"
#include "common/reactor/draw_id.h"
#include "transfer/archive/shard_replay.h"

namespace ringhold::transfer {

namespace {

// Reads a snapshot from a shard as if it were a file, and stores the bytes in the archive as they are read.
class SnapshotCopy {
 public:
  SnapshotCopy(Cluster& cluster, ArchiveWriter& writer, const CopyRequest& request, bool& is_store_error)
      : tasks_(cluster.tasks()),
        writer_(writer),
        request_(request),
        is_store_error_(is_store_error),
        link_(cluster, request.shard),
        name_(draw_id(tasks_.world().rng).hex()),
        volume_(writer.volume()),
        objects_(writer.new_objects()) {}
  // The destructor also runs when the task is cancelled.
  ~SnapshotCopy() {
    if (!is_complete_) writer_.abandon(volume_, objects_);
  }
  SnapshotCopy(const SnapshotCopy&) = delete;
  SnapshotCopy& operator=(const SnapshotCopy&) = delete;

  Result<CopiedSnapshot> run() {
    const Result<std::string> begun = ask(request_.is_new ? "NEW" : "NEWEST");
    if (!begun) return begun.error();
    const Result<BackupHeader> header = read_chunks();
    if (!header && failure_) return *failure_;
    // An error is harmless, because the shard also releases the snapshot by itself.
    static_cast<void>(ask("RELEASE"));
    if (!header) return unusable(header.error());
    if (const Result<void> stored = upload_buffered(0); !stored) return stored.error();
    Result<CopiedSnapshot> copied = describe(*header);
    is_complete_ = copied.ok();
    return copied;
  }

  Result<std::string> read() {
    Result<std::string> bytes = fetch();
    if (bytes) {
      offset_ += bytes->size();
      unstored_ += *bytes;
      if (const Result<void> stored = upload_buffered(limits::object_bytes); !stored) bytes = stored.error();
    }
    if (!bytes) failure_ = bytes.error();
    return bytes;
  }

 private:
  class AsFile final : public ReadableFile {
   public:
    explicit AsFile(SnapshotCopy& copy) : copy_(copy) {}
    // The real size is not needed, because the snapshot's last chunk marks the end.
    std::uint64_t size() const override { return std::numeric_limits<std::uint64_t>::max(); }
    Result<std::string> read(std::size_t /*bytes_max*/) override { return copy_.read(); }

   private:
    SnapshotCopy& copy_;
  };

  Result<std::string> ask(std::string_view kind) {
    return link_.call_for_text({"ARCHIVE", "SNAPSHOT", request_.shard.id, request_.reader, name_, kind});
  }

  Error unusable(const Error& why) const {
    return Error{
        fmt::format("the snapshot of shard '{}' cannot be used: {}", request_.shard.name, why.message)};
  }

  // Fetches the next bytes, and waits if the shard has not written them yet.
  Result<std::string> fetch() {
    constexpr auto kPauseMax = std::chrono::milliseconds(20);
    for (auto pause = std::chrono::milliseconds(1);; pause = std::min(2 * pause, kPauseMax)) {
      Result<ReplyValue> reply =
          link_.call({"ARCHIVE", "READ", request_.shard.id, request_.reader, name_, std::to_string(offset_)});
      if (!reply) return reply.error();
      if (reply->elements.size() != 2) return explain(*reply, request_.shard);
      const auto total = static_cast<std::uint64_t>(reply->elements[1].integer);
      request_.on_progress(offset_, total);
      if (!reply->elements[0].text.empty() || total != 0) return std::move(reply->elements[0].text);
      tasks_.sleep(pause);
    }
  }

  // Uploads objects until at most `bytes_left` bytes remain buffered.
  Result<void> upload_buffered(std::size_t bytes_left) {
    while (unstored_.size() > bytes_left) {
      const std::string_view body = std::string_view(unstored_).substr(0, limits::object_bytes);
      if (Result<void> stored = writer_.put(volume_, objects_, body, /*is_log=*/false); !stored) {
        is_store_error_ = true;
        return stored;
      }
      unstored_.erase(0, body.size());
    }
    return {};
  }

  Result<BackupHeader> read_chunks() {
    Result<ChunkReader> reader = ChunkReader::open(std::make_unique<AsFile>(*this));
    Result<Chunk> chunk = reader ? reader->next() : reader.error();
    if (!chunk) return chunk.error();
    Result<BackupHeader> header = decode_backup_header(chunk->body, reader->version());
    while (header && chunk->kind != ChunkKind::kFooter) {
      chunk = reader->next();
      if (!chunk) return chunk.error();
    }
    return header;
  }

  Result<CopiedSnapshot> describe(const BackupHeader& header) {
    ShardReplay replay(tasks_.world(), request_.info.shard);
    if (const Result<void> loaded = replay.load_header(header); !loaded) return unusable(loaded.error());
    CopiedSnapshot copied{.volume = &volume_, .state = replay.scanner_state()};
    if (!request_.info.is_durable) copied.state.time = header.log_time;
    const TopologyPtr& topology = copied.state.topology;
    copied.record = {
        .shard = request_.info.shard,
        .shard_name = request_.shard.name,
        .is_cache = !request_.info.is_durable,
        .precision = request_.info.precision,
        .position = replay.position(),
        .time = copied.state.time,
        .version = topology == nullptr ? TopologyVersion() : topology->version,
        .units = LogScanner(request_.info.shard, request_.shard.id == kOnlyShard, copied.state).units(),
        .objects = objects_};
    return copied;
  }

  Tasks& tasks_;
  ArchiveWriter& writer_;
  const CopyRequest& request_;
  bool& is_store_error_;
  ShardLink link_;
  std::string name_;
  Volume& volume_;
  ObjectRun objects_;
  bool is_complete_ = false;
  std::uint64_t offset_ = 0;
  std::string unstored_;
  std::optional<Error> failure_;  // An error of the connection or the store, as opposed to damaged content.
};

}  // namespace

Result<CopiedSnapshot> copy_snapshot(Cluster& cluster, ArchiveWriter& writer, const CopyRequest& request,
                                     bool& is_store_error) {
  return SnapshotCopy(cluster, writer, request, is_store_error).run();
}

}  // namespace ringhold::transfer

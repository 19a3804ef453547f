#include "transfer/archive/span_reading.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>

#include "common/base/bug.h"
#include "dataserver/archive/archive_replies.h"
#include "transfer/archive/objects.h"
#include "transfer/base/limits.h"

namespace ringhold::transfer {

namespace {

// Reads the objects of one snapshot or log record in order. It prefetches the next objects, because one day
// of log has about 17,000 objects.
class ObjectQueue {
 public:
  ObjectQueue(Tasks& tasks, ObjectStore& store, const Volume& volume, const ObjectRun& run)
      : tasks_(tasks), store_(store), volume_(volume), run_(run) {}

  bool at_end() const { return objects_read_ == run_.count; }
  std::string last_name() const { return volume_.object_name(run_, objects_read_ - 1); }

  Result<std::string> next() {
    constexpr std::uint32_t kAheadMax = 4;
    // Do not prefetch at first, because often only the first object is needed.
    const std::uint32_t ahead = objects_read_ == 0 ? 1 : kAheadMax;
    expect_small_objects(ahead);
    while (fetches_.size() < ahead && objects_read_ + fetches_.size() < run_.count) {
      const std::string name =
          volume_.object_name(run_, objects_read_ + static_cast<std::uint32_t>(fetches_.size()));
      Fetch& fetch = fetches_.emplace_back();
      fetch.task = tasks_.spawn([this, &fetch, name] { fetch.body = get_object(store_, name); });
    }
    tasks_.wait([this] { return fetches_.front().task->has_ended(); });
    Result<std::string> body = std::move(*fetches_.front().body);
    fetches_.pop_front();
    ++objects_read_;
    return body;
  }

 private:
  struct Fetch {
    std::optional<Result<std::string>> body;
    std::unique_ptr<Task> task;
  };

  // The prefetch window grows with the number of objects that have been read.
  void expect_small_objects(std::uint32_t ahead) {
    if (run_.bytes > std::uint64_t{run_.count} * limits::kSmallObjectBytes) return;
    const std::uint32_t end = std::min(
        run_.count, objects_read_ + ahead + 2 * std::min(objects_read_, limits::kSmallObjectsAtOnce));
    for (; expected_ < end; ++expected_) store_.expect(volume_.object_name(run_, expected_));
  }

  Tasks& tasks_;
  ObjectStore& store_;
  const Volume& volume_;
  ObjectRun run_;
  std::uint32_t objects_read_ = 0;
  std::uint32_t expected_ = 0;
  std::deque<Fetch> fetches_;
};

class ObjectsAsFile final : public ReadableFile {
 public:
  ObjectsAsFile(Tasks& tasks, ObjectStore& store, const Span& span, SpanReading::OnBytes on_bytes)
      : tasks_(tasks),
        objects_(tasks, store, *span.volume, span.snapshot->objects),
        size_(span.snapshot->objects.bytes),
        on_bytes_(std::move(on_bytes)) {}

  std::uint64_t size() const override { return size_; }
  Result<std::string> read(std::size_t bytes_max) override {
    tasks_.yield_if_due();
    if (at_ == object_.size() && !objects_.at_end()) {
      Result<std::string> body = objects_.next();
      if (!body) return body;
      object_ = std::move(*body);
      at_ = 0;
    }
    std::string bytes = object_.substr(at_, bytes_max);
    at_ += bytes.size();
    if (on_bytes_) on_bytes_(bytes.size());
    return bytes;
  }

 private:
  Tasks& tasks_;
  ObjectQueue objects_;
  std::uint64_t size_;
  SpanReading::OnBytes on_bytes_;
  std::string object_;
  std::size_t at_ = 0;
};

}  // namespace

std::string SpanReading::snapshot_name() const {
  return fmt::format("the snapshot of shard '{}' in {}/{}", span_.snapshot->shard_name, store_.location(),
                     span_.volume->folder());
}

std::unique_ptr<ReadableFile> SpanReading::open_snapshot() {
  return std::make_unique<ObjectsAsFile>(tasks_, store_, span_, nullptr);
}

Result<std::unique_ptr<ShardReplay>> SpanReading::load_header() {
  auto replay = std::make_unique<ShardReplay>(tasks_.world(), span_.snapshot->shard);
  if (span_.snapshot->objects.count == 0) return replay;
  const Result<BackupHeader> header = read_header_of(open_snapshot(), snapshot_name());
  if (!header) return header.error();
  if (const Result<void> loaded = replay->load_header(*header); !loaded)
    return Error{fmt::format("{} cannot be used: {}", snapshot_name(), loaded.error().message)};
  return replay;
}

Result<void> SpanReading::load_keys(ShardReplay& replay) {
  if (span_.snapshot->objects.count == 0) return {};
  const Result<void> loaded =
      replay.load_keys(std::make_unique<ObjectsAsFile>(tasks_, store_, span_, on_bytes_));
  return loaded ? loaded
                : Error{fmt::format("{} cannot be used: {}", snapshot_name(), loaded.error().message)};
}

Result<void> SpanReading::visit_entries(const std::function<Result<bool>(const raft::Entry&)>& visit) {
  raft::LogIndex next = span_.snapshot->position.index.next();
  for (const Span::Log& log : span_.logs) {
    for (ObjectQueue objects(tasks_, store_, *log.volume, log.record->objects); !objects.at_end();) {
      const Result<std::string> body = objects.next();
      if (!body) return body.error();
      for (WireReader in(*body); in.left() > 0; tasks_.yield_if_due()) {
        const std::size_t offset = body->size() - in.left();
        const std::optional<raft::Entry> entry = read_log_entry(in);
        if (!entry || (entry->position.index > next && !broken("gap-unnoticed")))
          return damaged_object(store_, objects.last_name(),
                                fmt::format("entry {} is not at byte {} of its body", next.value, offset));
        if (entry->position.index < next) continue;
        next = entry->position.index.next();
        const Result<bool> goes_on = visit(*entry);
        if (!goes_on || !*goes_on) return goes_on ? Result<void>() : goes_on.error();
      }
      if (on_bytes_) on_bytes_(body->size());
    }
  }
  return {};
}

}  // namespace ringhold::transfer

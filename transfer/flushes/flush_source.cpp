#include "transfer/flushes/flush_source.h"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>
#include <utility>

#include "cluster/raft_io/file_names.h"
#include "common/base/checksum.h"
#include "transfer/archive/log_salvage.h"
#include "transfer/archive/shard_replay.h"
#include "transfer/files/store_records.h"

namespace ringhold::transfer {

namespace {

using raft_io::KeptList;
using raft_io::KeptPoint;

// Each replica is tried this many times, because the leader may change while its files are read.
constexpr int kKeeperRounds = 3;
constexpr std::chrono::milliseconds kPendingPause{200};

class FlushSource final : public Source {
 public:
  FlushSource(Tasks& tasks, std::vector<FlushPart> parts, DatabaseSet databases)
      : tasks_(tasks), parts_(std::move(parts)), units_(units_of(databases)) {}

  Result<void> read(RecordSink& sink) override {
    constexpr std::uint64_t kShare = 1000;
    FunctionLibraries::Codes libraries;
    for (std::size_t at = 0; at < parts_.size(); ++at) {
      Replayed replayed;
      if (Result<void> done = replay_at_any(parts_[at], replayed); !done) return done;
      ShardKeys keys(sink, units_, replayed.replay->jobs(), {at * kShare, kShare, parts_.size() * kShare});
      if (Result<void> read = yield_keys(*replayed.keys, units_, replayed.replay->log_time(), keys); !read)
        return read;
      if (libraries.empty() && parts_[at].record.libraries > 0)
        libraries = replayed.replay->flushed_libraries();
    }
    for (const auto& [name, code] : libraries) {
      if (Result<void> taken = sink.take_library(code); !taken) return taken;
    }
    return {};
  }

  std::uint64_t fingerprint() const override {
    std::string text;
    for (const FlushPart& part : parts_)
      text += fmt::format("{} {} {} ", part.shard.hex(), part.entry.index.value, part.number);
    return checksum(text);
  }

 private:
  struct Replayed {
    std::unique_ptr<ShardReplay> replay;
    std::unique_ptr<Store> keys;  // Null until the replay reaches the flush.
  };

  Result<void> replay_at_any(const FlushPart& part, Replayed& replayed) {
    std::optional<Error> first_error;
    for (int round = 0; round < kKeeperRounds; ++round) {
      for (const std::shared_ptr<Keeper>& keeper : part.keepers) {
        replayed.keys.reset();
        replayed.replay.reset();  // Free the old replay first, so that only one is in memory.
        replayed.replay = std::make_unique<ShardReplay>(tasks_.world(), part.shard);
        Result<void> done = replay_at(*keeper, part, replayed);
        if (done) return done;
        first_error = first_error.value_or(done.error());
      }
    }
    return Error{fmt::format("the flushed keys of shard '{}' cannot be read: {}", part.shard_name,
                             first_error->message)};
  }

  // Waits until the replica has stored the files from which `part`, one shard's share of a flush, can be
  // undone. The returned list describes only those files.
  Result<KeptList> wait_until_kept(Keeper& keeper, const FlushPart& part) {
    for (const MonoTime until = tasks_.now() + limits::kShardTimeout;; tasks_.sleep(kPendingPause)) {
      Result<KeptList> list = keeper.list();
      if (!list) return list;
      std::erase_if(list->points, [&part](const KeptPoint& point) {
        return point.entry != part.entry || point.number != part.number || !point.has_files();
      });
      if (list->points.empty()) return Error{keeper.name() + " does not keep them any more"};
      if (list->points.front().state == KeptPoint::State::kKept) return list;
      if (tasks_.now() >= until) return Error{keeper.name() + " cannot write to its disk"};
    }
  }

  static Result<void> load_snapshot(Keeper& keeper, const KeptList& list, ShardReplay& replay) {
    const std::string& name = list.points.front().snapshot;
    if (name.empty()) return {};
    Result<std::unique_ptr<ReadableFile>> file = keeper.open(list, name);
    const Result<BackupHeader> header = file ? read_header_of(std::move(*file), name) : file.error();
    if (Result<void> loaded = header ? replay.load_header(*header) : header.error(); !loaded) return loaded;
    file = keeper.open(list, name);
    return file ? replay.load_keys(std::move(*file)) : file.error();
  }

  Result<void> replay_at(Keeper& keeper, const FlushPart& part, Replayed& replayed) {
    const Result<KeptList> list = wait_until_kept(keeper, part);
    if (!list) return list.error();
    ShardReplay& replay = *replayed.replay;
    if (Result<void> loaded = load_snapshot(keeper, *list, replay); !loaded) return loaded;
    const KeptPoint& point = list->points.front();
    SegmentFiles segments{
        std::vector<std::uint32_t>(point.last_segment - point.first_segment + 1),
        [&](std::uint32_t number) { return keeper.open(*list, raft_io::segment_name(number)); },
        [&](std::uint32_t number) {
          return fmt::format("{}{} of {}", raft_io::kKeptPrefix, raft_io::segment_name(number),
                             keeper.name());
        }};
    std::iota(segments.numbers.begin(), segments.numbers.end(), point.first_segment);
    // Once the flush's own entry is found with the right index and term, all earlier entries are correct too.
    // Damage after that entry does not matter.
    bool has_ended = false;
    const auto apply = [&](const raft::Entry& entry) -> Result<void> {
      if (entry.position.index < part.entry.index) return replay.apply(entry);
      if (std::exchange(has_ended, true) || entry.position != part.entry)
        return Error{"the flush is not in it"};
      Result<std::unique_ptr<Store>> keys = replay.take_flushed(entry, part.number);
      if (!keys) return keys.error();
      replayed.keys = std::move(*keys);
      return Error{"the rest is not needed"};
    };
    const Result<void> read = salvage_segments(tasks_, segments, replay.position().index, apply);
    if (replayed.keys != nullptr) return {};
    return read ? Error{fmt::format("the kept log of {} ends before the flush", keeper.name())}
                : read.error();
  }

  Tasks& tasks_;
  std::vector<FlushPart> parts_;
  SlotSet units_;
};

}  // namespace

std::unique_ptr<Source> make_flush_source(Tasks& tasks, KeptFlush flush, DatabaseSet databases) {
  bool has_libraries = false;  // One shard is enough, because each has all libraries.
  std::erase_if(flush.parts, [&](const FlushPart& part) {
    const auto is_wanted = [databases](const auto& keys) { return databases.has(keys.first); };
    if (part.keepers.empty()) return true;
    if (part.record.libraries > 0 && !std::exchange(has_libraries, true)) return false;
    return std::none_of(part.record.keys.begin(), part.record.keys.end(), is_wanted);
  });
  return std::make_unique<FlushSource>(tasks, std::move(flush.parts), databases);
}

}  // namespace ringhold::transfer

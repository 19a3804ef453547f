#include "transfer/files/aof_source.h"

#include <fmt/format.h>

#include <algorithm>
#include <list>

#include "common/base/checksum.h"
#include "transfer/files/aof_replay.h"
#include "transfer/files/aof_split.h"

namespace ringhold::transfer {

namespace {

// A subrange of a reading's progress, which runs from 0 to 1.
struct ProgressRange {
  double begin = 0;
  double end = 1;
  double at(double part) const { return begin + (end - begin) * part; }
  ProgressRange within(double from, double to) const { return {at(from), at(to)}; }
};

class AofSource final : public Source {
 public:
  AofSource(Tasks& tasks, std::unique_ptr<AofFiles> files, AofSourceOptions options)
      : tasks_(tasks), files_(std::move(files)), options_(std::move(options)), pieces_(1) {}

  Result<void> read(RecordSink& sink) override {
    sink_ = &sink;
    progress_ = 0;
    failed_ = {};
    Result<void> done = read_pieces();
    if (!done && files_->has_new_end()) done = read_pieces();
    if (!done) return done;
    for (const std::string& text : files_->warnings()) sink.warn(text);
    for (const std::string& text : warnings_.all()) sink.warn(text);
    if (failed_.count > 0)
      sink.warn(
          fmt::format("{} of the commands in the append-only file failed; Redis goes on after such, too. One "
                      "of them: {}",
                      failed_.count, failed_.example));
    sink.advance(files_->bytes(), files_->bytes());
    return {};
  }

  // The fingerprint includes the partitioning, because the order of the records depends on it.
  std::uint64_t fingerprint() const override {
    std::string shape;
    for (const Piece& piece : pieces_) shape += std::to_string(piece.splits);
    return checksum(shape, files_->fingerprint());
  }

 private:
  struct Piece {
    std::unique_ptr<PartitionFile> file;  // The partition's file, or null if the input has not been split.
    std::size_t splits = 0;
    double share = 1;  // The fraction of the whole input that this partition holds.
    bool is_bounded = true;
  };
  using Pieces = std::list<Piece>;

  AofLog& log_of(const Piece& piece) const {
    return piece.file != nullptr ? static_cast<AofLog&>(*piece.file) : *files_;
  }

  OnProgress progress_in(ProgressRange range) {
    return [this, range](double part) {
      progress_ = std::clamp(range.at(part), progress_, 1.0);
      sink_->advance(static_cast<std::uint64_t>(progress_ * static_cast<double>(files_->bytes())),
                     files_->bytes());
      tasks_.yield_if_due();
    };
  }

  Result<void> read_pieces() {
    if (unsplit_replay_ != nullptr) return yield(*unsplit_replay_, {});
    ProgressRange all;
    double before = 0;
    for (auto piece = pieces_.begin(); piece != pieces_.end();) {
      const ProgressRange range = all.within(before, before + piece->share);
      const std::optional<std::uint64_t> bound =
          piece->is_bounded ? std::optional(limits::replay_bytes) : std::nullopt;
      auto replay = std::make_unique<AofReplay>(options_.now, bound, files_->flavour());
      double part_read = 0;
      const OnProgress report = progress_in(range.within(0, 0.5));
      Result<void> done =
          log_of(*piece).read(*replay, AofLog::Part::kAll, [&](double part) { report(part_read = part); });
      if (replay->is_too_large()) {
        replay.reset();
        if (done = split(piece, part_read, report); !done) return done;
        if (before == 0) all.begin = progress_;
        continue;
      }
      if (done) done = yield(*replay, range.within(0.5, 1));
      if (!done) return done;
      if (piece->file == nullptr) unsplit_replay_ = std::move(replay);
      before += piece++->share;
    }
    return {};
  }

  Result<void> yield(const AofReplay& replay, ProgressRange range) {
    for (const std::string& text : replay.warnings()) warnings_.add(text);
    if (failed_.count == 0) failed_.example = replay.failed().example;
    failed_.count += replay.failed().count;
    return replay.yield(*sink_, progress_in(range));
  }

  // Replaces `piece`, whose keys have exceeded the memory limit, with several partitions. If it cannot be
  // split, its memory limit is removed instead. `part_read` is the fraction of `piece` that had been read.
  // Afterwards, `piece` points to the next partition to replay.
  Result<void> split(Pieces::iterator& piece, double part_read, const OnProgress& on_progress) {
    Result<Split> made = Split{.obstacle = std::string(kTiedKeysObstacle)};
    if (piece->file == nullptr) remove_leftovers();
    if (piece->splits < limits::kAofSplitsMax) {
      // Choose the number of partitions so that each is expected to use half of the memory limit.
      const double wanted = 2 / std::max(part_read, 2.0 / limits::kAofPartitionsMax);
      const SplitOptions how{
          .partitions =
              std::clamp<std::size_t>(static_cast<std::size_t>(wanted), 4, limits::kAofPartitionsMax),
          .seed = piece->splits,
          .path_prefix = fmt::format("{}/{}{}-", options_.work_dir, options_.name_prefix, next_split_++)};
      made = split_aof(tasks_, log_of(*piece), how, on_progress);
    }
    if (!made) return made.error();
    if (made->partitions.empty()) {
      piece->is_bounded = false;
      warnings_.add(
          fmt::format("the append-only file needs more than {} MB of memory for its replay: {}. An RDB "
                      "would not",
                      limits::replay_bytes / limits::kMiB, made->obstacle));
      return {};
    }
    const double share = piece->share / static_cast<double>(made->partitions.size());
    const auto behind = std::next(piece);
    for (auto& file : made->partitions) pieces_.insert(behind, {std::move(file), piece->splits + 1, share});
    piece = pieces_.erase(piece);
    return {};
  }

  // Removes the partitions of an earlier run that was killed. Errors are ignored, because leftover files do
  // no harm.
  void remove_leftovers() {
    Disk& disk = tasks_.world().disk;
    const auto names = disk.list_directory(options_.work_dir);
    for (const std::string& name : names ? *names : std::vector<std::string>()) {
      if (!name.starts_with(options_.name_prefix)) continue;
      static_cast<void>(tasks_.await<Result<void>>(
          [&](auto done) { disk.remove_file(options_.work_dir + '/' + name, done); }));
    }
  }

  Tasks& tasks_;
  std::unique_ptr<AofFiles> files_;
  AofSourceOptions options_;
  Pieces pieces_;
  std::unique_ptr<AofReplay> unsplit_replay_;  // The finished replay, if the file was not split.
  std::size_t next_split_ = 0;
  KeyWarnings warnings_;
  // The remaining members belong to the current call of read().
  RecordSink* sink_ = nullptr;
  double progress_ = 0;
  FailedCommands failed_;
};

}  // namespace

std::unique_ptr<Source> make_aof_source(Tasks& tasks, std::unique_ptr<AofFiles> files,
                                        AofSourceOptions options) {
  return std::make_unique<AofSource>(tasks, std::move(files), std::move(options));
}

}  // namespace ringhold::transfer

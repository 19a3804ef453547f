#include "transfer/files/redis_files.h"

#include <fmt/format.h>

#include "common/base/checksum.h"
#include "transfer/files/aof_files.h"
#include "transfer/files/aof_source.h"
#include "transfer/files/find_files.h"

namespace ringhold::transfer {

namespace {

// An RDB is read once to check it, and once to load it.
constexpr std::size_t kRdbReadings = 2;

// Forwards the records of a file that must not contain commands.
class RecordsOnly final : public AofSink {
 public:
  explicit RecordsOnly(RecordSink& sink) : sink_(sink) {}
  Result<void> take(const Record& record) override { return sink_.take(record); }
  Result<void> take_library(std::string_view code) override { return sink_.take_library(code); }
  Result<void> take_incompatible(SourceDatabase database, std::string_view key,
                                 const Incompatibility& cause) override {
    return sink_.take_incompatible(database, key, cause);
  }
  Result<void> take_command(SourceDatabase /*database*/, CommandWords /*words*/) override {
    return Error{"a command follows the RDB"};
  }

 private:
  RecordSink& sink_;
};

class RdbSource final : public Source {
 public:
  RdbSource(Tasks& tasks, std::unique_ptr<AofFiles> file) : tasks_(tasks), file_(std::move(file)) {}

  Result<void> read(RecordSink& sink) override {
    const std::uint64_t total = file_->bytes();
    RecordsOnly records(sink);
    Result<void> done = file_->read(records, AofLog::Part::kAll, [&](double part) {
      sink.advance(static_cast<std::uint64_t>(part * static_cast<double>(total)), total);
      tasks_.yield_if_due();
    });
    if (!done) return done;
    for (const std::string& text : file_->warnings()) sink.warn(text);
    sink.advance(total, total);
    return {};
  }

  std::uint64_t fingerprint() const override { return file_->fingerprint(); }

 private:
  Tasks& tasks_;
  std::unique_ptr<AofFiles> file_;
};

}  // namespace

Result<std::unique_ptr<Source>> open_redis_files(Tasks& tasks, const std::string& path,
                                                 const RedisFilesOptions& options) {
  Result<FoundFiles> found = find_redis_files(tasks, path);
  if (!found) return found.error();
  const bool is_rdb = found->files.size() == 1 && found->files.front().is_only_rdb;
  const UnixMs now = tasks.wall_ms();
  auto files =
      std::make_unique<AofFiles>(tasks.world().disk, std::move(*found),
                                 AofFiles::Options{.now = now, .allows_cut_end = options.allows_cut_end});
  if (!is_rdb) {
    return make_aof_source(tasks, std::move(files),
                           {.now = now,
                            .work_dir = options.work_dir,
                            .name_prefix = fmt::format("aof-{:016x}-", checksum(path))});
  }
  if (const Result<void> held = files->hold_open(kRdbReadings); !held) return held.error();
  return std::unique_ptr<Source>(std::make_unique<RdbSource>(tasks, std::move(files)));
}

}  // namespace ringhold::transfer

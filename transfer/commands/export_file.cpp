// An RDB file as the destination of an export. The file is written under a temporary name, and is renamed
// when it is complete.
#include <fmt/format.h>

#include <optional>
#include <utility>

#include "common/reactor/file_replacement.h"
#include "transfer/commands/export_destination.h"
#include "transfer/files/rdb_export.h"

namespace ringhold::transfer {

namespace {

// Appends to a file asynchronously, so that the next piece can be produced during the write.
class FileWriter {
 public:
  FileWriter(Tasks& tasks, std::unique_ptr<WritableFile> file) : tasks_(tasks), file_(std::move(file)) {}

  Result<void> append(std::string bytes) {
    if (Result<void> written = wait_for_append(); !written) return written;
    last_append_result_.reset();
    file_->append(std::move(bytes), [this](Result<void> outcome) {
      last_append_result_ = std::move(outcome);
      tasks_.wake();
    });
    return {};
  }
  Result<void> sync() {
    if (Result<void> written = wait_for_append(); !written) return written;
    return tasks_.await<Result<void>>([this](auto done) { file_->sync(std::move(done)); });
  }
  // Waits for the last append to finish, and returns its result.
  Result<void> wait_for_append() {
    tasks_.wait([this] { return last_append_result_.has_value(); });
    return *last_append_result_;
  }

 private:
  Tasks& tasks_;
  std::unique_ptr<WritableFile> file_;
  // The result of the last append, or nullopt while that append is running.
  std::optional<Result<void>> last_append_result_{std::in_place};
};

class FileDestination final : public ExportDestination {
 public:
  explicit FileDestination(const Context& context)
      : context_(context),
        disk_(context.tasks.world().disk),
        replacement_(disk_, context.request.places.front(), ".unfinished") {}

  Result<void> prepare() override {
    if (Result<void> free = check_path_available(); !free) return free;
    if (Result<void> allowed = check_not_in_use(); !allowed) return allowed;
    // Create the file now, so that a directory that cannot be written is noticed before the cluster is closed
    // to clients.
    if (!context_.request.load.is_dry_run) {
      if (const auto created = create_temporary_file(); !created) return created.error();
    }
    return {};
  }

  Result<Report> dry_run(ExportSource& source) override {
    const Result<void> read = source.try_snapshots([&] { return encode(source, nullptr); });
    return read ? Result<Report>(report(source, "would write")) : read.error();
  }

  Result<Report> write(ExportSource& source) override {
    const Result<void> written = source.try_snapshots([&]() -> Result<void> {
      auto created = create_temporary_file();
      if (!created) return created.error();
      FileWriter file(context_.tasks, std::move(*created));
      const Result<void> encoded = encode(source, &file);
      // Wait for the last append before the file is replaced or removed.
      static_cast<void>(file.wait_for_append());
      return encoded ? file.sync() : encoded;
    });
    // Another export may have finished in the meantime. commit() cannot check that, because by then this export
    // counts as finished itself.
    const Result<void> allowed = written ? check_not_in_use() : written;
    return allowed ? Result<Report>(report(source, "wrote")) : allowed.error();
  }

  Result<void> commit() override {
    // Check again, because another process may have created the file in the meantime.
    if (Result<void> free = check_path_available(); !free) return free;
    return context_.tasks.await<Result<void>>([this](auto done) { replacement_.commit(std::move(done)); });
  }

  std::string clean_up_after_failure() override {
    if (has_created_file_)
      static_cast<void>(context_.tasks.await<Result<void>>(
          [this](auto done) { disk_.remove_file(replacement_.temporary_path(), std::move(done)); }));
    return {};
  }

 private:
  Result<void> check_path_available() const {
    const std::string& path = replacement_.target();
    const Result<PathInfo> found = disk_.inspect_path(path);
    if (!found) return found.error();
    if (found->kind == PathInfo::Kind::kDirectory)
      return Error{fmt::format("{} is a directory; name a file, such as dump.rdb in it", path)};
    if (found->kind != PathInfo::Kind::kFile) return {};
    if (context_.request.load.existing != Existing::kReplace)
      return Error{fmt::format("{} exists; to overwrite it, say --replace", path)};
    return {};
  }

  // A Redis that has loaded the file saves its newer writes to the same path.
  Result<void> check_not_in_use() const {
    return disk_.file_exists(replacement_.target()) ? check_may_overwrite(context_, /*is_unfinished=*/false)
                                                    : Result<void>();
  }

  Result<std::unique_ptr<WritableFile>> create_temporary_file() {
    has_created_file_ = true;
    return context_.tasks.await<Result<std::unique_ptr<WritableFile>>>(
        [this](auto done) { disk_.create_file(replacement_.temporary_path(), std::move(done)); });
  }

  // Encodes all keys in the RDB format. If `file` is null, it only counts the bytes.
  Result<void> encode(ExportSource& source, FileWriter* file) {
    encoded_bytes_ = 0;
    const auto append = [this, file](std::string bytes) {
      encoded_bytes_ += bytes.size();
      return file != nullptr ? file->append(std::move(bytes)) : Result<void>();
    };
    const std::unique_ptr<RdbExport> rdb =
        RdbExport::make(append, source.time(), context_.request.format, context_.request.no_field_deadlines);
    const Result<ExportSource::Counts> counts = source.read(*rdb, file != nullptr ? "writing" : "checking");
    if (!counts) return counts.error();
    counts_ = *counts;
    if (const std::string warning = rdb->warning(); !warning.empty()) context_.progress.warn(warning);
    return rdb->finish();
  }

  Report report(const ExportSource& source, std::string_view verb) const {
    return export_report(verb, context_.request.places.front(), counts_, encoded_bytes_, source.time());
  }

  const Context& context_;
  Disk& disk_;
  FileReplacement replacement_;
  bool has_created_file_ = false;
  ExportSource::Counts counts_;
  std::uint64_t encoded_bytes_ = 0;
};

}  // namespace

std::unique_ptr<ExportDestination> make_file_destination(const Context& context) {
  return std::make_unique<FileDestination>(context);
}

}  // namespace ringhold::transfer

// An RDB file as the destination of an export. The file is written under a temporary name of its own, read back,
// and then renamed. The lock on FILE.export-lock keeps a second export away.
#include <fmt/format.h>

#include <filesystem>
#include <optional>
#include <utility>
#include <vector>

#include "common/base/checksum.h"
#include "common/reactor/file_replacement.h"
#include "transfer/commands/export_destination.h"
#include "transfer/commands/export_misfits.h"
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

// Keeps the libraries that do not fit out of the file.
class LibraryFilter final : public ForwardingSink {
 public:
  LibraryFilter(RecordSink& out, ExportMisfits& misfits, std::optional<rdb::Dialect> format)
      : ForwardingSink(out),
        misfits_(misfits),
        globals_{.has_server = format == rdb::Dialect::kValkey, .has_os = format.has_value()} {}

  Result<void> take_library(std::string_view code) override {
    return misfits_.admits_library(code, globals_) ? inner().take_library(code) : Result<void>();
  }

 private:
  ExportMisfits& misfits_;
  LuaGlobals globals_;
};

constexpr std::string_view kUnfinishedSuffix = ".unfinished";
constexpr std::size_t kRdbChecksumBytes = 8;

class FileDestination final : public ExportDestination {
 public:
  explicit FileDestination(const Context& context)
      : context_(context),
        disk_(context.tasks.world().disk),
        replacement_(disk_, context.request.places.front(),
                     fmt::format("{}-{:x}", kUnfinishedSuffix, context.tasks.world().rng.next())),
        misfits_(context.request.load.selection) {}

  Result<void> prepare() override {
    Result<void> free = check_path_available();
    if (free) free = check_not_in_use();
    if (free) free = lock();
    // Create a file now, so that a directory that cannot be written is noticed before any key is read.
    if (free) free = check_disk_space(0);
    // A dry run must not keep a real export away.
    if (context_.request.load.is_dry_run) unlock();
    return free;
  }

  Result<Report> dry_run(ExportSource& source) override {
    Result<void> fits = source.try_snapshots([&] { return encode(source, nullptr); });
    if (fits && !misfits_.refuses()) fits = check_disk_space(encoded_bytes_);
    return fits ? Result<Report>(report(source, "would write")) : fits.error();
  }

  Result<Report> write(ExportSource& source) override {
    Result<void> done = source.try_snapshots([&]() -> Result<void> {
      auto created = create_temporary_file();
      if (!created) return created.error();
      FileWriter file(context_.tasks, std::move(*created));
      const Result<void> encoded = encode(source, &file);
      // Wait for the last append before the file is replaced or removed.
      static_cast<void>(file.wait_for_append());
      return encoded ? file.sync() : encoded;
    });
    if (done) done = check_written(replacement_.temporary_path());
    // Another export may have finished in the meantime. commit() cannot check that, because by then this export
    // counts as finished itself.
    if (done) done = check_not_in_use();
    return done ? Result<Report>(report(source, "wrote")) : done.error();
  }

  std::string describe_skipped() const override { return misfits_.describe_skipped(); }

  Result<void> commit() override {
    // Check again, because another process may have created the file in the meantime.
    Result<void> done = check_path_available();
    if (done)
      done = context_.tasks.await<Result<void>>(
          [this](auto renamed) { replacement_.commit(std::move(renamed)); });
    if (done) done = check_final_name();
    unlock();
    return done;
  }

  std::string clean_up_after_failure() override {
    remove(replacement_.temporary_path());
    unlock();
    return {};
  }

 private:
  struct Piece {
    std::size_t bytes = 0;
    std::uint64_t checksum = 0;
  };

  std::string lock_path() const { return replacement_.target() + ".export-lock"; }

  void remove(const std::string& path) {
    static_cast<void>(
        context_.tasks.await<Result<void>>([&](auto done) { disk_.remove_file(path, std::move(done)); }));
  }

  // Takes the lock, and removes the temporary files of exports that were killed. A file system without locks is no
  // reason to refuse the export, because no two exports write to the same temporary file.
  Result<void> lock() {
    const bool has_existed = disk_.file_exists(lock_path());
    Result<LockAttempt> attempt = disk_.lock_file(lock_path());
    if (!attempt && !has_existed) remove(lock_path());
    if (!attempt) return {};
    if (attempt->lock == nullptr)
      return Error{fmt::format("another process{} is writing {}; nothing was changed. Let that one end first",
                               attempt->holder.empty() ? "" : " (" + attempt->holder + ")",
                               replacement_.target())};
    lock_ = std::move(attempt->lock);
    const std::filesystem::path prefix = replacement_.target() + std::string(kUnfinishedSuffix);
    const std::filesystem::path folder = prefix.has_parent_path() ? prefix.parent_path() : ".";
    if (const Result<std::vector<std::string>> names = disk_.list_directory(folder)) {
      for (const std::string& name : *names) {
        if (name.starts_with(prefix.filename().string())) remove(folder / name);
      }
    }
    return {};
  }

  void unlock() {
    if (lock_ != nullptr) remove(lock_path());
    lock_.reset();
  }

  // Allocates that much space beside the file, and gives it back.
  Result<void> check_disk_space(std::uint64_t bytes) {
    auto file = create_temporary_file();
    if (!file) return file.error();
    Result<void> allocated = context_.tasks.await<Result<void>>(
        [&](auto done) { (*file)->allocate(bytes, Zeros::kImplied, std::move(done)); });
    file->reset();
    remove(replacement_.temporary_path());
    return allocated;
  }

  Result<std::string> read(const std::string& path, std::uint64_t offset, std::size_t bytes_max) const {
    return context_.tasks.await<Result<std::string>>(
        [&](auto done) { disk_.read_range(path, offset, bytes_max, std::move(done)); });
  }

  static Error changed_error(const std::string& path) {
    return Error{fmt::format(
        "{} does not hold what the export has written: stop the process that changes it, or check the disk",
        path)};
  }

  // The final look reads the whole file before it takes the place of an older one. It does not use the file's own CRC,
  // which would take a fifth of the export's time.
  Result<void> check_written(const std::string& path) const {
    std::uint64_t offset = 0;
    for (const Piece& piece : written_pieces_) {
      const Result<std::string> bytes = read(path, offset, piece.bytes);
      if (!bytes) return bytes.error();
      if (checksum(*bytes) != piece.checksum) return changed_error(path);
      offset += piece.bytes;
    }
    return {};
  }

  // Its size and checksum then show that the file at the final name is that same file.
  Result<void> check_final_name() const {
    const Result<std::string> end =
        read(replacement_.target(), encoded_bytes_ - kRdbChecksumBytes, kRdbChecksumBytes + 1);
    if (!end) return end.error();
    return *end == last_bytes_ ? Result<void>() : changed_error(replacement_.target());
  }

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

  // A Redis that has loaded the file saves its newer writes to the same path. An export of an archive has no cluster
  // that remembers a switch, so it goes by who has written the file.
  Result<void> check_not_in_use() const {
    if (!disk_.file_exists(replacement_.target())) return {};
    if (!context_.request.from.empty()) {
      const Result<std::string> head = read(replacement_.target(), 0, RdbExport::kHeadBytes);
      if (head && !RdbExport::is_saved_by_server(*head)) return {};
    }
    return check_may_overwrite(context_, /*is_unfinished=*/false);
  }

  Result<std::unique_ptr<WritableFile>> create_temporary_file() {
    return context_.tasks.await<Result<std::unique_ptr<WritableFile>>>(
        [this](auto done) { disk_.create_file(replacement_.temporary_path(), std::move(done)); });
  }

  // Encodes all keys in the RDB format. If `file` is null, it only counts the bytes.
  Result<void> encode(ExportSource& source, FileWriter* file) {
    const Request& request = context_.request;
    encoded_bytes_ = 0;
    written_pieces_.clear();
    misfits_ = ExportMisfits(request.load.selection);
    const auto append = [this, file](std::string bytes) {
      encoded_bytes_ += bytes.size();
      last_bytes_ = bytes.substr(bytes.size() - kRdbChecksumBytes);
      if (file == nullptr) return Result<void>();
      written_pieces_.push_back({bytes.size(), checksum(bytes)});
      return file->append(std::move(bytes));
    };
    const auto on_misfit = [this](const Record& record, const Misfit& misfit) {
      misfits_.add_key(record.database, record.key, misfit);
    };
    const std::unique_ptr<RdbExport> rdb =
        RdbExport::make(append, source.time() + source.clock_lead(),
                        {.dialect = request.format,
                         .drops_field_deadlines = request.no_field_deadlines,
                         .on_misfit = on_misfit});
    LibraryFilter filter(*rdb, misfits_, request.format);
    const Result<ExportSource::Counts> counts = source.read(filter, file != nullptr ? "writing" : "checking");
    if (!counts) return counts.error();
    counts_ = {.keys = counts->keys - misfits_.skipped_keys(),
               .libraries = counts->libraries - misfits_.skipped_libraries()};
    if (const std::string warning = rdb->warning(); !warning.empty()) context_.progress.warn(warning);
    return rdb->finish();
  }

  Report report(const ExportSource& source, std::string_view verb) const {
    const std::string& path = context_.request.places.front();
    if (misfits_.refuses())
      return misfits_.refusal(fmt::format(
          "{} was not written, because the server that loads it might not be able to serve it", path));
    Report report = export_report(verb, path, counts_, encoded_bytes_, source.time());
    misfits_.add_to(report);
    return report;
  }

  const Context& context_;
  Disk& disk_;
  FileReplacement replacement_;
  std::unique_ptr<FileLock> lock_;
  ExportMisfits misfits_;
  ExportSource::Counts counts_;
  std::uint64_t encoded_bytes_ = 0;
  std::vector<Piece> written_pieces_;  // About one for each megabyte.
  std::string last_bytes_;             // The end of what has been encoded, which is finally the checksum.
};

}  // namespace

std::unique_ptr<ExportDestination> make_file_destination(const Context& context) {
  return std::make_unique<FileDestination>(context);
}

}  // namespace ringhold::transfer

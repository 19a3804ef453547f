// Implements `ringhold export`, which writes one point in time of an archive as an RDB file. To export a
// running cluster, it first backs up the cluster into the work directory.
#include <fmt/format.h>

#include <optional>
#include <set>
#include <utility>

#include "common/base/text.h"
#include "common/reactor/file_replacement.h"
#include "common/tenants/database_name.h"
#include "transfer/archive/archiver.h"
#include "transfer/base/times.h"
#include "transfer/commands/commands.h"
#include "transfer/commands/tenants.h"
#include "transfer/files/rdb_export.h"

namespace ringhold::transfer {

namespace {

// Forwards the selected keys, and maps their databases to the database numbers in the file.
class ExportFilter final : public RecordSink {
 public:
  ExportFilter(const Context& context, Selection selection, RecordSink& out)
      : context_(context), selection_(std::move(selection)), out_(out) {}

  Result<void> take(const Record& record) override {
    if (!selection().takes(record.database, record.key)) return {};
    const Result<Database> place = place_of(record.database);
    if (!place) return place.error();
    Record placed = record;
    placed.database = place->number;
    keys_ += record.is_last ? 1 : 0;
    return out_.take(placed);
  }
  Result<void> take_library(std::string_view code) override {
    if (selection().is_partial()) return {};
    ++libraries_;
    return out_.take_library(code);
  }
  Result<void> take_misfit(SourceDatabase database, std::string_view key, const MisfitCause& cause) override {
    return out_.take_misfit(database, key, cause);
  }
  void warn(std::string_view text) override { context_.progress.warn(text); }
  void advance(std::uint64_t done, std::uint64_t total) override {
    context_.progress.advance(done, total);
    context_.tasks.yield_if_due();
  }

  std::uint64_t keys() const { return keys_; }
  std::uint64_t libraries() const { return libraries_; }

 private:
  const Selection& selection() const { return selection_; }

  Result<Database> place_of(SourceDatabase source) {
    const std::optional<Database> target = selection().target_of(source);
    if (!target)
      return Error{fmt::format("database {} has keys, and --database gives its number to another one",
                               source_database_name(source))};
    filled_.add(*target);
    const Database one_redis{static_cast<std::uint8_t>(context_.request.one_redis_as.value_or(0))};
    if (filled_.has(kOneRedis) && filled_.has(one_redis))
      return Error{fmt::format(
          "the keys behind --one-redis need a database of their own in the file, and database {} has keys: "
          "name an empty one with --one-redis-as N, or choose with --database",
          name_of(one_redis))};
    return *target == kOneRedis ? one_redis : *target;
  }

  const Context& context_;
  Selection selection_;
  RecordSink& out_;
  DatabaseSet filled_;
  std::uint64_t keys_ = 0;
  std::uint64_t libraries_ = 0;
};

// Appends to a file asynchronously, so that the next piece can be produced during the write.
class FileWriter {
 public:
  FileWriter(Tasks& tasks, std::unique_ptr<WritableFile> file) : tasks_(tasks), file_(std::move(file)) {}

  Result<void> append(std::string bytes) {
    if (Result<void> written = settle(); !written) return written;
    bytes_ += bytes.size();
    outcome_.reset();
    file_->append(std::move(bytes), [this](Result<void> outcome) {
      outcome_ = std::move(outcome);
      tasks_.wake();
    });
    return {};
  }
  Result<void> sync() {
    if (Result<void> written = settle(); !written) return written;
    return tasks_.await<Result<void>>([this](auto done) { file_->sync(std::move(done)); });
  }
  // Waits for the last append to finish, and returns its result.
  Result<void> settle() {
    tasks_.wait([this] { return outcome_.has_value(); });
    return *outcome_;
  }
  std::uint64_t bytes() const { return bytes_; }

 private:
  Tasks& tasks_;
  std::unique_ptr<WritableFile> file_;
  // The result of the last append, or nullopt while that append is running.
  std::optional<Result<void>> outcome_{std::in_place};
  std::uint64_t bytes_ = 0;
};

Result<void> check_destination(const Context& context, const std::string& path) {
  const Result<PathInfo> found = context.tasks.world().disk.inspect_path(path);
  if (!found) return found.error();
  if (found->kind == PathInfo::Kind::kDirectory)
    return Error{fmt::format("{} is a directory; name a file, such as dump.rdb in it", path)};
  if (found->kind == PathInfo::Kind::kFile && context.request.load.existing != Existing::kReplace)
    return Error{fmt::format("{} exists; to overwrite it, say --replace", path)};
  return {};
}

Result<Report> write_export(const Context& context, FileWriter& file, std::set<std::string>& damaged) {
  const Request& request = context.request;
  const Result<std::unique_ptr<ObjectStore>> store =
      context.open_store(request.from.empty() ? request.work_dir + "/export" : request.from);
  if (!store) return store.error();
  if (request.from.empty()) {
    const Result<Archived> archived =
        archive(context.cluster, **store, context.progress,
                {.is_temporary = true, .name = "export " + request.places.front(), .is_stopping = [] {
                   return false;
                 }});
    if (!archived) return archived.error();
  }
  CutRequest cut = context.cut();
  if (!request.from.empty()) cut.damaged = &damaged;
  const auto source = open_archive(context, **store, cut);
  if (!source) return source.error();
  Selection selection = request.load.selection;
  if (!selection.source_tenant().empty()) {
    if (const Result<void> found = select_source_tenant((*source)->read_users(), selection); !found)
      return found.error();
  } else if ((*source)->has_tenants()) {
    context.progress.warn("the keys of tenants are left out: export each with --tenant");
  }
  (*source)->want_only(selection.sources());
  const UnixMs time = (*source)->time_by_clock();
  const std::unique_ptr<RdbExport> rdb =
      RdbExport::make([&file](std::string bytes) { return file.append(std::move(bytes)); }, time,
                      request.format, request.no_field_deadlines);
  ExportFilter filter(context, std::move(selection), *rdb);
  context.progress.begin("writing");
  Result<void> written = (*source)->read(filter);
  if (written) written = rdb->finish();
  if (written) written = file.sync();
  if (!written) return written.error();
  if (const std::string warning = rdb->warning(); !warning.empty()) context.progress.warn(warning);
  Report report;
  report.lines.push_back(fmt::format("wrote {} and {} to {} ({}), as of {}", counted(filter.keys(), "key"),
                                     counted(filter.libraries(), "library"), request.places.front(),
                                     format_bytes(file.bytes()), format_time(time)));
  report.fields.time("time", time).number("keys", filter.keys()).number("libraries", filter.libraries());
  report.fields.number("bytes", file.bytes());
  return report;
}

// After a damaged snapshot, the export starts the file again without that snapshot.
Result<Report> export_to(const Context& context, const std::string& path) {
  for (std::set<std::string> damaged;;) {
    auto created = context.tasks.await<Result<std::unique_ptr<WritableFile>>>(
        [&](auto done) { context.tasks.world().disk.create_file(path, std::move(done)); });
    if (!created) return created.error();
    FileWriter file(context.tasks, std::move(*created));
    const std::size_t known = damaged.size();
    Result<Report> report = write_export(context, file, damaged);
    // Wait for the last append before the file is replaced or removed.
    const Result<void> settled = file.settle();
    if (damaged.size() == known) return report;
    if (!settled) return settled.error();
  }
}

}  // namespace

Result<Report> run_export(const Context& context) {
  Tasks& tasks = context.tasks;
  Disk& disk = tasks.world().disk;
  const FileReplacement replacement(disk, context.request.places.front(), ".unfinished");
  const std::string& path = replacement.target();
  const std::string& unfinished = replacement.temporary_path();
  if (const Result<void> free = check_destination(context, path); !free) return free.error();
  Result<Report> report = export_to(context, unfinished);
  // Check again, because another process may have created the file in the meantime.
  Result<void> placed = report ? check_destination(context, path) : report.error();
  if (placed) placed = tasks.await<Result<void>>([&](auto done) { replacement.commit(std::move(done)); });
  if (placed) return report;
  static_cast<void>(
      tasks.await<Result<void>>([&](auto done) { disk.remove_file(unfinished, std::move(done)); }));
  return placed.error();
}

}  // namespace ringhold::transfer

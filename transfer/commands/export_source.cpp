#include "transfer/commands/export_source.h"

#include <fmt/format.h>

#include <optional>
#include <utility>

#include "common/tenants/database_name.h"
#include "transfer/archive/archiver.h"
#include "transfer/commands/tenants.h"
#include "transfer/redis/redis_commands.h"

namespace ringhold::transfer {

namespace {

constexpr std::string_view kTenantsAreLeftOut =
    "the keys of tenants are left out: export each with --tenant, to a target of its own or into an "
    "empty database with --database 0=N";

// Passes on the records that the command line selects, with the database numbers that they get in the
// destination.
class ExportFilter final : public ForwardingSink {
 public:
  ExportFilter(const Context& context, Selection selection, RecordSink& out)
      : ForwardingSink(out),
        context_(context),
        selection_(std::move(selection)),
        url_database_(database_of_target(context.request)) {}

  Result<void> take(const Record& record) override {
    if (!selection_.takes(record.database, record.key)) return {};
    const Result<Database> place = destination_of(record.database);
    if (!place) return place.error();
    const SourceDatabase origin = selection_.number_of(record.database).value_or(record.database);
    // As in every Redis client, the number in the URL says where to write. It selects nothing.
    if (url_database_ && *url_database_ != place->number)
      return Error{
          fmt::format("the URL ends with /{0}, but the keys of database {1} would go to database {2}; "
                      "nothing was changed. Remove /{0} to let "
                      "them go there, put them into database {0} with --database {1}={0}, or select other "
                      "databases with --database",
                      *url_database_, source_database_name(origin), place->number)};
    Record placed = record;
    placed.database = place->number;
    origins_.try_emplace(place->number, origin);
    keys_ += record.is_last ? 1 : 0;
    return inner().take(placed);
  }
  Result<void> take_library(std::string_view code) override {
    if (selection_.is_partial()) return {};
    ++libraries_;
    return inner().take_library(code);
  }
  void warn(std::string_view text) override { context_.progress.warn(text); }
  void advance(std::uint64_t done, std::uint64_t total) override {
    context_.progress.advance(done, total);
    context_.tasks.yield_if_due();
  }

  std::uint64_t keys() const { return keys_; }
  std::uint64_t libraries() const { return libraries_; }
  const ExportSource::Origins& origins() const { return origins_; }

 private:
  Result<Database> destination_of(SourceDatabase source) {
    const std::optional<Database> target = selection_.target_of(source);
    if (!target)
      return Error{fmt::format("database {} has keys, and --database gives its number to another one",
                               source_database_name(source))};
    used_databases_.add(*target);
    const Database one_redis{static_cast<std::uint8_t>(context_.request.one_redis_as.value_or(0))};
    if (used_databases_.has(kOneRedis) && used_databases_.has(one_redis))
      return Error{fmt::format(
          "the keys behind --one-redis need a database of their own in the export, and database {} has keys: "
          "name an empty one with --one-redis-as N, or choose with --database",
          name_of(one_redis))};
    return *target == kOneRedis ? one_redis : *target;
  }

  const Context& context_;
  Selection selection_;
  std::optional<SourceDatabase> url_database_;
  DatabaseSet used_databases_;
  ExportSource::Origins origins_;
  std::uint64_t keys_ = 0;
  std::uint64_t libraries_ = 0;
};

Result<void> clear_archive(ObjectStore& store) {
  const Result<std::vector<std::string>> volumes = store.list("data");
  if (!volumes) return volumes.error();
  for (const std::string& volume : *volumes) {
    if (Result<void> removed = store.remove_folder("data/" + volume); !removed) return removed;
  }
  return store.remove_folder("index");
}

}  // namespace

Result<void> ExportSource::refresh() {
  const Request& request = context_.request;
  source_.reset();
  if (is_from_file()) return {};
  if (store_ == nullptr) {
    auto opened = context_.open_store(request.from.empty() ? request.work_dir + "/export" : request.from);
    if (!opened) return opened.error();
    store_ = std::move(*opened);
  } else if (request.from.empty()) {
    if (Result<void> cleared = clear_archive(*store_); !cleared) return cleared;
  }
  if (!request.from.empty()) return {};
  const Result<Archived> archived =
      archive(context_.cluster, *store_, context_.progress,
              {.is_temporary = true, .name = "export " + request.places.front(), .is_stopping = [] {
                 return false;
               }});
  return archived ? Result<void>() : archived.error();
}

bool ExportSource::is_from_file() const {
  const std::string& from = context_.request.from;
  if (from.empty() || from.find("://") != std::string::npos) return false;
  const Result<PathInfo> found = context_.tasks.world().disk.inspect_path(from);
  return found && found->kind == PathInfo::Kind::kFile;
}

Result<void> ExportSource::open_file() {
  const Request& request = context_.request;
  if (!request.to.empty()) return Error{"--to needs an archive; a file holds only one point in time"};
  Result<ServerFiles> file =
      open_server_files(context_.tasks, {request.from}, request.partial, context_.cut().databases);
  if (!file) return file.error();
  file_ = std::move(*file);
  if (!file_.missing.empty() && !request.partial)
    return Error{file_.missing +
                 ": restore the files of all shards into a cluster and export that, or say --partial to do "
                 "without these keys"};
  if (!file_.missing.empty()) context_.progress.warn(file_.missing);
  selection_ = request.load.selection;
  if (!selection_.source_tenant().empty()) return select_source_tenant(file_.users, selection_);
  if (!file_.users.tenants().all().empty()) context_.progress.warn(kTenantsAreLeftOut);
  return {};
}

Result<void> ExportSource::open() {
  if (is_from_file()) return open_file();
  CutRequest cut = context_.cut();
  if (!context_.request.from.empty()) cut.damaged = &damaged_snapshots_;
  auto opened = open_archive(context_, *store_, cut);
  if (!opened) return opened.error();
  source_ = std::move(*opened);
  selection_ = context_.request.load.selection;
  if (!selection_.source_tenant().empty()) {
    if (Result<void> found = select_source_tenant(source_->read_users(), selection_); !found) return found;
  } else if (source_->has_tenants()) {
    context_.progress.warn(kTenantsAreLeftOut);
  }
  source_->want_only(selection_.sources());
  return {};
}

// The loop ends, because it repeats only after another snapshot was found to be damaged, and that snapshot is
// not tried again.
Result<void> ExportSource::try_snapshots(const std::function<Result<void>()>& attempt) {
  for (;;) {
    const std::size_t known = damaged_snapshots_.size();
    Result<void> done = open();
    if (done) done = attempt();
    if (damaged_snapshots_.size() == known) return done;
  }
}

Result<ExportSource::Counts> ExportSource::read(RecordSink& sink, std::string_view stage) {
  ExportFilter filter(context_, selection_, sink);
  context_.progress.begin(stage);
  Source& source = file_.source != nullptr ? *file_.source : *source_;
  if (const Result<void> read = source.read(filter); !read) return read.error();
  advise_renumbering(filter.origins());
  return Counts{filter.keys(), filter.libraries(), filter.origins()};
}

// The manual recommends `import --database 0=1`, and the application's old URL leads to database 0.
void ExportSource::advise_renumbering(const Origins& origins) {
  if (origins.empty() || origins.contains(0) || selection_.renames() || context_.request.one_redis_as) return;
  const std::uint32_t number = origins.begin()->first;
  if ((selection_.chooses_databases() && number != 1) || std::exchange(has_advised_renumbering_, true))
    return;
  context_.progress.warn(
      fmt::format("the export has no keys for database 0, and keeps the number of database {0}. If you "
                  "imported with `--database 0={0}` "
                  "and your applications will use database 0 again, export with `--database {0}=0`",
                  number));
}

std::optional<SourceDatabase> database_of_target(const Request& request) {
  const Result<RedisUrl> url = parse_redis_url(request.places.front());
  return url ? url->database : std::nullopt;
}

}  // namespace ringhold::transfer

// A running Redis as the destination of an export. All keys are encoded twice: first for the plan, which a dry run
// and a real run share, and then to send the keys.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <bit>
#include <cstdlib>
#include <optional>
#include <utility>

#include "common/base/checksum.h"
#include "common/base/shell_word.h"
#include "common/base/text.h"
#include "transfer/base/times.h"
#include "transfer/commands/commands.h"
#include "transfer/commands/export_contents.h"
#include "transfer/commands/export_destination.h"
#include "transfer/export/redis_libraries.h"
#include "transfer/export/redis_room.h"

namespace ringhold::transfer {

namespace {

// Returns the databases of the destination that the command line allows the export to fill.
DatabaseSet destination_databases(const Request& request) {
  const Selection& selection = request.load.selection;
  DatabaseSet databases = selection.targets(/*with_one_redis=*/selection.source_tenant().empty());
  if (databases.has(kOneRedis))
    databases.add(Database{static_cast<std::uint8_t>(request.one_redis_as.value_or(0))});
  databases.remove(kOneRedis);
  if (const std::optional<SourceDatabase> only = database_of_target(request))
    return *only < kSelectableDatabases ? databases & DatabaseSet(std::uint64_t{1} << *only) : DatabaseSet();
  return databases;
}

std::string describe_clock_difference(UnixMs difference) {
  return fmt::format("{} {}", format_period(std::chrono::milliseconds(std::abs(difference))),
                     difference > 0 ? "ahead of" : "behind");
}

class RedisDestination final : public ExportDestination {
 public:
  RedisDestination(const Context& context, ClosingJob* closing)
      : context_(context),
        request_(context.request),
        closing_(closing),
        contents_{ExportMisfits(request_.load.selection)},
        allowed_databases_(destination_databases(request_)) {}

  Result<void> prepare() override {
    Result<RedisSourceOptions> options = redis_options(context_);
    if (!options) return options.error();
    options_ = std::move(*options);
    if (Result<void> connected = connect(); !connected) return connected;
    used_at_start_ = used_databases();
    return check_not_repeated();
  }

  Result<Report> dry_run(ExportSource& source) override {
    Result<void> fits = source.try_snapshots([&]() -> Result<void> {
      clocks_ = {.cluster_lead = source.clock_lead()};
      Result<ExportContents> read = read_contents(context_, source, target_->abilities(), clocks_, nullptr);
      if (read) contents_ = std::move(*read);
      return read ? Result<void>() : read.error();
    });
    if (fits && contents_.misfits.refuses())
      return contents_.misfits.refusal(name() + " cannot hold everything, and was not changed");
    if (fits) fits = plan();
    // The user may take hours to confirm, so all checks are repeated after each confirmation.
    while (fits && needs_confirmation()) {
      confirmed_databases_.add(databases_to_empty());
      const std::string question =
          fmt::format("Delete {} of {}?", describe_existing(databases_to_empty()), name());
      if (!request_.load.confirm(question)) return Error{"nothing was changed"};
      fits = plan();
    }
    return fits ? Result<Report>(report(source, /*is_plan=*/true)) : fits.error();
  }

  Result<Report> write(ExportSource& source) override {
    if (Result<Report> planned = dry_run(source); !planned || !planned->failure.empty()) return planned;
    // Sending changes what the target knows about the databases, so the report is made first.
    Report done = report(source, /*is_plan=*/false);
    Result<void> whole = begin_sending();
    if (whole) whole = send_keys(source);
    look_.emplace(*target_, context_.progress, replicas_);
    if (whole) whole = look_->check_everything(databases_to_write_, contents_.state, clocks_);
    return whole ? Result<Report>(std::move(done)) : whole.error();
  }

  std::string describe_skipped() const override { return contents_.misfits.describe_skipped(); }

  // A replica that took over with the markers would let a repeated command delete newer writes.
  Result<void> commit() override {
    const Result<void> ended = sender_->end();
    return ended ? look_->check_replicated() : ended;
  }

  std::string clean_up_after_failure() override {
    if (!sender_ || !sender_->has_written()) return {};
    return fmt::format(
        "{} is incomplete, so do not use it; to start over, {}", name(),
        request_.load.selection.has_match()
            ? fmt::format("empty its {} with FLUSHDB, and repeat the command", describe(databases_to_write_))
            : "repeat the command with --replace");
  }

 private:
  const std::string& name() const { return request_.places.front(); }
  bool replaces() const { return request_.load.existing == Existing::kReplace; }

  Result<void> connect() {
    target_.emplace(context_.tasks, options_);
    if (Result<void> opened = target_->open(); !opened) return opened;
    replicas_ = std::max(replicas_, target_->status_at_open().replicas().size());
    return {};
  }

  std::uint64_t existing(Database database) const { return target_->database(database).keys; }
  DatabaseSet nonempty_databases() const { return target_->nonempty_databases() & allowed_databases_; }
  DatabaseSet databases_to_empty() const { return target_->nonempty_databases() & databases_to_write_; }
  // The beginning of the marker of every export that selects the same keys as this one.
  std::string marker_prefix() const { return fmt::format("{:x} ", checksum(request_.load.selection.text())); }
  std::string describe_existing(DatabaseSet databases) const {
    std::uint64_t keys = 0;
    databases.for_each([&](Database database) { keys += existing(database); });
    return fmt::format("{} in {}", counted(keys, "key"), describe(databases));
  }

  // Returns the databases that have keys, unless these are what an unfinished export has left.
  DatabaseSet used_databases() const {
    DatabaseSet used;
    target_->nonempty_databases().for_each([&](Database database) {
      if (target_->database(database).marker.empty()) used.add(database);
    });
    return used;
  }

  // If these databases were exported before, any key shows that applications may use the server.
  Result<void> check_not_repeated() const {
    if (closing_ == nullptr || closing_->finished() == nullptr || !nonempty_databases().any()) return {};
    return check_may_overwrite(context_, /*is_unfinished=*/false);
  }

  Result<void> check_existing_keys() const {
    if (Result<void> allowed = check_not_repeated(); !allowed) return allowed;
    const DatabaseSet databases = databases_to_empty();
    if (!databases.any()) return {};
    const DatabaseSet used = used_databases() & databases;
    if (const DatabaseSet filled = without(used, used_at_start_); filled.any() && replaces())
      return Error{
          fmt::format("{} has got {} since this command began, from another export or from applications; "
                      "nothing was changed",
                      name(), describe_existing(filled))};
    if (replaces()) return check_may_overwrite(context_, /*is_unfinished=*/!used.any());
    return Error{fmt::format(
        "{} has {}{}; nothing was changed. {}", name(), describe_existing(databases),
        used.any() ? "" : ", from an export that has not ended",
        request_.load.selection.has_match()
            ? "With --match, export into an empty server or database"
            : "--replace empties the databases that the export fills, and --replace --dry-run names them. "
              "--database 0=N puts database 0 into an empty database instead")};
  }

  // Chooses the databases whose keys the export replaces. A database in which the export has no keys may belong to
  // another application, so it is left alone unless the user has named it, or the same export has failed there.
  Result<void> choose_databases_to_write() {
    databases_to_write_ = {};
    Result<void> usable;
    allowed_databases_.for_each([&](Database database) {
      const RedisTarget::DatabaseState& state = target_->database(database);
      const bool has_keys = contents_.state.keys[database.number].all() > 0;
      const bool is_named = request_.load.selection.chooses_databases() && state.is_usable;
      if (has_keys || is_named || state.marker.starts_with(marker_prefix()))
        databases_to_write_.add(database);
      if (has_keys && !state.is_usable && usable)
        usable = Error{fmt::format(
            "{0} {2} database {1}: {3}, or give the keys another database with --database {1}=N", name(),
            database.number, state.is_forbidden ? "does not let this user select" : "has no",
            state.is_forbidden ? "allow that" : "start it with `databases 16`")};
    });
    return usable;
  }

  // After `import --database 0=1`, the old Redis still has outdated keys in database 0, which is where the
  // applications' old URL leads. Only the user knows whether that is so.
  Result<void> check_database_0_is_not_forgotten() const {
    const Selection& selection = request_.load.selection;
    const bool has_chosen = !selection.takes_all() || request_.one_redis_as || options_.url.database;
    if (has_chosen || contents_.origins.empty() || existing({}) == 0 || databases_to_write_.has({}))
      return {};
    return Error{
        fmt::format("{0} has {1} in database 0, where the export has none; nothing was changed. If you "
                    "imported them with `--database 0={2}`, say "
                    "--database {2}=0 --replace to put the newer keys in their place. To leave them beside "
                    "database {2}, say --database {2}={2}",
                    name(), counted(existing({}), "key"), contents_.origins.begin()->first)};
  }

  // RedisTarget::open() has tried the commands that every export needs.
  Result<void> check_further_commands() {
    const auto needs = [this](std::string_view command) {
      return contents_.further_commands.contains(command);
    };
    Result<void> permitted;
    if (needs("PEXPIREAT")) permitted = target_->check_permitted({"PEXPIREAT", kExportMarker, "1"});
    if (permitted && needs("XADD"))
      permitted = target_->check_permitted({"XADD", kExportMarker, "*", "", ""});
    if (permitted && needs("XSETID")) permitted = target_->check_permitted({"XSETID", kExportMarker, "1"});
    return permitted;
  }

  // As with MIGRATE, keys keep their time to live if the server's clock differs from the cluster's.
  Result<void> compare_clocks() {
    const UnixMs difference =
        contents_.state.has_deadlines ? target_->status_at_open().clock_difference(clocks_.cluster_lead) : 0;
    clocks_.shift = std::abs(difference) > limits::kExportClockToleranceMs ? difference : 0;
    if (request_.from.empty() || std::abs(difference) <= limits::kExportArchiveClockToleranceMs) return {};
    return Error{
        fmt::format("the clock of {} is {} this machine's, so keys could expire at the wrong time; nothing "
                    "was changed. Correct the clock that is wrong",
                    name(), describe_clock_difference(difference))};
  }

  Result<void> plan_memory() {
    const Result<std::uint64_t> spare = check_room(*target_, databases_to_empty(), contents_.memory_bytes);
    if (spare) spare_bytes_ = *spare;
    return spare ? Result<void>() : spare.error();
  }

  void warn_of_kept_databases() const {
    if (const DatabaseSet left = without(nonempty_databases(), databases_to_write_); left.any())
      context_.progress.warn(fmt::format(
          "{} keeps its {}, where the export has none; if they are outdated, delete them with FLUSHDB",
          name(), describe_existing(left)));
  }

  bool needs_confirmation() const {
    return request_.load.confirm && !request_.load.is_dry_run &&
           without(databases_to_empty(), confirmed_databases_).any();
  }

  // Connects anew, and makes every check that can be made without changing the server. The markers are watched before
  // the keys that would be deleted are judged, so that the judgement still holds when they are deleted.
  Result<void> plan() {
    Result<void> fits = closing_ != nullptr ? closing_->refresh() : Result<void>();
    if (fits) fits = connect();
    if (fits) fits = choose_databases_to_write();
    if (fits) fits = check_database_0_is_not_forgotten();
    if (fits) fits = check_existing_keys();
    if (fits) fits = compare_clocks();
    if (fits) fits = plan_memory();
    if (fits) fits = check_libraries(*target_, contents_.state.libraries, replaces());
    if (fits) fits = check_further_commands();
    if (fits && databases_to_empty().any()) fits = target_->check_permitted({"FLUSHDB", "SYNC"});
    if (fits) fits = check_replicas_answer(*target_, context_.progress);
    if (fits) fits = target_->watch_markers(databases_to_write_);
    if (fits) fits = check_existing_keys();
    if (fits) warn_of_kept_databases();
    return fits;
  }

  Result<void> begin_sending() {
    const bool keeps_other_keys = target_->status_at_open().info.databases().size() >
                                  static_cast<std::size_t>(std::popcount(databases_to_empty().bits()));
    sender_.emplace(
        *target_,
        RedisSender::Options{.databases = databases_to_write_,
                             .token = marker_prefix() + std::to_string(context_.tasks.world().rng.next()),
                             .spare_bytes = spare_bytes_,
                             .prevents_eviction = keeps_other_keys && target_->status_at_open().evicts()});
    return sender_->begin(databases_to_empty(), contents_.state.libraries);
  }

  Result<void> send_keys(ExportSource& source) {
    const auto sent = read_contents(context_, source, target_->abilities(), clocks_, &*sender_);
    if (!sent) return sent.error();
    if (sent->misfits.refuses() || sent->misfits.describe_skipped() != describe_skipped())
      return Error{name() + " has changed its settings during the export"};
    return sender_->drain();
  }

  // Returns the `ringhold verify` command that compares exactly what this export has copied.
  std::string verify_command() const {
    const Selection& selection = request_.load.selection;
    const DatabaseSet others = without(target_->nonempty_databases(), databases_to_write_);
    std::vector<std::string> databases;
    for (const auto& [number, origin] : contents_.origins) {
      // A renaming alone does not exclude the other databases.
      if (others.any() || selection.is_partial()) databases.push_back(std::to_string(number));
      if (origin != number) databases.push_back(fmt::format("{}={}", number, source_database_name(origin)));
    }
    std::string command =
        "ringhold verify " +
        shell_word(name().substr(0, options_.url.database ? name().rfind('/') : name().size()));
    if (!databases.empty()) command += fmt::format(" --database {}", fmt::join(databases, ","));
    if (!selection.source_tenant().empty()) command += " --tenant " + selection.source_tenant();
    return command;
  }

  Report report(const ExportSource& source, bool is_plan) const {
    ExportSource::Counts counts{.libraries = contents_.state.libraries.size()};
    std::vector<JsonObject> rows;
    allowed_databases_.for_each([&](Database database) {
      const std::uint64_t copied = contents_.state.keys[database.number].all();
      const std::uint64_t deleted = databases_to_write_.has(database) ? existing(database) : 0;
      counts.keys += copied;
      if (copied == 0 && existing(database) == 0) return;
      JsonObject& row = rows.emplace_back().number("database", database.number).number("deleted", deleted);
      row.number("copied", copied).number("left", existing(database) - deleted);
    });
    Report report =
        export_report(is_plan ? "would copy" : "copied", name(), counts, contents_.bytes, source.time());
    if (databases_to_empty().any())
      report.lines.insert(report.lines.begin(),
                          fmt::format("{} {} of {}", is_plan ? "would delete" : "deleted",
                                      describe_existing(databases_to_empty()), name()));
    contents_.misfits.add_to(report);
    if (clocks_.shift != 0)
      report.lines.push_back(fmt::format(
          "the clock of {} is {} the cluster's; expiry times {} moved, so that keys keep their time to live",
          name(), describe_clock_difference(clocks_.shift), is_plan ? "would be" : "were"));
    // Without --finish, the cluster goes on changing, so a comparison would find differences.
    if (!is_plan && request_.finish && counts.keys > 0) {
      const std::string skipped = describe_skipped();
      report.lines.push_back(
          fmt::format("to compare both sides, run `{}`{}", verify_command(),
                      skipped.empty() ? "" : fmt::format(", which will report the {} left out", skipped)));
      report.fields.text("verify", verify_command());
    }
    report.fields.list("plan", rows);
    return report;
  }

  const Context& context_;
  const Request& request_;
  ClosingJob* closing_;
  RedisSourceOptions options_;
  std::optional<RedisTarget> target_;
  std::optional<RedisSender> sender_;
  std::optional<FinalLook> look_;
  ExportContents contents_;
  ExportClocks clocks_;
  std::uint64_t spare_bytes_ = 0;  // The memory that the server is expected to have left at the end.
  std::size_t replicas_ = 0;       // The most replicas that the server has had at a connect().
  // The following sets hold databases of the destination.
  DatabaseSet allowed_databases_;    // The databases that the command line selects.
  DatabaseSet used_at_start_;        // The used_databases() when the command began.
  DatabaseSet databases_to_write_;   // The databases whose keys the export replaces.
  DatabaseSet confirmed_databases_;  // The databases that the user has agreed to empty.
};

}  // namespace

std::unique_ptr<ExportDestination> make_redis_destination(const Context& context, ClosingJob* closing) {
  return std::make_unique<RedisDestination>(context, closing);
}

}  // namespace ringhold::transfer

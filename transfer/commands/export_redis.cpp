// A running Redis as the destination of an export. All keys are encoded twice: first to find the keys that
// the server cannot hold, and then to send the keys.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <optional>
#include <utility>

#include "common/base/text.h"
#include "transfer/commands/commands.h"
#include "transfer/commands/export_contents.h"
#include "transfer/commands/export_destination.h"
#include "transfer/export/redis_libraries.h"

namespace ringhold::transfer {

namespace {

// Returns the databases of the destination that the command line allows the export to fill.
DatabaseSet destination_databases(const Request& request) {
  const Selection& selection = request.load.selection;
  DatabaseSet databases = selection.targets(/*with_one_redis=*/selection.source_tenant().empty());
  if (databases.has(kOneRedis))
    databases.add(Database{static_cast<std::uint8_t>(request.one_redis_as.value_or(0))});
  databases.remove(kOneRedis);
  return databases;
}

class RedisDestination final : public ExportDestination {
 public:
  RedisDestination(const Context& context, ClosingJob* closing)
      : context_(context),
        request_(context.request),
        closing_(closing),
        allowed_databases_(destination_databases(request_)) {}

  Result<void> prepare() override {
    Result<RedisSourceOptions> options = redis_options(context_);
    if (!options) return options.error();
    options_ = std::move(*options);
    const Result<void> connected = connect();
    return connected ? check_existing_keys() : connected;
  }

  Result<Report> dry_run(ExportSource& source) override {
    Result<void> fits = source.try_snapshots([&]() -> Result<void> {
      Result<ExportContents> read = read_contents(context_, source, target_->abilities(), nullptr);
      if (read) contents_ = std::move(*read);
      return read ? Result<void>() : read.error();
    });
    if (fits && !contents_.incompatible_keys.empty()) return incompatible_keys_report(contents_, name());
    if (fits) fits = reconnect_and_check();
    // The user may take hours to confirm, so all checks are repeated after each confirmation.
    while (fits && needs_confirmation()) {
      confirmed_databases_.add(databases_to_empty());
      const std::string question =
          fmt::format("Delete {} of {}?", describe_existing(databases_to_empty()), name());
      if (!request_.load.confirm(question)) return Error{"nothing was changed"};
      fits = reconnect_and_check();
    }
    return fits ? Result<Report>(report(source, /*is_plan=*/true)) : fits.error();
  }

  Result<Report> write(ExportSource& source) override {
    if (Result<Report> plan = dry_run(source); !plan || !plan->failure.empty()) return plan;
    const Result<void> sent =
        databases_to_write_.any() ? send_keys(source) : load_libraries(*target_, contents_.libraries);
    return sent ? Result<Report>(report(source, /*is_plan=*/false)) : sent.error();
  }

  std::uint64_t skipped_keys() const override { return contents_.skipped; }

  Result<void> commit() override { return sender_ ? sender_->end() : Result<void>(); }

  std::string clean_up_after_failure() override {
    if (!has_changed_keys_) return {};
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
    Result<RedisTarget> opened = RedisTarget::open(context_.tasks, options_);
    if (!opened) return opened.error();
    target_.emplace(std::move(*opened));
    nonempty_databases_ = marked_databases_ = {};
    allowed_databases_.for_each([this](Database database) {
      if (existing(database) > 0) nonempty_databases_.add(database);
      if (existing(database) > 0 && target_->databases()[database.number].has_marker)
        marked_databases_.add(database);
    });
    return {};
  }

  bool has_database(Database database) const { return database.number < target_->databases().size(); }
  std::uint64_t existing(Database database) const {
    return has_database(database) ? target_->databases()[database.number].keys : 0;
  }
  std::string describe_existing(DatabaseSet databases) const {
    std::uint64_t keys = 0;
    databases.for_each([&](Database database) { keys += existing(database); });
    return fmt::format("{} in {}", counted(keys, "key"), describe(databases));
  }

  Result<void> check_existing_keys() const {
    // If these databases were exported before, any key shows that applications may use the server. An export
    // of other databases endangers only the keys that it deletes.
    const bool is_repeated = closing_ != nullptr && closing_->finished() != nullptr;
    if (is_repeated ? nonempty_databases_.any() : replaces() && databases_to_empty().any()) {
      if (Result<void> allowed = check_may_overwrite(context_, marked_databases_.any()); !allowed)
        return allowed;
    }
    if (!nonempty_databases_.any() || replaces()) return {};
    return Error{fmt::format(
        "{} has {}{}; nothing was changed. {}", name(), describe_existing(nonempty_databases_),
        marked_databases_.any() ? ", from an export that has not ended" : "",
        request_.load.selection.has_match()
            ? "With --match, export into an empty server or database"
            : "--replace empties the databases that the export fills, and --replace --dry-run names them. "
              "--database 0=N puts database 0 into an empty database instead")};
  }

  Result<void> check_capacity() const {
    for (std::size_t number = target_->databases().size(); number < contents_.keys.size(); ++number) {
      if (contents_.keys[number].all == 0) continue;
      return Error{fmt::format(
          "{0} has no database {1}: start it with `databases 16`, or give the keys another database with "
          "--database {1}=N",
          name(), number)};
    }
    // This test catches only a server that is certainly too small. Redis needs more memory than the RESTORE
    // payloads take, except for values that it stores very compactly.
    if (target_->memory_bytes_max() == 0 || contents_.bytes <= target_->memory_bytes_max()) return {};
    return Error{fmt::format("the keys take about {}, and {} has room for {}: raise its maxmemory",
                             format_bytes(contents_.bytes), name(),
                             format_bytes(target_->memory_bytes_max()))};
  }

  // Chooses the databases whose keys the export replaces. A database in which the export has no keys may
  // belong to another application, so it is left alone unless the user has named it. A database that an
  // earlier call has chosen stays chosen.
  void choose_databases_to_write() {
    databases_to_write_.add(marked_databases_);
    allowed_databases_.for_each([this](Database database) {
      const bool is_named = request_.load.selection.chooses_databases() && has_database(database);
      if (contents_.keys[database.number].all > 0 || is_named) databases_to_write_.add(database);
    });
  }

  void warn_of_kept_databases() const {
    if (const DatabaseSet left = without(nonempty_databases_, databases_to_write_); left.any())
      context_.progress.warn(fmt::format(
          "{} keeps its {}, where the export has none; if they are outdated, delete them with FLUSHDB",
          name(), describe_existing(left)));
  }

  DatabaseSet databases_to_empty() const { return nonempty_databases_ & databases_to_write_; }
  bool needs_confirmation() const {
    return request_.load.confirm && !request_.load.is_dry_run &&
           without(databases_to_empty(), confirmed_databases_).any();
  }

  // Reconnects, and repeats all checks of the destination. Since the last check, the server may have changed
  // or dropped the idle connection, or another export may have finished.
  Result<void> reconnect_and_check() {
    Result<void> fits = closing_ != nullptr ? closing_->refresh() : Result<void>();
    if (fits) fits = connect();
    if (fits) choose_databases_to_write();
    if (fits) fits = check_existing_keys();
    if (fits) fits = check_capacity();
    if (fits) fits = check_libraries(*target_, contents_.libraries, replaces());
    if (fits && replaces() && databases_to_write_.any()) fits = target_->check_permitted({"FLUSHDB", "SYNC"});
    if (fits) warn_of_kept_databases();
    return fits;
  }

  Result<void> send_keys(ExportSource& source) {
    std::vector<std::uint32_t> numbers;
    databases_to_write_.for_each([&numbers](Database database) { numbers.push_back(database.number); });
    // The lowest database holds kExportMarker and is flushed first. So another export that is still writing
    // to this server stops at the first flush.
    for (const std::uint32_t number : replaces() ? numbers : std::vector<std::uint32_t>()) {
      if (Result<void> selected = target_->select(number); !selected) return selected;
      if (const Result<ReplyValue> flushed = target_->call({"FLUSHDB", "SYNC"}); !flushed)
        return flushed.error();
      has_changed_keys_ = true;
    }
    sender_.emplace(*target_, numbers.front(), std::to_string(context_.tasks.world().rng.next()));
    if (Result<void> begun = sender_->begin(); !begun) return begun;
    has_changed_keys_ = true;
    if (Result<void> loaded = load_libraries(*target_, contents_.libraries); !loaded) return loaded;
    const auto sent = read_contents(context_, source, target_->abilities(), &*sender_);
    if (!sent) return sent.error();
    if (!sent->incompatible_keys.empty())
      return Error{name() + " has changed its settings during the export"};
    Result<void> whole = sender_->drain();
    if (whole) whole = target_->check_nothing_evicted();
    for (const std::uint32_t number : numbers) {
      if (whole)
        whole = check_key_count(number, sent->keys[number], /*markers=*/number == numbers.front() ? 1 : 0);
    }
    // Select the database of kExportMarker again, because the sender assumes that it is selected.
    return whole ? target_->select(numbers.front()) : whole;
  }

  Result<void> check_key_count(std::uint32_t number, const ExportContents::KeyCounts& sent,
                               std::uint64_t markers) {
    const Result<void> selected = target_->select(number);
    const Result<ReplyValue> size = selected ? target_->call({"DBSIZE"}) : selected.error();
    if (!size) return size.error();
    const auto found = static_cast<std::uint64_t>(size->integer);
    if (found >= sent.without_expiry + markers && found <= sent.all + markers) return {};
    return Error{
        fmt::format("another client has written to database {} of {} during the export: stop that client",
                    number, name())};
  }

  // Returns the `ringhold verify` command that compares exactly what this export has copied.
  std::string verify_command() const {
    const Selection& selection = request_.load.selection;
    DatabaseSet others;
    without(DatabaseSet::shared(), databases_to_write_).for_each([&](Database database) {
      if (existing(database) > 0) others.add(database);
    });
    std::vector<std::string> databases;
    for (const auto& [number, origin] : contents_.origins) {
      // A renaming alone does not exclude the other databases.
      if (others.any() || selection.is_partial()) databases.push_back(std::to_string(number));
      if (origin != number) databases.push_back(fmt::format("{}={}", number, source_database_name(origin)));
    }
    std::string command =
        "ringhold verify " + name().substr(0, options_.url.database ? name().rfind('/') : name().size());
    if (!databases.empty()) command += fmt::format(" --database {}", fmt::join(databases, ","));
    if (!selection.source_tenant().empty()) command += " --tenant " + selection.source_tenant();
    return command;
  }

  Report report(const ExportSource& source, bool is_plan) const {
    ExportSource::Counts counts{.libraries = contents_.libraries.size()};
    std::vector<JsonObject> plan;
    allowed_databases_.for_each([&](Database database) {
      const std::uint64_t copied = contents_.keys[database.number].all;
      const std::uint64_t deleted = databases_to_write_.has(database) ? existing(database) : 0;
      counts.keys += copied;
      if (copied == 0 && existing(database) == 0) return;
      JsonObject& row = plan.emplace_back().number("database", database.number).number("deleted", deleted);
      row.number("copied", copied).number("left", existing(database) - deleted);
    });
    Report report =
        export_report(is_plan ? "would copy" : "copied", name(), counts, contents_.bytes, source.time());
    std::vector<std::string> before = contents_.incompatible_lines;
    if (databases_to_empty().any())
      before.push_back(fmt::format("{} {} of {}", is_plan ? "would delete" : "deleted",
                                   describe_existing(databases_to_empty()), name()));
    report.lines.insert(report.lines.begin(), before.begin(), before.end());
    // Without --finish, the cluster goes on changing, so a comparison would find differences.
    if (!is_plan && request_.finish && counts.keys > 0) {
      report.lines.push_back(fmt::format(
          "to compare both sides, run `{}`{}", verify_command(),
          contents_.skipped == 0
              ? ""
              : fmt::format(", which will report the {} left out", counted(contents_.skipped, "key"))));
      report.fields.text("verify", verify_command());
    }
    report.fields.list("plan", plan)
        .number("skipped", contents_.skipped)
        .list("misfits", contents_.incompatible_fields);
    return report;
  }

  const Context& context_;
  const Request& request_;
  ClosingJob* closing_;
  RedisSourceOptions options_;
  std::optional<RedisTarget> target_;
  std::optional<RedisSender> sender_;
  ExportContents contents_;
  // The following sets hold databases of the destination.
  DatabaseSet allowed_databases_;    // The databases that the command line selects.
  DatabaseSet nonempty_databases_;   // The databases that already have keys.
  DatabaseSet marked_databases_;     // The databases that have the marker key of an unfinished export.
  DatabaseSet databases_to_write_;   // The databases whose keys the export replaces.
  DatabaseSet confirmed_databases_;  // The databases that the user has agreed to empty.
  bool has_changed_keys_ = false;
};

}  // namespace

std::unique_ptr<ExportDestination> make_redis_destination(const Context& context, ClosingJob* closing) {
  return std::make_unique<RedisDestination>(context, closing);
}

}  // namespace ringhold::transfer

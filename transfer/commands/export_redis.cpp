// A running Redis as the destination of an export. All keys are encoded twice: first to find the keys that
// the server cannot hold, and then to send the keys.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "common/base/text.h"
#include "transfer/base/times.h"
#include "transfer/commands/commands.h"
#include "transfer/commands/export_destination.h"
#include "transfer/export/redis_sender.h"

namespace ringhold::transfer {

namespace {

// The keys and libraries that one pass over the export's source has found.
struct ExportContents {
  struct KeyCounts {
    std::uint64_t all = 0;
    std::uint64_t without_expiry = 0;  // The number of keys that cannot expire.
  };
  std::array<KeyCounts, kSelectableDatabases> keys{};
  std::vector<std::string> libraries;
  std::uint64_t bytes = 0;
  // The number of keys that the server cannot hold, by reason. Keys that --skip leaves out are not counted.
  std::map<IncompatibilityKind, std::uint64_t> incompatible_keys;
  // One line of text for each of the first keys that the server cannot hold.
  std::vector<std::string> incompatible_lines;
  // The same keys as JSON objects, for the machine-readable report.
  std::vector<JsonObject> incompatible_fields;
  // The number of keys that --skip leaves out.
  std::uint64_t skipped = 0;
};

// Encodes all keys, and passes them to the sender if there is one.
class EncodingPass final : public RecordSink {
 public:
  EncodingPass(const Context& context, const RedisAbilities& abilities, UnixMs time, RedisSender* sender)
      : context_(context), encoder_(abilities, time, context.request.no_field_deadlines), sender_(sender) {}

  Result<void> take(const Record& record) override {
    Result<std::optional<EncodedKey>> encoded = encoder_.take(record);
    if (!encoded) return encoded.error();
    if (!*encoded) return {};
    EncodedKey& key = **encoded;
    if (key.incompatibility) return take_incompatible(record.database, record.key, *key.incompatibility);
    if (key.has_losses && !std::exchange(has_warned_of_stream_losses_, true))
      context_.progress.warn(stream_losses_warning(record.key));
    ExportContents::KeyCounts& keys = contents_.keys.at(record.database);
    keys = {keys.all + 1, keys.without_expiry + (key.may_expire ? 0 : 1)};
    contents_.bytes += key.commands.largest_argument() + record.key.size();
    return sender_ != nullptr ? sender_->send(record.database, std::move(key.commands)) : Result<void>();
  }
  Result<void> take_library(std::string_view code) override {
    contents_.libraries.emplace_back(code);
    return {};
  }
  Result<void> take_incompatible(SourceDatabase database, std::string_view key,
                                 const Incompatibility& cause) override {
    const bool is_skipped = context_.request.load.selection.skips(cause.reason);
    ++(is_skipped ? contents_.skipped : contents_.incompatible_keys[cause.reason]);
    if (contents_.incompatible_fields.size() >= limits::kIncompatibleKeysNamedMax) return {};
    contents_.incompatible_lines.push_back(fmt::format("{} \"{}\" in database {}: {}",
                                                       is_skipped ? "leaving out" : "cannot export",
                                                       printable(key), database, cause.detail));
    JsonObject& fields = contents_.incompatible_fields.emplace_back();
    fields.text("key", printable(key))
        .number("database", database)
        .text("reason", incompatibility_name(cause.reason));
    return {};
  }

  Result<ExportContents> read(ExportSource& source) {
    const auto counts = source.read(*this, sender_ != nullptr ? "sending" : "checking");
    const Result<void> whole = counts ? encoder_.check_all_complete() : counts.error();
    if (!whole) return whole.error();
    return std::move(contents_);
  }

 private:
  const Context& context_;
  KeyEncoder encoder_;
  RedisSender* sender_;
  ExportContents contents_;
  bool has_warned_of_stream_losses_ = false;
};

std::string incompatibility_advice(IncompatibilityKind reason, std::uint64_t keys) {
  const char* remedy =
      reason == IncompatibilityKind::kModule ? "use a server that has the JSON module"
      : reason == IncompatibilityKind::kFieldDeadlines
          ? "use Redis 7.4 or Valkey 9, say --no-field-deadlines to let the fields last for ever"
      : reason == IncompatibilityKind::kTooLarge
          ? "raise the server's proto-max-bulk-len to that size and its "
            "client-query-buffer-limit to twice as much"
          : "rename the key";
  return fmt::format("{}: {}, or leave {} out with --skip {}", counted(keys, "key"), remedy,
                     keys == 1 ? "it" : "them", incompatibility_name(reason));
}

// Returns the databases of the destination that the command line allows the export to fill.
DatabaseSet destination_databases(const Request& request) {
  DatabaseSet databases = request.load.selection.targets(/*with_one_redis=*/true);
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

  Result<std::optional<Report>> prepare() override {
    Result<RedisSourceOptions> options = redis_options(context_);
    if (!options) return options.error();
    options_ = std::move(*options);
    if (const Result<void> connected = connect(); !connected) return connected.error();
    if (!may_be_in_use() || !request_.finish || !closing_->is_finished_here()) {
      const Result<void> allowed = check_existing_keys();
      return allowed ? Result<std::optional<Report>>(std::nullopt) : allowed.error();
    }
    Report report;
    report.lines.push_back(
        fmt::format("this export has finished before, so nothing was changed, and the cluster stays closed. "
                    "To overwrite {} "
                    "with the keys as of {}, say --replace --again",
                    name(), format_time(closing_->finished()->changed_at)));
    report.fields.flag("finished", true).flag("repeated", true);
    return std::optional(std::move(report));
  }

  Result<Report> dry_run(ExportSource& source) override {
    Result<void> fits = source.try_snapshots([&]() -> Result<void> {
      Result<ExportContents> read =
          EncodingPass(context_, target_->abilities(), source.time(), nullptr).read(source);
      if (read) contents_ = std::move(*read);
      return read ? Result<void>() : read.error();
    });
    if (fits && !contents_.incompatible_keys.empty()) return incompatible_keys_report();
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
    const Result<void> sent = databases_to_write_.any() ? send_keys(source) : send_libraries();
    return sent ? Result<Report>(report(source, /*is_plan=*/false)) : sent.error();
  }

  Result<void> commit() override { return sender_ ? sender_->end() : Result<void>(); }

  std::string clean_up_after_failure() override {
    if (!has_changed_keys_) return {};
    return name() + " is incomplete, so do not use it; to start over, repeat the command with --replace";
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

  // Returns true if applications may already be writing to the destination. After a successful --finish, the
  // applications use a Redis, and the cluster's keys are outdated.
  bool may_be_in_use() const {
    return closing_ != nullptr && closing_->finished() != nullptr && nonempty_databases_.any() &&
           !marked_databases_.any() && !request_.load.again;
  }

  Result<void> check_existing_keys() const {
    if (may_be_in_use())
      return Error{fmt::format(
          "`ringhold {}` has finished, so {} may have newer keys than the cluster; nothing was changed. To "
          "overwrite them all the same, say --replace --again",
          closing_->finished()->spec.title, name())};
    if (!nonempty_databases_.any() || replaces()) return {};
    return Error{fmt::format(
        "{} has {}{}; nothing was changed. {}", name(), describe_existing(nonempty_databases_),
        marked_databases_.any() ? ", from an export that has not ended" : "",
        request_.load.selection.has_match()
            ? "With --match, export into an empty server or database"
            : "--replace empties the databases that the export fills, and --replace --dry-run names them")};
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

  Result<void> check_libraries() {
    if (contents_.libraries.empty()) return {};
    const Result<std::vector<std::string>> present = target_->libraries();
    if (!present) return present.error();
    const auto is_exported = [this](const std::string& code) {
      return std::ranges::find(contents_.libraries, code) != contents_.libraries.end();
    };
    if (replaces() || std::ranges::all_of(*present, is_exported)) return {};
    return Error{name() +
                 " has other libraries of functions; --replace overwrites those that have the same names"};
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
    if (fits) fits = check_existing_keys();
    if (fits) fits = check_capacity();
    if (fits) fits = check_libraries();
    if (fits) choose_databases_to_write();
    return fits;
  }

  Result<void> send_libraries() {
    for (const std::string& code : contents_.libraries) {
      const Result<ReplyValue> loaded = target_->call({"FUNCTION", "LOAD", "REPLACE", code});
      if (!loaded)
        return Error{
            loaded.error().message +
            ". If another library there has a function of the same name, remove it with FUNCTION DELETE"};
    }
    return {};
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
    if (Result<void> loaded = send_libraries(); !loaded) return loaded;
    const auto sent = EncodingPass(context_, target_->abilities(), source.time(), &*sender_).read(source);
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

  Report incompatible_keys_report() const {
    std::vector<std::string> advice;
    for (const auto& [reason, keys] : contents_.incompatible_keys)
      advice.push_back(incompatibility_advice(reason, keys));
    Report report{.lines = contents_.incompatible_lines};
    report.fields.list("misfits", contents_.incompatible_fields);
    report.failure = fmt::format("{} cannot hold all keys, and was not changed. For {}", name(),
                                 fmt::join(advice, ". For "));
    return report;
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

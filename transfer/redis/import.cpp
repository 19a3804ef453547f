// Implements `ringhold import URL`. Without --follow, the source's data is first buffered in the work
// directory, and then loaded like a file.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/text.h"
#include "common/command/command_table.h"
#include "transfer/redis/backlog.h"
#include "transfer/redis/copies.h"
#include "transfer/redis/follow.h"
#include "transfer/redis/key_reader.h"
#include "transfer/redis/limits.h"
#include "transfer/redis/record_spool.h"
#include "transfer/redis/redis_commands.h"
#include "transfer/redis/replica_connection.h"
#include "transfer/redis/source_state.h"

namespace ringhold::transfer {

namespace {

// A buffered copy of the masters' data, read by PSYNC or by --scan. It is fetched only once, even if the
// import starts over.
class SpooledRedis {
 public:
  SpooledRedis(Tasks& tasks, Progress& progress, const Selection& selection,
               const RedisSourceOptions& options)
      : tasks_(tasks),
        progress_(progress),
        selection_(selection),
        scans_(options.scan),
        has_sentinels_(!options.url.sentinel_name.empty()),
        space_{tasks, options.work_dir},
        source_(tasks, options) {}

  RedisSource& source() { return source_; }
  UnixMs moment() const { return moment_; }

  // Precondition of both: fetch() has succeeded.
  const SourceState& state() const { return state_; }
  const std::optional<ClockOffset>& clock() const { return clock_; }

  // The masters are checked before and after the fetch. Keys that move between masters could be missed, and
  // a node that has restarted or lost its role may have answered with only some of its keys.
  Result<void> fetch() {
    if (moment_ != 0) return {};
    Result<void> done = source_.discover();
    if (done) done = confirm_masters();
    if (done) done = check_source();
    moment_ = tasks_.wall_ms();
    if (done) done = scans_ ? scan_masters() : copy_masters();
    if (done) done = confirm_masters();
    if (!done) return done;
    // A complete copy stays valid if its master has gone since.
    const Result<SourceState> after = SourceState::read(tasks_, source_);
    if (!after) return scans_ ? after.error() : Result<void>();
    if (done = after->check_is_still(state_, scans_); !done) return done;
    const Result<std::optional<ClockOffset>> clock = after->clock(selection_);
    if (!clock) return clock.error();
    const std::optional<ClockOffset>& later = *clock;
    if (clock_ && later && later->ahead_of(*clock_) != 0)
      return Error{
          "the source's clock has jumped while it was read; nothing was changed. Repeat the command"};
    return {};
  }

  Result<void> read(RecordSink& sink) {
    if (records_) return records_->replay(sink);
    MastersSink masters(source_, sink, copied_bytes());
    for (std::size_t master = 0; master < copies_.size(); ++master) {
      if (const Result<RdbSummary> read = masters.read_copy(master, *copies_[master]); !read)
        return read.error();
    }
    return {};
  }

 private:
  Result<void> confirm_masters() {
    return has_sentinels_ ? source_.check_no_failover() : source_.confirm_masters();
  }

  Result<void> check_source() {
    Result<SourceState> state = SourceState::read(tasks_, source_);
    if (!state) return state.error();
    state_ = std::move(*state);
    const Result<std::optional<ClockOffset>> clock = state_.clock(selection_);
    if (!clock) return clock.error();
    clock_ = *clock;
    const Result<void> whole = state_.check_nothing_is_left_behind(selection_);
    // A replica without a link refuses PSYNC by itself.
    return whole && scans_ ? state_.check_is_current() : whole;
  }

  std::uint64_t copied_bytes() const {
    std::uint64_t bytes = 0;
    for (const std::unique_ptr<Spool>& copy : copies_) bytes += copy == nullptr ? 0 : copy->size();
    return bytes;
  }

  Result<void> copy_masters() {
    progress_.begin("receiving");
    copies_.resize(source_.masters());
    return tasks_.run_all(copies_.size(), limits::kShardsAtOnce,
                          [this](std::size_t master) { return copy_master(master); });
  }

  Result<void> copy_master(std::size_t master) {
    const auto advance = [this](std::uint64_t /*bytes*/, std::uint64_t size) {
      progress_.advance(copied_bytes(), copies_.size() == 1 ? size : 0);
    };
    for (int attempt = 1;; ++attempt) {
      copies_[master] = std::make_unique<Spool>(space_, limits::kSpooledCopyBytesMax);
      ReplicaConnection connection(tasks_, source_, master);
      const Result<ReplicaConnection::Answer> answer = connection.open(std::nullopt, 0);
      Result<void> received = answer ? connection.receive_copy(*copies_[master], advance) : answer.error();
      if (received || connection.is_failure_permanent()) return received;
      if (attempt == limits::kCopyAttempts)
        return Error{received.error().message + "; see the source's log, or read it key by key with --scan"};
      progress_.warn(received.error().message + "; asking for the copy again");
      tasks_.sleep(limits::kReconnectPauseMax);
    }
  }

  Result<void> scan_masters() {
    progress_.begin("scanning");
    records_.emplace(space_);
    std::vector<KeyReader> readers;
    for (std::size_t master = 0; master < source_.masters(); ++master) {
      Result<KeyReader> reader = KeyReader::open(tasks_, source_, master);
      if (!reader) return reader.error();
      for (const auto& [database, keys] : reader->databases(selection_, progress_)) keys_ += keys;
      readers.push_back(std::move(*reader));
    }
    Result<void> done = selection_.is_partial() ? Result<void>() : keep_libraries(readers);
    for (KeyReader& reader : readers) {
      for (const auto& [database, keys] : reader.databases(selection_, progress_)) {
        if (done) done = scan_database(reader, database);
      }
    }
    return done;
  }

  Result<void> keep_libraries(std::vector<KeyReader>& readers) {
    std::set<std::string> known;
    for (std::size_t master = 0; master < readers.size(); ++master) {
      const Result<std::vector<std::string>> codes = readers[master].libraries(selection_, progress_);
      if (!codes) return codes.error();
      for (const std::string& code : *codes) {
        if (!known.insert(code).second) continue;
        Result<void> kept = master == 0
                                ? records_->take_library(code)
                                : records_->take_incompatible(0, code.substr(0, code.find('\n')),
                                                              library_of_other_master(source_, master));
        if (!kept) return kept;
      }
    }
    return {};
  }

  Result<void> scan_database(KeyReader& reader, SourceDatabase database) {
    return reader.scan(database, [&](KeyReader::Keys keys) {
      scanned_ += keys.size();
      progress_.advance(std::min(scanned_, keys_), keys_);
      std::erase_if(keys, [&](const std::string& key) { return !selection_.takes(database, key); });
      return reader.read(database, keys, *records_);
    });
  }

  Tasks& tasks_;
  Progress& progress_;
  const Selection& selection_;
  bool scans_;
  bool has_sentinels_;
  SpoolSpace space_;
  RedisSource source_;
  SourceState state_;  // Before the fetch.
  std::optional<ClockOffset> clock_;
  UnixMs moment_ = 0;
  std::vector<std::unique_ptr<Spool>> copies_;  // The RDB file of each master.
  std::optional<RecordSpool> records_;
  std::uint64_t keys_ = 0;
  std::uint64_t scanned_ = 0;
};

class SpooledRedisSource final : public Source {
 public:
  explicit SpooledRedisSource(SpooledRedis& redis) : redis_(redis) {}
  Result<void> read(RecordSink& sink) override { return redis_.read(sink); }
  std::uint64_t fingerprint() const override { return static_cast<std::uint64_t>(redis_.moment()); }

 private:
  SpooledRedis& redis_;
};

// True for commands that Ringhold lacks, but whose replicated form can be translated (see redis_writes.h).
bool is_followed_in_another_form(std::string_view name) {
  constexpr std::string_view kNames[] = {"delex",   "delifeq", "migrate",        "msetex",     "pfdebug",
                                         "xcfgset", "xdelex",  "restore-asking", "xidmprecord"};
  return name.starts_with("json.") ||
         std::find(std::begin(kNames), std::end(kNames), name) != std::end(kNames);
}

Result<void> add_unfollowed_commands(RedisNode& node, std::set<std::string>& names) {
  const Result<ReplyValue> stats = node.call({"INFO", "commandstats"});
  if (!stats) return stats.error();
  for (const auto& [name, calls] : RedisInfo(stats->text).fields_with("cmdstat_")) {
    if (calls.starts_with("calls=0,") || is_followed_in_another_form(name)) continue;
    if (name == "move" || name == "swapdb") names.insert(name);
    if (find_row(name) != nullptr) continue;
    const Result<ReplyValue> about = node.call({"COMMAND", "INFO", name});
    if (!about) return about.error();
    // The reply lists the command's name, its arity and its flags.
    if (about->elements.empty() || about->elements.front().elements.size() < 3) continue;
    for (const ReplyValue& flag : about->elements.front().elements[2].elements) {
      if (flag.text == "write") names.insert(name);
    }
  }
  return {};
}

void report_unfollowed_commands(RedisSource& source, Progress& progress, Report& report) {
  std::set<std::string> names;
  for (std::size_t master = 0; master < source.masters(); ++master) {
    Result<RedisNode> node = source.connect(source.address(master));
    if (const Result<void> added = node ? add_unfollowed_commands(*node, names) : node.error(); !added)
      progress.warn("the commands that the source has executed are not known: " + added.error().message);
  }
  std::string list;
  std::vector<JsonObject> objects;
  for (const std::string& name : names) {
    list.append(list.empty() ? "" : ", ").append(to_upper(printable(name)));
    objects.push_back(JsonObject().text("name", name));
  }
  if (!names.empty())
    report.lines.push_back("the source has executed commands that can stop --follow: " + list);
  report.fields.list("unfollowed_commands", objects);
}

Result<Report> import_once(Cluster& cluster, Progress& progress, const LoadRequest& request,
                           const RedisSourceOptions& options) {
  SpooledRedis redis(cluster.tasks(), progress, request.selection, options);
  decltype(OpenedSource::own_plan) own_plan;
  if (options.follow) {
    own_plan = [&](const Target& target, const Contents& contents, Report& report) {
      return preview_follow_plan(cluster, target, request, redis.source(), contents, report);
    };
  }
  Result<Report> report = load_source(
      cluster, progress, request, [&](const Target& target, UnixMs /*moment*/) -> Result<OpenedSource> {
        Result<void> good = redis.fetch();
        if (good && options.follow) good = check_selection_to_follow(request, redis.source());
        if (good && options.follow) good = redis.state().check_can_be_followed(request.selection, target);
        if (!good) return good.error();
        return OpenedSource{.source = std::make_unique<SpooledRedisSource>(redis),
                            .moment = redis.moment(),
                            .moment_by_clock = redis.moment(),
                            .is_live = true,
                            .may_repeat_keys = options.scan,
                            .clock = redis.clock(),
                            .same_if = SameLoad::kAlways,
                            .own_plan = own_plan};
      });
  if (report && request.is_dry_run) report_unfollowed_commands(redis.source(), progress, *report);
  if (report && request.is_dry_run && !options.scan)
    report_backlogs(cluster.tasks(), redis.source(), *report);
  return report;
}

}  // namespace

Result<Report> import_redis(Cluster& cluster, Progress& progress, const LoadRequest& request,
                            const RedisSourceOptions& options) {
  if (options.follow && options.scan)
    return Error{"--scan cannot follow the source: stop its writes, and import without --follow"};
  if (options.follow && (request.existing == Existing::kKeep || request.existing == Existing::kOverwrite))
    return Error{"--follow cannot merge: the source's commands need the keys as the source has them"};
  if (options.follow && request.ttl_remaining)
    return Error{"--follow always keeps the source's expiry times"};
  LoadRequest selected = request;
  selected.selection = with_database_of(options.url, request.selection);
  return options.follow && !request.is_dry_run ? follow_redis(cluster, progress, selected, options)
                                               : import_once(cluster, progress, selected, options);
}

}  // namespace ringhold::transfer

// Implements `ringhold verify`. It compares the source's keys with the cluster's, and then looks for keys
// that only the cluster has. Either side may change meanwhile, so a key that differs is only a suspect at
// first, and is read again.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/text.h"
#include "transfer/base/times.h"
#include "transfer/load/function_plan.h"
#include "transfer/redis/copies.h"
#include "transfer/redis/key_states.h"
#include "transfer/redis/limits.h"
#include "transfer/redis/redis_commands.h"

namespace ringhold::transfer {

namespace {

// The search for extra keys considers source databases below this number. The limit matters only for a
// renamed database that is empty at the source.
constexpr SourceDatabase kRenamedDatabasesSought = 4096;

std::string describe_deadline(UnixMs deadline) {
  return deadline == kNoDeadline ? "none" : format_time(deadline);
}

std::string describe_difference(const StatePair& pair) {
  if (pair.source.incompatibility)
    return fmt::format("does not fit (--skip {})", incompatibility_name(*pair.source.incompatibility));
  if (!pair.target.exists) return "is missing in the cluster";
  if (!pair.source.exists) return "is only in the cluster";
  if (pair.source.digest != pair.target.digest) return "has another value";
  if (!pair.source.change.empty()) return "is not exact: " + pair.source.change;
  return fmt::format("has another deadline: {} at the source, {} in the cluster",
                     describe_deadline(pair.source.deadline), describe_deadline(pair.target.deadline));
}

class Verification {
 public:
  Verification(Cluster& cluster, Progress& progress, const Selection& selection, const RedisSource& source,
               std::vector<KeyReader> readers, const Target& target)
      : cluster_(cluster),
        tasks_(cluster.tasks()),
        progress_(progress),
        selection_(selection),
        source_(source),
        target_(target),
        states_(cluster, source, std::move(readers), target) {}

  Result<Report> run() {
    Result<void> done = compare_source_keys();
    if (done) done = find_extra_keys();
    if (done) done = settle();
    if (done && !selection_.is_partial()) done = compare_libraries();
    if (!done) return done.error();
    if (!states_.json_get_error().empty())
      progress_.warn(
          "documents are compared only as the import reads them, since the source has refused JSON.GET: " +
          printable(states_.json_get_error(), 200));
    return make_report();
  }

 private:
  struct Suspect {
    StatePair states;
    MonoTime changed_at{};
    bool has_changed_in_cluster = false;
  };
  using Suspects = std::map<std::string, Suspect>;

  std::optional<Database> place_of(SourceDatabase database) const {
    const std::optional<Database> target = selection_.target_of(database);
    return target && target_.layout.has_owner(*target) ? target : std::nullopt;
  }

  Result<void> compare_source_keys() {
    progress_.begin("comparing");
    std::uint64_t total = 0;
    for (const KeyReader& reader : states_.readers()) {
      for (const auto& [database, keys] : reader.databases(selection_, progress_)) total += keys;
    }
    std::uint64_t scanned = 0;
    for (KeyReader& reader : states_.readers()) {
      for (const auto& entry : reader.databases(selection_, progress_)) {
        const SourceDatabase database = entry.first;
        Result<void> done = reader.scan(database, [&](KeyStates::Keys keys) {
          progress_.advance(std::min(scanned += keys.size(), total), total);
          std::erase_if(keys, [&](const std::string& key) { return !selection_.takes(database, key); });
          return compare(database, keys);
        });
        if (!done) return done;
      }
    }
    return {};
  }

  Result<void> compare(SourceDatabase database, const KeyStates::Keys& keys) {
    const std::optional<Database> place = place_of(database);
    const Result<std::vector<StatePair>> states =
        place ? states_.read(database, *place, keys)
              : std::vector<StatePair>(
                    keys.size(),
                    {.source = {.exists = true, .incompatibility = IncompatibilityKind::kDatabase}});
    if (!states) return states.error();
    for (std::size_t at = 0; at < keys.size(); ++at) {
      const StatePair& pair = (*states)[at];
      if (!pair.source.exists) continue;
      ++compared_;
      if (matches_or_is_skipped(pair)) continue;
      place ? suspect(database, keys[at], pair) : add_difference(database, keys[at], pair);
    }
    return suspect_count_ < limits::kSuspectsMax ? Result<void>() : settle();
  }

  // An import does not change the databases that the source does not use, so keys in those databases are not
  // differences.
  bool is_used_by_source(SourceDatabase database, Database place) {
    bool is_empty = true;
    for (const KeyReader& reader : states_.readers()) {
      for (const auto& [number, keys] : reader.databases(selection_, progress_)) {
        if (number == database && keys > 0) return true;
        is_empty = is_empty && keys == 0;
      }
    }
    const auto follows_there = [place](const LoadSpec& job) {
      return job.has_commands && job.databases.has(place);
    };
    return is_empty || selection_.chooses_databases() ||
           std::ranges::any_of(target_.all_open_jobs(), follows_there);
  }

  Result<void> find_extra_keys() {
    progress_.begin("looking for other keys");
    std::vector<std::pair<SourceDatabase, Database>> pairs;
    DatabaseSet others;
    std::uint64_t total = 0;
    for (SourceDatabase database = 0; database < (source_.has_databases() ? kRenamedDatabasesSought : 1);
         ++database) {
      const std::optional<Database> place = place_of(database);
      if (!place || !selection_.takes(database)) continue;
      if (!is_used_by_source(database, *place)) {
        others.add(*place);
        continue;
      }
      pairs.emplace_back(database, *place);
      for (const TargetShard& shard : target_.shards) total += shard.status.keys[place->number];
    }
    if (target_.filled(others).any())
      progress_.warn(fmt::format(
          "not compared, since only the cluster has keys there: {}. --database compares what it chooses",
          describe(target_.filled(others), target_.layout.tenants())));
    std::uint64_t scanned = 0;
    for (const TargetShard& shard : target_.shards) {
      ShardLink link(cluster_, shard.name);
      for (const auto& pair : pairs) {
        if (shard.status.keys[pair.second.number] == 0) continue;
        Result<void> done = scan_shard(link, pair.second, [&](KeyStates::Keys keys) {
          progress_.advance(std::min(scanned += keys.size(), total), total);
          return suspect_missing_keys(pair.first, std::move(keys));
        });
        if (!done) return done;
      }
    }
    return {};
  }

  Result<void> suspect_missing_keys(SourceDatabase database, KeyStates::Keys keys) {
    std::erase_if(keys, [&](const std::string& key) { return !selection_.takes(database, key); });
    const Result<KeyStates::Keys> absent = states_.absent_at_source(database, keys);
    if (!absent) return absent.error();
    for (const std::string& key : *absent) suspect(database, key, {});
    return suspect_count_ < limits::kSuspectsMax ? Result<void>() : settle();
  }

  // True if both sides are equal, or if --skip covers the key. A skipped key is counted.
  bool matches_or_is_skipped(const StatePair& pair) {
    if (states_.are_equal(pair.source, pair.target)) return true;
    const bool is_skipped = pair.source.incompatibility && selection_.skips(*pair.source.incompatibility);
    skipped_ += is_skipped ? 1 : 0;
    return is_skipped;
  }

  void suspect(SourceDatabase database, const std::string& key, const StatePair& states) {
    suspect_count_ += suspects_[database].try_emplace(key, Suspect{states, tasks_.now()}).second ? 1U : 0U;
  }

  Result<void> settle() {
    const MonoTime began = tasks_.now();
    while (suspect_count_ > 0) {
      const bool is_last = tasks_.now() - began >= limits::kVerifyTimeout;
      for (auto& [database, suspects] : suspects_) {
        for (auto next = suspects.begin(); next != suspects.end();) {
          if (Result<void> read = read_again(database, suspects, next, began, is_last); !read) return read;
        }
      }
      if (suspect_count_ > 0) tasks_.sleep(limits::kVerifyPause);
    }
    return {};
  }

  // Reads a batch of the mismatching keys again, from `next` on, and advances `next` past them.
  Result<void> read_again(SourceDatabase database, Suspects& suspects, Suspects::iterator& next,
                          MonoTime began, bool is_last) {
    KeyStates::Keys keys;
    for (auto at = next; at != suspects.end() && keys.size() < limits::kScanKeys; ++at)
      keys.push_back(at->first);
    const MonoTime now = tasks_.now();
    const Result<std::vector<StatePair>> states =
        states_.read(database, place_of(database).value_or(Database()), keys);
    if (!states) return states.error();
    for (const StatePair& pair : *states) {
      Suspect& suspect = next->second;
      const bool is_new_in_cluster = !states_.are_equal(pair.target, suspect.states.target);
      if (is_new_in_cluster || !states_.are_equal(pair.source, suspect.states.source))
        suspect = {pair, now, is_new_in_cluster || suspect.has_changed_in_cluster};
      const bool is_good = matches_or_is_skipped(pair);
      const bool is_at_rest = now - std::max(suspect.changed_at, began) >= limits::kVerifySettleTime;
      // A key that never changes in the cluster is not being replicated, so it differs even if the source
      // keeps changing it.
      const bool differs = !is_good && (is_at_rest || (is_last && !suspect.has_changed_in_cluster));
      if (differs) add_difference(database, next->first, pair);
      if (!is_good && !differs && is_last) ++undecided_;
      const bool is_settled = is_good || differs || is_last;
      suspect_count_ -= is_settled ? 1 : 0;
      next = is_settled ? suspects.erase(next) : std::next(next);
    }
    return {};
  }

  Result<void> compare_libraries() {
    for (const MonoTime until = tasks_.now() + limits::kVerifySettleTime;;
         tasks_.sleep(limits::kVerifyPause)) {
      const Result<std::vector<std::string>> codes =
          states_.readers().front().libraries(selection_, progress_);
      const Result<FunctionLibraries::Codes> present = codes ? read_libraries(cluster_) : codes.error();
      if (!present) return present.error();
      if (codes->empty() && !present->empty() &&
          std::ranges::none_of(target_.all_open_jobs(), &LoadSpec::has_functions)) {
        progress_.warn("functions are not compared, since only the cluster has some");
        return {};
      }
      std::map<std::string, std::string_view> found;
      for (const auto& [name, code] : *present) found[name] = "is only in the cluster";
      std::uint64_t skipped = 0;
      for (const std::string& code : *codes) {
        const Result<std::string> known = FunctionLibraries::name_of(code);
        const std::string name = known ? *known : code.substr(0, code.find('\n'));
        const auto other = present->find(name);
        const bool is_skipped = other == present->end() && selection_.skips(IncompatibilityKind::kFunction);
        skipped += is_skipped ? 1 : 0;
        found[name] = other == present->end() ? "is missing in the cluster" : "has other code";
        if (is_skipped || (other != present->end() && other->second == code)) found.erase(name);
      }
      if (!found.empty() && tasks_.now() < until) continue;
      skipped_ += skipped;
      for (const auto& [name, what] : found)
        add_difference(fmt::format("library '{}'", printable(name)), what,
                       JsonObject().text("library", name));
      return {};
    }
  }

  void add_difference(SourceDatabase database, const std::string& key, const StatePair& pair) {
    add_difference(fmt::format("key '{}' of database {}", printable(key, 200), database),
                   describe_difference(pair),
                   JsonObject().text("database", source_database_name(database)).text("key", key));
  }

  void add_difference(std::string_view subject, std::string_view what, JsonObject fields) {
    if (++differences_ > limits::kDifferencesNamedMax) return;
    report_.lines.push_back(fmt::format("{} {}", subject, what));
    named_.push_back(fields.text("detail", what));
  }

  Report make_report() {
    if (differences_ > named_.size())
      report_.lines.push_back(fmt::format("and {} more", differences_ - named_.size()));
    std::string line = fmt::format("compared {}: {}", counted(compared_, "key"),
                                   differences_ == 0 ? "no difference" : counted(differences_, "difference"));
    if (undecided_ > 0) line += fmt::format("; {} undecided, since they keep changing", undecided_);
    if (skipped_ > 0) line += fmt::format("; {} skipped, since they do not fit", skipped_);
    report_.lines.push_back(line);
    report_.fields.number("keys", compared_)
        .number("difference_count", differences_)
        .number("undecided", undecided_);
    report_.fields.number("skipped", skipped_).list("differences", named_);
    if (differences_ > 0) report_.failure = "the cluster differs from " + source_.name();
    return std::move(report_);
  }

  Cluster& cluster_;
  Tasks& tasks_;
  Progress& progress_;
  const Selection& selection_;
  const RedisSource& source_;
  const Target& target_;
  KeyStates states_;
  std::map<SourceDatabase, Suspects> suspects_;
  std::size_t suspect_count_ = 0;
  std::uint64_t compared_ = 0;
  std::uint64_t differences_ = 0;
  std::uint64_t undecided_ = 0;
  std::uint64_t skipped_ = 0;
  std::vector<JsonObject> named_;
  Report report_;
};

}  // namespace

Result<Report> verify_redis(Cluster& cluster, Progress& progress, const Selection& selection,
                            const RedisSourceOptions& options) {
  const Result<Target> target = survey(cluster);
  if (!target) return target.error();
  RedisSource source(cluster.tasks(), options);
  if (const Result<void> found = source.discover(); !found) return found.error();
  std::vector<KeyReader> readers;
  for (std::size_t master = 0; master < source.masters(); ++master) {
    Result<KeyReader> reader = KeyReader::open(cluster.tasks(), source, master);
    if (!reader) return reader.error();
    readers.push_back(std::move(*reader));
  }
  const Selection selected = with_database_of(options.url, selection);
  return Verification(cluster, progress, selected, source, std::move(readers), *target).run();
}

}  // namespace ringhold::transfer

#include "transfer/load/fit_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

#include "common/base/text.h"
#include "dataserver/backup/field_items.h"
#include "dataserver/backup/restorer.h"
#include "dataserver/backup/stream_items.h"
#include "dataserver/backup/value_items.h"
#include "dataserver/load/load_step.h"
#include "dataserver/scripts/script_engine.h"
#include "transfer/base/times.h"
#include "transfer/load/key_probe.h"

namespace ringhold::transfer {

namespace {

// The approximate memory overhead of the store. See dataserver/store/README.md.
constexpr std::size_t kKeyOverheadBytes = 28;
constexpr std::size_t kPackedItemOverheadBytes = 2;
constexpr std::size_t kTableItemOverheadBytes = 16;
constexpr std::size_t kPackedItemsMax = 256;
constexpr std::size_t kNumberDigitsMax = 20;

// Returns a lower bound for the memory of an item. An item that looks like a number may be stored in one
// byte.
std::size_t min_item_bytes(std::string_view item) {
  const bool may_be_number =
      !item.empty() && item.size() <= kNumberDigitsMax && item.back() >= '0' && item.back() <= '9';
  return may_be_number ? 1 : item.size();
}

// Stream entries may share their field names, so only the values are counted.
std::size_t min_stream_item_bytes(std::string_view bytes) {
  const std::optional<StreamItem> item = decode_stream_item(bytes);
  if (!item || item->kind != StreamItem::Kind::kEntry || !StreamFields::check(item->rest)) return 0;
  std::size_t least = 0;
  std::size_t index = 0;
  StreamFields::visit(
      item->rest, [](std::uint64_t /*count*/) {},
      [&](std::string_view text) { least += index++ % 2 == 1 ? min_item_bytes(text) : 0; });
  return least;
}

std::size_t min_timed_field_bytes(std::string_view item, std::string_view value, UnixMs now) {
  const std::optional<FieldItem> field = decode_field_item(item);
  if (!field || (field->deadline != kNoDeadline && field->deadline <= now)) return 0;
  return min_item_bytes(field->name) + min_item_bytes(value);
}

// Returns a lower bound for the memory that the record takes in the store.
std::size_t min_record_bytes(const Record& record, UnixMs now) {
  std::size_t least = record.is_first ? record.key.size() : 0;
  const auto& items = record.items;
  if (record.type == ValueType::kStream) {
    for (const std::string_view item : items) least += min_stream_item_bytes(item);
  } else if (record.has_field_deadlines) {
    for (std::size_t i = 0; i + 1 < items.size(); i += 2)
      least += min_timed_field_bytes(items[i], items[i + 1], now);
  } else {
    const std::size_t step = record.type == ValueType::kZset ? 2 : 1;  // Skip the scores.
    for (std::size_t i = 0; i < items.size(); i += step) least += min_item_bytes(items[i]);
  }
  return least;
}

std::string describe_incompatible_key(const IncompatibleKey& incompatibility) {
  if (incompatibility.reason == IncompatibilityKind::kFunction)
    return fmt::format("library '{}' does not fit: {}", printable(incompatibility.key),
                       incompatibility.detail);
  return fmt::format("key '{}' of database {} does not fit: {}", printable(incompatibility.key, 200),
                     source_database_name(incompatibility.database), incompatibility.detail);
}

void report_shards(const Contents& contents, const Target& target, Report& report) {
  std::vector<JsonObject> shards;
  for (std::size_t index = 0; index < target.shards.size(); ++index) {
    const TargetShard& shard = target.shards[index];
    shards.push_back(JsonObject()
                         .text("name", shard.name.name)
                         .number("bytes", contents.bytes[index])
                         .number("max_bytes", shard.info.memory_bytes_max));
  }
  report.fields.list("shards", shards);
}

Result<void> check_no_early_expiry(const Contents& contents, const Target& target) {
  if (!contents.early_shard) return {};
  const TargetShard& shard = target.shards[*contents.early_shard];
  return Error{fmt::format(
      "the clock of shard '{}' is {} ahead of this machine's, so keys would expire on arrival: correct "
      "the clock that is wrong",
      shard.name.name, format_period(std::chrono::milliseconds(shard.clock.ahead())))};
}

// Checks the tenants' memory quotas. The check is lenient for a tenant's own backup, which may be somewhat
// above the quota. A quota never prevents the restore of a whole cluster.
Result<void> check_quotas(const Contents& contents, const Selection& selection, bool is_earlier_state,
                          Progress& progress) {
  for (const Tenant& tenant : selection.written_tenants()) {
    std::uint64_t needed = 0;
    tenant.all_databases().for_each(
        [&](Database one) { needed = std::max(needed, contents.min_bytes_by_database[one.number]); });
    const std::uint64_t quota = tenant.settings.memory;
    if (quota == 0 || needed <= quota) continue;
    const std::string text = fmt::format(
        "tenant '{}' needs at least {} and has a quota of {}: raise it with `ringhold tenant set`",
        tenant.name, format_bytes(needed), format_bytes(quota));
    if (!is_earlier_state || (needed / 2 > quota && !selection.takes_all())) return Error{text};
    progress.warn(text);
  }
  return {};
}

}  // namespace

FitCheck::FitCheck(Tasks& tasks, Progress& progress, const Selection& selection, const Target& target,
                   const Options& options)
    : tasks_(tasks), progress_(progress), selection_(selection), target_(target), options_(options) {
  contents_.bytes.resize(target.shards.size());
}

FitCheck::~FitCheck() = default;

void FitCheck::advance(std::uint64_t done, std::uint64_t total) {
  progress_.advance(done, total);
  tasks_.yield_if_due();
}

void FitCheck::add_incompatible_key(SourceDatabase database, std::string_view key,
                                    const Incompatibility& cause) {
  const auto& [reason, detail, type] = cause;
  ++contents_.incompatible_keys[reason];
  if (reason == IncompatibilityKind::kModule)
    ++contents_.foreign_keys[type.empty() ? "values of other modules" : type];
  if (contents_.named.size() < limits::kIncompatibleKeysNamedMax || contents_.incompatible_keys[reason] == 1)
    contents_.named.push_back({database, std::string(key), reason, detail});
  if (reason == IncompatibilityKind::kFunction || reason == IncompatibilityKind::kDatabase) return;
  if (reason == IncompatibilityKind::kTooLarge ||
      contents_.left_out.size() < limits::kIncompatibleKeysKeptMax) {
    contents_.left_out.emplace(database, key);
  } else {
    contents_.has_all_left_out = false;
  }
}

Result<void> FitCheck::take_incompatible(SourceDatabase database, std::string_view key,
                                         const Incompatibility& cause) {
  const bool is_selected = cause.reason == IncompatibilityKind::kFunction ? !selection_.is_partial()
                                                                          : selection_.takes(database, key);
  if (is_selected) add_incompatible_key(database, key, cause);
  return {};
}

// `now` is the time at the shard, in the terms of the source's expiry times.
void FitCheck::count_life_span(const Record& record, std::size_t shard, UnixMs now) {
  const UnixMs source_now = options_.source_now.value_or(now);
  const auto note_if_early = [&](UnixMs deadline) {
    if (deadline != kNoDeadline && source_now < deadline && deadline <= now) contents_.early_shard = shard;
  };
  if (now - source_now > limits::kClockLeadMax.count()) {
    note_if_early(record.deadline);
    for (std::size_t i = 0; record.has_field_deadlines && i < record.items.size(); i += 2) {
      if (const std::optional<FieldItem> field = decode_field_item(record.items[i]))
        note_if_early(field->deadline);
    }
  }
  // A hash ends with its last field, so the life of a hash with expiring fields is not known.
  if (!record.is_last || record.has_field_deadlines) return;
  if (record.deadline == kNoDeadline) return contents_.life_spans.add(std::numeric_limits<UnixMs>::max());
  if (record.deadline > now) contents_.life_spans.add(record.deadline - std::max<UnixMs>(now, 0));
}

// Returns true if the record's value is too large for the shard. `bytes` is the total size of this record's
// items.
bool FitCheck::is_too_large(const Record& record, std::size_t bytes, const ShardInfo& shard) {
  if (record.type == ValueType::kString) {
    if (record.is_first && record.is_last) return bytes > shard.value_bytes_max;
    return (bytes_of_split_values_[{record.database, std::string(record.key)}] += bytes) >
           shard.value_bytes_max;
  }
  if (bytes <= shard.value_bytes_max || record.type == ValueType::kStream) return false;
  for (std::size_t i = 0; i < record.items.size(); ++i) {
    const std::size_t extra = record.has_field_deadlines && i % 2 == 0 ? FieldItem::kDeadlineBytes : 0;
    if (record.items[i].size() > shard.value_bytes_max + extra) return true;
  }
  return false;
}

Result<void> FitCheck::take(const Record& record) {
  if (!selection_.takes(record.database, record.key)) return {};
  const std::optional<Database> database = selection_.target_of(record.database);
  if (!database || !target_.layout.has_owner(*database)) {
    if (record.is_first)
      add_incompatible_key(record.database, record.key,
                           {IncompatibilityKind::kDatabase,
                            fmt::format("its database has no place here; give it one, as in --database {}=5",
                                        source_database_name(record.database))});
    return {};
  }
  if (!record.is_first && contents_.left_out.contains({record.database, std::string(record.key)})) return {};
  std::size_t bytes = 0;
  for (const std::string_view item : record.items) bytes += item.size();
  const std::size_t shard = target_.layout.owner(record.key, *database);
  const ShardInfo& info = target_.shards[shard].info;
  if (info.level < kOwnLevel && !can_hold(info.level, needs_of(record.form(), record.items)))
    return Error{
        fmt::format("key '{}' has a kind of value that its shard does not know yet: upgrade all its servers",
                    printable(record.key))};
  // Count the key twice, to leave room for the temporary name under which a large value is built.
  const std::size_t step_bytes_max = durable_step_bytes_max(info.level);
  const bool exceeds_step = info.is_durable && bytes + 2 * record.key.size() > step_bytes_max;
  const bool is_incompatible = is_too_large(record, bytes, info) || exceeds_step;
  const bool is_whole = record.is_first && record.is_last;
  if (!is_whole && (is_incompatible || record.is_last))
    bytes_of_split_values_.erase({record.database, std::string(record.key)});
  if (is_incompatible) {
    add_incompatible_key(
        record.database, record.key,
        {IncompatibilityKind::kTooLarge,
         fmt::format("a string or element may have {} at its shard{}", format_bytes(info.value_bytes_max),
                     exceeds_step ? ", and with its key " + format_bytes(step_bytes_max) : "")});
    return {};
  }
  const bool is_packed = is_whole && record.items.size() <= kPackedItemsMax;
  const UnixMs now = options_.now + target_.shards[shard].clock.ahead();
  const bool is_expired = record.deadline != kNoDeadline && record.deadline <= now;
  count_life_span(record, shard, now);
  if (!is_expired) {
    const std::size_t least = min_record_bytes(record, now);
    if (options_.probe != nullptr) options_.probe->take(record, *database, shard, bytes);
    contents_.keys_by_database[database->number] += record.is_last ? 1 : 0;
    contents_.min_bytes_by_database[database->number] += least;
    contents_.bytes[shard] +=
        bytes + (record.is_first ? record.key.size() + kKeyOverheadBytes : 0) +
        record.items.size() * (is_packed || record.type == ValueType::kList ? kPackedItemOverheadBytes
                                                                            : kTableItemOverheadBytes);
  }
  if (record.is_last) {
    contents_.databases.add(*database);
    ++contents_.keys;
    contents_.expired += is_expired ? 1 : 0;
  }
  return options_.builds_values && record.type != ValueType::kString ? build_in_scratch_store(record)
                                                                     : Result<void>();
}

Result<void> FitCheck::build_in_scratch_store(const Record& record) {
  if (scratch_store_ == nullptr)
    scratch_store_ = std::make_unique<Store>(StoreOptions{.value_bytes_max = limits::kStringBytesMax});
  const HashedKey key = scratch_store_->hash(record.key);
  if (!record.is_first && !record.items.empty()) drop_checked_items(*scratch_store_, key);
  items_.assign(record.items.begin(), record.items.end());
  if (const Result<void> added = add_items(*scratch_store_, record.form(), record.key, items_, 0); !added) {
    return Error{fmt::format("{} at key '{}' of database {}: {}", kDamagedRecord, printable(record.key),
                             source_database_name(record.database), added.error().message)};
  }
  if (const Place place = scratch_store_->find(key, 0, Use::kWrite); place && record.is_last)
    scratch_store_->erase(key, place);
  scratch_store_->free_slice(std::numeric_limits<std::size_t>::max());
  return {};
}

Result<void> FitCheck::take_library(std::string_view code) {
  if (selection_.is_partial()) return {};
  if (scripts_ == nullptr) scripts_ = std::make_unique<ScriptEngine>(ScriptEngine::Options{});
  const Result<std::string> name = FunctionLibraries::name_of(code);
  const auto functions = name ? scripts_->functions_of(code) : name.error();
  if (functions) {
    contents_.libraries.insert_or_assign(*name, code);
  } else {
    add_incompatible_key(0, name ? *name : code.substr(0, code.find('\n')),
                         {IncompatibilityKind::kFunction, functions.error().message});
  }
  return {};
}

Result<void> check_fit(const Contents& contents, const Selection& selection, const Target& target,
                       bool is_earlier_state, Progress& progress, Report& report) {
  report_shards(contents, target, report);
  Result<void> verdict = check_no_early_expiry(contents, target);
  if (verdict) verdict = check_quotas(contents, selection, is_earlier_state, progress);
  std::vector<JsonObject> named;
  for (const IncompatibleKey& incompatibility : contents.named) {
    report.lines.push_back(describe_incompatible_key(incompatibility));
    named.push_back(JsonObject()
                        .text("database", source_database_name(incompatibility.database))
                        .text("key", incompatibility.key)
                        .text("reason", incompatibility_name(incompatibility.reason))
                        .text("detail", incompatibility.detail));
  }
  std::uint64_t all = 0;
  std::string unskipped;
  for (const auto& [reason, count] : contents.incompatible_keys) {
    all += count;
    if (!selection.skips(reason))
      unskipped.append(unskipped.empty() ? "" : ",").append(incompatibility_name(reason));
  }
  if (all > named.size()) report.lines.push_back(fmt::format("and {} more", all - named.size()));
  std::vector<JsonObject> types;
  std::string counts;
  for (const auto& [type, count] : contents.foreign_keys) {
    types.push_back(JsonObject().text("type", type).number("keys", count));
    counts += fmt::format("{}{}: {}", counts.empty() ? "" : ", ", type, count);
  }
  if (!counts.empty()) report.lines.push_back("keys of types that Ringhold does not have: " + counts);
  report.fields.number("misfit_count", all).list("misfits", named).list("misfit_types", types);
  if (unskipped.empty()) return verdict;
  const auto first = std::find_if(contents.named.begin(), contents.named.end(),
                                  [&selection](const IncompatibleKey& incompatibility) {
                                    return !selection.skips(incompatibility.reason);
                                  });
  return Error{fmt::format("{}{}; to load the rest, say --skip {}", describe_incompatible_key(*first),
                           all > 1 ? fmt::format(" (one of {})", all) : "", unskipped)};
}

}  // namespace ringhold::transfer

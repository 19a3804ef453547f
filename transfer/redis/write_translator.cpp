#include "transfer/redis/write_translator.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/text.h"
#include "common/command/effects.h"
#include "common/command/scatter_traits.h"
#include "dataserver/backup/value_items.h"
#include "dataserver/load/step_runner.h"
#include "transfer/files/json_writes.h"
#include "transfer/files/rdb_records.h"
#include "transfer/files/redis_writes.h"
#include "transfer/redis/function_writes.h"
#include "transfer/redis/limits.h"
#include "transfer/redis/redis_source.h"
#include "transfer/redis/spanning_write.h"

namespace ringhold::transfer {

namespace {

constexpr std::string_view kNeedsUpgrade = "its shard does not know yet: upgrade all its servers";

// Returns the index of `option` at or after `first`, or the number of words if it is absent.
std::size_t index_of_option(Words words, std::size_t first, std::string_view option) {
  while (first < words.size() && !equals_ignore_case(words[first], option)) ++first;
  return first;
}

bool only_deletes(const CommandRow& row) {
  return row.id == CommandId::kDel || row.id == CommandId::kUnlink;
}

}  // namespace

Error cannot_follow(Words words, std::string_view why) {
  return Error{
      fmt::format("the source has executed {}{}{}, which {}. The import cannot get past this write, and the "
                  "cluster takes "
                  "no writes: give it up with `ringhold import --abort`, and import anew",
                  to_upper(printable(words.front())), words.size() > 1 ? " " : "",
                  words.size() > 1 ? printable(words[1]) : "", why)};
}

WriteTranslator::WriteTranslator(const Options& options, SourceDatabase database, std::set<SourceKey> skipped)
    : options_(options), skipped_keys_(std::move(skipped)) {
  static_cast<void>(select(std::to_string(database)));
}

void WriteTranslator::begin_batch() {
  batch_.clear();
  has_written_ = false;
}

bool WriteTranslator::is_in_job(SourceDatabase database) const {
  const std::optional<Database> target = options_.selection->target_of(database);
  return options_.selection->takes(database) && target && options_.databases.has(*target);
}

bool WriteTranslator::is_wanted(std::string_view key) const {
  return options_.selection->takes(database_, key) &&
         (skipped_keys_.empty() || !skipped_keys_.contains({database_, std::string(key)}));
}

bool WriteTranslator::stop_skipping(std::string_view key) {
  return !skipped_keys_.empty() && skipped_keys_.erase({database_, std::string(key)}) > 0;
}

Result<void> WriteTranslator::select(std::string_view number) {
  const std::optional<std::uint64_t> database = parse_uint64(number);
  if (!database || *database >= kOneRedisSource)
    return Error{fmt::format("the source has selected '{}', which is no database", printable(number))};
  database_ = static_cast<SourceDatabase>(*database);
  target_database_ = is_in_job(database_) ? options_.selection->target_of(database_) : std::nullopt;
  is_database_imported_ = options_.selection->takes(database_) &&
                          (target_database_ || !options_.selection->skips(IncompatibilityKind::kDatabase));
  return {};
}

Result<void> WriteTranslator::take(Words words, UnixMs now) {
  if (words.empty()) return {};
  const std::string_view name = words.front();
  if (words.size() == 2 && equals_ignore_case(name, "select")) return select(words[1]);
  if (words.size() == 1 && (equals_ignore_case(name, "multi") || equals_ignore_case(name, "exec"))) {
    is_in_transaction_ = equals_ignore_case(name, "multi");
    return {};
  }
  if (words.size() == 3 && equals_ignore_case(name, "swapdb"))
    return translate_across_databases(words, words[1], words[2]);
  if (words.size() == 3 && equals_ignore_case(name, "move"))
    return translate_across_databases(words, std::to_string(database_), words[2]);
  switch (rewrite_redis_write(words, now, rewritten_)) {
    case WriteKind::kIgnored:
      return {};
    case WriteKind::kJson:
      for (const std::vector<std::string_view>& write : split_json_write(words)) {
        if (Result<void> taken = translate_json_write_command(write, now); !taken) return taken;
      }
      return {};
    case WriteKind::kUnknown:
      return handle_unknown_command(words);
    case WriteKind::kWrite:
      break;
  }
  views_.assign(rewritten_.begin(), rewritten_.end());
  Result<void> taken = translate_write(views_.empty() ? words : Words(views_), now);
  for (const std::vector<std::string>& further : further_writes(words)) {
    views_.assign(further.begin(), further.end());
    if (taken) taken = translate_write(views_, now);
  }
  return taken;
}

Result<void> WriteTranslator::translate_write(Words words, UnixMs now) {
  const CommandRow* row = find_command_row(words);
  if (row == nullptr) return handle_unknown_command(words);
  if (is_flush(*row)) {
    translate_flush(row->id == CommandId::kFlushall);
    return {};
  }
  if (changes_functions(*row)) {
    has_written_ = has_written_ || options_.has_functions;
    return options_.has_functions
               ? add_function_write(*row, words, *options_.selection, *options_.progress, batch_)
               : Result<void>();
  }
  if (is_script(*row))
    return cannot_follow(words,
                         "is a script in place of its writes: upgrade the source to Redis 5, or call "
                         "redis.replicate_commands() in the script");
  if (row->id == CommandId::kCopy) {
    if (const std::size_t at = index_of_option(words, 3, "db"); at + 1 < words.size()) {
      if (parse_uint64(words[at + 1]) != database_)
        return translate_across_databases(words, words[at + 1], words[at + 1]);
      std::vector<std::string_view> within(words.begin(), words.end());
      const auto option = within.begin() + static_cast<std::ptrdiff_t>(at);
      within.erase(option, option + 2);
      return translate_write(within, now);
    }
  }
  if (!is_database_imported_) return {};
  if (row->id == CommandId::kRestore) return translate_restore(words, now);
  if (!is_loadable(*row) || !key_positions(*row, words, key_positions_) || key_positions_.empty())
    return handle_unknown_command(words);
  return translate_command_on_keys(*row, words);
}

Result<void> WriteTranslator::translate_json_write_command(Words words, UnixMs now) {
  const std::string_view key = words[1];
  if (!is_database_imported_ || !options_.selection->takes(database_, key)) return {};
  if (!target_database_) return add(words, key);
  if (options_.slots != nullptr && !(*options_.slots)[slot_of(key).value]) return resharding_error();
  const std::optional<JsonTranslation> known =
      translate_json_write(words, {options_.flavour != nullptr ? *options_.flavour : JsonFlavour::kRedisStack,
                                   std::nullopt, has_huge_integers()});
  if (!known) return mark_stale(words, key);
  if (known->writes_huge_integer) options_.has_huge_integers = true;
  for (const std::vector<std::string>& command : known->commands) {
    views_.assign(command.begin(), command.end());
    // A document that was skipped as incompatible can be imported again once it is replaced. Its value is
    // then fetched from the master (stale_keys.h), because only the source knows its expiry time.
    const bool returns = replaces_document(views_) && stop_skipping(key);
    if (Result<void> taken = returns ? mark_stale(words, key) : translate_write(views_, now); !taken)
      return taken;
  }
  if (!is_wanted(key)) return {};
  has_written_ = true;
  if (!known->rounding.empty()) warn(not_exact_warning(database_, key, known->rounding));
  return {};
}

Result<void> WriteTranslator::mark_stale(Words words, std::string_view key) {
  if (!is_wanted(key)) return {};
  has_written_ = true;
  stale_keys_[{database_, std::string(key)}].reset();
  if (stale_keys_.size() <= limits::kStaleKeysMax) return {};
  return Error{fmt::format("{} makes more than {} wait to be fetched from the source: allow its user DUMP",
                           to_upper(printable(words[0])), counted(limits::kStaleKeysMax, "key"))};
}

Result<void> WriteTranslator::take_fetched(const SourceKey& key, const WholeValue& value) {
  const std::string of_stream = std::to_string(database_);
  Result<void> taken = select(std::to_string(key.first));
  if (taken && is_wanted(key.second))
    taken = add_value(std::array<std::string_view, 2>{"DUMP", key.second}, value);
  return taken ? select(of_stream) : taken;
}

void WriteTranslator::warn(std::string_view text) {
  if (const auto warning = warnings_.add(text)) options_.progress->warn(*warning);
}

Result<void> WriteTranslator::handle_unknown_command(Words words) {
  if (!is_database_imported_) return {};
  const std::optional<ModuleWrite> write = find_module_write(words);
  if (!write) return cannot_follow(words, "Ringhold does not have in this form: change the application");
  if (write->keys.empty() && !std::exchange(has_seen_search_index_, true))
    options_.progress->warn(kSearchIndexesLeftOut);
  for (const std::string_view key : write->keys) {
    if (Result<void> left = leave_out(key, IncompatibilityKind::kModule, write->incompatibility.detail);
        !left)
      return left;
  }
  return {};
}

Result<void> WriteTranslator::translate_across_databases(Words words, std::string_view from,
                                                         std::string_view to) {
  const auto matters = [this](std::string_view number) {
    const std::optional<std::uint64_t> database = parse_uint64(number);
    return !database || is_in_job(static_cast<SourceDatabase>(*database));
  };
  if (!matters(from) && !matters(to)) return {};
  return cannot_follow(words,
                       "takes keys from one database to another; Ringhold keeps them on different shards");
}

void WriteTranslator::translate_flush(bool is_of_all) {
  std::erase_if(skipped_keys_, [&](const SourceKey& key) { return is_of_all || key.first == database_; });
  std::erase_if(stale_keys_, [&](const auto& key) { return is_of_all || key.first.first == database_; });
  options_.databases.for_each([&](Database database) {
    if (!is_of_all && database != target_database_) return;
    batch_.add_clear(database, options_.slots);
    has_written_ = true;
  });
}

// The syntax is RESTORE key ttl payload [REPLACE] [ABSTTL] ...
Result<void> WriteTranslator::translate_restore(Words words, UnixMs now) {
  const std::string_view key = words[1];
  if (options_.slots != nullptr && !(*options_.slots)[slot_of(key).value]) return resharding_error();
  stop_skipping(key);
  stale_keys_.erase({database_, std::string(key)});
  if (!is_wanted(key)) return {};
  if (!target_database_) return add(words, key);
  const UnixMs ttl = parse_int64(words[2]).value_or(-1);
  const UnixMs base = index_of_option(words, 4, "absttl") < words.size() ? 0 : now;
  if (ttl < 0 || ttl > std::numeric_limits<UnixMs>::max() - base) return handle_unknown_command(words);
  WholeValue value;
  WholeValues sink([&value](std::string_view /*key*/, WholeValue whole) {
    value = std::move(whole);
    return Result<void>();
  });
  const Record about{.database = database_, .key = key, .deadline = ttl == 0 ? kNoDeadline : base + ttl};
  if (const Result<void> read = read_dump(words[3], about, sink); !read)
    return cannot_follow(words, "has a value that cannot be read: " + read.error().message);
  return add_value(words, value);
}

// Adds a complete value to the batch. `cause` is the command that supplied the value. Its second word is the
// key.
Result<void> WriteTranslator::add_value(Words cause, const WholeValue& value) {
  const std::string_view key = cause[1];
  for (const std::string& text : value.warnings) warn(text);
  if (value.incompatibility)
    return leave_out(key, value.incompatibility->reason, value.incompatibility->detail);
  const std::vector<std::string_view> items(value.items.begin(), value.items.end());
  if (!can_hold(options_.target->shards[owner(key)].info.level, needs_of(value.form, items)))
    return cannot_follow(cause, kNeedsUpgrade);
  const std::uint64_t bytes_max = options_.target->shards[owner(key)].info.value_bytes_max;
  if (value.form.type == ValueType::kJson && items.front().size() > bytes_max)
    return leave_out(key, IncompatibilityKind::kTooLarge,
                     fmt::format("a document may have {} at its shard", format_bytes(bytes_max)));
  has_written_ = true;
  if (value.items.empty()) return add(std::array<std::string_view, 2>{"DEL", key}, key);
  if (value.form.type == ValueType::kJson && has_huge_integer(items.front()))
    options_.has_huge_integers = true;
  batch_.add_key(owner(key),
                 {value.form.type, value.deadline, 0, *target_database_, value.form.has_field_deadlines},
                 key);
  batch_.add_words(items);
  return {};
}

Result<void> WriteTranslator::translate_command_on_keys(const CommandRow& row, Words words) {
  const bool replaces = row.routing == Routing::kSplit || row.id == CommandId::kSet;
  const bool ignores_old_value = row.routing == Routing::kSplit || (replaces && words.size() == 3);
  bool has_stale_key = false;
  std::size_t wanted = 0;
  for (const std::uint32_t at : key_positions_) {
    if (options_.slots != nullptr && !(*options_.slots)[slot_of(words[at]).value]) return resharding_error();
    if (replaces) stop_skipping(words[at]);
    if (is_wanted(words[at])) ++wanted;
    if (stale_keys_.empty()) continue;
    const SourceKey key(database_, words[at]);
    if (ignores_old_value) stale_keys_.erase(key);
    has_stale_key = has_stale_key || stale_keys_.contains(key);
  }
  if (wanted == 0) return {};
  if (wanted < key_positions_.size() && row.routing != Routing::kSplit)
    return handle_partly_imported(row, words);
  if (has_stale_key) {
    Result<void> marked;
    for (std::size_t i = 0; i < key_positions_.size() && marked; ++i)
      marked = mark_stale(words, words[key_positions_[i]]);
    return marked;
  }
  has_written_ = has_written_ || !(only_deletes(row) || row.id == CommandId::kHdel);
  if (row.routing == Routing::kSplit && key_positions_.size() > 1) return split_by_key(row, words);
  if (Result<void> readable = check_patterns(row, words); !readable) return readable;
  const auto is_elsewhere = [&](std::uint32_t at) {
    return slot_of(words[at]) != slot_of(words[key_positions_.front()]);
  };
  if (is_sharded() && std::ranges::any_of(key_positions_, is_elsewhere))
    return translate_spanning_write(row, words);
  return add(words, words[key_positions_.front()]);
}

// Translates a command on keys of several slots. The source propagates only commands that had an effect, so
// SMOVE and MSETEX can be split without reading any keys.
Result<void> WriteTranslator::translate_spanning_write(const CommandRow& row, Words words) {
  Result<void> added;
  if (row.id == CommandId::kSmove) {
    added = add(std::array<std::string_view, 3>{"SADD", words[2], words[3]}, words[2]);
    return added ? add(std::array<std::string_view, 3>{"SREM", words[1], words[3]}, words[1]) : added;
  }
  if (row.id == CommandId::kMsetex) {
    for (std::size_t i = 0; i < key_positions_.size() && added; ++i) {
      std::vector<std::string_view> one = {"SET", words[key_positions_[i]], words[key_positions_[i] + 1]};
      one.insert(one.end(), words.begin() + key_positions_.back() + 2, words.end());
      added = add(one, one[1]);
    }
    return added;
  }
  if (!SpanningWrite::of(row, words))
    return cannot_follow(words, "changes keys of several slots in a way that Ringhold cannot take apart");
  batch_.add_command(WriteBatch::kSpanning, *target_database_, words);
  return {};
}

// Splits MSET, DEL and UNLINK into one command for each key.
Result<void> WriteTranslator::split_by_key(const CommandRow& row, Words words) {
  for (const std::uint32_t at : key_positions_) {
    if (!is_wanted(words[at])) continue;
    const std::string_view one[] = {words.front(), words[at], only_deletes(row) ? "" : words[at + 1]};
    if (Result<void> added = add(Words(one, only_deletes(row) ? 2 : 3), words[at]); !added) return added;
  }
  return {};
}

// Handles a command of which only some keys are imported. The command is dropped if it only reads the
// imported keys, and is otherwise an error.
Result<void> WriteTranslator::handle_partly_imported(const CommandRow& row, Words words) const {
  const KeySpec& spec = row.keys;
  const std::uint16_t later = spec.store_flags != 0 ? spec.store_flags : spec.second_flags;
  for (const std::uint32_t at : key_positions_) {
    const std::uint16_t flags = at == key_positions_.front() || later == 0 ? spec.flags : later;
    if ((flags & kKeyRo) == 0 && is_wanted(words[at]))
      return cannot_follow(words,
                           "combines a key that is imported with one that --match or --skip leaves out");
  }
  return {};
}

Result<void> WriteTranslator::check_patterns(const CommandRow& row, Words words) const {
  if (!row.keys.patterns || !has_sort_pattern(words)) return {};
  if (options_.selection->has_match() || has_skipped_keys())
    return cannot_follow(words, "may read keys that --match or --skip leaves out");
  if (!is_sharded()) return {};
  return cannot_follow(
      words, fmt::format("reads keys by a pattern. That needs an unsharded database, as with --database {}=1",
                         database_));
}

bool WriteTranslator::is_sharded() const {
  return target_database_ && !target_database_->is_whole() && options_.target->layout.topology != nullptr;
}

Result<void> WriteTranslator::add(Words words, std::string_view key) {
  if (!target_database_)
    return cannot_follow(words,
                         fmt::format("is in database {0}: give that a place, as in --database {0}=5, or say "
                                     "--skip database",
                                     database_));
  const std::size_t shard = owner(key);
  const CommandRow* row = find_command_row(words);
  if (row != nullptr && needs_level_above(options_.target->shards[shard].info.level, *row, words))
    return cannot_follow(words, kNeedsUpgrade);
  const std::uint64_t bytes_max = options_.target->shards[shard].info.value_bytes_max;
  if (std::any_of(words.begin(), words.end(),
                  [bytes_max](std::string_view word) { return word.size() > bytes_max; }))
    return leave_out(key, IncompatibilityKind::kTooLarge,
                     fmt::format("a string or element may have {} at its shard", format_bytes(bytes_max)));
  batch_.add_command(shard, *target_database_, words);
  return {};
}

Result<void> WriteTranslator::leave_out(std::string_view key, IncompatibilityKind reason,
                                        std::string_view detail) {
  if (!is_database_imported_ || !is_wanted(key)) return {};
  const std::string text =
      fmt::format("key '{}' of database {} does not fit: {}", printable(key, 200), database_, detail);
  if (!options_.selection->skips(reason))
    return Error{fmt::format("{}; to import the rest, say --skip {}", text, incompatibility_name(reason))};
  if (skipped_keys_.size() >= limits::kIncompatibleKeysKeptMax)
    return Error{
        fmt::format("{}, and no more than {} can be left out", text, counted(skipped_keys_.size(), "key"))};
  if (++skipped_key_count_ <= limits::kIncompatibleKeysNamedMax) options_.progress->warn(text);
  skipped_keys_.emplace(database_, key);
  if (target_database_)
    batch_.add_command(owner(key), *target_database_, std::array<std::string_view, 2>{"DEL", key});
  return {};
}

}  // namespace ringhold::transfer

#include "transfer/files/aof_replay.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "common/base/text.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/nested_command.h"
#include "transfer/files/aof_commands.h"
#include "transfer/files/json_writes.h"
#include "transfer/files/rdb_records.h"

namespace ringhold::transfer {

namespace {

// The number of time slices for which a script may run, which is about a minute. The script should end by
// itself, because it would not be in the file if it had not ended in Redis.
constexpr std::uint64_t kScriptSlicesMax = 6000;
// The maximum number of incompatible function libraries that are remembered. A real server has only a few
// libraries, and the first incompatible library is enough to stop an import.
constexpr std::size_t kIncompatibleLibrariesMax = 1000;
// Substrings of the errors with which a script fails in the replay although it succeeded in Redis.
constexpr std::string_view kScriptRefusals[] = {
    "NOSCRIPT",         "its own database only", "DB index is out of range", "Unknown Redis command",
    "not allowed from", "LOADING a restore",     "Function not found",       "not enough memory"};

bool mentions(std::string_view text, std::string_view part) {
  return text.find(part) != std::string_view::npos;
}

constexpr std::string_view kServerIsUnknown =
    "the file does not name its server, and Valkey or Redis 8 may have another result than Redis Stack, "
    "which is assumed. For those, let the source load the file and SAVE, and import that RDB";

// True if the command has left an empty document, in which case Redis 8 would have deleted the key.
bool has_emptied_document(const Store& store, CommandWords words) {
  if (!equals_ignore_case(words[0], "json.del") && !equals_ignore_case(words[0], "json.forget")) return false;
  const Entry* entry = store.peek(store.hash(words[1]));
  return entry != nullptr && entry->type() == ValueType::kJson &&
         (entry->packed() == "{}" || entry->packed() == "[]");
}

}  // namespace

void find_command_keys(CommandWords words, std::vector<std::uint32_t>& positions) {
  positions.clear();
  if (const CommandRow* row = find_command_row(words)) {
    if (!key_positions(*row, words, positions)) positions.clear();
  } else if (words.size() > 1 && !equals_ignore_case(words[0], "swapdb")) {
    positions.push_back(1);
  }
}

AofReplay::AofReplay(UnixMs now, std::optional<std::uint64_t> bytes_max,
                     const std::optional<JsonFlavour>& flavour)
    : now_(now),
      flavour_(flavour),
      bytes_max_(bytes_max),
      next_size_check_bytes_(bytes_max.value_or(0)),
      keys_(now),
      scripts_({.is_full = [] { return false; },
                .on_slice_end =
                    [this] {
                      if (++script_slices_ > kScriptSlicesMax) scripts_.end_now();
                    },
                .now = [now] { return now; },
                .is_slice_over = {}}) {}

Result<void> AofReplay::take(const Record& record) {
  if (Result<void> added = keys_.add(record); !added) return added;
  return check_size();
}

Result<void> AofReplay::take_library(std::string_view code) {
  const Result<std::string> name = FunctionLibraries::name_of(code);
  if (!name)
    return take_incompatible(0, code.substr(0, code.find('\n')),
                             {IncompatibilityKind::kFunction, name.error().message});
  functions_.set(*name, std::string(code));
  return {};
}

Result<void> AofReplay::take_incompatible(SourceDatabase database, std::string_view key,
                                          const Incompatibility& cause) {
  if (cause.reason == IncompatibilityKind::kFunction) {
    if (incompatible_libraries_.size() < kIncompatibleLibrariesMax)
      incompatible_libraries_.emplace_back(key, cause.detail);
    return {};
  }
  const Result<Store*> store = keys_.select(database);
  if (!store) return store.error();
  keys_.mark_incompatible(**store, key, cause);
  return check_size();
}

Result<void> AofReplay::take_command(SourceDatabase database, CommandWords words) {
  const Result<Store*> store = keys_.select(database);
  if (!store) return store.error();
  if (Result<void> done = dispatch({database, words, **store}); !done) return done;
  while ((*store)->freeing_bytes() > 0 && (*store)->free_slice(std::numeric_limits<std::uint32_t>::max())) {
  }
  return check_size();
}

// Fails if the keys exceed the memory limit. The largest value does not count, but it is searched for only
// after some growth, because the search visits all keys.
Result<void> AofReplay::check_size() {
  if (!bytes_max_ || keys_.bytes() <= next_size_check_bytes_) return {};
  const std::uint64_t bytes = keys_.bytes();
  const std::uint64_t others = bytes - std::min(bytes, keys_.largest_value_bytes());
  is_too_large_ = others > *bytes_max_ - *bytes_max_ / 8;
  next_size_check_bytes_ = bytes + *bytes_max_ - std::min(others, *bytes_max_);
  if (is_too_large_) return Error{"the keys do not fit into the memory for a replay"};
  return {};
}

Result<void> AofReplay::dispatch(const Call& call) {
  if (is_json_command(call.words)) {
    execute_json(call);
    return {};
  }
  const CommandRow* const row = find_command_row(call.words);
  if (row == nullptr && equals_ignore_case(call.words[0], "swapdb")) return swap_databases(call);
  if (row == nullptr && equals_ignore_case(call.words[0], "move")) return move_key(call);
  // The placeholder for an incompatible key is a stream, so stream commands would not fail on it with
  // WRONGTYPE.
  if ((row == nullptr || row->group == CommandGroup::kStream) && propagate_incompatibility(call)) return {};
  if (row == nullptr)
    return Error{fmt::format("{} has a wrong number of arguments", to_upper(printable(call.words[0])))};
  return execute(call, *row);
}

Result<void> AofReplay::execute(const Call& call, const CommandRow& row) {
  if (row.id == CommandId::kCopy) return copy_key(call);
  if (row.id == CommandId::kRestore) return restore_key(call);
  if (is_script(row) || row.id == CommandId::kScriptLoad) return execute_script(call, row);
  if (row.id == CommandId::kFlushall) {
    keys_.flush_all();
    return {};
  }
  const std::string_view error = run_handler_of(call, row);
  if (error.empty()) return {};
  if (row.id != CommandId::kFunctionLoad && row.id != CommandId::kFunctionRestore)
    return count_failure(call, error);
  // Redis rejects these cases too, so they count as failed commands and not as incompatible libraries.
  if (mentions(error, "already exists") || mentions(error, "Unknown option"))
    return count_failure(call, error);
  const std::string_view code = row.id == CommandId::kFunctionLoad ? call.words.back() : "FUNCTION RESTORE";
  return take_incompatible(0, code.substr(0, code.find('\n')),
                           {IncompatibilityKind::kFunction, std::string(error)});
}

// Executes a script. Up to Redis 4, and optionally up to Redis 6, the file contains scripts instead of their
// effects.
Result<void> AofReplay::execute_script(const Call& call, const CommandRow& row) {
  if (row.id == CommandId::kEval || row.id == CommandId::kScriptLoad) {
    const std::string_view text = call.words[row.id == CommandId::kEval ? 1 : 2];
    has_script_with_select_ = has_script_with_select_ || mentions(to_lower(text), "select");
  }
  const auto refused = [](std::string_view why) {
    return Error{fmt::format(
        "a script cannot be replayed ({}); let Redis load the file and SAVE, and import that RDB", why)};
  };
  if (is_script(row) && has_script_with_select_ && call.store.database().number != call.database)
    return refused("it may use SELECT, in a database that was swapped or is above 15");
  script_slices_ = 0;
  // These releases gave each script the same random numbers, so that it could be replayed.
  scripts_.seed_random_numbers(0);
  const std::string_view error = run_handler_of(call, row);
  if (script_slices_ > kScriptSlicesMax) return refused("it takes too long");
  if (error.empty()) return {};
  const auto is_cause = [error](std::string_view part) { return mentions(error, part); };
  if (std::any_of(std::begin(kScriptRefusals), std::end(kScriptRefusals), is_cause))
    return refused(printable(error, 200));
  return count_failure(call, error);
}

void AofReplay::execute_json(const Call& call) {
  const std::string_view key = call.words[1];
  const Entry* entry = call.store.peek(call.store.hash(key));
  const UnixMs deadline = entry == nullptr ? kNoDeadline : entry->deadline();
  JsonOrigin origin{.flavour = flavour_.value_or(JsonFlavour::kRedisStack)};
  if (entry == nullptr || entry->type() == ValueType::kJson)
    origin.document = entry == nullptr ? "" : entry->packed();
  const std::optional<JsonTranslation> known = translate_json_write(call.words, origin);
  const bool depends_on_server =
      !flavour_ && !is_same_at_all_servers(call.words, origin.document.value_or(""), deadline != kNoDeadline);
  const auto executes = [&](const std::vector<std::string>& command) {
    const std::vector<std::string_view> words(command.begin(), command.end());
    return execute_translated({call.database, words, call.store});
  };
  if (known && std::ranges::all_of(known->commands, executes)) {
    if (!known->rounding.empty()) warn(not_exact_warning(call.database, key, known->rounding));
    if (depends_on_server || (!flavour_ && has_emptied_document(call.store, call.words)))
      warn(not_exact_warning(call.database, key, kServerIsUnknown));
  } else if (keys_.incompatibility(call.store, key) == nullptr) {
    keys_.mark_incompatible(
        call.store, key,
        {IncompatibilityKind::kNotExact,
         fmt::format("it is not exact after a {} that Ringhold cannot repeat as the source has executed it; "
                     "let the source load the file and SAVE, and import that RDB",
                     to_upper(printable(call.words[0])))},
        deadline);
  }
}

// A key whose value may differ from the source's becomes exact again when its whole document is replaced,
// unless the key has an expiry time. That time is still uncertain, because the source may have deleted the
// key in between.
bool AofReplay::execute_translated(const Call& call) {
  const std::string_view key = call.words[1];
  const Incompatibility* cause = keys_.incompatibility(call.store, key);
  if (cause != nullptr && cause->reason == IncompatibilityKind::kNotExact && replaces_document(call.words) &&
      call.store.peek(call.store.hash(key))->deadline() == kNoDeadline)
    ScratchKeys::erase(call.store, key, now_);
  const CommandRow* row = find_command_row(call.words);
  return row != nullptr && run_handler_of(call, *row).empty();
}

std::string_view AofReplay::run_handler_of(const Call& call, const CommandRow& row) {
  reply_.clear();
  ReplyWriter reply(reply_, RespVersion::k2);
  // Function libraries are not compiled here. The sink that receives them compiles them, and reports a
  // library that fails as incompatible.
  const bool needs_lua = is_script(row) || row.id == CommandId::kScriptLoad;
  CommandContext context{.args = call.words,
                         .reply = reply,
                         .store = call.store,
                         .now = now_,
                         .seed = std::uint64_t{0},
                         .is_imported = true,
                         .scripts = needs_lua ? &scripts_ : nullptr,
                         .functions = &functions_,
                         .bounds = {.recorded_reply_bytes_max = limits::kRequestBytesMax}};
  if (!run_nested(row, context)) return "ERR this command cannot be replayed";
  const std::string_view text = reply_.view();
  return text.starts_with('-') ? text.substr(1, text.find('\r') - 1) : std::string_view();
}

Result<void> AofReplay::swap_databases(const Call& call) {
  const auto one = parse_source_database(call.words[1]);
  const auto other = parse_source_database(call.words[2]);
  return one && other ? keys_.swap(*one, *other) : count_failure(call, errors::kDbIndex);
}

Result<void> AofReplay::move_key(const Call& call) {
  const auto target = parse_source_database(call.words[2]);
  if (!target) return count_failure(call, errors::kDbIndex);
  const bool replaces = call.words.size() == 4 && equals_ignore_case(call.words[3], "replace");
  if (call.words.size() > 3 && !replaces) return count_failure(call, errors::kSyntax);
  const Result<bool> copied = keys_.copy({call.database, call.words[1]}, {*target, call.words[1]}, replaces);
  if (!copied) return copied.error();
  if (*copied) ScratchKeys::erase(**keys_.select(call.database), call.words[1], now_);
  return {};
}

Result<void> AofReplay::copy_key(const Call& call) {
  const CommandWords words = call.words;
  std::optional<SourceDatabase> target = call.database;
  bool replaces = false;
  for (std::size_t i = 3; i < words.size(); ++i) {
    if (equals_ignore_case(words[i], "replace")) {
      replaces = true;
    } else if (equals_ignore_case(words[i], "db") && i + 1 < words.size()) {
      target = parse_source_database(words[++i]);
    } else {
      return count_failure(call, errors::kSyntax);
    }
  }
  if (!target) return count_failure(call, errors::kDbIndex);
  const Result<bool> copied = keys_.copy({call.database, words[1]}, {*target, words[2]}, replaces);
  return copied ? Result<void>() : copied.error();
}

// Executes RESTORE. The normal handler is not used, because Ringhold may be unable to store the value.
Result<void> AofReplay::restore_key(const Call& call) {
  const CommandWords options = call.words.subspan(4);
  const auto has = [options](std::string_view name) {
    return std::any_of(options.begin(), options.end(),
                       [name](auto word) { return equals_ignore_case(word, name); });
  };
  const std::string_view key = call.words[1];
  if (!has("replace") && call.store.peek(call.store.hash(key)) != nullptr &&
      keys_.incompatibility(call.store, key) == nullptr)
    return count_failure(call, "BUSYKEY Target key name already exists.");
  const std::int64_t time = parse_int64(call.words[2]).value_or(-1);
  UnixMs deadline = kNoDeadline;
  if (time < 0 || (time > 0 && __builtin_add_overflow(time, has("absttl") ? 0 : now_, &deadline)))
    return count_failure(call, "ERR Invalid TTL value, must be >= 0");
  const Result<void> read =
      read_dump(call.words[3], {.database = call.database, .key = key, .deadline = deadline}, *this);
  if (!read)
    return Error{
        fmt::format("the value in RESTORE {} cannot be read: {}", printable(key), read.error().message)};
  return {};
}

// If one of the command's keys is incompatible, marks all its keys as incompatible and returns true, because
// the command's effect on them is unknown.
bool AofReplay::propagate_incompatibility(const Call& call) {
  if (!keys_.may_have_incompatible_keys()) return false;
  find_command_keys(call.words, key_positions_);
  const Incompatibility* found = nullptr;
  for (const std::uint32_t at : key_positions_) {
    if (found == nullptr) found = keys_.incompatibility(call.store, call.words[at]);
  }
  if (found == nullptr) return false;
  const Incompatibility cause = *found;
  for (const std::uint32_t at : key_positions_) {
    if (keys_.incompatibility(call.store, call.words[at]) == nullptr)
      keys_.mark_incompatible(call.store, call.words[at], cause);
  }
  return true;
}

Result<void> AofReplay::count_failure(const Call& call, std::string_view reply) {
  if (mentions(reply, "WRONGTYPE") && propagate_incompatibility(call)) return {};
  if (failed_commands_.count++ > 0) return {};
  failed_commands_.example =
      fmt::format("{} {}: {}", to_upper(printable(call.words[0])),
                  call.words.size() > 1 ? printable(call.words[1]) : "", printable(reply, 200));
  return {};
}

Result<void> AofReplay::yield(RecordSink& sink, const OnProgress& on_progress) const {
  for (const auto& [name, code] : functions_.all()) {
    if (Result<void> taken = sink.take_library(code); !taken) return taken;
  }
  for (const auto& [name, cause] : incompatible_libraries_) {
    if (Result<void> taken = sink.take_incompatible(0, name, {IncompatibilityKind::kFunction, cause}); !taken)
      return taken;
  }
  return keys_.yield(sink, on_progress);
}

}  // namespace ringhold::transfer

#include "common/command/stream_options.h"

#include <algorithm>
#include <string>

#include "common/base/limits.h"
#include "common/base/old_levels.h"
#include "common/base/text.h"
#include "common/command/error_text.h"
#include "common/command/wait_time.h"

namespace ringhold {

namespace {

// As C reads a number.
std::optional<std::uint64_t> parse_id_part(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t\n\v\f\r"), text.size()));
  if (text.starts_with('+')) text.remove_prefix(1);
  while (text.size() > 1 && text.front() == '0') text.remove_prefix(1);
  return parse_uint64(text);
}

std::optional<WantedId> parse_wanted_id(std::string_view text) {
  if (text == "*") return WantedId{};
  const std::size_t dash = text.find('-');
  const bool has_number = dash == std::string_view::npos || text.substr(dash + 1) != "*";
  const auto id = parse_stream_id(has_number ? text : text.substr(0, dash));
  if (!id) return std::nullopt;
  return WantedId{id->ms, has_number ? std::optional(id->number) : std::nullopt};
}

// These return the error, or null.
const char* take_count(std::string_view text, std::optional<std::uint64_t>& count, const char* if_negative) {
  const auto number = parse_int64(text);
  if (!number) return errors::kNotInteger;
  count = static_cast<std::uint64_t>(*number);
  return *number < 0 ? if_negative : nullptr;
}

// <MAXLEN | MINID> [= | ~] threshold; `at` moves from the first of these words to the last.
const char* take_threshold(std::span<const std::string_view> args, std::size_t& at, StreamTrim& trim) {
  if (trim.is_given())
    return "ERR syntax error, MAXLEN and MINID options at the same time are not compatible";
  const std::size_t first = at++;
  if (at + 1 < args.size() && (args[at] == "~" || args[at] == "=")) trim.is_about = args[at++] == "~";
  trim.threshold = args.subspan(first, at + 1 - first);
  if (equals_ignore_case(args[first], "maxlen"))
    return take_count(args[at], trim.length, "ERR The MAXLEN argument must be >= 0.");
  trim.first = parse_stream_id(args[at]);
  return trim.first ? nullptr : errors::kStreamId;
}

// The number of words of IDMP or IDMPAUTO at args[at]; 0 if it is neither.
std::size_t idempotence_words(std::span<const std::string_view> args, std::size_t at) {
  const std::size_t words = equals_ignore_case(args[at], "idmp")       ? 3
                            : equals_ignore_case(args[at], "idmpauto") ? 2
                                                                       : 0;
  return at + words <= args.size() ? words : 0;
}

const char* take_idempotence(std::span<const std::string_view> words, StreamAdd& add) {
  const bool is_automatic = words.size() == 2;
  if (add.idempotence) return "ERR syntax error, IDMP/IDMPAUTO specified multiple times";
  if (words[1].empty())
    return is_automatic ? "ERR syntax error, IDMPAUTO requires a non-empty producer ID"
                        : "ERR syntax error, IDMP requires a non-empty producer ID";
  if (words.back().empty()) return "ERR syntax error, IDMP requires a non-empty idempotent ID";
  add.idempotence = {words[1], is_automatic ? std::string_view() : words[2]};
  return nullptr;
}

const char* find_trim_conflict(const StreamTrim& trim, bool is_add) {
  if (trim.limit > 0U && !trim.is_given())
    return "ERR syntax error, LIMIT cannot be used without specifying a trimming strategy";
  if (!is_add && !trim.is_given()) return "ERR syntax error, XTRIM must be called with a trimming strategy";
  if (trim.limit && !trim.is_about)
    return "ERR syntax error, LIMIT cannot be used without the special ~ option";
  return nullptr;
}

Error only_for_groups(std::string_view option) {
  return {"ERR The " + std::string(option) +
          " option is only supported by XREADGROUP. You called XREAD instead."};
}

Error unbalanced_streams(std::string_view command) {
  if (to_lower(command).starts_with("xreadgroup"))
    return {
        "ERR Unbalanced 'xreadgroup' list of streams: for each stream key an ID or '>' must be specified."};
  return {"ERR Unbalanced 'xread' list of streams: for each stream key an ID or '$' must be specified."};
}

// Takes the first option of `words`, and returns the number of its words.
Result<std::size_t> take_read_option(std::string_view command, std::span<const std::string_view> words,
                                     ReadingAs reader, StreamRead& read) {
  const auto is = [words](std::string_view name, std::size_t values) {
    return words.size() > values && equals_ignore_case(words[0], name);
  };
  if (is("streams", 1)) {
    if (words.size() % 2 == 0) return unbalanced_streams(command);
    read.keys = words.subspan(1, words.size() / 2);
    read.ids = words.last(read.keys.size());
    return words.size();
  }
  if (is("block", 1)) {
    const auto time = parse_wait_ms(words[1]);
    if (!time) return time.error();
    read.block = *time;
    return 2;
  }
  if (is("count", 1)) {
    const auto count = parse_int64(words[1]);
    if (!count) return Error{errors::kNotInteger};
    read.limit = static_cast<std::size_t>(std::max<std::int64_t>(*count, 0));
    return 2;
  }
  if (is("claim", 1)) {
    if (reader == ReadingAs::kAlone) return only_for_groups("CLAIM");
    read.claims_idle_ms = parse_int64(words[1]);
    if (!read.claims_idle_ms) return Error{"ERR min-idle-time is not an integer or out of range"};
    if (*read.claims_idle_ms < 0) return Error{"ERR min-idle-time must be a positive integer"};
    return 2;
  }
  if (is("group", 2)) {
    if (reader == ReadingAs::kAlone) return only_for_groups("GROUP");
    read.group = words[1];
    read.consumer = words[2];
    return 3;
  }
  if (!is("noack", 0)) return Error{errors::kSyntax};
  if (reader == ReadingAs::kAlone) return only_for_groups("NOACK");
  read.acknowledges = true;
  return 1;
}

// Each entry that it delivers becomes pending, and each of its streams may get a new consumer. CLAIM may have
// to index all pending entries.
Growth growth_of_group_read(const StreamRead& read) {
  const bool is_small =
      read.limit > 0 && read.limit <= limits::kFewElements && read.keys.size() <= limits::kFewElements;
  const std::uint64_t each = limits::kUnpackedBytesMax + 2 * read.consumer.size();
  return {
      .adds = true, .is_costly = !is_small || read.claims_idle_ms, .extra_bytes = read.keys.size() * each};
}

}  // namespace

std::optional<StreamId> parse_stream_id(std::string_view text, std::uint64_t number) {
  const std::size_t dash = text.find('-');
  const auto ms = parse_id_part(text.substr(0, dash));
  const auto given = dash == std::string_view::npos ? number : parse_id_part(text.substr(dash + 1));
  return ms && given ? std::optional(StreamId{*ms, *given}) : std::nullopt;
}

std::optional<GroupReferences> group_references_named(std::string_view word) {
  if (equals_ignore_case(word, "keepref")) return GroupReferences::kKeep;
  if (equals_ignore_case(word, "delref")) return GroupReferences::kDelete;
  if (equals_ignore_case(word, "acked")) return GroupReferences::kRespect;
  return std::nullopt;
}

Result<StreamAdd> parse_stream_add(std::span<const std::string_view> args, bool is_add, ReleaseLevel level,
                                   bool is_replicated) {
  StreamAdd add;
  for (std::size_t at = 2; at < args.size(); ++at) {
    const std::string_view word = args[at];
    const bool has_more = at + 1 < args.size();
    const char* error = nullptr;
    if (const auto id = is_add ? parse_wanted_id(word) : std::nullopt) {
      add.id = *id;
      add.fields = args.subspan(at + 1);
      break;
    }
    if (has_more && (equals_ignore_case(word, "maxlen") || equals_ignore_case(word, "minid"))) {
      error = take_threshold(args, at, add.trim);
    } else if (has_more && equals_ignore_case(word, "limit")) {
      error = take_count(args[++at], add.trim.limit, "ERR The LIMIT argument must be >= 0.");
    } else if (is_add && equals_ignore_case(word, "nomkstream")) {
      add.makes_stream = false;
    } else if (group_references_named(word) && !add.trim.references && level >= kLevelOfRedis74) {
      add.trim.references = group_references_named(word);
    } else if (const std::size_t words = idempotence_words(args, at);
               words > 0 && is_add && level >= kLevelOfRedis88) {
      error = take_idempotence(args.subspan(at, words), add);
      at += words - 1;
    } else {
      error = is_add ? errors::kStreamId : errors::kSyntax;
    }
    if (error != nullptr) return Error{error};
  }
  if (is_replicated) return add;
  if (add.idempotence && add.id.ms)
    return Error{"ERR syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs"};
  if (const char* conflict = find_trim_conflict(add.trim, is_add)) return Error{conflict};
  if (is_add && (add.fields.empty() || add.fields.size() % 2 != 0))
    return Error{"ERR wrong number of arguments for 'xadd' command"};
  if (add.id.ms == 0U && add.id.number == 0U)
    return Error{"ERR The ID specified in XADD must be greater than 0-0"};
  return add;
}

Result<StreamRead> parse_stream_read(std::span<const std::string_view> args, ReadingAs reader) {
  StreamRead read;
  for (auto words = args.subspan(1); !words.empty();) {
    const Result<std::size_t> taken = take_read_option(args[0], words, reader, read);
    if (!taken) return taken.error();
    words = words.subspan(*taken);
  }
  if (read.keys.empty()) return Error{errors::kSyntax};
  if (reader == ReadingAs::kConsumer && !read.group) return Error{"ERR Missing GROUP option for XREADGROUP"};
  return read;
}

std::string no_group_to_read_error(std::string_view key, std::string_view group) {
  return "NOGROUP No such key '" + std::string(until_nul(key)) + "' or consumer group '" +
         std::string(until_nul(group)) + "' in XREADGROUP with GROUP option";
}

void effects_of_stream_add(const CommandRow& row, std::span<const std::string_view> args, Effects& effects) {
  const Result<StreamAdd> add = parse_stream_add(args, /*is_add=*/row.has(kDenyOom), kOwnLevel);
  effects.is_valid = add.ok();
  if (add && add->trim.references) effects.level = kLevelOfRedis74;
  if (add && add->idempotence) effects.level = kLevelOfRedis88;
}

void effects_of_stream_read(const CommandRow& row, std::span<const std::string_view> args, Effects& effects) {
  const bool is_of_group = row.is_write();
  const auto read = parse_stream_read(args, is_of_group ? ReadingAs::kConsumer : ReadingAs::kAlone);
  effects.is_valid = read.ok();
  if (!read) return;
  if (is_of_group) effects.growth = growth_of_group_read(*read);
  if (read->claims_idle_ms) effects.level = kLevelOfRedis88;
  for (const std::string_view id : read->ids) {
    if (!is_of_group && id == kLastEntryId) {
      effects.level = kLevelOfRedis74;
    } else if (id != (is_of_group ? ">" : "$") && !parse_stream_id(id)) {
      effects.is_valid = false;
    }
  }
}

}  // namespace ringhold

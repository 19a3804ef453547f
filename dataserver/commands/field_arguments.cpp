#include "dataserver/commands/field_arguments.h"

#include <fmt/format.h>

#include <cstddef>

#include "common/base/limits.h"
#include "common/base/text.h"
#include "common/command/error_text.h"

namespace ringhold {

namespace {

constexpr std::string_view kFieldsMisplaced =
    "ERR Mandatory argument FIELDS is missing or not at the right position";
constexpr std::string_view kFieldsMiscounted =
    "ERR The `numfields` parameter must match the number of arguments";
constexpr std::string_view kNoFieldsToExpire = "ERR Parameter `numFields` should be greater than 0";

std::optional<UnixMs> field_deadline_argument(CommandContext& context, std::string_view text, TimeUnit unit,
                                              TimeBase base) {
  const auto time = integer_argument(context, text);
  if (!time) return std::nullopt;
  if (*time < 0) return refuse(context, "ERR invalid expire time, must be >= 0");
  const std::int64_t factor = unit == TimeUnit::kSeconds ? 1000 : 1;
  const UnixMs from = base == TimeBase::kNow ? context.now : 0;
  if (*time <= (limits::kFieldDeadlineMax - from) / factor) return from + *time * factor;
  reply_invalid_expire(context, to_lower(context.args[0]));
  return std::nullopt;
}

// Its functions take the words of one option, and return false after replying with an error.
class FieldOptionParser {
 public:
  explicit FieldOptionParser(CommandContext& context) : context_(context), rest_(context.args.subspan(2)) {}

  bool at_end() const { return rest_.empty(); }

  bool take_expire_option() {
    const std::string_view word = next();
    if (equals_ignore_case(word, "fields")) {
      if (parsed_.fields.empty() && rest_.size() < 2)
        return fail(context_, "ERR FIELDS requires at least numfields and one field argument");
      return take_fields(1, kNoFieldsToExpire);
    }
    bool* flag = parsed_.rule.flag_of(word);
    if (flag == nullptr) return fail_at(word);
    has_several_rules_ = has_several_rules_ || (!*flag && parsed_.rule.any());
    *flag = true;
    return true;
  }

  bool take_access_option(FieldAccess access) {
    const bool sets = access == FieldAccess::kSet;
    const std::string_view word = next();
    const auto is = [word](std::string_view name) { return equals_ignore_case(word, name); };
    if (is("fields")) return take_fields(sets ? 2 : 1, "ERR invalid number of fields");
    if (sets && (is("fnx") || is("fxx"))) {
      if (parsed_.must_exist) return fail(context_, "ERR Only one of FXX or FNX arguments can be specified");
      parsed_.must_exist = is("fxx");
      return true;
    }
    if (sets && (is("nx") || is("xx")) && takes_newest_options(context_)) {
      if (parsed_.key_must_exist == is("nx")) return fail(context_, errors::kSyntax);
      parsed_.key_must_exist = is("xx");
      return true;
    }
    const bool has_time = is("ex") || is("px") || is("exat") || is("pxat");
    if (!has_time && !is(sets ? "keepttl" : "persist")) return fail_at(word);
    if (parsed_.deadline || parsed_.keeps_deadlines)
      return fail(context_, fmt::format("ERR Only one of EX, PX, EXAT, PXAT or {} arguments can be specified",
                                        sets ? "KEEPTTL" : "PERSIST"));
    if (has_time)
      return take_time(is("ex") || is("exat") ? TimeUnit::kSeconds : TimeUnit::kMilliseconds,
                       is("ex") || is("px") ? TimeBase::kNow : TimeBase::kEpoch);
    parsed_.keeps_deadlines = sets;
    if (!sets) parsed_.deadline = kNoDeadline;
    return true;
  }

  bool take_time(TimeUnit unit, TimeBase base) {
    if (at_end()) return fail(context_, "ERR missing expire time");
    parsed_.deadline = field_deadline_argument(context_, next(), unit, base);
    return parsed_.deadline.has_value();
  }

  std::optional<FieldArguments> finish() {
    if (parsed_.fields.empty()) return refuse(context_, "ERR missing FIELDS argument");
    if (has_several_rules_) return refuse(context_, "ERR Multiple condition flags specified");
    return parsed_;
  }

 private:
  std::string_view next() {
    const std::string_view word = rest_.front();
    rest_ = rest_.subspan(1);
    return word;
  }

  bool fail_at(std::string_view word) {
    word = until_nul(word);
    return fail(context_,
                fmt::format("ERR unknown argument: {}", word.substr(0, word.find_last_not_of("\r\n") + 1)));
  }

  bool take_fields(std::size_t words_each, std::string_view count_error) {
    if (!parsed_.fields.empty()) return fail(context_, "ERR FIELDS keyword specified multiple times");
    if (at_end())
      return fail(context_,
                  fmt::format("ERR wrong number of arguments for '{}' command", to_lower(context_.args[0])));
    const std::int64_t count = parse_int64(next()).value_or(0);
    if (count < 1 || count > INT32_MAX) return fail(context_, count_error);
    const std::size_t words = static_cast<std::size_t>(count) * words_each;
    if (words > rest_.size()) return fail(context_, "ERR wrong number of arguments");
    parsed_.fields = rest_.first(words);
    rest_ = rest_.subspan(words);
    return true;
  }

  CommandContext& context_;
  std::span<const std::string_view> rest_;
  FieldArguments parsed_;
  bool has_several_rules_ = false;
};

// What Redis 7.4 says about the wrong words after the time of HEXPIRE. It expects them in one order.
std::string_view hexpire_mistake(std::span<const std::string_view> words) {
  if (FieldArguments().rule.flag_of(words.front()) != nullptr) words = words.subspan(1);
  if (!equals_ignore_case(words[0], "fields")) return kFieldsMisplaced;
  return parse_int64(words[1]).value_or(0) < 1 ? kNoFieldsToExpire : kFieldsMiscounted;
}

}  // namespace

std::optional<std::span<const std::string_view>> plain_field_arguments(CommandContext& context) {
  if (!equals_ignore_case(context.args[2], "fields")) return refuse(context, kFieldsMisplaced);
  const auto count =
      bounded_argument(context, context.args[3], 1, "ERR Number of fields must be a positive integer");
  if (!count) return std::nullopt;
  const auto fields = context.args.subspan(4);
  if (static_cast<std::size_t>(*count) == fields.size()) return fields;
  return refuse(context, kFieldsMiscounted);
}

std::optional<FieldArguments> hexpire_arguments(CommandContext& context, TimeUnit unit, TimeBase base) {
  FieldOptionParser parser(context);
  if (!parser.take_time(unit, base)) return std::nullopt;
  const std::size_t start = context.reply.out().size();
  bool is_valid = true;
  while (is_valid && !parser.at_end()) is_valid = parser.take_expire_option();
  std::optional<FieldArguments> parsed = is_valid ? parser.finish() : std::nullopt;
  if (parsed || !has_redis74_results(context)) return parsed;
  context.reply.out().truncate(start);
  return refuse(context, hexpire_mistake(context.args.subspan(3)));
}

std::optional<FieldArguments> field_access_arguments(CommandContext& context, FieldAccess access) {
  FieldOptionParser parser(context);
  while (!parser.at_end()) {
    if (!parser.take_access_option(access)) return std::nullopt;
  }
  return parser.finish();
}

}  // namespace ringhold

#include "common/command/field_options.h"

#include <fmt/format.h>

#include "common/base/limits.h"
#include "common/base/old_levels.h"
#include "common/command/error_text.h"

namespace ringhold {

namespace {

constexpr const char* kFieldsMisplaced =
    "ERR Mandatory argument FIELDS is missing or not at the right position";
constexpr const char* kFieldsMiscounted = "ERR The `numfields` parameter must match the number of arguments";
constexpr const char* kNoFieldsToExpire = "ERR Parameter `numFields` should be greater than 0";

class FieldOptionReader : public OptionReader {
 public:
  FieldOptionReader(std::span<const std::string_view> args, UnixMs now, ReleaseLevel level,
                    FieldOptions& options)
      : OptionReader(args.subspan(2), level, options), command_(args[0]), now_(now), options_(options) {}

  void read_expire_option() {
    if (take_keyword("fields")) {
      if (options_.fields.empty() && left() < 2)
        return fail("ERR FIELDS requires at least numfields and one field argument");
      return read_fields(1, kNoFieldsToExpire);
    }
    const std::string_view word = next();
    bool* flag = options_.rule.flag_of(word);
    if (flag == nullptr) return fail_at(word);
    has_several_rules_ = has_several_rules_ || (!*flag && options_.rule.any());
    *flag = true;
  }

  void read_access_option(FieldAccess access) {
    const bool sets = access != FieldAccess::kGet;
    is_replicated_ = access == FieldAccess::kReplicatedSet;
    if (take_keyword("fields")) return read_fields(sets ? 2 : 1, "ERR invalid number of fields");
    if (!sets) return read_expiry("PERSIST", options_.persists);
    if (const bool fxx = take_keyword("fxx"); fxx || take_keyword("fnx")) {
      if (options_.must_exist && !is_replicated_)
        fail("ERR Only one of FXX or FNX arguments can be specified");
      options_.must_exist = fxx;
    } else if (const bool xx = take_keyword("xx", 0, kLevelOfRedis88);
               xx || take_keyword("nx", 0, kLevelOfRedis88)) {
      if (options_.key_must_exist == !xx) fail(errors::kSyntax);
      options_.key_must_exist = xx;
    } else {
      read_expiry("KEEPTTL", options_.keeps_deadlines);
    }
  }

  void read_time(TimeUnit unit, TimeBase base) {
    if (left() == 0) return fail("ERR missing expire time");
    const auto time = parse_int64(next());
    if (!time || *time < 0) return fail(time ? "ERR invalid expire time, must be >= 0" : errors::kNotInteger);
    const std::int64_t factor = unit == TimeUnit::kSeconds ? 1000 : 1;
    const UnixMs from = base == TimeBase::kNow ? now_ : 0;
    const bool is_too_late = *time > (limits::kFieldDeadlineMax - from) / factor;
    if (is_too_late && !is_replicated_)
      return fail(fmt::format("ERR invalid expire time in '{}' command", to_lower(command_)));
    options_.deadline = is_too_late ? limits::kFieldDeadlineMax : from + *time * factor;
  }

  void finish() {
    if (options_.fields.empty()) fail("ERR missing FIELDS argument");
    if (has_several_rules_) fail("ERR Multiple condition flags specified");
  }

 private:
  // Reads an expiry option, or the flag `flag_name` (PERSIST or KEEPTTL) that the command accepts instead.
  void read_expiry(std::string_view flag_name, bool& flag) {
    const std::string_view word = next();
    const auto is = [word](std::string_view name) { return is_keyword(word, name); };
    const bool is_seconds = is("ex") || is("exat");
    const bool has_time = is_seconds || is("px") || is("pxat");
    if (!has_time && !is(flag_name)) return fail_at(word);
    if ((options_.deadline || flag) && !is_replicated_)
      return fail(
          fmt::format("ERR Only one of EX, PX, EXAT, PXAT or {} arguments can be specified", flag_name));
    flag = !has_time;
    if (has_time)
      read_time(is_seconds ? TimeUnit::kSeconds : TimeUnit::kMilliseconds,
                is("exat") || is("pxat") ? TimeBase::kEpoch : TimeBase::kNow);
  }

  void fail_at(std::string_view word) {
    word = until_nul(word);
    fail(fmt::format("ERR unknown argument: {}", word.substr(0, word.find_last_not_of("\r\n") + 1)));
  }

  void read_fields(std::size_t words_each, std::string_view count_error) {
    if (!options_.fields.empty()) return fail("ERR FIELDS keyword specified multiple times");
    if (left() == 0)
      return fail(fmt::format("ERR wrong number of arguments for '{}' command", to_lower(command_)));
    const std::int64_t count = parse_int64(next()).value_or(0);
    if (count < 1 || count > INT32_MAX) return fail(count_error);
    const std::size_t words = static_cast<std::size_t>(count) * words_each;
    if (words > left()) return fail("ERR wrong number of arguments");
    options_.fields = next(words);
  }

  std::string_view command_;
  UnixMs now_;
  FieldOptions& options_;
  bool has_several_rules_ = false;
  // True if the command was replicated from another server. It may then repeat options, and its expiry is
  // capped.
  bool is_replicated_ = false;
};

// Returns the error that Redis 7.4 gives for invalid arguments after the time of HEXPIRE. That version
// expects the arguments in a fixed order.
const char* hexpire_syntax_error(std::span<const std::string_view> words) {
  if (ExpireRule().flag_of(words.front()) != nullptr) words = words.subspan(1);
  if (!equals_ignore_case(words[0], "fields")) return kFieldsMisplaced;
  return parse_int64(words[1]).value_or(0) < 1 ? kNoFieldsToExpire : kFieldsMiscounted;
}

}  // namespace

Result<std::span<const std::string_view>> parse_plain_fields(std::span<const std::string_view> args) {
  if (!equals_ignore_case(args[2], "fields")) return Error{kFieldsMisplaced};
  const std::int64_t count = parse_int64(args[3]).value_or(0);
  if (count < 1) return Error{"ERR Number of fields must be a positive integer"};
  if (static_cast<std::size_t>(count) != args.size() - 4) return Error{kFieldsMiscounted};
  return args.subspan(4);
}

FieldOptions parse_hexpire(std::span<const std::string_view> args, TimeUnit unit, TimeBase base, UnixMs now,
                           ReleaseLevel level) {
  FieldOptions options;
  FieldOptionReader in(args, now, level, options);
  in.read_time(unit, base);
  while (in.has_more()) in.read_expire_option();
  in.finish();
  if (!options.error.empty() && options.deadline && level >= kLevelOfRedis74Results)
    options.error = hexpire_syntax_error(args.subspan(3));
  return options;
}

FieldOptions parse_field_access(std::span<const std::string_view> args, FieldAccess access, UnixMs now,
                                ReleaseLevel level) {
  FieldOptions options;
  FieldOptionReader in(args, now, level, options);
  while (in.has_more()) in.read_access_option(access);
  in.finish();
  return options;
}

// The real time is not known here, so the arguments are parsed with a current time of 0. At that time, the
// parser accepts every expiry that it could accept later.
void effects_of_hsetex(const CommandRow& row, std::span<const std::string_view> args, Effects& effects) {
  if (has_keyword(args, "nx") || has_keyword(args, "xx"))
    effects.level = std::max(row.level, parse_field_access(args, FieldAccess::kSet, 0, kOwnLevel).level);
}

}  // namespace ringhold

#include "common/command/string_options.h"

#include <utility>

#include "common/base/limits.h"
#include "common/base/old_levels.h"
#include "common/base/text.h"

namespace ringhold {

namespace {

constexpr std::uint16_t kBlindWrite = kKeyOw | kKeyUpdate;

struct ExpireWord {
  std::string_view word;
  TimeUnit unit;
  TimeBase base;
};
constexpr ExpireWord kExpireWords[] = {{"ex", TimeUnit::kSeconds, TimeBase::kNow},
                                       {"px", TimeUnit::kMilliseconds, TimeBase::kNow},
                                       {"exat", TimeUnit::kSeconds, TimeBase::kEpoch},
                                       {"pxat", TimeUnit::kMilliseconds, TimeBase::kEpoch}};

// Applies an expiry option such as "EX 10". Returns false if `word` is not an expiry option, or if a
// different expiry option was already given. As in Redis, the same option may be repeated, and the last value
// wins.
bool take_expire(StringOptions& options, std::string_view word, std::string_view value) {
  for (const ExpireWord& known : kExpireWords) {
    if (!equals_ignore_case(word, known.word)) continue;
    if (options.expire && (options.expire->unit != known.unit || options.expire->base != known.base))
      return false;
    options.expire = {value, known.unit, known.base};
    return true;
  }
  return false;
}

bool take_comparison(StringOptions& options, std::string_view word, std::string_view value,
                     ReleaseLevel level) {
  const std::optional<Comparison> comparison = comparison_named(word);
  if (!comparison || options.comparison.value_or(*comparison) != *comparison) return false;
  options.comparison = comparison;
  options.compared = value;
  return comparison->is_ifeq() || level >= kLevelOfRedis74;
}

bool* set_flag_named(StringOptions& options, std::string_view word) {
  return equals_ignore_case(word, "nx")        ? &options.only_new
         : equals_ignore_case(word, "xx")      ? &options.only_existing
         : equals_ignore_case(word, "get")     ? &options.get
         : equals_ignore_case(word, "keepttl") ? &options.keep_deadline
                                               : nullptr;
}

}  // namespace

std::optional<Comparison> comparison_named(std::string_view word) {
  if (equals_ignore_case(word, "ifeq")) return Comparison{};
  if (equals_ignore_case(word, "ifne")) return Comparison{.wants_equal = false};
  if (equals_ignore_case(word, "ifdeq")) return Comparison{.by_digest = true};
  if (equals_ignore_case(word, "ifdne")) return Comparison{.wants_equal = false, .by_digest = true};
  return std::nullopt;
}

std::optional<StringOptions> parse_set_options(std::span<const std::string_view> words, ReleaseLevel level) {
  StringOptions options;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string_view word = words[i];
    if (bool* flag = set_flag_named(options, word)) {
      *flag = true;
    } else if (++i == words.size() ||
               !(take_expire(options, word, words[i]) || take_comparison(options, word, words[i], level))) {
      return std::nullopt;
    }
  }
  const int conditions =
      int{options.only_new} + int{options.only_existing} + int{options.comparison.has_value()};
  if (conditions > 1 || (options.keep_deadline && options.expire)) return std::nullopt;
  return options;
}

std::optional<StringOptions> parse_getex_options(std::span<const std::string_view> words) {
  StringOptions options;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string_view word = words[i];
    if (equals_ignore_case(word, "persist")) {
      options.persist = true;
    } else if (++i == words.size() || !take_expire(options, word, words[i])) {
      return std::nullopt;
    }
  }
  if (options.persist && options.expire) return std::nullopt;
  return options;
}

// Unlike SET, INCREX allows no option to be repeated.
std::optional<IncrementOptions> parse_increx_options(std::span<const std::string_view> words) {
  IncrementOptions options;
  StringOptions times;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string_view word = words[i];
    const auto is = [word](std::string_view name) { return equals_ignore_case(word, name); };
    bool* flag = is("saturate")  ? &options.saturates
                 : is("persist") ? &options.persist
                 : is("enx")     ? &options.keeps_deadline
                                 : nullptr;
    auto* number = is("byint") || is("byfloat") ? &options.by
                   : is("lbound")               ? &options.lowest
                   : is("ubound")               ? &options.highest
                                                : nullptr;
    if (flag != nullptr) {
      if (std::exchange(*flag, true)) return std::nullopt;
    } else if (++i == words.size() ||
               (number != nullptr ? std::exchange(*number, words[i]).has_value()
                                  : times.expire || !take_expire(times, word, words[i]))) {
      return std::nullopt;
    }
    options.is_float = options.is_float || is("byfloat");
  }
  options.expire = times.expire;
  if (options.persist && (options.expire || options.keeps_deadline)) return std::nullopt;
  return options;
}

void effects_of_set(const CommandRow& /*row*/, std::span<const std::string_view> args, Effects& effects) {
  const auto options = args.size() == 3 ? StringOptions() : parse_set_options(args.subspan(3), kOwnLevel);
  effects.is_valid = options.has_value();
  if (!options) return;
  if (!options->reads_value()) effects.first_key_flags = kBlindWrite;
  if (options->comparison) effects.level = options->comparison->is_ifeq() ? kLevelOfWaiting : kLevelOfRedis74;
}

// A growing string reserves up to half of its size as spare capacity, until it is large enough to be stored
// in pages.
void effects_of_append(const CommandRow& /*row*/, std::span<const std::string_view> /*args*/,
                       Effects& effects) {
  effects.growth.extra_bytes = limits::kLargeBytesMin / 2;
}

// A comparison reveals something about the value, so it counts as a read.
void effects_of_delex(const CommandRow& /*row*/, std::span<const std::string_view> args, Effects& effects) {
  effects.first_key_flags = args.size() == 2 ? kKeyRm | kKeyDelete : kKeyRw | kKeyAccess | kKeyDelete;
}

// The syntax is REST PUT key value [option value ...]. Every option except EX is a condition, which reads the
// value.
void effects_of_rest_put(const CommandRow& /*row*/, std::span<const std::string_view> args,
                         Effects& effects) {
  const auto options = args.subspan(4);
  if (options.empty() || (options.size() == 2 && equals_ignore_case(options[0], "ex")))
    effects.first_key_flags = kBlindWrite;
}

}  // namespace ringhold

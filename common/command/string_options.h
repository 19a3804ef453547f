// Parsers for the options of SET, MSETEX, GETEX, DELEX and INCREX. Like all parsers in this folder, they
// neither access the store nor write a reply.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "common/command/effects.h"

namespace ringhold {

enum class TimeUnit : std::uint8_t { kSeconds, kMilliseconds };
enum class TimeBase : std::uint8_t { kNow, kEpoch };

// A time argument: its text, and how to interpret it.
struct ExpireArgument {
  std::string_view text;
  TimeUnit unit = TimeUnit::kSeconds;
  TimeBase base = TimeBase::kNow;
};

// Says how SET and DELEX compare a key's value with the argument of IFEQ, IFNE, IFDEQ or IFDNE.
struct Comparison {
  bool wants_equal = true;
  // True if the argument is a digest of the value, and not the value itself.
  bool by_digest = false;
  bool operator==(const Comparison&) const = default;
  // Returns true for IFEQ, which needs a lower release level than the other comparisons.
  bool is_ifeq() const { return wants_equal && !by_digest; }
};
std::optional<Comparison> comparison_named(std::string_view word);

struct StringOptions {
  bool only_new = false;       // True if NX was given.
  bool only_existing = false;  // True if XX was given.
  std::optional<Comparison> comparison;
  // The value or digest that follows IFEQ, IFNE, IFDEQ or IFDNE.
  std::string_view compared;
  // True if GET was given, so that the reply is the old value.
  bool get = false;
  bool keep_deadline = false;
  bool persist = false;
  std::optional<ExpireArgument> expire;

  bool reads_value() const { return get || comparison; }
};

// `words` holds only the options. Returns nullopt for a syntax error: two options conflict, or an option is
// unknown at `level`.
std::optional<StringOptions> parse_set_options(std::span<const std::string_view> words, ReleaseLevel level);
std::optional<StringOptions> parse_getex_options(std::span<const std::string_view> words);

// The options of INCREX. The numbers are kept as text, because `is_float` decides how they are parsed.
struct IncrementOptions {
  // The amount to add.
  std::optional<std::string_view> by;
  bool is_float = false;
  // The lower bound of the result.
  std::optional<std::string_view> lowest;
  // The upper bound of the result.
  std::optional<std::string_view> highest;
  // True if SATURATE was given, so that a result beyond a bound is clamped to that bound.
  bool saturates = false;
  std::optional<ExpireArgument> expire;
  bool persist = false;
  // True if ENX was given, so that `expire` applies only to a key that has no expiry yet.
  bool keeps_deadline = false;
};
std::optional<IncrementOptions> parse_increx_options(std::span<const std::string_view> words);

// These four functions refine a command's default effects from its arguments. See CommandRow::effects.
void effects_of_set(const CommandRow& row, std::span<const std::string_view> args, Effects& effects);
void effects_of_append(const CommandRow& row, std::span<const std::string_view> args, Effects& effects);
void effects_of_delex(const CommandRow& row, std::span<const std::string_view> args, Effects& effects);
void effects_of_rest_put(const CommandRow& row, std::span<const std::string_view> args, Effects& effects);

}  // namespace ringhold

// Pure functions that detect what a JSON document loses when it is converted to Ringhold's stored form. They
// compare decimal digits, and not the doubles that the conversion produces.
#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "transfer/base/records.h"

namespace ringhold::transfer {

// Returns "the number X becomes Y" for the first number that is rounded, or an empty string if no number is
// rounded. Precondition: `text` is valid JSON.
std::string describe_rounding(std::string_view text);
// Describes the first difference between the text that a source prints and the stored text, or returns an
// empty string. `packs_floats` is true if the source prints the floats of packed arrays with fewer digits
// than it stores.
std::string describe_change(std::string_view printed, std::string_view stored, bool packs_floats);

// True if `text` may contain an integer beyond ±2^62. Precondition: `text` is valid JSON.
bool has_huge_integer(std::string_view text);

// Returns the warning for a key that is loaded although its value changes.
std::string not_exact_warning(SourceDatabase database, std::string_view key, std::string_view change);
// Returns the `change` of a warning from not_exact_warning(), or an empty string for any other warning.
std::string_view change_in_warning(std::string_view warning);

// A set of distinct warnings. Every key may cause a warning, so after kKeysNamedMax warnings, one summary
// replaces the further warnings about keys.
class KeyWarnings {
 public:
  static constexpr std::size_t kKeysNamedMax = 500;

  // Returns the text to show to the user, or nullopt if it has been shown before.
  std::optional<std::string_view> add(std::string_view warning);
  const std::set<std::string>& all() const { return all_; }

 private:
  std::set<std::string> all_;
};

}  // namespace ringhold::transfer

// Finds what a document loses on its way into the stored form. It compares decimal digits, not the doubles
// that the conversion makes of them. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "transfer/base/records.h"

namespace ringhold::transfer {

// "the number X becomes Y", for the first that is rounded; empty if none is. Precondition: it is valid JSON.
std::string describe_rounding(std::string_view text);
// Likewise for any difference between what a source prints and the stored text. `packs_floats`: that source
// prints the floats of packed arrays with fewer digits than it has.
std::string describe_change(std::string_view printed, std::string_view stored, bool packs_floats);

// Whether it may have an integer beyond ±2^62. Precondition: it is valid JSON.
bool has_huge_integer(std::string_view text);

// The warning for a key that is loaded all the same.
std::string not_exact_warning(SourceDatabase database, std::string_view key, std::string_view change);
// The `change` of such a warning; empty for any other.
std::string_view change_in_warning(std::string_view warning);

// Distinct warnings. Each key may cause one, so beyond kKeysNamedMax of those, one stands for the rest.
class KeyWarnings {
 public:
  static constexpr std::size_t kKeysNamedMax = 500;

  // Returns what to tell the user, if anything.
  std::optional<std::string_view> add(std::string_view warning);
  const std::set<std::string>& all() const { return all_; }

 private:
  std::set<std::string> all_;
};

}  // namespace ringhold::transfer

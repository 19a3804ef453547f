// OptionUse: says in which mode of a program some of its options have an effect.
//
// A program gives CommandLine::check_use() a table of these rows once it knows its mode. The table must name
// every option, so nobody can add an option without deciding when it applies.
#pragma once

#include <cstdint>
#include <string_view>

namespace ringhold {

// What happens if an option is given although it has no effect.
enum class IfUnused : std::uint8_t {
  kWarn,
  kRefuse,  // going on could lose data, or do something other than what was asked
};

// An option may be in several rows. It has an effect only if all of them say so.
struct OptionUse {
  std::string_view names;  // long names without their dashes, separated by blanks
  bool has_effect = true;
  std::string_view reason;  // completes "--NAME has no effect ...", such as "without --data-dir"
  IfUnused if_unused = IfUnused::kWarn;
};

// What the options in the file of --config are meant for.
enum class FileOptions : std::uint8_t {
  kForThisMode,
  kForAllModes,  // they are defaults, so those that the present mode does not use are not reported
};

}  // namespace ringhold

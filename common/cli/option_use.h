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
  // Refuse to start, because continuing could lose data, or do something other than what the user asked for.
  kRefuse,
};

// An option may appear in several rows. The option has an effect only if all its rows say so.
struct OptionUse {
  std::string_view names;  // The options' long names without dashes, separated by spaces.
  bool has_effect = true;
  // The end of the message "--NAME has no effect ...", for example "without --data-dir".
  std::string_view reason;
  IfUnused if_unused = IfUnused::kWarn;
};

// Says whether the options in the --config file are meant for the current mode or for all modes.
enum class FileOptions : std::uint8_t {
  kForThisMode,
  kForAllModes,  // The options are defaults, so unused options are not reported.
};

}  // namespace ringhold

// The data types of Redis 8 and its modules that Ringhold does not have. Command errors and import reports
// take the names of these types from this table.
#pragma once

#include <string>
#include <string_view>

namespace ringhold {

struct ForeignType {
  std::string_view one;
  std::string_view many;
  // The next two fields are lists that are separated by spaces.
  std::string_view module_types;  // The type's names in RDB files.
  std::string_view commands;  // The type's commands. A word that ends in a dot is a prefix of command names.

  // Returns the end of the message "the key does not fit: ...".
  std::string unsupported_reason() const;
};

// These two functions return null if no foreign type matches.
const ForeignType* foreign_type_of_command(std::string_view name);
const ForeignType* foreign_type_of_module(std::string_view module_type);

const ForeignType& search_indexes();
const ForeignType& sparse_arrays();

}  // namespace ringhold

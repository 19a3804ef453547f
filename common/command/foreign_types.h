// The data types of Redis 8 and its modules that Ringhold does not have. Command errors and import reports
// take the names of these types from this table.
#pragma once

#include <string>
#include <string_view>

namespace ringhold {

struct ForeignType {
  // The type's name in the singular, such as "an array".
  std::string_view singular_name;
  // The type's name in the plural, such as "arrays".
  std::string_view plural_name;
  std::string_view module_types;  // The type's names in RDB files, separated by spaces.
  // The type's commands, separated by spaces. A word that ends in a dot is a prefix of command names.
  std::string_view commands;

  // Returns the end of the message "the key does not fit: ...".
  std::string unsupported_reason() const;
};

// These two functions return null if no foreign type matches.
const ForeignType* foreign_type_of_command(std::string_view name);
const ForeignType* foreign_type_of_module(std::string_view module_type);

const ForeignType& search_indexes();
const ForeignType& sparse_arrays();

}  // namespace ringhold

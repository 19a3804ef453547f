// The types of Redis 8 and its modules that Ringhold does not have. Errors of their commands and the reports
// of an import name them by this one table.
#pragma once

#include <string>
#include <string_view>

namespace ringhold {

struct ForeignType {
  std::string_view one;
  std::string_view many;
  // These have blanks between their words.
  std::string_view module_types;  // as RDB files name them
  std::string_view commands;      // a word that ends in a dot stands for all commands that begin so

  // Completes the sentence "the key does not fit: ...".
  std::string misfit() const;
};

// These return null if there is none.
const ForeignType* foreign_type_of_command(std::string_view name);
const ForeignType* foreign_type_of_module(std::string_view module_type);

const ForeignType& search_indexes();
const ForeignType& sparse_arrays();

}  // namespace ringhold

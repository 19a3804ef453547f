// FunctionIndex lists the functions in a shard's function libraries. Only Lua can find out which functions a
// library defines, so the index follows the changes of FunctionLibraries and compiles each library once. A
// ScriptRunner owns the index.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "dataserver/commands/function_libraries.h"
#include "dataserver/commands/script_runner.h"

namespace ringhold {

class FunctionIndex {
 public:
  struct FoundFunction {
    std::string_view library;
    const LibraryFunction* function = nullptr;  // Null if there is no such function.
  };

  explicit FunctionIndex(ScriptRunner& scripts) : scripts_(scripts) {}

  void update(const FunctionLibraries& libraries);
  // Compiles at most `count_max` libraries, and leaves the rest to later calls.
  void update_some(const FunctionLibraries& libraries, std::size_t count_max);

  std::size_t size() const { return functions_.size(); }
  // Looks up a function by name, ignoring case. Libraries that entered the log together may define the same
  // name. In that case the library whose name sorts first wins.
  FoundFunction find(std::string_view function) const;
  std::span<const LibraryFunction> functions_in(std::string_view library) const;

 private:
  void add(const std::string& library, std::string_view code);
  void remove(const std::string& library);

  ScriptRunner& scripts_;
  const FunctionLibraries* source_ = nullptr;
  // The version of `source_` up to which new libraries have been indexed.
  std::uint64_t indexed_version_ = 0;
  // The version of `source_` up to which removals have been applied.
  std::uint64_t removals_version_ = 0;
  // The version of `source_` at which the libraries in `failed_libraries_` were last compiled.
  std::uint64_t retry_version_ = 0;
  std::map<std::string, std::vector<LibraryFunction>, std::less<>> libraries_;
  // All functions, keyed by the pair of the function's name in lower case and its library's name.
  std::map<std::pair<std::string, std::string_view>, const LibraryFunction*> functions_;
  // The libraries that could not be compiled, because Lua ran out of time or memory.
  std::set<std::string> failed_libraries_;
};

}  // namespace ringhold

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
  struct Found {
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
  Found find(std::string_view function) const;
  std::span<const LibraryFunction> functions_in(std::string_view library) const;

 private:
  void add(const std::string& library, std::string_view code);
  void remove(const std::string& library);

  ScriptRunner& scripts_;
  const FunctionLibraries* source_ = nullptr;
  // These three fields are versions of `source_`. New libraries have been indexed up to `added_`, removals
  // have been applied up to `removed_`, and the libraries in `failed_` were last compiled at `retried_`.
  std::uint64_t added_ = 0;
  std::uint64_t removed_ = 0;
  std::uint64_t retried_ = 0;
  std::map<std::string, std::vector<LibraryFunction>, std::less<>> libraries_;
  // The key is the function's name in lower case and the library's name.
  std::map<std::pair<std::string, std::string_view>, const LibraryFunction*> functions_;
  // The libraries that could not be compiled, because Lua ran out of time or memory.
  std::set<std::string> failed_;
};

}  // namespace ringhold

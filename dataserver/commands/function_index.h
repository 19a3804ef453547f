// FunctionIndex: which functions the libraries of a shard have. Only Lua can tell, so the index follows the
// changes of FunctionLibraries, and has each library compiled once. Owned by a ScriptRunner.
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
    const LibraryFunction* function = nullptr;  // null: there is none
  };

  explicit FunctionIndex(ScriptRunner& scripts) : scripts_(scripts) {}

  void update(const FunctionLibraries& libraries);
  // Compiles at most `count_max` libraries, and leaves the rest to later calls.
  void update_some(const FunctionLibraries& libraries, std::size_t count_max);

  std::size_t size() const { return functions_.size(); }
  // By its name in any case. Libraries that entered a log together may share one: the first by name has it.
  Found find(std::string_view function) const;
  std::span<const LibraryFunction> functions_in(std::string_view library) const;

 private:
  void add(const std::string& library, std::string_view code);
  void remove(const std::string& library);

  ScriptRunner& scripts_;
  const FunctionLibraries* source_ = nullptr;
  // Versions of the source: up to which its libraries were added, and its removals followed; and at which
  // those of `failed_` were last tried.
  std::uint64_t added_ = 0;
  std::uint64_t removed_ = 0;
  std::uint64_t retried_ = 0;
  std::map<std::string, std::vector<LibraryFunction>, std::less<>> libraries_;
  // By name in lower case, and library.
  std::map<std::pair<std::string, std::string_view>, const LibraryFunction*> functions_;
  std::set<std::string> failed_;  // libraries for which Lua lacked time or memory
};

}  // namespace ringhold

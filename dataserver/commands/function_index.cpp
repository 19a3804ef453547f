#include "dataserver/commands/function_index.h"

#include "common/base/text.h"

namespace ringhold {

void FunctionIndex::update(const FunctionLibraries& libraries) {
  update_some(libraries, SIZE_MAX);
  if (std::exchange(retry_version_, libraries.version()) == libraries.version()) return;
  for (const std::string& library : std::exchange(failed_libraries_, {}))
    add(library, libraries.all().at(library));
}

void FunctionIndex::update_some(const FunctionLibraries& libraries, std::size_t count_max) {
  const bool is_other = std::exchange(source_, &libraries) != &libraries;
  if (is_other) indexed_version_ = retry_version_ = 0;
  if (std::exchange(removals_version_, libraries.last_removal()) != libraries.last_removal() || is_other) {
    std::vector<std::string> gone;
    for (const auto& [library, functions] : libraries_) {
      if (!libraries.all().contains(library)) gone.push_back(library);
    }
    for (const std::string& library : gone) remove(library);
  }
  const auto& names = libraries.by_version();
  for (auto next = names.upper_bound(indexed_version_); next != names.end() && count_max > 0;
       ++next, --count_max) {
    add(next->second, libraries.all().at(next->second));
    indexed_version_ = next->first;
  }
}

void FunctionIndex::add(const std::string& library, std::string_view code) {
  remove(library);
  auto& [name, functions] = *libraries_.try_emplace(library).first;
  if (auto found = scripts_.functions_of(code)) {
    functions = std::move(*found);
  } else {
    failed_libraries_.insert(library);
  }
  for (const LibraryFunction& function : functions) functions_[{to_lower(function.name), name}] = &function;
}

void FunctionIndex::remove(const std::string& library) {
  for (const LibraryFunction& function : functions_in(library))
    functions_.erase({to_lower(function.name), library});
  libraries_.erase(library);
  failed_libraries_.erase(library);
}

FunctionIndex::FoundFunction FunctionIndex::find(std::string_view function) const {
  const std::string name = to_lower(function);
  const auto found = functions_.lower_bound({name, {}});
  if (found == functions_.end() || found->first.first != name) return {};
  return {found->first.second, found->second};
}

std::span<const LibraryFunction> FunctionIndex::functions_in(std::string_view library) const {
  const auto found = libraries_.find(library);
  if (found == libraries_.end()) return {};
  return found->second;
}

}  // namespace ringhold

#include "dataserver/commands/function_libraries.h"

#include <fmt/format.h>

#include <optional>
#include <utility>
#include <vector>

#include "common/base/text.h"
#include "common/command/script_names.h"
#include "common/resp/split_arguments.h"

namespace ringhold {

Result<std::string> FunctionLibraries::name_of(std::string_view code) {
  constexpr std::string_view kMark = "#!";
  constexpr std::string_view kName = "name=";
  if (!code.starts_with(kMark)) return Error{"ERR Missing library metadata"};
  const std::size_t end = code.find('\n');
  std::string storage;
  std::vector<std::string_view> words;
  if (end == std::string_view::npos || !split_arguments(code.substr(0, end), storage, words) || words.empty())
    return Error{"ERR Invalid library metadata"};
  std::optional<std::string> name;
  for (std::size_t i = 1; i < words.size(); ++i) {
    if (!equals_ignore_case(words[i].substr(0, kName.size()), kName))
      return Error{fmt::format("ERR Invalid metadata value given: {}", words[i])};
    if (name) return Error{"ERR Invalid metadata value, name argument was given multiple times"};
    name = words[i].substr(kName.size());
  }
  if (!name) return Error{"ERR Library name was not given"};
  if (!is_library_name(*name)) return Error{kNoLibraryName};
  const std::string_view engine = words.front().substr(kMark.size());
  if (!equals_ignore_case(engine, "lua")) return Error{fmt::format("ERR Engine '{}' not found", engine)};
  return std::move(*name);
}

bool FunctionLibraries::is_unchanged_since(std::string_view name, std::uint64_t version) const {
  const auto found = versions_.find(name);
  return found != versions_.end() && found->second <= version;
}

void FunctionLibraries::set(const std::string& name, std::string code) {
  erase(name);
  bytes_ += name.size() + code.size();
  codes_.emplace(name, std::move(code));
  versions_.emplace(name, ++version_);
  names_.emplace(version_, name);
}

bool FunctionLibraries::remove(std::string_view name) {
  if (!erase(name)) return false;
  last_removal_ = ++version_;
  return true;
}

bool FunctionLibraries::erase(std::string_view name) {
  const auto found = codes_.find(name);
  if (found == codes_.end()) return false;
  bytes_ -= found->first.size() + found->second.size();
  names_.erase(versions_.extract(found->first).mapped());
  codes_.erase(found);
  return true;
}

void FunctionLibraries::clear() {
  codes_.clear();
  versions_.clear();
  names_.clear();
  bytes_ = 0;
  last_removal_ = ++version_;
}

void FunctionLibraries::write(WireWriter& out) const {
  out.varint(codes_.size());
  for (const auto& [name, code] : codes_) {
    out.bytes(name);
    out.bytes(code);
  }
}

bool FunctionLibraries::read(WireReader& in) {
  clear();
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const std::string name(in.bytes());
    set(name, std::string(in.bytes()));
  }
  return in.ok();
}

void FunctionLibraries::on_arrival(std::string_view written, bool had_slots) {
  if (!had_slots) clear();
  if (written.empty() || !codes_.empty()) return;
  WireReader in(written);
  if (!read(in)) clear();
}

}  // namespace ringhold

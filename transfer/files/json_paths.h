// The paths whose matches at a source are known. README.md says why the others are not. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/json/path.h"
#include "common/json/selection.h"
#include "transfer/base/json_flavour.h"

namespace ringhold::transfer {

// A path of plain names, indexes and wildcards, which may end with `..name`. Nullopt for any other.
std::optional<json::Path> parse_plain_path(std::string_view text);
bool has_negative_index(const json::Path& path);
// Nullopt if the path takes too many steps.
std::optional<json::Matches> matches_in(std::string_view document, const json::Path& path);

// Each becomes a command, which passes the whole document.
inline constexpr std::size_t kFilterMatchesMax = 1000;
// For a path of single names and indexes with one filter, which compares `@` or `@.name` with a literal: the
// path with each chosen place instead of the filter, the last one first. Nullopt for any other.
std::optional<std::vector<std::string>> resolve_filter(std::string_view text, std::string_view document,
                                                       JsonFlavour flavour);

}  // namespace ringhold::transfer

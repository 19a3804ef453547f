// Pure functions for the JSON paths that are known to match the same values in Ringhold as at a source.
// README.md explains why other paths are not supported.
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

// Parses a path of plain names, indexes and wildcards, which may end with `..name`. Returns nullopt for any
// other path.
std::optional<json::Path> parse_plain_path(std::string_view text);
bool has_negative_index(const json::Path& path);
// Returns the path's matches in the document, or nullopt if evaluating the path is too much work.
std::optional<json::Matches> matches_in(std::string_view document, const json::Path& path);

// The maximum number of matches of a filter. Each match becomes a command, and each command scans the whole
// document.
inline constexpr std::size_t kFilterMatchesMax = 1000;
// Expands a path with a filter into one concrete path for each match, with the last match first. The path
// must consist of single names and indexes, and one filter that compares `@` or `@.name` with a literal.
// Returns nullopt for any other path.
std::optional<std::vector<std::string>> resolve_filter(std::string_view text, std::string_view document,
                                                       JsonFlavour flavour);

}  // namespace ringhold::transfer

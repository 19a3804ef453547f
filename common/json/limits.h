// The limits of documents and paths. Replicas must agree on whether a command fails, so these limits count
// bytes and steps, never time. Changing any of them needs a new release level.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "common/base/limits.h"

namespace ringhold::limits {

// The maximum size of a document. A document is read, migrated and backed up in one piece, and must fit into
// one log entry.
inline constexpr std::size_t kDocumentBytesMax = 16 * kMiB;
// The nesting depth of arrays and objects, as in Redis. The functions in this folder recurse once for each
// level.
inline constexpr std::uint32_t kDocumentDepthMax = 128;
// The beginning of the error message for exceeding either of the two limits above.
inline constexpr std::string_view kBeyondDocumentLimits =
    "a document may have at most 16 MB, and 128 arrays and objects within each other";
// The maximum length of a path, which is enough for a union of a few thousand names.
inline constexpr std::size_t kPathBytesMax = 64 * kKiB;
// The nesting depth of filters and parentheses. Each level may recurse through the full depth of a document.
inline constexpr std::uint32_t kFilterDepthMax = 16;
// The total number of matches of all paths in one command. Each match takes 16 bytes, and about 50 more if it
// is modified.
inline constexpr std::size_t kPathMatchesMax = 4 * kMiB;
// The work that one command may do on documents. Each byte that it scans costs one step, and each value that
// it examines costs kValueSteps. The limit equals 32 passes over the largest document, or about a second.
inline constexpr std::uint64_t kPathStepsMax = 32 * kDocumentBytesMax;
inline constexpr std::uint64_t kValueSteps = 8;
// A path may scan its document kPathPasses times, plus kPassesPerPathPart times for each of its selectors,
// expressions and operands, up to kPathPassesMax times. That is enough for each selector, expression and
// operand to examine each value once. The limit stops paths such as `$..*..*..*..*`, which reach the same
// values again and again.
inline constexpr std::uint64_t kPathPasses = 64;
inline constexpr std::uint64_t kPassesPerPathPart = 16;
inline constexpr std::uint64_t kPathPassesMax = 4096;
// A filter may compare every pair of values, and `$..a..b` visits a value once for each ancestor. So a path
// with at most this many `..` segments and unions may do additional work: kPairSteps times the square of its
// document's size.
inline constexpr std::size_t kRepeatingSegmentsMax = 2;
inline constexpr std::uint64_t kPairSteps = 16;
// Each further `..` or union can multiply the work. So a path with more than kRepeatingSegmentsMax of them
// may do less additional work: the square of its document's size, capped at this number (about 50 ms).
inline constexpr std::uint64_t kRepeatedStepsMax = 8 * kMiB;

}  // namespace ringhold::limits

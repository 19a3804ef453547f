// The limits of documents and paths. Replicas must agree on whether a command fails, so these count bytes and
// steps, never time, and a change of one needs a new level.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "common/base/limits.h"

namespace ringhold::limits {

// A document is read, moved and backed up in one piece, and must fit into one entry of a log.
inline constexpr std::size_t kDocumentBytesMax = 16 * kMiB;
// Arrays and objects within each other, as in Redis. Our functions recurse once for each.
inline constexpr std::uint32_t kDocumentDepthMax = 128;
// How an error begins that is about one of these two.
inline constexpr std::string_view kBeyondDocumentLimits =
    "a document may have at most 16 MB, and 128 arrays and objects within each other";
// A union of some thousand names fits.
inline constexpr std::size_t kPathBytesMax = 64 * kKiB;
// Filters and parentheses within each other. Each may walk the whole depth of a document on the stack.
inline constexpr std::uint32_t kFilterDepthMax = 16;
// Of all paths of one command. Each takes 16 bytes, and about 50 more if it is changed.
inline constexpr std::size_t kPathMatchesMax = 4 * kMiB;
// The work of one command on documents: a step for each byte that it passes, and kValueSteps for each value
// that it looks at. That is 32 passes over the largest document, or about a second.
inline constexpr std::uint64_t kPathStepsMax = 32 * kDocumentBytesMax;
inline constexpr std::uint64_t kValueSteps = 8;
// The work of one path follows the size of its document. A path that looks at each value once for each of its
// parts (selectors, expressions and operands) needs fewer passes than these; one such as `$..*..*..*..*`,
// which comes to the same values again and again, needs more.
inline constexpr std::uint64_t kPathPasses = 64;
inline constexpr std::uint64_t kPassesPerPathPart = 16;
inline constexpr std::uint64_t kPathPassesMax = 4096;
// A filter may compare each value with each other, and `$..a..b` visits a value once for each ancestor. So a
// path with up to this many `..` and unions also gets kPairSteps times the square of its document's size.
inline constexpr std::size_t kRepeatingSegmentsMax = 2;
inline constexpr std::uint64_t kPairSteps = 16;
// Each further one can multiply the work. Such a path gets the square only once, up to this: about 50 ms.
inline constexpr std::uint64_t kRepeatedStepsMax = 8 * kMiB;

}  // namespace ringhold::limits

// Pretty-prints canonical JSON text.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace ringhold::json {

struct Layout {
  std::string_view indent;   // Written once for each level of nesting.
  std::string_view newline;  // Written before each line.
  std::string_view space;    // Written after each colon.

  bool is_compact() const { return indent.empty() && newline.empty() && space.empty(); }
};

// Returns the size of the pretty-printed text, which may be far larger than the available memory. `depth` is
// the nesting level of `value`.
std::uint64_t laid_out_size(std::string_view value, const Layout& layout, std::size_t depth = 0);
using TakeText = std::function<void(std::string_view)>;
void lay_out(std::string_view value, const Layout& layout, std::size_t depth, const TakeText& take);

}  // namespace ringhold::json

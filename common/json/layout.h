// Lays canonical text out in lines, for people to read.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace ringhold::json {

struct Layout {
  std::string_view indent;   // once for each array or object that a line is in
  std::string_view newline;  // before each line
  std::string_view space;    // behind each colon

  bool is_compact() const { return indent.empty() && newline.empty() && space.empty(); }
};

// `depth`: how many arrays and objects the value is in. The size may be far beyond what fits into memory.
std::uint64_t laid_out_size(std::string_view value, const Layout& layout, std::size_t depth = 0);
using TakeText = std::function<void(std::string_view)>;
void lay_out(std::string_view value, const Layout& layout, std::size_t depth, const TakeText& take);

}  // namespace ringhold::json

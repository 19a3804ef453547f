#include "common/base/wrapping.h"

#include <algorithm>

#include "common/base/text.h"

namespace ringhold {

namespace {

// Where the second column of a line begins: behind the first two blanks that follow something. 0: there is
// none.
std::size_t second_column(std::string_view line) {
  const std::size_t first = line.find_first_not_of(' ');
  const std::size_t gap = line.find("  ", std::min(first, line.size()));
  const std::size_t second = line.find_first_not_of(' ', std::min(gap, line.size()));
  return second == std::string_view::npos ? 0 : second;
}

std::string wrapped_line(std::string_view line, int columns) {
  if (code_points(line) <= columns) return std::string(line);
  constexpr int kReadable = 32;
  constexpr int kBelow = 6;
  const std::size_t leading = std::min(line.find_first_not_of(' '), line.size());
  const std::size_t second = second_column(line);
  const auto begin = static_cast<int>(second > 0 ? second : leading);
  const std::string_view text = line.substr(static_cast<std::size_t>(begin));
  if (columns - begin >= kReadable || begin <= kBelow)
    return std::string(line.substr(0, line.size() - text.size())) +
           wrapped(text, {.columns = columns, .indent = begin, .used = begin});
  std::string_view name = line.substr(0, static_cast<std::size_t>(begin));
  name = name.substr(0, name.find_last_not_of(' ') + 1);
  return std::string(name) + (name.empty() ? "" : "\n") + std::string(kBelow, ' ') +
         wrapped(text, {.columns = columns, .indent = kBelow, .used = kBelow});
}

}  // namespace

int code_points(std::string_view text) {
  return static_cast<int>(std::count_if(text.begin(), text.end(), [](char byte) {
    return (static_cast<unsigned char>(byte) & 0xc0U) != 0x80U;
  }));
}

std::string wrapped(std::string_view text, const Wrapping& wrapping) {
  if (wrapping.columns <= 0) return std::string(text);
  std::string out;
  int width = wrapping.used;
  while (!text.empty()) {
    const std::string_view word = take_up_to(text, ' ');
    const int more = wrapping.columns_of(word);
    const int blank = out.empty() ? 0 : 1;
    if (width > wrapping.indent && width + blank + more > wrapping.columns) {
      out += "\n" + std::string(static_cast<std::size_t>(wrapping.indent), ' ');
      width = wrapping.indent;
    } else if (blank > 0) {
      out += ' ';
      ++width;
    }
    out += word;
    width += more;
  }
  return out;
}

std::string wrapped_columns(std::string_view text, int columns) {
  std::string out;
  while (!text.empty()) out += wrapped_line(take_line(text), columns) + "\n";
  return out;
}

}  // namespace ringhold

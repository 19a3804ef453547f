#include "common/json/layout.h"

#include "common/json/text.h"

namespace ringhold::json {

namespace {

// Calls `line(depth)` for each line break, and `text(bytes)` for everything else.
template <typename Text, typename Line>
void visit_lines(std::string_view value, std::string_view space, std::size_t depth, Text&& text,
                 Line&& line) {
  std::size_t from = 0;
  const auto flush = [&](std::size_t end) {
    text(value.substr(from, end - from));
    from = end;
  };
  const auto is_closing = [value](std::size_t at) { return at < value.size() && (value[at] | 0x20) == '}'; };
  for (std::size_t at = 0; at < value.size(); at = value[at] == '"' ? string_end(value, at) : at + 1) {
    const bool opens = (value[at] | 0x20) == '{';
    if (opens && is_closing(at + 1)) {
      ++at;
    } else if (opens || value[at] == ',') {
      flush(at + 1);
      line(depth += opens ? 1 : 0);
    } else if (is_closing(at)) {
      flush(at);
      line(depth -= depth > 0 ? 1 : 0);
    } else if (value[at] == ':') {
      flush(at + 1);
      text(space);
    }
  }
  flush(value.size());
}

}  // namespace

std::uint64_t laid_out_size(std::string_view value, const Layout& layout, std::size_t depth) {
  if (layout.is_compact()) return value.size();
  std::uint64_t size = 0;
  visit_lines(
      value, layout.space, depth, [&size](std::string_view bytes) { size += bytes.size(); },
      [&](std::size_t indents) { size += layout.newline.size() + indents * layout.indent.size(); });
  return size;
}

void lay_out(std::string_view value, const Layout& layout, std::size_t depth, const TakeText& take) {
  if (layout.is_compact()) return take(value);
  visit_lines(value, layout.space, depth, take, [&](std::size_t indents) {
    take(layout.newline);
    for (; indents > 0 && !layout.indent.empty(); --indents) take(layout.indent);
  });
}

}  // namespace ringhold::json

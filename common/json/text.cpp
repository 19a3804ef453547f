#include "common/json/text.h"

#include <algorithm>
#include <charconv>

#include "common/base/work_count.h"
#include "common/json/structure_scan.h"

namespace ringhold::json {

namespace {

constexpr std::string_view kEscapedBytes = "\"\\\b\f\n\r\t";
constexpr std::string_view kEscapeLetters = "\"\\bfnrt";

std::string_view between_quotes(std::string_view string) {
  return string.size() < 2 ? std::string_view() : string.substr(1, string.size() - 2);
}

// Calls `take` for each run of plain bytes, and for the byte that each escape stands for.
template <typename Take>
void visit_unescaped(std::string_view rest, Take&& take) {
  for (std::size_t at = rest.find('\\'); at != std::string_view::npos && at + 1 < rest.size();
       at = rest.find('\\')) {
    take(rest.substr(0, at));
    const std::size_t letter = kEscapeLetters.find(rest[at + 1]);
    const std::size_t end = std::min(at + (letter == std::string_view::npos ? 6 : 2), rest.size());
    char byte = letter == std::string_view::npos ? '\0' : kEscapedBytes[letter];
    if (letter == std::string_view::npos) std::from_chars(rest.data() + at + 2, rest.data() + end, byte, 16);
    take(std::string_view(&byte, 1));
    rest.remove_prefix(end);
  }
  take(rest);
}

// Returns the offset just past the container that begins at `start`. For each block, `take_commas` receives a
// mask of the commas between the container's direct children.
template <typename TakeCommas>
std::size_t pass_container(std::string_view text, std::size_t start, TakeCommas&& take_commas) {
  StructureScan scan;
  std::int64_t depth = 0;
  for (std::size_t at = start; at < text.size(); at += StructureScan::kBlockBytes) {
    const StructureScan::Marks marks = scan.next(text.substr(at));
    std::uint64_t own = depth == 1 ? ~std::uint64_t{0} : 0;  // The mask of the bytes at depth 1.
    for (std::uint64_t brackets = marks.opening | marks.closing; brackets != 0; brackets &= brackets - 1) {
      const std::uint64_t bracket = brackets & -brackets;
      depth += (bracket & marks.opening) != 0 ? 1 : -1;
      own = depth == 1 ? own | -bracket : own & (bracket - 1);
      if (depth != 0) continue;
      take_commas(marks.commas & own);
      return at + static_cast<std::size_t>(std::countr_zero(bracket)) + 1;
    }
    take_commas(marks.commas & own);
  }
  return text.size();
}

}  // namespace

std::string_view type_name(std::string_view value) {
  switch (kind_of(value)) {
    case Kind::kNull:
      return "null";
    case Kind::kBoolean:
      return "boolean";
    case Kind::kNumber:
      return value.find_first_of(".e") == std::string_view::npos ? "integer" : "number";
    case Kind::kString:
      return "string";
    case Kind::kArray:
      return "array";
    case Kind::kObject:
      break;
  }
  return "object";
}

std::size_t container_end(std::string_view text, std::size_t at) {
  const std::size_t end = pass_container(text, at, [](std::uint64_t /*commas*/) {});
  count_bytes_of_work(end - at);
  return end;
}

std::size_t count_children(std::string_view container) {
  std::size_t commas = 0;
  const std::size_t end = pass_container(container, 0, [&commas](std::uint64_t marks) {
    commas += static_cast<std::size_t>(std::popcount(marks));
  });
  count_bytes_of_work(end);
  return end > 2 ? commas + 1 : 0;
}

std::uint32_t depth_of(std::string_view value) {
  std::uint32_t deepest = 0;
  std::uint32_t depth = 0;
  for (std::size_t at = 0; at < value.size(); at = value[at] == '"' ? string_end(value, at) : at + 1) {
    if (value[at] == '{' || value[at] == '[') deepest = std::max(deepest, ++depth);
    if (value[at] == '}' || value[at] == ']') --depth;
  }
  return deepest;
}

std::string_view unescaped(std::string_view string, std::string& scratch) {
  const std::string_view inner = between_quotes(string);
  if (inner.find('\\') == std::string_view::npos) return inner;
  scratch.clear();
  visit_unescaped(inner, [&scratch](std::string_view bytes) { scratch += bytes; });
  return scratch;
}

std::size_t unescaped_size(std::string_view string) {
  std::size_t size = 0;
  visit_unescaped(between_quotes(string), [&size](std::string_view bytes) { size += bytes.size(); });
  return size;
}

void append_escaped(std::string& out, char byte) {
  constexpr std::string_view kHex = "0123456789abcdef";
  const auto code = static_cast<std::uint8_t>(byte);
  if (code >= ' ' && byte != '"' && byte != '\\') {
    out += byte;
  } else if (const std::size_t letter = kEscapedBytes.find(byte); letter != std::string_view::npos) {
    out.append(1, '\\').append(1, kEscapeLetters[letter]);
  } else {
    out.append("\\u00").append(1, kHex[code >> 4U]).append(1, kHex[code & 0xFU]);
  }
}

void append_string(std::string& out, std::string_view bytes) {
  out += '"';
  for (const char byte : bytes) append_escaped(out, byte);
  out += '"';
}

}  // namespace ringhold::json

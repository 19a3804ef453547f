#include "common/base/percent_encoding.h"

#include <fmt/format.h>

#include "common/base/text.h"

namespace ringhold {

Result<std::string> percent_decoded(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%') {
      out += text[i];
      continue;
    }
    const auto byte = parse_hex_byte(text.substr(i + 1, 2));
    if (!byte) {
      return Error{fmt::format(
          "'{}' is not a valid percent-encoding: write %XX with two hexadecimal digits, and %25 for '%'",
          printable(text.substr(i, 3)))};
    }
    out += static_cast<char>(*byte);
    i += 2;
  }
  return out;
}

}  // namespace ringhold

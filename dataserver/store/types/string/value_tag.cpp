#include "dataserver/store/types/string/value_tag.h"

#include <fmt/format.h>

#include "common/base/checksum.h"

namespace ringhold {

std::string value_tag(std::string_view bytes) {
  return fmt::format("{:016x}", checksum(bytes));
}

bool is_tag_list(std::string_view tags) {
  constexpr std::size_t kDigits = 16;
  if (tags == "*" || tags == "-") return true;
  if (tags.size() % (kDigits + 1) != kDigits) return false;
  for (std::size_t i = 0; i < tags.size(); ++i) {
    const char c = tags[i];
    const bool is_digit = (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');
    if (i % (kDigits + 1) == kDigits ? c != ',' : !is_digit) return false;
  }
  return true;
}

}  // namespace ringhold

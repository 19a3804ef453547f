#include "common/tls/pem_text.h"

#include <algorithm>
#include <string_view>

#include "common/base/text.h"
#include "common/base/text_file.h"

namespace ringhold {

Result<std::string> as_plain_pem(std::string_view bytes, std::string_view path) {
  const auto file = read_text(bytes);
  if (!file) return Error{std::string(path) + ": " + file.error().message};
  std::string pem;
  for (std::string_view rest = file->text; !rest.empty();) {
    std::string_view line = take_line(rest);
    line.remove_prefix(std::min(line.find_first_not_of(" \t"), line.size()));
    pem.append(line).append(1, '\n');
  }
  return pem;
}

bool is_binary_form(std::string_view bytes) {
  return bytes.starts_with("\x30\x81") || bytes.starts_with("\x30\x82");
}

}  // namespace ringhold

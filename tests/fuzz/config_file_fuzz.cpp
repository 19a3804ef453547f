// Text as anybody may have saved it: it survives being written again, and as a --config file it is refused
// with a line, or says what options there are.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "common/base/check.h"
#include "common/base/text_file.h"
#include "common/base/utf8.h"
#include "common/cli/config_file.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace ringhold;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  const auto file = read_text(bytes);
  if (file && is_utf8(file->text)) {
    const auto again = read_text(write_text(file->text, file->form));
    INVARIANT(again.ok() && again->text == file->text);
  }
  const auto entries = parse_config(bytes);
  if (!entries) {
    INVARIANT(entries.error().message.starts_with("line "));
    return 0;
  }
  for (const ConfigEntry& entry : *entries) INVARIANT(entry.line >= 1 && is_utf8(entry.name));
  return 0;
}

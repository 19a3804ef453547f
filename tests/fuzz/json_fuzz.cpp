// Any bytes as a document: Ringhold and nlohmann-json agree on whether it is JSON and on what it means, and
// the canonical text is its own canonical text. The same bytes as CBOR are refused, or give such a text.
#include <cstddef>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "common/base/check.h"
#include "common/json/canonical.h"
#include "common/json/cbor.h"
#include "common/json/compare.h"
#include "common/json/layout.h"
#include "common/json/text.h"

namespace ringhold {
namespace {

void check_canonical(const json::Canonical& value) {
  std::string lines;
  json::lay_out(value.text(), {" ", "\n", " "}, 0, [&lines](std::string_view piece) { lines += piece; });
  INVARIANT(lines.size() == json::laid_out_size(value.text(), {" ", "\n", " "}));
  const auto again = json::Canonical::of(lines);
  INVARIANT(again.ok() && again->text() == value.text());
  INVARIANT(json::depth_of(value.text()) == value.depth());
  INVARIANT(json::value_end(value.text(), 0) == value.text().size());
  INVARIANT(json::digest_of(value.text()) == json::digest_of(again->text()));
}

}  // namespace
}  // namespace ringhold

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace ringhold;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  if (const auto text = json::text_of_cbor(bytes)) {
    const auto value = json::Canonical::of(*text);
    INVARIANT(value.ok() || value.error().message.starts_with("invalid UTF-8") ||
              value.error().message.starts_with(limits::kBeyondDocumentLimits));
  }
  const auto value = json::Canonical::of(bytes);
  if (value) check_canonical(*value);
  // nlohmann-json has no limits, skips a byte order mark, and takes a zero byte for the end.
  if ((!value && value.error().message.starts_with(limits::kBeyondDocumentLimits)) ||
      bytes.starts_with('\xEF') || bytes.find('\0') != std::string_view::npos)
    return 0;
  const auto expected = nlohmann::json::parse(bytes, nullptr, /*allow_exceptions=*/false);
  INVARIANT(value.ok() != expected.is_discarded());
  INVARIANT(!value || nlohmann::json::parse(value->text()) == expected);
  return 0;
}

// A path, a line break and a document: every match is a value, and whatever is done to the matches leaves
// canonical text. A document that is no JSON must not be read beyond its end.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "common/base/check.h"
#include "common/json/canonical.h"
#include "common/json/merge.h"

namespace ringhold {
namespace {

bool is_canonical(std::string_view text) {
  const auto value = json::Canonical::of(text);
  return value ? value->text() == text : value.error().message.starts_with(limits::kBeyondDocumentLimits);
}

void check_splices(std::string_view document, json::Splices& splices, const json::Budget& budget) {
  if (splices.empty() || budget.is_spent()) return;
  const std::uint64_t size = splices.finish();
  const json::Replacement change = splices.replacement();
  if (budget.is_spent()) return;
  const std::string after = std::string(document).replace(change.at, change.removed, change.added);
  INVARIANT(after.size() == size && is_canonical(after));
}

}  // namespace
}  // namespace ringhold

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace ringhold;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  const std::size_t line = bytes.find('\n');
  const auto path = json::Path::parse(bytes.substr(0, line));
  INVARIANT(path.ok() || path.error().message.find(" at position ") != std::string::npos);
  if (!path || line == std::string_view::npos) return 0;
  json::Budget budget(limits::kMiB);
  budget.step(limits::kPathStepsMax - limits::kMiB);
  const auto value = json::Canonical::of(bytes.substr(line + 1));
  const std::string_view document = value ? value->text() : bytes.substr(line + 1);
  const json::Matches matches = json::select(document, *path, budget);
  if (!value || budget.is_spent() || path->is_root()) return 0;
  for (const json::Match& match : matches) INVARIANT(is_canonical(match.in(document)));
  json::Splices removal(document, budget);
  removal.remove(matches);
  check_splices(document, removal, budget);
  json::Splices merger(document, budget);
  json::merge_into(document, matches, R"({"a":{"a":1,"b":null},"b":null})", merger, budget);
  check_splices(document, merger, budget);
  return 0;
}

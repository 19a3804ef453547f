// What RESTORE is given, from anywhere: it is read, and what was read survives a payload of our own.
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/check.h"
#include "common/formats/dump_payload.h"

namespace {

using namespace ringhold;

constexpr std::uint64_t kItemBytesMax = 1 << 20;

struct OwnItem {
  std::string name;
  std::string value;
  double score;
  bool operator==(const OwnItem&) const = default;
};

std::optional<std::vector<OwnItem>> read_items(std::string_view payload) {
  std::vector<OwnItem> items;
  const bool is_right = dumps::Reader(payload, kItemBytesMax).read([&](const dumps::Item& item) {
    INVARIANT(item.name.size() <= kItemBytesMax && item.value.size() <= kItemBytesMax);
    items.push_back({std::string(item.name), std::string(item.value), item.score});
  });
  if (!is_right) return std::nullopt;
  return items;
}

std::string write_items(dumps::Type type, const std::vector<OwnItem>& items) {
  dumps::Writer writer;
  writer.begin(type, items.size());
  for (const OwnItem& item : items) {
    writer.text(item.name);
    if (type == dumps::Type::kHash) writer.text(item.value);
    if (type == dumps::Type::kZset) writer.score(item.score);
  }
  return std::move(writer).finish();
}

}  // namespace

// The checksum is left to the seeds: hardly any input would have the right one.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view payload(reinterpret_cast<const char*>(data), size);
  const dumps::Reader reader(payload, kItemBytesMax);
  (void)reader.is_intact();
  const auto type = reader.type();
  if (!type || type == dumps::Type::kStream) return 0;
  const auto items = read_items(payload);
  if (!items || items->empty()) return 0;
  const std::string again = write_items(*type, *items);
  const dumps::Reader copy(again, kItemBytesMax);
  INVARIANT(copy.is_intact() && copy.type() == type);
  INVARIANT(read_items(again) == items);
  return 0;
}

// What RESTORE is given, from anywhere: it is read, and what was read survives a payload of our own.
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/check.h"
#include "common/formats/dump_payload.h"
#include "common/formats/rdb_document.h"

namespace {

using namespace ringhold;

constexpr std::uint64_t kItemBytesMax = 1 << 20;
constexpr rdb::ReadOptions kOptions{.text_bytes_max = kItemBytesMax};

struct OwnItem {
  std::string name;
  std::string value;
  double score;
  bool operator==(const OwnItem&) const = default;
};

// A stream or a document is written again at once, and that payload is its only item.
struct OwnItems final : rdb::ValueVisitor {
  bool string_piece(std::string_view piece, bool /*is_last*/) override { return item({piece}); }
  bool item(const dumps::Item& item) override {
    INVARIANT(item.name.size() <= kItemBytesMax && item.value.size() <= kItemBytesMax);
    items.push_back({std::string(item.name), std::string(item.value), item.score});
    return true;
  }
  bool stream(const rdb::Stream& stream) override {
    rdb::StreamWriter nodes;
    INVARIANT(
        stream.visit_entries([&nodes](const rdb::EntryId& id, std::span<const std::string_view> fields) {
          nodes.add(id, fields);
          return true;
        }));
    dumps::Writer writer;
    writer.form(stream.form());
    nodes.finish(stream, writer);
    items.push_back({std::move(writer).finish(), {}, 0});
    return true;
  }
  bool document(std::string_view text) override {
    dumps::Writer writer;
    writer.form(rdb::Form::kModule);
    rdb::write_document(writer, text);
    items.push_back({std::move(writer).finish(), {}, 0});
    return text.size() <= kItemBytesMax;
  }
  bool unsupported_value(rdb::UnsupportedReason /*reason*/, std::string_view /*detail*/) override {
    return false;
  }

  std::vector<OwnItem> items;
};

std::optional<std::vector<OwnItem>> read_items(std::string_view payload) {
  OwnItems own;
  if (!dumps::Reader(payload, kOptions).read(own)) return std::nullopt;
  return own.items;
}

std::string write_items(dumps::Type type, const std::vector<OwnItem>& items) {
  if (type == dumps::Type::kStream || type == dumps::Type::kOther) return items.front().name;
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
  const dumps::Reader reader(payload, kOptions);
  (void)reader.is_intact();
  const auto type = reader.type();
  if (!type) return 0;
  const auto items = read_items(payload);
  if (!items || items->empty()) return 0;
  const std::string again = write_items(*type, *items);
  const dumps::Reader copy(again, kOptions);
  INVARIANT(copy.is_intact() && copy.type() == type);
  INVARIANT(read_items(again) == items);
  return 0;
}

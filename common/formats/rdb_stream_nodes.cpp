#include "common/formats/rdb_stream_nodes.h"

#include <algorithm>

#include "common/base/text.h"

namespace ringhold::rdb {

bool NodeReader::read_number(Listpack& items, std::int64_t& value) {
  const auto parsed = items.next(number_) ? parse_int64(number_.view()) : std::nullopt;
  value = parsed.value_or(0);
  return parsed.has_value();
}

bool NodeReader::read_texts(Listpack& items, std::int64_t count, std::vector<Text>& out) {
  out.clear();
  if (static_cast<std::uint64_t>(count) > kEntryFieldsMax) return false;
  is_out_of_memory = static_cast<std::uint64_t>(count) > fields_max;
  if (is_out_of_memory) return false;
  for (; count > 0; --count) {
    if (!items.next(out.emplace_back())) return false;
  }
  return true;
}

bool NodeReader::read_fields(Listpack& items, bool has_node_names) {
  auto pairs = static_cast<std::int64_t>(names_.size());
  if (!has_node_names && !read_number(items, pairs)) return false;
  if (pairs < 1 || static_cast<std::uint64_t>(pairs) > kEntryFieldsMax / 2) return false;
  if (!read_texts(items, has_node_names ? pairs : 2 * pairs, entry_texts_)) return false;
  fields_.clear();
  for (std::size_t i = 0; i < entry_texts_.size(); ++i) {
    if (has_node_names) fields_.push_back(names_[i].view());
    fields_.push_back(entry_texts_[i].view());
  }
  return true;
}

bool NodeReader::read(const StreamNode& node, const VisitEntry& visit) {
  if (!node.listpack.unpack(bytes_)) return false;
  Listpack items(bytes_.view());
  std::int64_t names = 0;
  std::int64_t unused = 0;
  if (!read_number(items, unused) || !read_number(items, unused) || !read_number(items, names)) return false;
  if (!read_texts(items, names, names_) || !read_number(items, unused)) return false;
  while (items.next(number_)) {
    const auto flags = parse_int64(number_.view());
    std::int64_t ms = 0;
    std::int64_t sequence = 0;
    if (!flags || !read_number(items, ms) || !read_number(items, sequence)) return false;
    if (!read_fields(items, (*flags & kEntryHasNodeNames) != 0) || !read_number(items, unused)) return false;
    if ((*flags & kEntryIsDeleted) != 0) continue;
    const EntryId id{node.base.ms + static_cast<std::uint64_t>(ms),
                     node.base.number + static_cast<std::uint64_t>(sequence)};
    if (!visit(id, fields_)) return false;
  }
  return items.ok();
}

bool Stream::visit_entries(const VisitEntry& visit) const {
  NodeReader reader;
  return std::all_of(nodes.begin(), nodes.end(),
                     [&](const StreamNode& node) { return reader.read(node, visit); });
}

}  // namespace ringhold::rdb

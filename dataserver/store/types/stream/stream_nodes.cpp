#include "dataserver/store/types/stream/stream_nodes.h"

#include <string>

#include "dataserver/store/types/listpack_size.h"

namespace ringhold {

namespace {

// Redis's default for stream-node-max-bytes.
constexpr std::size_t kStreamNodeBytes = 4096;

std::size_t listpack_number_bytes(std::uint64_t number) {
  return listpack::item_bytes(static_cast<std::int64_t>(number));
}

// The fields of one entry, as a listpack holds them. The layout is in common/formats/rdb_stream_nodes.h.
struct NodeFields {
  NodeFields(const StreamSchemas& schemas, const ItemById& entry) {
    bool is_name = true;
    schemas.visit(
        entry.rest, [this](std::uint64_t count) { pairs = count / 2; },
        [&](std::string_view text) {
          text_bytes += text.size();
          (is_name ? name_bytes : value_bytes) += listpack::item_bytes(text);
          // An entry with longer names has a node to itself, so they are never compared.
          if (is_name && name_bytes < 2 * kStreamNodeBytes)
            names.append(std::to_string(text.size())).append(":").append(text);
          is_name = !is_name;
        });
  }

  // A node's header has its counts of live and deleted entries, the names of its first entry, and an end marker.
  std::size_t header_bytes() const {
    return listpack::kFrameBytes + 3 * listpack_number_bytes(0) + listpack_number_bytes(pairs) + name_bytes;
  }
  // An entry has flags, its fields and its number of items, beside its ID.
  std::size_t entry_bytes(const NodeFields& header) const {
    const std::size_t bytes = listpack_number_bytes(0) + value_bytes;
    if (names == header.names) return bytes + listpack_number_bytes(pairs + 3);
    return bytes + listpack_number_bytes(pairs) + name_bytes + listpack_number_bytes(2 * pairs + 4);
  }

  std::uint64_t pairs = 0;
  std::size_t text_bytes = 0;
  std::size_t name_bytes = 0;
  std::size_t value_bytes = 0;
  std::string names;
};

}  // namespace

void StreamNodes::fill(Node& node, std::size_t first, const ItemsById& entries, const StreamSchemas& schemas,
                       std::size_t entries_max) {
  if (node.entries >= entries_max) return;
  const ItemById base = entries.at(first);
  const NodeFields header(schemas, base);
  if (node.entries == 0) node.bytes = header.header_bytes();
  entries.walk(first + node.entries, ListEnd::kBack, entries_max - node.entries, [&](const ItemById& entry) {
    const NodeFields fields(schemas, entry);
    if (node.entries > 0 && node.bytes + fields.text_bytes >= kStreamNodeBytes) return false;
    node.bytes += fields.entry_bytes(header) + listpack_number_bytes(entry.id.ms - base.id.ms) +
                  listpack_number_bytes(entry.id.number - base.id.number);
    // The header's count of entries needs another byte from here on.
    if (++node.entries == 128) ++node.bytes;
    return true;
  });
}

std::size_t StreamNodes::count_in_whole(const ItemsById& entries, const StreamSchemas& schemas,
                                        const Trim& trim) {
  if (trim.count >= entries.size()) return entries.size();
  if (first_.entries > trim.node_entries_max) first_ = {};
  // A node only ever grows.
  if (trim.count == 0 || first_.entries > trim.count) return 0;
  fill(first_, 0, entries, schemas, trim.node_entries_max);
  std::size_t whole = 0;
  for (Node node = first_; whole + node.entries <= trim.count;) {
    whole += node.entries;
    if (whole == trim.count) break;
    node = {};
    fill(node, whole, entries, schemas, trim.node_entries_max);
  }
  return whole;
}

}  // namespace ringhold

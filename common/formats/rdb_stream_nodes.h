// Reads the entries in a node of a stream. A node is a listpack with a header, followed by its entries:
//
//   header   live entries | deleted entries | N | N names | 0
//   entry    flags | ms - base | number - base | fields | the entry's number of listpack items
//   fields   N values if the entry has the header's names, and otherwise M | M names and values
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "common/formats/compact_forms.h"
#include "common/formats/rdb_stream.h"

namespace ringhold::rdb {

// Reads the entries of nodes. One reader can be used for many nodes, and reuses its memory.
class NodeReader {
 public:
  // Visits the entries that are not deleted. Returns false if the node is malformed, or if `visit` returned
  // false.
  bool read(const StreamNode& node, const VisitEntry& visit);

  // If an entry has more fields than this, read() fails and sets `is_out_of_memory`.
  std::uint64_t fields_max = kEntryFieldsMax;
  bool is_out_of_memory = false;

 private:
  bool read_number(Listpack& items, std::int64_t& value);
  bool read_texts(Listpack& items, std::int64_t count, std::vector<Text>& out);
  bool read_fields(Listpack& items, bool has_node_names);

  Text bytes_;
  Text number_;
  std::vector<Text> names_;
  std::vector<Text> entry_texts_;
  std::vector<std::string_view> fields_;
};

}  // namespace ringhold::rdb

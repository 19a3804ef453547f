// The entries in a node of a stream, which is a listpack:
//
//   live entries | deleted entries | N | N names | 0
//   flags | ms - base | number - base | N values, or: M | M names and values | items of this entry     each
//   entry
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "common/formats/compact_forms.h"
#include "common/formats/rdb_stream.h"

namespace ringhold::rdb {

// Reuses its memory from node to node.
class NodeReader {
 public:
  // Visits the entries that are not deleted. False if the node is malformed, or if `visit` stopped.
  bool read(const StreamNode& node, const VisitEntry& visit);

  // An entry with more fields fails, and sets `lacks_room`.
  std::uint64_t fields_with_room = kEntryFieldsMax;
  bool lacks_room = false;

 private:
  bool number(Listpack& items, std::int64_t& value);
  bool texts(Listpack& items, std::int64_t count, std::vector<Text>& out);
  bool read_fields(Listpack& items, bool has_node_names);

  Text bytes_;
  Text number_;
  std::vector<Text> names_;
  std::vector<Text> own_;
  std::vector<std::string_view> fields_;
};

}  // namespace ringhold::rdb

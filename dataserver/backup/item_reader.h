// ItemReader: reads the items of a large value (see value_items.h) piece by piece. A string's items are parts
// of it.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>
#include <variant>

#include "dataserver/backup/stream_items.h"
#include "dataserver/backup/value_items.h"
#include "dataserver/store/types/list/list_reader.h"
#include "dataserver/store/types/member_reader.h"
#include "dataserver/store/types/string/large_string.h"

namespace ringhold {

class ItemReader {
 public:
  // `held`: see SlowReader. Precondition: the value is a Collection, and not empty unless it is a stream.
  // Fields that are due at `now` are left out.
  ItemReader(const Entry& entry, std::size_t& held, UnixMs now = 0);

  // Visits the next items, about `bytes_max` bytes of them; false once all have been read. Fields are
  // followed by their values, members by their scores.
  bool read(std::size_t bytes_max, const VisitItem& visit);

 private:
  void visit_member(std::string_view name, std::string_view value, const VisitItem& visit) const;

  ValueType type_;
  UnixMs now_;
  std::variant<std::monostate, StringReader, ListReader, MemberReader, StreamReader> reader_;
  std::optional<MemberReader> deadlines_;  // of a hash that has them
};

}  // namespace ringhold

// What tests of the store share: a moment, and values as text.
#pragma once

#include <string>

#include "dataserver/store/keyspace/entry.h"

namespace ringhold {

inline constexpr UnixMs kNow = 1700000000000;

inline std::string text_of(const StringValue& value) {
  IntText scratch;
  return std::string(value.text(scratch));
}

}  // namespace ringhold

// Fixed-size numbers and ids in the files of a replica's directory: little-endian.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "common/base/ids.h"
#include "common/wire/codec.h"

namespace ringhold::raft_io {

template <typename Number>
void put(std::string& out, Number value) {
  for (std::size_t i = 0; i < sizeof value; ++i) out.push_back(static_cast<char>((value >> (8 * i)) & 0xFFU));
}

inline void put_id(std::string& out, const Id128& id) {
  for (const std::uint8_t byte : id.bytes) put(out, byte);
}

}  // namespace ringhold::raft_io

// The checksum of RDB files and DUMP payloads: CRC-64 with Jones's polynomial.
#pragma once

#include <cstdint>
#include <string_view>

namespace ringhold::rdb {

// To checksum data in pieces, pass the checksum of all previous bytes as `crc`.
std::uint64_t crc64(std::string_view bytes, std::uint64_t crc = 0);

}  // namespace ringhold::rdb

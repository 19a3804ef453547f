// The checksum of RDB files and DUMP payloads: CRC-64 with Jones's polynomial.
#pragma once

#include <cstdint>
#include <string_view>

namespace ringhold::rdb {

// `crc` is the checksum of all bytes before these.
std::uint64_t crc64(std::string_view bytes, std::uint64_t crc = 0);

}  // namespace ringhold::rdb

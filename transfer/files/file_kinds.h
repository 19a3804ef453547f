// Tells from a file's first bytes what it is. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace ringhold::transfer {

enum class FileKind : std::uint8_t { kRdb, kAof, kManifest, kRinghold, kEmpty, kOther };

// Enough for the fields at the beginning of an RDB, and for the header of a tar archive.
inline constexpr std::size_t kFileSampleBytes = 1024;
// An RDB ends with the byte 255 and, from version 5 on, a checksum.
inline constexpr std::size_t kRdbEndBytes = 9;

FileKind kind_of_file(std::string_view beginning);
// For a file that cannot be imported: completes "it is ...", with advice.
std::string describe_other_file(std::string_view beginning);
// Whether an RDB says that it was written as the beginning of an append-only file.
bool is_aof_preamble(std::string_view beginning);
// False if the last kRdbEndBytes of a file are like those of an RDB, and not like those of a command.
bool may_end_with_commands(std::string_view end);

}  // namespace ringhold::transfer

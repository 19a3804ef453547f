// Pure functions that identify a file's format from its first bytes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace ringhold::transfer {

enum class FileKind : std::uint8_t { kRdb, kAof, kManifest, kRinghold, kEmpty, kOther };

// The number of bytes to inspect. It covers the auxiliary fields at the start of an RDB, and the header of a
// tar archive.
inline constexpr std::size_t kFileSampleBytes = 1024;
// An RDB ends with the byte 255, followed from version 5 on by an 8-byte checksum.
inline constexpr std::size_t kRdbEndBytes = 9;

FileKind kind_of_file(std::string_view beginning);
// Describes a file that cannot be imported, with advice. The text completes the sentence "it is ...".
std::string describe_other_file(std::string_view beginning);
// True if the RDB declares that it is the preamble of an append-only file.
bool is_aof_preamble(std::string_view beginning);
// `end` is the last kRdbEndBytes of a file. Returns false if they look like the end of an RDB and not like
// the end of a command.
bool may_end_with_commands(std::string_view end);

}  // namespace ringhold::transfer

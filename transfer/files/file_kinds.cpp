#include "transfer/files/file_kinds.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/text.h"
#include "common/formats/aof_manifest.h"

namespace ringhold::transfer {

namespace {

struct PackedFormat {
  std::size_t offset;
  std::string_view magic;
  std::string_view name;
};

constexpr PackedFormat kPackedFormats[] = {
    {0, "PK\x03\x04", "a zip archive"},
    {257, "ustar", "a tar archive"},
    {0, "7z\xBC\xAF\x27\x1C", "a 7z archive"},
    {0, "\x28\xB5\x2F\xFD", "compressed with zstd"},
    {0,
     "\xFD"
     "7zXZ",
     "compressed with xz"},
    {0, "BZh", "compressed with bzip2"},
    {0, "\x04\x22\x4D\x18", "compressed with lz4"},
    {0, "\x1F\x8B", "gzipped twice"},
};

bool has_digit_after(std::string_view bytes, std::string_view prefix) {
  return bytes.starts_with(prefix) && bytes.size() > prefix.size() && bytes[prefix.size()] >= '0' &&
         bytes[prefix.size()] <= '9';
}

bool is_plain_text(std::string_view bytes) {
  return std::none_of(bytes.begin(), bytes.end(), [](char byte) {
    return static_cast<unsigned char>(byte) < ' ' && byte != '\t' && byte != '\r' && byte != '\n';
  });
}

}  // namespace

FileKind kind_of_file(std::string_view beginning) {
  if (beginning.empty()) return FileKind::kEmpty;
  if (has_digit_after(beginning, "REDIS") || has_digit_after(beginning, "VALKEY")) return FileKind::kRdb;
  if (beginning.starts_with("RINGHOLD")) return FileKind::kRinghold;
  if (has_digit_after(beginning, "*") || has_digit_after(beginning, "#TS:")) return FileKind::kAof;
  const std::string_view sample = beginning.substr(0, kFileSampleBytes);
  if (sample.starts_with('#') && sample.find("\r\n*") != std::string_view::npos) return FileKind::kAof;
  return is_plain_text(sample) && aof::is_manifest(sample) ? FileKind::kManifest : FileKind::kOther;
}

std::string describe_other_file(std::string_view beginning) {
  if (beginning.empty()) return "empty";
  for (const PackedFormat& format : kPackedFormats) {
    if (beginning.size() > format.offset && beginning.substr(format.offset).starts_with(format.magic))
      return fmt::format("{}; unpack it first", format.name);
  }
  if (beginning.starts_with("\xFF\xFE") || beginning.starts_with("\xFE\xFF"))
    return "text in UTF-16, as a redirection in PowerShell writes it; copy the original as a binary file";
  if (is_plain_text(beginning))
    return fmt::format("text, which begins with \"{}\"",
                       printable(beginning.substr(0, beginning.find('\n')), 40));
  return fmt::format("of an unknown kind, and begins with \"{}\"", printable(beginning.substr(0, 8)));
}

// Looks for the RDB's auxiliary field that marks a preamble, with the value 1. Redis 7 has renamed that
// field.
bool is_aof_preamble(std::string_view beginning) {
  return beginning.find(
             "\xFA\x0C"
             "aof-preamble\xC0\x01") != std::string_view::npos ||
         beginning.find(
             "\xFA\x08"
             "aof-base\xC0\x01") != std::string_view::npos;
}

bool may_end_with_commands(std::string_view end) {
  return end.ends_with("\r\n") || !(end.starts_with('\xFF') || end.ends_with('\xFF'));
}

}  // namespace ringhold::transfer

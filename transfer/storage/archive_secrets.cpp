#include "transfer/storage/archive_secrets.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string_view>

#include "common/base/limits.h"
#include "common/base/text_file.h"

namespace ringhold::transfer {

namespace {

constexpr std::size_t kSecretBytesMin = 32;
// The maximum size of the key file. This is enough for 4 KB of text in UTF-16 with CRLF line endings.
constexpr std::size_t kSecretFileBytesMax = 16 * limits::kKiB;
constexpr std::string_view kSecretBlanks = " \t\r\n";

bool is_ascii_secret(std::string_view bytes) {
  return std::all_of(bytes.begin(), bytes.end(), [](char c) {
    return (c > ' ' && c <= '~') || kSecretBlanks.find(c) != std::string_view::npos;
  });
}

std::string trimmed_secret(std::string text) {
  text.erase(text.find_last_not_of(kSecretBlanks) + 1);
  text.erase(0, text.find_first_not_of(kSecretBlanks));
  return text;
}

std::string undecoded_secret(const std::string& bytes) {
  return is_ascii_secret(bytes) ? trimmed_secret(bytes) : bytes;
}

// Returns the file's content as normalised UTF-8 text, or nullopt if the file is not text.
std::optional<std::string> decoded_secret(const std::string& bytes) {
  if (const Result<TextFile> file = read_text(bytes))
    return check_utf8(file->text) ? std::optional(trimmed_secret(file->text)) : std::nullopt;
  // Existing archives depend on this rule: if the bytes are ASCII characters in UTF-16 without a mark, those
  // characters are the secret.
  for (const TextEncoding encoding : {TextEncoding::kUtf16Le, TextEncoding::kUtf16Be}) {
    const Result<TextFile> file = read_text(std::string(byte_order_mark(encoding)) + bytes);
    if (file && is_ascii_secret(file->text)) return trimmed_secret(file->text);
  }
  return std::nullopt;
}

void add_saved_forms(const std::string& text, ArchiveSecrets& secrets) {
  for (const TextEncoding encoding : {TextEncoding::kUtf8, TextEncoding::kUtf16Le, TextEncoding::kUtf16Be}) {
    for (const bool has_mark : {false, true}) {
      for (const std::string_view line_end : {"\n", "\r\n", "\r"})
        secrets.push_back(undecoded_secret(write_text(text, {encoding, has_mark, line_end})));
    }
  }
}

}  // namespace

Result<ArchiveSecrets> read_archive_secrets(Disk& disk, const std::string& path) {
  const Result<std::string> bytes = disk.read_file(path, kSecretFileBytesMax);
  if (!bytes) return Error{"cannot read the encryption key: " + bytes.error().message};
  ArchiveSecrets secrets = {undecoded_secret(*bytes)};
  // If the decoded text is too short, the undecoded bytes remain the secret, because existing archives may
  // use them.
  if (const auto text = decoded_secret(*bytes); text && text->size() >= kSecretBytesMin) {
    secrets.insert(secrets.begin(), *text);
    add_saved_forms(*text, secrets);
    add_saved_forms(*text + '\n', secrets);
  }
  if (secrets.front().size() >= kSecretBytesMin) return secrets;
  return Error{
      fmt::format("{} is too short for an encryption key; make one with `openssl rand -base64 32`", path)};
}

}  // namespace ringhold::transfer

// Converts bytes to JSON, also if they are not valid text.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace ringhold {

// RFC 4648, with padding. The decoder accepts nothing else, not even blanks.
std::string base64(std::string_view bytes);
std::optional<std::string> base64_decoded(std::string_view text);

// Appends a JSON string. Precondition: is_utf8(text).
void append_json_text(std::string& out, std::string_view text);

// Appends a JSON string, or {"base64": "..."} if the bytes are not UTF-8.
void append_json_bytes(std::string& out, std::string_view bytes);

}  // namespace ringhold

// Converts bytes to JSON, also if they are not valid text.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace ringhold {

// Accepts exactly the well-formed sequences of RFC 3629: no surrogates, no overlong forms, nothing above
// U+10FFFF.
bool is_utf8(std::string_view bytes);
// The length of the longest prefix that is valid UTF-8.
std::size_t utf8_prefix(std::string_view bytes);
// The length of the first character, or 0 if it is not valid UTF-8. Precondition: there is a byte.
std::size_t utf8_sequence_length(std::string_view bytes);

// RFC 4648, with padding. The decoder accepts nothing else, not even blanks.
std::string base64(std::string_view bytes);
std::optional<std::string> base64_decoded(std::string_view text);

// Appends a JSON string. Precondition: is_utf8(text).
void append_json_text(std::string& out, std::string_view text);

// Appends a JSON string, or {"base64": "..."} if the bytes are not UTF-8.
void append_json_bytes(std::string& out, std::string_view bytes);

}  // namespace ringhold

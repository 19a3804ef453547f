// Normalises PEM files that an editor or a shell has changed.
#pragma once

#include <string>
#include <string_view>

#include "common/base/result.h"

namespace ringhold {

// The content of a PEM file as OpenSSL reads it: in UTF-8 without byte-order marks, its lines ended by '\n'
// and not indented, as what was copied out of a YAML file is. OpenSSL silently skips indented certificates.
// Bytes that are not text are an error, which begins with `path`.
Result<std::string> as_plain_pem(std::string_view bytes, std::string_view path);

// Whether the bytes are a certificate or key in binary form: an ASN.1 sequence of more than 127 bytes.
bool is_binary_form(std::string_view bytes);

}  // namespace ringhold

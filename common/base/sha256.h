// SHA-256, which identifies passwords and public keys.
#pragma once

#include <string>
#include <string_view>

namespace ringhold {

// Returns the hash as 64 lower-case hexadecimal digits.
std::string sha256_hex(std::string_view bytes);

}  // namespace ringhold

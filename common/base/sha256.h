// SHA-256, by which passwords and public keys are known.
#pragma once

#include <string>
#include <string_view>

namespace ringhold {

// 64 lower-case hexadecimal digits.
std::string sha256_hex(std::string_view bytes);

}  // namespace ringhold

#include "common/base/sha1.h"

#include <openssl/evp.h>

#include <memory>

#include "common/base/check.h"
#include "common/base/text.h"

namespace ringhold {

std::string sha1_hex(std::string_view bytes) {
  // Looking the algorithm up takes longer than hashing a script.
  static const std::unique_ptr<EVP_MD, decltype(&EVP_MD_free)> algorithm(
      EVP_MD_fetch(nullptr, "SHA1", nullptr), &EVP_MD_free);
  INVARIANT(algorithm != nullptr);
  std::array<unsigned char, 20> digest{};
  INVARIANT(EVP_Digest(bytes.data(), bytes.size(), digest.data(), nullptr, algorithm.get(), nullptr) == 1);
  return hex_of_bytes(digest);
}

}  // namespace ringhold

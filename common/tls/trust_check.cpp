#include "common/tls/trust_check.h"

#include <openssl/err.h>
#include <openssl/sha.h>

#include <memory>

#include "common/base/check.h"

namespace ringhold {

bool TrustCheck::trusts(X509* certificate, STACK_OF(X509) * intermediates) {
  std::string name(SHA256_DIGEST_LENGTH, '\0');
  INVARIANT(X509_digest(certificate, EVP_sha256(), reinterpret_cast<unsigned char*>(name.data()), nullptr) ==
            1);
  name += intermediates == nullptr ? '-' : '+';
  const auto [verdict, is_new] = verdicts_.try_emplace(name, false);
  if (!is_new) return verdict->second;
  const std::unique_ptr<X509_STORE_CTX, OpenSslFree<X509_STORE_CTX_free>> verification(X509_STORE_CTX_new());
  INVARIANT(verification != nullptr);
  INVARIANT(X509_STORE_CTX_init(verification.get(), SSL_CTX_get_cert_store(context_.client()), certificate,
                                intermediates) == 1);
  X509_STORE_CTX_set_flags(verification.get(), X509_V_FLAG_NO_CHECK_TIME);
  verdict->second = X509_verify_cert(verification.get()) == 1;
  ERR_clear_error();
  return verdict->second;
}

}  // namespace ringhold

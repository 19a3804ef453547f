// Describes OpenSSL's errors for people.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "common/base/result.h"
#include "common/tls/openssl_types.h"

namespace ringhold {

// Empties this thread's error queue. Returns OpenSSL's text for the first error, or "unknown reason".
std::string take_openssl_errors();

// The purpose for which a certificate is verified.
enum class CertificateUse : std::uint8_t { kServer, kClient };

// Whether this X509_V_ERR code means that the chain does not lead to a trusted CA.
bool is_unknown_issuer(int code);

// Why a certificate chain is refused. Call it in the verification callback. Names the invalid certificate,
// which may be a CA's. `whose`: for example "the peer's certificate".
std::string describe_refusal(X509_STORE_CTX* verification, std::string_view whose, CertificateUse use);

// Why a call on `ssl` failed; empties the error queue. Says which side refused what, and what to do.
// `refusal`: the result of describe_refusal if the peer's certificate was refused.
Error describe_tls_failure(const SSL* ssl, const std::string& refusal);

}  // namespace ringhold

// Checks this process's own certificate as its peers will. It uses the CAs of its own --ca, because all
// servers of a cluster have the same ones.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/tls/openssl_types.h"

namespace ringhold {

// A reason for which peers will refuse a certificate.
struct CertificateFlaw {
  enum class Kind : std::uint8_t {
    kIssuer,     // no CA of --ca has signed it, or an intermediate CA is missing
    kDates,      // it or one of its CAs has expired, or is not valid yet
    kServerUse,  // its extensions, or those of a CA, do not allow a TLS server
    kClientUse,  // they do not allow a TLS client
    kRole,
    kHost,
    kOther,  // such as a weak signature, or a type of key that TLS cannot use
  };
  Kind kind = Kind::kOther;
  std::string text;  // names the file, and says what to do
};

struct OwnChain {
  // From this process's certificate up to the trusted CA, or as far as CAs are known.
  std::vector<X509Ptr> path;
  // At most one of each kind; empty if the chain is good both for a server and for a client.
  std::vector<CertificateFlaw> flaws;
};

bool has_flaw(const std::vector<CertificateFlaw>& flaws, CertificateFlaw::Kind kind);

// Precondition: `context` has a certificate. `file` is its path, for the sentences.
OwnChain check_own_chain(SSL_CTX* context, const std::string& file);

}  // namespace ringhold

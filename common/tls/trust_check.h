// TrustCheck: checks whether a new TlsContext would accept the certificates of connections that are already
// open.
//
// Thousands of connections present the same few certificates, so each certificate is verified only once.
// Validity dates are ignored, because a connection may outlast its certificate.
#pragma once

#include <map>
#include <string>

#include "common/tls/tls_context.h"

namespace ringhold {

class TrustCheck {
 public:
  // `context` must outlive this object.
  explicit TrustCheck(const TlsContext& context) : context_(context) {}

  // Returns true if the context accepts the certificate. `intermediates` may be null.
  bool trusts(X509* certificate, STACK_OF(X509) * intermediates);

 private:
  const TlsContext& context_;
  // The cached results. The key is a certificate's digest, plus a character that says whether it came with
  // intermediates.
  std::map<std::string, bool> verdicts_;
};

}  // namespace ringhold

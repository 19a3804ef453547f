// TrustCheck: whether a new TlsContext would accept the certificates of connections that are open already.
//
// Thousands of connections show the same few certificates, so each is verified once. Dates do not count: a
// connection may outlast its certificate.
#pragma once

#include <map>
#include <string>

#include "common/tls/tls_context.h"

namespace ringhold {

class TrustCheck {
 public:
  // `context` must outlive it.
  explicit TrustCheck(const TlsContext& context) : context_(context) {}

  // `intermediates` may be null.
  bool trusts(X509* certificate, STACK_OF(X509) * intermediates);

 private:
  const TlsContext& context_;
  std::map<std::string, bool> verdicts_;  // by a certificate's digest, and whether it came with intermediates
};

}  // namespace ringhold

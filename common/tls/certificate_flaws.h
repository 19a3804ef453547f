// Finds out, when a certificate is loaded, whether its peers will refuse it.
#pragma once

#include <string>
#include <vector>

#include "common/base/ids.h"
#include "common/tls/own_chain.h"
#include "common/tls/tls_context.h"

namespace ringhold {

// What a program's peers expect of its certificate.
struct CertificateNeeds {
  bool serves = false;      // false: the program only connects
  Role role = Role::kNone;  // at least this one
  std::string host = {};    // under which peers connect to it; empty if that is not known
};

// The flaws at this moment, each as a whole sentence for the log. `file` is the certificate's path.
std::vector<CertificateFlaw> find_flaws(const TlsContext& context, const std::string& file,
                                        const CertificateNeeds& needs);

// The flaws of the files in use, and of those that would replace them.
struct CertificateChange {
  const std::vector<CertificateFlaw>& present;
  const std::vector<CertificateFlaw>& next;
  bool is_same_certificate = false;  // only the CAs have changed
};

// The flaw for which a running process keeps the files that it has, or null if it should take the next ones.
const CertificateFlaw* reason_to_keep(const CertificateChange& change, const CertificateNeeds& needs);

}  // namespace ringhold

// Checks, when a certificate is loaded, whether peers will refuse it.
#pragma once

#include <string>
#include <vector>

#include "common/base/ids.h"
#include "common/tls/own_chain.h"
#include "common/tls/tls_context.h"

namespace ringhold {

// The requirements that a program's peers place on its certificate.
struct CertificateNeeds {
  bool serves = false;      // False if the program only makes outgoing connections.
  Role role = Role::kNone;  // The minimum role.
  std::string host = {};    // The host name that peers connect to, or empty if it is unknown.
};

// Returns the certificate's current flaws, each with a complete sentence for the log. `file` is the
// certificate's path.
std::vector<CertificateFlaw> find_flaws(const TlsContext& context, const std::string& file,
                                        const CertificateNeeds& needs);

// The flaws of the files in use, and of the files that would replace them.
struct CertificateChange {
  const std::vector<CertificateFlaw>& present;
  const std::vector<CertificateFlaw>& next;
  bool is_same_certificate = false;  // True if only the CAs have changed.
};

// Returns the flaw because of which a running process should keep its current files, or null if it should
// switch to the new files.
const CertificateFlaw* reason_to_keep(const CertificateChange& change, const CertificateNeeds& needs);

}  // namespace ringhold

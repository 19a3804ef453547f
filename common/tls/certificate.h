// Reads the parts of certificates that Ringhold uses, and PEM files.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/ids.h"
#include "common/base/result.h"
#include "common/tls/openssl_types.h"

namespace ringhold {

// The role by the subject's OU: node, admin, else client. If there are several OUs, the strongest role
// counts.
Role certificate_role(const X509* certificate);
// The subject's CN, printable; empty if there is none.
std::string certificate_common_name(const X509* certificate);
// The same, as it is.
std::string certificate_exact_name(const X509* certificate);
// "sha256:" and the hash of its SubjectPublicKeyInfo. Unlike a fingerprint, its holder cannot change that.
std::string certificate_key_hash(const X509* certificate);
// For messages: "CN=server", or the whole name if there is no CN.
std::string subject_text(const X509* certificate);
std::string issuer_text(const X509* certificate);
// Seconds since the Unix epoch.
std::int64_t not_before(const X509* certificate);
std::int64_t not_after(const X509* certificate);
// Empty if the certificate is valid now, else "expired on TIME" or "is not valid before TIME".
std::string invalid_now(const X509* certificate);
// "2026-01-31" (UTC).
std::string date_text(std::int64_t unix_seconds);
// "2026-01-31 09:30:00 UTC".
std::string utc_time_text(std::int64_t unix_seconds);
// The host names and IP addresses of its subjectAltName.
std::vector<std::string> certificate_hosts(const X509* certificate);
// Whether a peer that connects to this name or IP address finds it in the certificate.
bool is_valid_for_host(X509* certificate, const std::string& host);

// All certificates of a PEM text, in order. Errors name `path`: there is no certificate in it, or a damaged
// one.
Result<std::vector<X509Ptr>> parse_certificates(std::string_view pem, const std::string& path);
// The private key of a PEM text. Errors name `path`: there is no key in it, or it is encrypted or damaged.
Result<KeyPtr> parse_private_key(std::string_view pem, const std::string& path);

}  // namespace ringhold

#include "common/tls/own_chain.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/x509_vfy.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "common/base/check.h"
#include "common/tls/certificate.h"
#include "common/tls/tls_error.h"

namespace ringhold {

namespace {

struct Verification {
  CertificateUse use;
  std::string whose;
  OwnChain own;
};

CertificateFlaw flaw_of(X509_STORE_CTX* check, const Verification& verification) {
  using Kind = CertificateFlaw::Kind;
  const std::string why = describe_refusal(check, verification.whose, verification.use);
  const X509* at_fault = X509_STORE_CTX_get_current_cert(check);
  const int code = X509_STORE_CTX_get_error(check);
  if (is_unknown_issuer(code))
    return {Kind::kIssuer, why + "; append the intermediate CAs to the certificate, or add its CA to --ca"};
  if (code == X509_V_ERR_CERT_NOT_YET_VALID) {
    return {Kind::kDates, fmt::format("{}; wait until {}, or correct this machine's clock", why,
                                      utc_time_text(not_before(at_fault)))};
  }
  if (code == X509_V_ERR_CERT_HAS_EXPIRED)
    return {Kind::kDates, fmt::format("{} (on {}); renew it", why, utc_time_text(not_after(at_fault)))};
  if (code != X509_V_ERR_INVALID_PURPOSE) return {Kind::kOther, why};
  return {verification.use == CertificateUse::kServer ? Kind::kServerUse : Kind::kClientUse, why};
}

// Goes on behind whatever is wrong, so that the path is as long as it can be.
int note_refusal(int accepted, X509_STORE_CTX* check) {
  if (accepted != 0) return 1;
  auto* verification = static_cast<Verification*>(X509_STORE_CTX_get_app_data(check));
  CertificateFlaw flaw = flaw_of(check, *verification);
  if (!has_flaw(verification->own.flaws, flaw.kind)) verification->own.flaws.push_back(std::move(flaw));
  return 1;
}

void verify(SSL_CTX* context, Verification& verification) {
  const std::unique_ptr<X509_STORE_CTX, OpenSslFree<X509_STORE_CTX_free>> check(X509_STORE_CTX_new());
  INVARIANT(check);
  STACK_OF(X509)* sent_with_it = nullptr;
  SSL_CTX_get0_chain_certs(context, &sent_with_it);
  INVARIANT(X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(context),
                                SSL_CTX_get0_certificate(context), sent_with_it) == 1);
  const bool is_server = verification.use == CertificateUse::kServer;
  X509_STORE_CTX_set_purpose(check.get(), is_server ? X509_PURPOSE_SSL_SERVER : X509_PURPOSE_SSL_CLIENT);
  // A handshake refuses weak keys and signatures in the same way.
  X509_VERIFY_PARAM_set_auth_level(X509_STORE_CTX_get0_param(check.get()),
                                   SSL_CTX_get_security_level(context));
  X509_STORE_CTX_set_app_data(check.get(), &verification);
  X509_STORE_CTX_set_verify_cb(check.get(), &note_refusal);
  X509_verify_cert(check.get());
  const STACK_OF(X509)* path = X509_STORE_CTX_get0_chain(check.get());
  verification.own.path.clear();
  for (int i = 0; i < sk_X509_num(path); ++i) {
    X509* certificate = sk_X509_value(path, i);
    X509_up_ref(certificate);
    verification.own.path.emplace_back(certificate);
  }
  ERR_clear_error();
}

}  // namespace

bool has_flaw(const std::vector<CertificateFlaw>& flaws, CertificateFlaw::Kind kind) {
  return std::any_of(flaws.begin(), flaws.end(),
                     [kind](const CertificateFlaw& one) { return one.kind == kind; });
}

OwnChain check_own_chain(SSL_CTX* context, const std::string& file) {
  Verification verification{CertificateUse::kServer, "the certificate in " + file, {}};
  verify(context, verification);
  verification.use = CertificateUse::kClient;
  verify(context, verification);
  return std::move(verification.own);
}

}  // namespace ringhold

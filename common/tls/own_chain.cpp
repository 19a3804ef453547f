#include "common/tls/own_chain.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/x509_vfy.h>
#include <openssl/x509v3.h>

#include <memory>
#include <utility>

#include "common/base/check.h"
#include "common/tls/tls_error.h"

namespace ringhold {

namespace {

struct Verification {
  CertificateUse use;
  std::string whose;
  std::string refusal;  // the first one; empty: accepted
  std::vector<X509Ptr> path;
};

// Goes on behind whatever is wrong, so that the path is as long as it can be.
int note_refusal(int accepted, X509_STORE_CTX* check) {
  auto* verification = static_cast<Verification*>(X509_STORE_CTX_get_app_data(check));
  if (accepted == 0 && verification->refusal.empty()) {
    verification->refusal = describe_refusal(check, verification->whose, verification->use);
  }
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
  X509_STORE_CTX_set_app_data(check.get(), &verification);
  X509_STORE_CTX_set_verify_cb(check.get(), &note_refusal);
  X509_verify_cert(check.get());
  const STACK_OF(X509)* path = X509_STORE_CTX_get0_chain(check.get());
  for (int i = 0; i < sk_X509_num(path); ++i) {
    X509* certificate = sk_X509_value(path, i);
    X509_up_ref(certificate);
    verification.path.emplace_back(certificate);
  }
  ERR_clear_error();
}

}  // namespace

OwnChain check_own_chain(SSL_CTX* context, const std::string& file) {
  const std::string whose = "the certificate in " + file;
  Verification as_server{CertificateUse::kServer, whose, {}, {}};
  Verification as_client{CertificateUse::kClient, whose, {}, {}};
  verify(context, as_server);
  verify(context, as_client);
  OwnChain own{std::move(as_server.path), {}};
  if (!as_server.refusal.empty())
    own.refusals.push_back("other servers will not connect to this one: " + as_server.refusal);
  // A problem that concerns both uses is reported once.
  if (!as_client.refusal.empty() && as_client.refusal != as_server.refusal)
    own.refusals.push_back("other servers will refuse this one as their client: " + as_client.refusal);
  return own;
}

}  // namespace ringhold

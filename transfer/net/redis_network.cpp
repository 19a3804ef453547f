#include "transfer/net/redis_network.h"

#include <fmt/format.h>
#include <openssl/x509v3.h>

#include <utility>

#include "common/net/resolver.h"
#include "common/tls/tls_context.h"
#include "transfer/net/redis_stream.h"

namespace ringhold::transfer {

namespace {

class RedisNetwork final : public Network {
 public:
  RedisNetwork(Loop& loop, SslContextPtr tls, std::vector<std::string> names)
      : resolver_(loop), tls_(std::move(tls)), names_(std::move(names)) {
    if (tls_ == nullptr) return;
    SSL_CTX_set_ex_data(tls_.get(), 0, this);
    SSL_CTX_set_verify(tls_.get(), SSL_VERIFY_PEER, &RedisNetwork::accept_other_names);
  }

  Result<std::unique_ptr<Listener>> listen(const Address& address, const ListenOptions& /*options*/,
                                           AcceptHandler& /*handler*/) override {
    return Error{fmt::format("cannot listen on {}: this network only connects", address.text())};
  }

  std::unique_ptr<Stream> connect(const Address& address, Protocol /*protocol*/,
                                  StreamHandler& handler) override {
    return std::make_unique<RedisStream>(resolver_, address, tls_.get(), handler);
  }

 private:
  // OpenSSL calls this for each step of a certificate verification. If it returns 1, OpenSSL continues with
  // the remaining checks.
  static int accept_other_names(int is_accepted, X509_STORE_CTX* verification) {
    const int code = X509_STORE_CTX_get_error(verification);
    if (is_accepted == 1 || (code != X509_V_ERR_IP_ADDRESS_MISMATCH && code != X509_V_ERR_HOSTNAME_MISMATCH))
      return is_accepted;
    const auto* ssl =
        static_cast<SSL*>(X509_STORE_CTX_get_ex_data(verification, SSL_get_ex_data_X509_STORE_CTX_idx()));
    const auto* self = static_cast<RedisNetwork*>(SSL_CTX_get_ex_data(SSL_get_SSL_CTX(ssl), 0));
    X509* const certificate = X509_STORE_CTX_get0_cert(verification);
    for (const std::string& name : self->names_) {
      if (X509_check_host(certificate, name.data(), name.size(), X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS,
                          nullptr) != 1)
        continue;
      X509_STORE_CTX_set_error(verification, X509_V_OK);
      return 1;
    }
    return 0;
  }

  Resolver resolver_;
  SslContextPtr tls_;  // Null for plaintext.
  std::vector<std::string> names_;
};

}  // namespace

Result<std::unique_ptr<Network>> make_redis_network(Loop& loop, const std::optional<RedisTls>& tls) {
  Result<SslContextPtr> context =
      tls ? make_foreign_context({tls->cert_file, tls->key_file, tls->ca_file}) : SslContextPtr();
  if (!context) return context.error();
  return std::unique_ptr<Network>(
      std::make_unique<RedisNetwork>(loop, std::move(*context), tls.value_or(RedisTls()).names));
}

}  // namespace ringhold::transfer

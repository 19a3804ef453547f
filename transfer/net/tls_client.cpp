#include "transfer/net/tls_client.h"

#include <fmt/core.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <utility>
#include <vector>

#include "common/base/limits.h"
#include "common/disk/files.h"
#include "common/tls/certificate.h"
#include "common/tls/pem_text.h"
#include "common/tls/tls_error.h"
#include "transfer/net/dialer.h"

namespace ringhold::transfer {

namespace {

// A bundle of all public CAs has about 200 KiB.
constexpr std::size_t kPemFileBytesMax = 4 * limits::kMiB;

Result<std::vector<X509Ptr>> read_certificate_file(const std::string& path) {
  auto bytes = read_whole_file(path, kPemFileBytesMax);
  if (!bytes) return bytes.error();
  return parse_certificates(as_plain_pem(std::move(*bytes)), path);
}

Result<void> trust_authorities(SSL_CTX* context, const std::string& path) {
  if (path.empty()) {
    if (SSL_CTX_set_default_verify_paths(context) == 1) return {};
    return Error{fmt::format("the system's CAs cannot be loaded: {}", take_openssl_errors())};
  }
  const auto authorities = read_certificate_file(path);
  if (!authorities) return authorities.error();
  for (const X509Ptr& authority : *authorities) {
    if (X509_STORE_add_cert(SSL_CTX_get_cert_store(context), authority.get()) != 1) {
      return Error{fmt::format("{} cannot be used: {}", path, take_openssl_errors())};
    }
  }
  return {};
}

Result<void> use_identity(SSL_CTX* context, const RedisTls& files) {
  if (files.cert_file.empty() && files.key_file.empty()) return {};
  if (files.cert_file.empty() || files.key_file.empty()) {
    return Error{"a client certificate and its key are needed together; give both files, or neither"};
  }
  const auto chain = read_certificate_file(files.cert_file);
  if (!chain) return chain.error();
  auto pem = read_whole_file(files.key_file, kPemFileBytesMax);
  if (!pem) return pem.error();
  const auto key = parse_private_key(as_plain_pem(std::move(*pem)), files.key_file);
  if (!key) return key.error();
  if (X509_check_private_key(chain->front().get(), key->get()) != 1) {
    ERR_clear_error();
    return Error{fmt::format("{} is not the key of the certificate in {}", files.key_file, files.cert_file)};
  }
  bool is_used = SSL_CTX_use_certificate(context, chain->front().get()) == 1 &&
                 SSL_CTX_use_PrivateKey(context, key->get()) == 1;
  for (std::size_t i = 1; is_used && i < chain->size(); ++i) {
    is_used = SSL_CTX_add1_chain_cert(context, (*chain)[i].get()) == 1;
  }
  if (!is_used) return Error{fmt::format("{} cannot be used: {}", files.cert_file, take_openssl_errors())};
  return {};
}

}  // namespace

Result<SslContextPtr> make_client_context(const RedisTls& files) {
  SslContextPtr context(SSL_CTX_new(TLS_client_method()));
  if (!context) return Error{fmt::format("TLS cannot be set up: {}", take_openssl_errors())};
  SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
  SSL_CTX_set_options(context.get(), SSL_OP_NO_RENEGOTIATION);
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
  if (Result<void> trusted = trust_authorities(context.get(), files.ca_file); !trusted)
    return trusted.error();
  if (Result<void> used = use_identity(context.get(), files); !used) return used.error();
  return context;
}

TlsClient::TlsClient(SSL_CTX& context, std::string host) : host_(std::move(host)), ssl_(SSL_new(&context)) {
  INVARIANT(ssl_ != nullptr);  // only for lack of memory
  SSL_set_bio(ssl_.get(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
  SSL_set_connect_state(ssl_.get());
  if (host_.ends_with('.')) host_.pop_back();
  X509_VERIFY_PARAM* const verification = SSL_get0_param(ssl_.get());
  X509_VERIFY_PARAM_set_hostflags(verification, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
  const std::string without_zone = host_.substr(0, host_.find('%'));
  if (is_numeric_host(host_) && X509_VERIFY_PARAM_set1_ip_asc(verification, without_zone.c_str()) == 1)
    return;
  // An empty name would switch the check off.
  const std::string name = host_.empty() ? "invalid" : host_;
  INVARIANT(X509_VERIFY_PARAM_set1_host(verification, name.c_str(), 0) == 1);
  SSL_ctrl(ssl_.get(), SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, host_.data());
}

Result<void> TlsClient::receive(std::string_view wire, ByteBuffer& plain) {
  ERR_clear_error();
  if (!wire.empty()) {
    const int size = static_cast<int>(wire.size());
    if (BIO_write(SSL_get_rbio(ssl_.get()), wire.data(), size) != size) return failure();
  }
  int code = is_established_ ? 1 : SSL_do_handshake(ssl_.get());
  if (code == 1) is_established_ = true;
  while (code > 0) {
    code = SSL_read(ssl_.get(), plain.prepare(SSL3_RT_MAX_PLAIN_LENGTH), SSL3_RT_MAX_PLAIN_LENGTH);
    if (code > 0) plain.commit(static_cast<std::size_t>(code));
  }
  const int reason = SSL_get_error(ssl_.get(), code);
  if (reason == SSL_ERROR_ZERO_RETURN) has_peer_ended_ = true;
  if (reason == SSL_ERROR_WANT_READ || has_peer_ended_) return {};
  return failure();
}

Result<void> TlsClient::encrypt(std::string_view plain) {
  ERR_clear_error();
  std::size_t written = 0;
  if (SSL_write_ex(ssl_.get(), plain.data(), plain.size(), &written) != 1) return failure();
  return {};
}

void TlsClient::say_goodbye() {
  SSL_shutdown(ssl_.get());
  ERR_clear_error();
}

std::string TlsClient::take_wire() {
  BIO* const out = SSL_get_wbio(ssl_.get());
  std::string bytes(BIO_ctrl_pending(out), '\0');
  if (!bytes.empty()) BIO_read(out, bytes.data(), static_cast<int>(bytes.size()));
  return bytes;
}

Error TlsClient::failure() const {
  const long code = SSL_get_verify_result(ssl_.get());
  switch (code) {
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
      return describe_tls_failure(
          ssl_.get(),
          fmt::format("the server's certificate is not valid for {}; connect by a name that it lists",
                      host_));
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
      return describe_tls_failure(
          ssl_.get(), "the server's certificate is signed by an unknown CA; give the file of that CA");
    default:
      return describe_tls_failure(ssl_.get(), {});
  }
}

}  // namespace ringhold::transfer

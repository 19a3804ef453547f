#include "common/tls/tls_context.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <functional>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "common/base/check.h"
#include "common/base/limits.h"
#include "common/disk/files.h"
#include "common/tls/alpn.h"
#include "common/tls/certificate.h"
#include "common/tls/own_chain.h"
#include "common/tls/pem_text.h"
#include "common/tls/tls_error.h"
#include "common/tls/tls_session.h"

namespace ringhold {

namespace {

// Real chains are a few kilobytes; a file beyond this is not a certificate.
constexpr std::size_t kPemBytesMax = limits::kMiB;
// A bundle of all public CAs has about 200 KiB.
constexpr std::size_t kForeignPemBytesMax = 4 * limits::kMiB;
// The 128-bit cipher comes first: it is the fastest where there is AES in hardware. Clients without it put
// ChaCha20 first and are heard (SSL_OP_PRIORITIZE_CHACHA).
constexpr const char* kCiphers13 =
    "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256";
constexpr const char* kCiphers12 = "ECDHE+AESGCM:ECDHE+CHACHA20";
constexpr std::string_view kSessionIdContext = "ringhold";
// A session that is older than this is not resumed; it bounds for how long a stolen ticket key would matter.
constexpr long kSessionSeconds = 3600;

struct Identity {
  std::vector<X509Ptr> chain;  // own certificate first
  KeyPtr key;
};

// Whose CA has issued the certificates. The advice to create new ones is right only for Ringhold's.
enum class Issuer { kRinghold, kForeign };

Error with_advice(Issuer issuer, const std::string& problem, const std::string& advice) {
  return Error{issuer == Issuer::kRinghold ? problem + advice : problem};
}

Result<TlsMaterial> read_pem_files(const TlsOptions& options, Issuer issuer) {
  TlsMaterial material;
  const std::array<std::pair<const std::string*, std::string*>, 3> files = {
      {{&options.cert_file, &material.cert},
       {&options.key_file, &material.key},
       {&options.ca_file, &material.ca}}};
  for (const auto& [path, content] : files) {
    if (path->empty()) continue;
    auto read = read_whole_file(*path, issuer == Issuer::kRinghold ? kPemBytesMax : kForeignPemBytesMax);
    if (!read) {
      // New certificates do not help if the file is there and cannot be read.
      if (std::error_code unknown; std::filesystem::exists(*path, unknown) || unknown) return read.error();
      return with_advice(
          issuer, read.error().message,
          fmt::format("; create certificates with {}, and pass their paths by --cert, --key and --ca",
                      make_certs_command()));
    }
    if (is_binary_form(*read)) {
      return Error{fmt::format(
          "{} is in binary form (DER, .p12, .pfx); write it as PEM: openssl x509 -inform der -in FILE for a "
          "certificate, openssl pkey -inform der -in FILE for a key, openssl pkcs12 -nodes -in FILE for both",
          *path)};
    }
    Result<std::string> pem = as_plain_pem(*read, *path);
    if (!pem) return pem.error();
    *content = std::move(*pem);
  }
  return material;
}

// Without a certificate: an empty chain.
Result<Identity> parse_identity(const TlsOptions& options, const TlsMaterial& material, Issuer issuer) {
  Identity identity;
  if (options.cert_file.empty()) return identity;
  auto chain = parse_certificates(material.cert, options.cert_file);
  if (!chain) return chain.error();
  auto key = parse_private_key(material.key, options.key_file);
  if (!key) return key.error();
  if (X509_check_private_key(chain->front().get(), key->get()) != 1) {
    ERR_clear_error();
    return with_advice(issuer,
                       fmt::format("the key in {} does not belong to the certificate in {}", options.key_file,
                                   options.cert_file),
                       "; use the key that was created with the first certificate in that file, or delete "
                       "both and create new ones with " +
                           make_certs_command());
  }
  if (const std::string why = invalid_now(chain->front().get()); !why.empty()) {
    const std::string problem = fmt::format("the certificate in {} {}", options.cert_file, why);
    if (not_after(chain->front().get()) > std::time(nullptr))
      return Error{problem + "; wait until then, or correct this machine's clock"};
    return with_advice(issuer, problem,
                       fmt::format("; have your CA renew it, or delete it and {}, and create new ones with "
                                   "{} (with the same --host as before)",
                                   options.key_file, make_certs_command()));
  }
  identity.chain = std::move(*chain);
  identity.key = std::move(*key);
  return identity;
}

bool is_issued_by_a_root(X509* certificate, const std::vector<X509Ptr>& authorities) {
  return std::any_of(authorities.begin(), authorities.end(), [certificate](const X509Ptr& authority) {
    return X509_self_signed(authority.get(), /*verify_signature=*/0) == 1 &&
           X509_check_issued(authority.get(), certificate) == X509_V_OK;
  });
}

// What both directions have in common.
Result<SslContextPtr> make_context(const SSL_METHOD* method, const TlsOptions& options,
                                   const Identity& identity, const std::vector<X509Ptr>& authorities) {
  SslContextPtr context(SSL_CTX_new(method));
  INVARIANT(context);
  SSL_CTX* ctx = context.get();
  INVARIANT(SSL_CTX_set_min_proto_version(ctx, TLS1_2_VERSION) == 1);
  INVARIANT(SSL_CTX_set_ciphersuites(ctx, kCiphers13) == 1);
  INVARIANT(SSL_CTX_set_cipher_list(ctx, kCiphers12) == 1);
  SSL_CTX_set_options(ctx, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION | SSL_OP_CIPHER_SERVER_PREFERENCE |
                               SSL_OP_PRIORITIZE_CHACHA);
  // Idle connections hold no record buffers; records are parsed from what one read of the socket brought.
  SSL_CTX_set_mode(ctx, SSL_MODE_RELEASE_BUFFERS);
  SSL_CTX_set_read_ahead(ctx, 1);
  SSL_CTX_set_timeout(ctx, kSessionSeconds);
  SSL_CTX_set_info_callback(ctx, &TlsSession::note_step);
  X509_STORE* trusted = SSL_CTX_get_cert_store(ctx);
  for (const X509Ptr& authority : authorities) {
    INVARIANT(X509_STORE_add_cert(trusted, authority.get()) == 1);
  }
  // Each certificate in the file is trusted by itself, whoever signed it: an intermediate CA is enough, and
  // then its sisters under the same root are not trusted.
  X509_STORE_set_flags(trusted, X509_V_FLAG_PARTIAL_CHAIN);
  if (identity.chain.empty()) return context;
  // Otherwise OpenSSL verifies our own certificate in each handshake, to send the CAs of --ca with it. That
  // is of use for an intermediate CA; a root is only more for the peer to decode.
  if (is_issued_by_a_root(identity.chain.front().get(), authorities))
    SSL_CTX_set_mode(ctx, SSL_MODE_NO_AUTO_CHAIN);
  bool usable = SSL_CTX_use_certificate(ctx, identity.chain.front().get()) == 1 &&
                SSL_CTX_use_PrivateKey(ctx, identity.key.get()) == 1;
  for (std::size_t i = 1; usable && i < identity.chain.size(); ++i) {
    usable = SSL_CTX_add1_chain_cert(ctx, identity.chain[i].get()) == 1;
  }
  if (usable) return context;
  return Error{
      fmt::format("the certificate in {} cannot be used: {}", options.cert_file, take_openssl_errors())};
}

int choose_protocol(SSL* /*ssl*/, const unsigned char** out, unsigned char* out_size, const unsigned char* in,
                    unsigned in_size, void* /*unused*/) {
  const auto choice = choose_alpn({reinterpret_cast<const char*>(in), in_size});
  if (!choice) return SSL_TLSEXT_ERR_ALERT_FATAL;
  *out = reinterpret_cast<const unsigned char*>(choice->data());
  *out_size = static_cast<unsigned char>(choice->size());
  return SSL_TLSEXT_ERR_OK;
}

void configure_server(SSL_CTX* ctx, ClientAuth client_auth, const std::vector<X509Ptr>& authorities) {
  int mode = SSL_VERIFY_PEER;
  if (client_auth == ClientAuth::kRequired) mode |= SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
  SSL_CTX_set_verify(ctx, mode, &TlsSession::note_verification);
  // The names from which a client chooses among its certificates.
  for (const X509Ptr& authority : authorities) SSL_CTX_add_client_CA(ctx, authority.get());
  SSL_CTX_set_alpn_select_cb(ctx, choose_protocol, nullptr);
  // Sessions live in tickets alone: nothing is kept per client, and all loops accept them.
  SSL_CTX_set_session_cache_mode(ctx, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_session_id_context(ctx, reinterpret_cast<const unsigned char*>(kSessionIdContext.data()),
                                 static_cast<unsigned>(kSessionIdContext.size()));
  SSL_CTX_set_num_tickets(ctx, 1);
}

void configure_client(SSL_CTX* ctx) {
  SSL_CTX_set_verify(ctx, SSL_VERIFY_PEER, &TlsSession::note_verification);
  SSL_CTX_set_session_cache_mode(ctx, SSL_SESS_CACHE_CLIENT | SSL_SESS_CACHE_NO_INTERNAL);
  SSL_CTX_sess_set_new_cb(ctx, &TlsSession::keep_ticket);
}

bool is_in(const std::vector<X509Ptr>& certificates, const X509* wanted) {
  return std::any_of(certificates.begin(), certificates.end(),
                     [wanted](const X509Ptr& one) { return X509_cmp(one.get(), wanted) == 0; });
}

// SSL_CERT_FILE and SSL_CERT_DIR come first, wherever the system keeps its CAs.
bool load_system_cas(SSL_CTX& context) {
  const bool is_chosen = std::getenv(X509_get_default_cert_file_env()) != nullptr ||
                         std::getenv(X509_get_default_cert_dir_env()) != nullptr;
  const char* bundle = is_chosen ? nullptr : relocated_ca_bundle();
  if (bundle == nullptr) return SSL_CTX_set_default_verify_paths(&context) == 1;
  return SSL_CTX_load_verify_file(&context, bundle) == 1;
}

}  // namespace

std::string make_certs_command(const std::string& program) {
  std::error_code ignored;
  std::filesystem::path folder = std::filesystem::canonical(program, ignored).parent_path();
  for (const char* name : {"ringhold-make-certs", "make-certs"}) {
    if (std::filesystem::exists(folder / name, ignored)) return name;
  }
  for (; folder.has_relative_path(); folder = folder.parent_path()) {
    if (std::filesystem::exists(folder / "certs" / "make-certs", ignored)) return "certs/make-certs";
  }
  return "ringhold-make-certs";
}

const char* relocated_ca_bundle() {
  std::error_code ignored;
  if (std::filesystem::exists(X509_get_default_cert_dir(), ignored)) return nullptr;
  // The places of Debian and Arch, of Fedora and Red Hat, of SUSE, and of others.
  for (const char* path : {"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt",
                           "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem"}) {
    if (std::filesystem::exists(path, ignored)) return path;
  }
  return nullptr;
}

Result<SslContextPtr> make_foreign_context(const TlsOptions& options) {
  if (options.cert_file.empty() != options.key_file.empty())
    return Error{"a client certificate and its key are needed together; give both files, or neither"};
  const Result<TlsMaterial> material = read_pem_files(options, Issuer::kForeign);
  if (!material) return material.error();
  const auto authorities =
      options.ca_file.empty() ? std::vector<X509Ptr>() : parse_certificates(material->ca, options.ca_file);
  if (!authorities) return authorities.error();
  const Result<Identity> identity = parse_identity(options, *material, Issuer::kForeign);
  if (!identity) return identity.error();
  Result<SslContextPtr> context = make_context(TLS_client_method(), options, *identity, *authorities);
  if (!context) return context;
  // Another's server may know none of the ciphers that Ringhold prefers.
  INVARIANT(SSL_CTX_set_cipher_list(context->get(), OSSL_default_cipher_list()) == 1);
  SSL_CTX_set_verify(context->get(), SSL_VERIFY_PEER, nullptr);
  if (options.ca_file.empty() && !load_system_cas(**context))
    return Error{fmt::format("the system's CAs cannot be loaded: {}", take_openssl_errors())};
  return context;
}

Result<TlsMaterial> TlsContext::read_material(const TlsOptions& options) {
  return read_pem_files(options, Issuer::kRinghold);
}

Result<TlsContextPtr> TlsContext::load(const TlsOptions& options) {
  auto material = read_material(options);
  if (!material) return material.error();
  return make(options, std::move(*material));
}

void TlsContext::note_ends(const TlsOptions& options, const std::vector<X509Ptr>& shown,
                           const std::vector<X509Ptr>& authorities) {
  OwnChain own;
  if (!shown.empty()) {
    own = check_own_chain(client(), options.cert_file);
    if (own.flaws.empty() && !own.path.empty())
      own_ca_ = std::hash<std::string>()(certificate_key_hash(own.path.back().get()));
  }
  const auto note = [&](const std::vector<X509Ptr>& certificates, const std::string& file) {
    for (const X509Ptr& one : certificates) {
      ends_.push_back({file, subject_text(one.get()), not_after(one.get()), is_in(own.path, one.get())});
    }
  };
  note(shown, options.cert_file);
  note(authorities, options.ca_file);
}

Result<TlsContextPtr> TlsContext::make(const TlsOptions& options, TlsMaterial material) {
  if (options.ca_file.empty()) return Error{"--ca is missing: peers are always verified"};
  if (options.cert_file.empty() != options.key_file.empty()) {
    return Error{"--cert and --key go together: give both or none"};
  }
  auto authorities = parse_certificates(material.ca, options.ca_file);
  if (!authorities) return authorities.error();
  const auto identity = parse_identity(options, material, Issuer::kRinghold);
  if (!identity) return identity.error();

  std::shared_ptr<TlsContext> made(new TlsContext);
  auto client = make_context(TLS_client_method(), options, *identity, *authorities);
  if (!client) return client.error();
  configure_client(client->get());
  made->client_ = std::move(*client);

  if (!identity->chain.empty()) {
    auto server = make_context(TLS_server_method(), options, *identity, *authorities);
    if (!server) return server.error();
    configure_server(server->get(), options.client_auth, *authorities);
    made->server_ = std::move(*server);
    made->role_ = certificate_role(identity->chain.front().get());
  }
  made->note_ends(options, identity->chain, *authorities);
  made->material_ = std::move(material);
  made->authorities_ = std::move(*authorities);
  return TlsContextPtr(std::move(made));
}

bool TlsContext::has_authorities_of(const TlsContext& other) const {
  return std::all_of(other.authorities_.begin(), other.authorities_.end(),
                     [this](const X509Ptr& authority) { return is_in(authorities_, authority.get()); });
}

}  // namespace ringhold

// TlsContext: a certificate, its key and the CA, ready to serve and to connect.
//
// Immutable, and shared by all loops of a process (hence shared_ptr: the last connection that uses a replaced
// one frees it). Each has session ticket keys of its own, so a session of a replaced context cannot be
// resumed.
//
// The minimum is TLS 1.2. Peers are always verified against the CA; a certificate's OU contains a role.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "common/base/ids.h"
#include "common/base/result.h"
#include "common/tls/certificate_ends.h"
#include "common/tls/openssl_types.h"

namespace ringhold {

enum class ClientAuth {
  kRequired,  // clients must send a certificate
  kOptional,  // clients without a certificate must authenticate with a password; certificates are verified
};

struct TlsOptions {
  std::string cert_file;  // if empty, like key_file: connects without a certificate, and cannot serve
  std::string key_file;
  std::string ca_file;
  ClientAuth client_auth = ClientAuth::kRequired;
};

// The content of the files, to detect changes when reloading.
struct TlsMaterial {
  std::string cert;
  std::string key;
  std::string ca;
  bool operator==(const TlsMaterial&) const = default;
};

// The command that creates certificates, for error messages: `ringhold-make-certs` in an installation,
// `make-certs` in the container image, `certs/make-certs` if `program` was built inside a checkout. Blocks.
std::string make_certs_command(const std::string& program = "/proc/self/exe");

class TlsContext {
 public:
  // Errors name the file: missing, unreadable, damaged, key and certificate do not belong together, expired.
  static Result<std::shared_ptr<const TlsContext>> load(const TlsOptions& options);
  static Result<TlsMaterial> read_material(const TlsOptions& options);
  static Result<std::shared_ptr<const TlsContext>> make(const TlsOptions& options, TlsMaterial material);

  // The server's context is null if there is no certificate. Both are thread-safe.
  SSL_CTX* server() const { return server_.get(); }
  SSL_CTX* client() const { return client_.get(); }

  const TlsMaterial& material() const { return material_; }
  // Whether it trusts all CAs that `other` trusts.
  bool has_authorities_of(const TlsContext& other) const;
  // Identifies the key of the trusted CA that this process's certificate depends on. 0 if there is no
  // certificate, or if other servers would refuse it.
  std::uint64_t own_ca() const { return own_ca_; }
  // The role in this process's certificate; kNone without one.
  Role role() const { return role_; }
  // The expiry of all certificates in the files.
  const std::vector<CertificateEnd>& ends() const { return ends_; }

 private:
  TlsContext() = default;
  void note_ends(const TlsOptions& options, const std::vector<X509Ptr>& shown,
                 const std::vector<X509Ptr>& authorities);

  TlsMaterial material_;
  SslContextPtr server_;
  SslContextPtr client_;
  std::vector<X509Ptr> authorities_;
  std::uint64_t own_ca_ = 0;
  Role role_ = Role::kNone;
  std::vector<CertificateEnd> ends_;
};

using TlsContextPtr = std::shared_ptr<const TlsContext>;

// The system's bundle of CAs, if OpenSSL was built for a system that keeps it elsewhere, as that of the
// tarball may be. Null if the defaults of OpenSSL and libcurl apply, or if no bundle is found. Blocks.
const char* relocated_ca_bundle();

// For TlsSession::connect_foreign. Without a CA file it trusts the system's CAs. Errors name the file.
Result<SslContextPtr> make_foreign_context(const TlsOptions& options);

}  // namespace ringhold

// TlsSession: the TLS side of one connection, without a socket. Its input and output are bytes, so two
// sessions can be connected to each other in memory.
//
//   feed(bytes) → handshake() until it is kOk → feed(bytes) → read() ...
//
// write() and goodbye() may be called at any time after the handshake.
//
// All output is appended to the `cipher` buffer that each call is given; after a failure too, because there
// may be an alert in it that tells the peer why. After kFailed only failure() may be called.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/byte_buffer.h"
#include "common/reactor/stream.h"
#include "common/tls/openssl_types.h"
#include "common/tls/tls_context.h"

namespace ringhold {

class TrustCheck;

// A session ticket from a server, for resuming the session.
using TlsTicket = SslSessionPtr;

// The server that a client connects to.
struct TlsTarget {
  std::string host;  // a name or an IP address, which the certificate must contain
  Protocol protocol = Protocol::kRedis;
  SSL_SESSION* resume = nullptr;  // not owned; may be null
};

class TlsSession {
 public:
  enum class Status {
    kOk,       // handshake: complete. read: all that was fed has been read
    kMore,     // handshake: needs more bytes from the peer
    kGoodbye,  // the peer has sent a close notification
    kFailed,   // see failure()
  };

  // Precondition: context.server().
  static std::unique_ptr<TlsSession> accept(const TlsContext& context);
  // The same without asking for a certificate. Its sessions and those of accept() cannot resume each other.
  static std::unique_ptr<TlsSession> accept_anybody(const TlsContext& context);
  static std::unique_ptr<TlsSession> connect(const TlsContext& context, const TlsTarget& target);
  // To a server that is not Ringhold's, with a context of make_foreign_context(): no ALPN is offered, and a
  // certificate without alternative names may have the host as its common name.
  static std::unique_ptr<TlsSession> connect_foreign(SSL_CTX& context, std::string host);
  ~TlsSession();
  TlsSession(const TlsSession&) = delete;
  TlsSession& operator=(const TlsSession&) = delete;

  // `ciphertext` must stay valid until the following calls of handshake() and read() have returned; they
  // consume all of it.
  void feed(std::string_view ciphertext);

  Status handshake(ByteBuffer& cipher);
  // Appends all available plaintext. Precondition, also of the following functions: handshake() has returned
  // kOk.
  Status read(ByteBuffer& plain, ByteBuffer& cipher);
  // Encrypts all of `plain`. Returns kOk or kFailed.
  Status write(std::string_view plain, ByteBuffer& cipher);
  // Sends a close notification.
  void goodbye(ByteBuffer& cipher);

  const Error& failure() const { return failure_; }
  // X509_V_OK, or OpenSSL's reason for refusing the peer's certificate. It may be called after kFailed, too.
  long verification_result() const { return SSL_get_verify_result(ssl_.get()); }
  // The protocol, and the data from the peer's certificate; the caller adds the address.
  PeerInfo peer() const;
  // True, too, if the peer has shown no certificate.
  bool is_peer_trusted(TrustCheck& trust) const;
  bool resumed() const { return SSL_session_reused(ssl_.get()) == 1; }
  std::string version() const { return SSL_get_version(ssl_.get()); }
  // Client only: the newest ticket that has arrived since the last call, or null.
  TlsTicket take_ticket() { return std::move(ticket_); }

  // OpenSSL's callback for a new session of a client.
  static int keep_ticket(SSL* ssl, SSL_SESSION* session);
  // OpenSSL's callback for each step of a verification; remembers what was wrong with which certificate.
  static int note_verification(int accepted, X509_STORE_CTX* verification);
  // OpenSSL's callback for each step of a handshake, and of a change of keys later; never for data.
  static void note_step(const SSL* ssl, int where, int result);

 private:
  friend struct SessionBio;

  explicit TlsSession(SSL_CTX* context);
  Status fail(Error why);
  Status check_peer();

  SslPtr ssl_;
  std::string_view in_;        // fed bytes that are not consumed yet
  ByteBuffer* out_ = nullptr;  // the buffer for ciphertext, set during a call
  TlsTicket ticket_;
  std::optional<Protocol> wanted_;  // a client's
  std::string refusal_;             // why the peer's certificate was not accepted
  Error failure_;
  int steps_ = 0;          // handshake steps since the last plaintext
  std::size_t heard_ = 0;  // plaintext
};

}  // namespace ringhold

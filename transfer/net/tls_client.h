// TlsClient: the connecting side of TLS with a server that is not Ringhold's: no ALPN, no roles. It has no
// socket: it takes and gives bytes. The server's certificate is always verified, and must name the host.
#pragma once

#include <string>
#include <string_view>

#include "common/base/byte_buffer.h"
#include "common/base/result.h"
#include "common/tls/openssl_types.h"
#include "transfer/net/redis_network.h"

namespace ringhold::transfer {

// Reads the files. Errors name the file.
Result<SslContextPtr> make_client_context(const RedisTls& files);

class TlsClient {
 public:
  TlsClient(SSL_CTX& context, std::string host);

  // Takes bytes from the server, continues the handshake, and appends decrypted bytes to `plain`, also those
  // before an error. The first call, without bytes, begins the handshake.
  Result<void> receive(std::string_view wire, ByteBuffer& plain);
  // Precondition for both: is_established().
  Result<void> encrypt(std::string_view plain);
  void say_goodbye();
  // The bytes that must be sent to the server.
  std::string take_wire();

  bool is_established() const { return is_established_; }
  bool has_peer_ended() const { return has_peer_ended_; }

 private:
  Error failure() const;

  std::string host_;
  SslPtr ssl_;
  bool is_established_ = false;
  bool has_peer_ended_ = false;
};

}  // namespace ringhold::transfer

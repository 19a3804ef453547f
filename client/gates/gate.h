// Gate: decides which bytes of a local plaintext connection reach the server. Each connection has its own.
//
// A gate answers by itself only until it has admitted the program. From then on all replies are the server's,
// so the relay copies them without parsing, and they cannot get out of order.
#pragma once

#include <string>
#include <string_view>

#include "common/base/byte_buffer.h"
#include "common/base/result.h"

namespace ringhold::client {

struct GateBuffers {
  ByteBuffer from_program;
  ByteBuffer to_server;
  ByteBuffer to_program;
};

class Gate {
 public:
  virtual ~Gate() = default;

  // Consumes as much of `from_program` as it can judge. An error is final: the connection ends when the other
  // two buffers and the server's replies have been delivered.
  virtual Result<void> filter(GateBuffers& buffers) = 0;
  // Whether the relay may connect to the server. It stays true.
  bool has_admitted() const { return has_admitted_; }
  // What an admitted program gets once the relay has connected, before the server's replies.
  virtual std::string_view greeting() const { return {}; }
  // Not empty once the gate has forwarded a logout: the server's reply to that. The input after it is left
  // for a new gate, and a new connection to the server.
  virtual std::string_view logout_reply() const { return {}; }
  // The answer for a program that cannot be served. By default it is a RESP error.
  virtual std::string unavailable(const Error& why) const;

 protected:
  void admit() { has_admitted_ = true; }

 private:
  bool has_admitted_ = false;
};

// Admits every program but a browser, and changes nothing.
class OpenGate final : public Gate {
 public:
  Result<void> filter(GateBuffers& buffers) override;
};

// Moves all input on unchanged.
void forward_all(GateBuffers& buffers);

// Compares in constant time.
bool matches_secret(std::string_view given, std::string_view secret);

}  // namespace ringhold::client

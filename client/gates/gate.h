// Gate: decides which bytes from a local program's plaintext connection are forwarded to the server. Each
// connection has its own Gate.
//
// A gate sends its own replies only until it has admitted the program. After that, all replies come from the
// server, so the relay can copy them without parsing, and they cannot get out of order.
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

  // Checks the local program's input in `from_program`, and consumes as much of it as can be judged so far.
  // An error is final: the connection ends once the other two buffers and the server's replies have been
  // delivered.
  virtual Result<void> filter(GateBuffers& buffers) = 0;
  // Returns true once the local program has passed the checks, so that the tunnel may connect to the server.
  // It never becomes false again.
  bool has_admitted() const { return has_admitted_; }
  // Returns the bytes to send to the local program once the tunnel has connected to the server. They precede
  // the server's replies.
  virtual std::string_view greeting() const { return {}; }
  // After a RESET that logs the connection out has been forwarded, returns the server's expected reply to it.
  // Otherwise returns an empty string. The input after a logout is left for a new Gate and a new connection
  // to the server.
  virtual std::string_view logout_reply() const { return {}; }
  // Returns the response for a program that cannot be served. By default it is a RESP error.
  virtual std::string unavailable(const Error& why) const;

 protected:
  void admit() { has_admitted_ = true; }

 private:
  bool has_admitted_ = false;
};

// Admits every program except a browser, and forwards its input unchanged.
class OpenGate final : public Gate {
 public:
  Result<void> filter(GateBuffers& buffers) override;
};

// Forwards all input unchanged.
void forward_all(GateBuffers& buffers);

// Returns true if `given` equals `secret`. It compares in constant time.
bool matches_secret(std::string_view given, std::string_view secret);

}  // namespace ringhold::client

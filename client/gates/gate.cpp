#include "client/gates/gate.h"

#include <openssl/crypto.h>

#include <algorithm>

#include "common/base/limits.h"
#include "common/resp/reply_writer.h"

namespace ringhold::client {

namespace {

// Returns true if a connection's first line may come from a browser. A web page can make a browser send HTTP,
// TLS or STUN to a local port, with Redis commands in later lines. TLS and STUN begin with a control
// character.
bool may_come_from_browser(std::string_view first_line) {
  const auto is_control = [](unsigned char c) { return c < ' ' && c != '\r' && c != '\t'; };
  return first_line.find(" HTTP/") != std::string_view::npos ||
         std::any_of(first_line.begin(), first_line.end(), is_control);
}

}  // namespace

std::string Gate::unavailable(const Error& why) const {
  ByteBuffer reply;
  ReplyWriter(reply, RespVersion::k2).error("ERR ringhold tunnel: " + why.message);
  return std::string(reply.view());
}

Result<void> OpenGate::filter(GateBuffers& buffers) {
  if (!has_admitted()) {
    const std::string_view input = buffers.from_program.view();
    const std::string_view line = input.substr(0, input.find('\n'));
    if (line.size() > limits::kInlineBytesMax)
      return Error{"refused a connection whose first line is too long"};
    if (line.size() == input.size()) return {};
    if (may_come_from_browser(line))
      return Error{"refused a connection that began as HTTP or TLS: the tunnel takes plain RESP"};
    admit();
  }
  forward_all(buffers);
  return {};
}

void forward_all(GateBuffers& buffers) {
  buffers.to_server.append(buffers.from_program.view());
  buffers.from_program.clear();
}

bool matches_secret(std::string_view given, std::string_view secret) {
  return given.size() == secret.size() && CRYPTO_memcmp(given.data(), secret.data(), secret.size()) == 0;
}

}  // namespace ringhold::client

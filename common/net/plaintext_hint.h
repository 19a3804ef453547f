// The only unencrypted data that a server sends: a fixed error message for a client that connects without
// TLS.
#pragma once

#include <string_view>

namespace ringhold {

// Returns an error message in the protocol of a connection's first bytes, if they look like RESP or HTTP.
// Otherwise returns an empty string. No TLS record begins with a letter or '*'.
inline std::string_view plaintext_hint(std::string_view bytes) {
  const char first = bytes.empty() ? '\0' : bytes.front();
  const bool is_letter = (first >= 'A' && first <= 'Z') || (first >= 'a' && first <= 'z');
  if (!is_letter && first != '*') return {};
  if (bytes.substr(0, bytes.find('\n')).find(" HTTP/") != std::string_view::npos) {
    return "HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain\r\nConnection: close\r\nContent-Length: "
           "74\r\n\r\n"
           "This port needs TLS: use https://, or run `ringhold dashboard` for a link\n";
  }
  // Clients know DENIED from Redis's protected mode, and do not mistake it for a wrong password.
  return "-DENIED this port needs TLS: use rediss:// or redis-cli --tls with your certificates, or run "
         "`ringhold tunnel -- COMMAND`\r\n";
}

}  // namespace ringhold

// Inspects the first bytes of a connection before any cryptographic work is spent on it. The bytes are not
// authenticated.
#pragma once

#include <cstddef>
#include <string_view>

#include "common/tls/alpn.h"

namespace ringhold {

// Returns true if the bytes offer the peer protocol, as a link from another server does.
inline bool offers_peer_protocol(std::string_view bytes) {
  return bytes.find(alpn_offer(Protocol::kPeer)) != std::string_view::npos;
}

// Returns true if the bytes are exactly one ordinary ClientHello in one record, with no further message (RFC
// 8446, section 5.1).
inline bool is_lone_client_hello(std::string_view bytes) {
  constexpr std::size_t kRecordHeaderBytes = 5;
  constexpr std::size_t kRecordAndMessageHeaderBytes = 9;
  constexpr std::size_t kBytesMax = 4096;
  if (bytes.size() < kRecordAndMessageHeaderBytes || bytes.size() > kBytesMax) return false;
  const auto at = [bytes](std::size_t index) -> std::size_t {
    return static_cast<unsigned char>(bytes[index]);
  };
  return at(0) == 22 && (at(3) << 8U | at(4)) == bytes.size() - kRecordHeaderBytes && at(5) == 1 &&
         (at(6) << 16U | at(7) << 8U | at(8)) == bytes.size() - kRecordAndMessageHeaderBytes;
}

}  // namespace ringhold

// HOST:PORT as people write it. HOST is a name, an IPv4 address or an IPv6 address in brackets.
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

#include "common/base/result.h"

namespace ringhold {

struct Address {
  std::string host;  // without brackets, normalised by parse_address
  std::uint16_t port = 0;

  std::string text() const;  // "127.0.0.1:9443", "[::1]:9443"
  bool is_wildcard() const { return host == "0.0.0.0" || host == "::"; }
  // Whether the host has to be looked up.
  bool is_named() const {
    return host.find(':') == std::string::npos && host.find_first_not_of("0123456789.") != std::string::npos;
  }
  auto operator<=>(const Address&) const = default;
};

// Normalises different spellings of an address. Errors quote the text. Port 0 is accepted: a listener then
// chooses a free one.
Result<Address> parse_address(std::string_view text);

}  // namespace ringhold

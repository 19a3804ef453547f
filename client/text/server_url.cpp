#include "client/text/server_url.h"

#include <algorithm>
#include <charconv>

#include "common/base/text.h"

namespace ringhold::client {

namespace {

constexpr std::string_view kUrlSchemes[] = {"redis://", "rediss://", "valkey://", "valkeys://"};

std::optional<std::string> decode_percents(std::string_view text) {
  std::string plain;
  while (!text.empty()) {
    const std::size_t size = text.front() == '%' ? 3 : 1;
    if (text.size() < size) return std::nullopt;
    auto byte = static_cast<unsigned char>(text.front());
    const char* const end = text.data() + size;
    if (size > 1 && std::from_chars(text.data() + 1, end, byte, 16).ptr != end) return std::nullopt;
    plain += static_cast<char>(byte);
    text.remove_prefix(size);
  }
  return plain;
}

// Parses the part of a URL before the '@'. A single word without a colon is the password, as in redis-cli.
Result<void> read_login(std::string_view text, ServerUrl& url) {
  const std::size_t colon = text.find(':');
  const bool has_user = colon != std::string_view::npos;
  const auto user = decode_percents(has_user ? text.substr(0, colon) : "");
  const auto password = decode_percents(has_user ? text.substr(colon + 1) : text);
  if (!user || !password)
    return Error{"the user or password in the URL has a % without two hex digits: write it as %25"};
  url.user = *user;
  if (!user->empty() || !password->empty()) url.password = password;
  return {};
}

Result<void> read_host_and_port(std::string_view text, ServerUrl& url) {
  const std::size_t colon = text.ends_with(']') ? std::string_view::npos : text.rfind(':');
  const std::string host(text.substr(0, colon));
  const std::string port(colon == std::string_view::npos ? "" : text.substr(colon + 1));
  const auto address = parse_address((host.empty() ? "localhost" : host) + ":" + (port.empty() ? "1" : port));
  if (!address || address->port == 0)
    return Error{"the URL has no valid HOST:PORT; write it like rediss://db:9443 or rediss://[::1]:9443"};
  if (!host.empty()) url.host = address->host;
  if (!port.empty()) url.port = address->port;
  return {};
}

}  // namespace

bool is_server_url(std::string_view text) {
  return std::any_of(std::begin(kUrlSchemes), std::end(kUrlSchemes), [text](std::string_view scheme) {
    return equals_ignore_case(text.substr(0, scheme.size()), scheme);
  });
}

Result<ServerUrl> parse_server_url(std::string_view text) {
  if (!is_server_url(text)) return Error{"the URL must begin with rediss:// or redis://"};
  text.remove_prefix(text.find("://") + 3);
  ServerUrl url;
  // Use the last '@', because people write passwords with unescaped @ and /.
  if (const std::size_t at = text.rfind('@'); at != std::string_view::npos) {
    if (const auto login = read_login(text.substr(0, at), url); !login) return login.error();
    text.remove_prefix(at + 1);
  }
  if (text.find_first_of("?#") != std::string_view::npos)
    return Error{"the URL may have no options after ? or #; name certificates with --ca, --cert and --key"};
  const std::size_t slash = std::min(text.find('/'), text.size());
  if (const auto place = read_host_and_port(text.substr(0, slash), url); !place) return place.error();
  if (slash + 1 >= text.size()) return url;
  const auto database = parse_uint64(text.substr(slash + 1));
  if (!database || *database > UINT32_MAX)
    return Error{"the URL may end only with the number of a database, as in rediss://db:9443/3"};
  url.database = static_cast<std::uint32_t>(*database);
  return url;
}

}  // namespace ringhold::client

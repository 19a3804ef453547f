#include "common/reactor/redis_url.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/percent_encoding.h"
#include "common/base/text.h"

namespace ringhold {

namespace {

constexpr std::uint16_t kRedisPort = 6379;
constexpr std::uint16_t kSentinelPort = 26379;

struct UrlScheme {
  std::string_view prefix;
  bool with_tls;
  bool has_sentinels;
};

constexpr UrlScheme kUrlSchemes[] = {
    {"redis://", false, false},         {"rediss://", true, false},          //
    {"valkey://", false, false},        {"valkeys://", true, false},         //
    {"redis+sentinel://", false, true}, {"rediss+sentinel://", true, true},  //
};

const UrlScheme* scheme_of(std::string_view text) {
  for (const UrlScheme& scheme : kUrlSchemes) {
    if (equals_ignore_case(text.substr(0, scheme.prefix.size()), scheme.prefix)) return &scheme;
  }
  return nullptr;
}

Error invalid_url_host() {
  return {"the URL has no valid HOST:PORT; write it like rediss://db:6379 or rediss://[::1]:6379"};
}

// Parses the part of a URL before the '@'. A single word without a colon is the password, as in redis-cli.
Result<void> read_url_login(std::string_view text, RedisUrl& url) {
  const std::size_t colon = text.find(':');
  const bool has_user = colon != std::string_view::npos;
  const Result<std::string> user = percent_decoded(has_user ? text.substr(0, colon) : "");
  const Result<std::string> password = percent_decoded(has_user ? text.substr(colon + 1) : text);
  if (!user || !password)
    return Error{"the user or password in the URL has a % without two hex digits: write it as %25"};
  if (user->empty() && password->empty()) return {};
  url.user = *user;
  url.password = *password;
  url.has_lone_password = !has_user;
  return {};
}

Result<Address> read_url_address(std::string_view text, const Address& defaults) {
  const std::size_t colon = text.ends_with(']') ? std::string_view::npos : text.rfind(':');
  const std::string_view host = text.substr(0, colon);
  const std::string_view port = colon == std::string_view::npos ? "" : text.substr(colon + 1);
  // parse_address() needs both parts, so a missing one gets a placeholder.
  const Result<Address> address =
      parse_address(fmt::format("{}:{}", host.empty() ? "localhost" : host, port.empty() ? "1" : port));
  if (!address || address->port == 0) return invalid_url_host();
  return Address{host.empty() ? defaults.host : address->host, port.empty() ? defaults.port : address->port};
}

Result<void> read_url_hosts(std::string_view text, bool has_sentinels, const Address& defaults,
                            RedisUrl& url) {
  if (!has_sentinels && text.find(',') != std::string_view::npos)
    return Error{"the URL has several hosts: name only one node of the cluster, which tells the others"};
  for (const std::string_view part : split_at(text, ',')) {
    const Result<Address> address = read_url_address(part, defaults);
    if (!address) return address.error();
    url.addresses.push_back(*address);
  }
  return {};
}

Result<void> read_url_path(std::string_view path, bool has_sentinels, RedisUrl& url) {
  if (has_sentinels) {
    const Result<std::string> name = percent_decoded(take_up_to(path, '/'));
    if (!name || name->empty())
      return Error{"the URL lacks the master's name: write it like redis+sentinel://HOST:26379/mymaster"};
    url.sentinel_name = *name;
  }
  if (path.empty()) return {};
  const std::optional<std::uint64_t> number = parse_uint64(path);
  if (!number || *number >= UINT32_MAX)
    return Error{"the URL may end only with the number of a database, as in rediss://db:6379/3"};
  url.database = static_cast<std::uint32_t>(*number);
  return {};
}

Result<RedisUrl> parse_url(std::string_view text, const UrlScheme& scheme, const Address& defaults) {
  text.remove_prefix(scheme.prefix.size());
  RedisUrl url{.with_tls = scheme.with_tls};
  // Split at the last @, because users write passwords with unescaped @ and /.
  if (const std::size_t at = text.rfind('@'); at != std::string_view::npos) {
    if (const Result<void> read = read_url_login(text.substr(0, at), url); !read) return read.error();
    text.remove_prefix(at + 1);
  }
  if (text.find_first_of("?#") != std::string_view::npos)
    return Error{"the URL may have no options after ? or #; certificates and other settings have flags"};
  url.text = fmt::format("{}{}", scheme.prefix, text);
  Result<void> read = read_url_hosts(take_up_to(text, '/'), scheme.has_sentinels, defaults, url);
  if (read) read = read_url_path(text, scheme.has_sentinels, url);
  if (!read) return read.error();
  return url;
}

}  // namespace

bool is_redis_url(std::string_view text) {
  return scheme_of(text) != nullptr;
}

Result<RedisUrl> parse_redis_url(std::string_view text) {
  const UrlScheme* scheme = scheme_of(text);
  if (scheme == nullptr)
    return Error{"the URL must begin with redis://, rediss://, redis+sentinel:// or rediss+sentinel://"};
  Result<RedisUrl> url = parse_url(text, *scheme, {"", scheme->has_sentinels ? kSentinelPort : kRedisPort});
  const auto lacks_host = [](const Address& address) { return address.host.empty(); };
  if (url && std::ranges::any_of(url->addresses, lacks_host)) return invalid_url_host();
  return url;
}

bool is_server_url(std::string_view text) {
  const UrlScheme* scheme = scheme_of(text);
  return scheme != nullptr && !scheme->has_sentinels;
}

Result<RedisUrl> parse_server_url(std::string_view text, const Address& defaults) {
  if (!is_server_url(text)) return Error{"the URL must begin with rediss:// or redis://"};
  return parse_url(text, *scheme_of(text), defaults);
}

}  // namespace ringhold

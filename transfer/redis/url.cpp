// Parses the URL of a Redis.
#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "common/base/text.h"
#include "transfer/redis/redis_commands.h"

namespace ringhold::transfer {

namespace {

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

std::optional<std::string> without_percent_escapes(std::string_view text) {
  std::string plain;
  for (std::size_t at = 0; at < text.size(); ++at) {
    auto byte = static_cast<unsigned char>(text[at]);
    if (byte == '%') {
      const std::string_view digits = text.substr(at + 1, 2);
      const char* const end = digits.data() + digits.size();
      if (digits.size() < 2 || std::from_chars(digits.data(), end, byte, 16).ptr != end) return std::nullopt;
      at += 2;
    }
    plain += static_cast<char>(byte);
  }
  return plain;
}

Result<void> read_url_user(std::string_view text, RedisUrl& url) {
  if (text.empty()) return {};
  const std::size_t colon = text.find(':');
  url.has_lone_password = colon == std::string_view::npos;
  const std::optional<std::string> user =
      without_percent_escapes(url.has_lone_password ? "" : text.substr(0, colon));
  url.password = without_percent_escapes(url.has_lone_password ? text : text.substr(colon + 1));
  if (!user || !url.password)
    return Error{"the user or password in the URL has a % without two hex digits: write it as %25"};
  url.user = *user;
  return {};
}

// Errors do not quote the text, because it may be a password whose @ was forgotten.
Result<void> read_url_hosts(std::string_view text, bool has_sentinels, RedisUrl& url) {
  for (const std::string_view part : split_at(text, ',')) {
    const std::string host(part);
    const bool has_port = host.find(':') != std::string::npos && !host.ends_with(']');
    const Result<Address> address =
        parse_address(has_port ? host : host + (has_sentinels ? ":26379" : ":6379"));
    if (host.empty() || !address || address->port == 0)
      return Error{"the URL has no valid HOST[:PORT]: write it like redis://old:6379 or redis://[::1]:6379"};
    url.addresses.push_back(*address);
  }
  if (url.addresses.size() > 1 && !has_sentinels)
    return Error{"the URL has several hosts: name only one node of a Redis Cluster, which tells the others"};
  return {};
}

Result<void> read_url_path(std::string_view path, bool has_sentinels, RedisUrl& url) {
  if (has_sentinels) {
    const std::size_t end = std::min(path.find('/'), path.size());
    url.sentinel_name = without_percent_escapes(path.substr(0, end)).value_or("");
    if (url.sentinel_name.empty())
      return Error{"the URL lacks the master's name: write it like redis+sentinel://HOST:26379/mymaster"};
    path.remove_prefix(std::min(end + 1, path.size()));
  }
  if (path.empty()) return {};
  const std::optional<std::uint64_t> number = parse_uint64(path);
  if (!number || *number >= kOneRedisSource)
    return Error{"the URL may end only with the number of a database, as in redis://old:6379/3"};
  url.database = static_cast<SourceDatabase>(*number);
  return {};
}

}  // namespace

bool is_redis_url(std::string_view text) {
  return scheme_of(text) != nullptr;
}

Result<RedisUrl> parse_redis_url(std::string_view text) {
  const UrlScheme* scheme = scheme_of(text);
  if (scheme == nullptr)
    return Error{"the URL must begin with redis://, rediss://, redis+sentinel:// or rediss+sentinel://"};
  text.remove_prefix(scheme->prefix.size());
  RedisUrl url{.with_tls = scheme->with_tls};
  // Split at the last @, because users write passwords with unescaped @ and /.
  if (const std::size_t at = text.rfind('@'); at != std::string_view::npos) {
    if (const Result<void> read = read_url_user(text.substr(0, at), url); !read) return read.error();
    text.remove_prefix(at + 1);
  }
  if (text.find_first_of("?#") != std::string_view::npos)
    return Error{"the URL may have no options behind ? or #: see `ringhold import --help`"};
  const std::size_t slash = std::min(text.find('/'), text.size());
  Result<void> read = read_url_hosts(text.substr(0, slash), scheme->has_sentinels, url);
  if (read) read = read_url_path(text.substr(std::min(slash + 1, text.size())), scheme->has_sentinels, url);
  if (!read) return read.error();
  url.text = fmt::format("{}{}", scheme->prefix, text);
  return url;
}

}  // namespace ringhold::transfer

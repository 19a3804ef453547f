#include "transfer/storage/s3_signature.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/sha256.h"
#include "common/base/text.h"
#include "transfer/base/times.h"
#include "transfer/storage/hmac.h"

namespace ringhold::transfer {

namespace {

struct UrlParts {
  std::string_view host;  // Includes the port, unless that is the scheme's default port.
  std::string_view path;
  std::string_view query;
};

UrlParts split_url(std::string_view url) {
  const std::string_view usual_port = url.starts_with("https:") ? ":443" : ":80";
  url.remove_prefix(url.find("://") + 3);
  const std::size_t path_at = url.find('/');
  const std::size_t query_at = std::min(url.find('?'), url.size());
  std::string_view host = url.substr(0, path_at);
  if (host.ends_with(usual_port)) host.remove_suffix(usual_port.size());
  return {host, url.substr(path_at, query_at - path_at), url.substr(std::min(query_at + 1, url.size()))};
}

// Formats a time like "20260301T140500Z".
std::string signature_time(UnixMs time) {
  std::string text = format_time(time);
  std::erase_if(text, [](char c) { return c == '-' || c == ':'; });
  return text.substr(0, text.find('.')) + 'Z';
}

}  // namespace

void sign_request(const S3Request& request, const S3Credentials& credentials, HttpHeaders& headers) {
  const UrlParts url = split_url(request.url);
  const std::string time = signature_time(request.time);
  const std::string body_digest = sha256_hex(request.body ? *request.body : std::string_view());
  headers["host"] = url.host;
  headers["x-amz-date"] = time;
  headers["x-amz-content-sha256"] = body_digest;
  if (!credentials.token.empty()) headers["x-amz-security-token"] = credentials.token;
  std::string lines;
  std::string names;
  for (const auto& [name, value] : headers) {
    lines += fmt::format("{}:{}\n", name, value);
    names.append(names.empty() ? "" : ";").append(name);
  }
  const std::string canonical = fmt::format("{}\n{}\n{}\n{}\n{}\n{}", method_name(request.method), url.path,
                                            url.query, lines, names, body_digest);
  const std::string scope =
      fmt::format("{}/{}/{}/aws4_request", time.substr(0, time.find('T')), request.region, request.service);
  std::string key = "AWS4" + credentials.secret;
  for (const std::string_view part : split_at(scope, '/')) key = hmac_sha256(key, part);
  std::string& authorization = headers["authorization"];
  authorization = fmt::format(
      "AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders={}, Signature=", credentials.key_id, scope, names);
  for (const char byte :
       hmac_sha256(key, fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", time, scope, sha256_hex(canonical))))
    authorization += fmt::format("{:02x}", static_cast<unsigned char>(byte));
}

}  // namespace ringhold::transfer

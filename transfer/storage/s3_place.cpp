#include "transfer/storage/s3_place.h"

#include <fmt/format.h>

#include <algorithm>
#include <initializer_list>

#include "common/base/log.h"
#include "common/base/text.h"
#include "common/base/text_file.h"
#include "transfer/storage/aws_endpoints.h"

namespace ringhold::transfer {

namespace {

// The maximum length of a prefix. An S3 key has at most 1024 bytes, and the rest is reserved for the names of
// the archive's objects.
constexpr std::size_t kS3PrefixBytesMax = 768;

bool is_alphanumeric_or(char c, std::string_view others) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
         others.find(c) != std::string_view::npos;
}

bool is_word_with(std::string_view text, std::string_view others) {
  return !text.empty() &&
         std::all_of(text.begin(), text.end(), [&](char c) { return is_alphanumeric_or(c, others); });
}

std::string percent_encoded(std::string_view text, std::string_view kept) {
  std::string encoded;
  for (const char c : text) {
    encoded += is_alphanumeric_or(c, kept) ? std::string(1, c)
                                           : fmt::format("%{:02X}", static_cast<unsigned char>(c));
  }
  return encoded;
}

std::string first_given(std::initializer_list<std::string> values) {
  for (const std::string& value : values) {
    if (!value.empty()) return value;
  }
  return {};
}

// Prefixes such as "a//b" and "a/../b" are rejected, because servers and proxies disagree on their meaning.
Result<std::string> parse_prefix(std::string_view text) {
  while (text.ends_with('/')) text.remove_suffix(1);
  if (text.empty()) return std::string();
  const std::string framed = fmt::format("/{}/", text);
  const auto has = [&](const char* part) { return framed.find(part) != std::string::npos; };
  const auto is_control = [](char c) { return static_cast<unsigned char>(c) < ' '; };
  if (has("//") || has("/./") || has("/../")) {
    return Error{fmt::format("the prefix '{}' has a part that is empty, '.' or '..'; remove it",
                             escape_controls(text))};
  }
  if (!check_utf8(text) || std::any_of(text.begin(), text.end(), is_control) ||
      text.size() > kS3PrefixBytesMax) {
    return Error{fmt::format("the prefix '{}' must be UTF-8 without control characters, of at most {} bytes",
                             printable(text), kS3PrefixBytesMax)};
  }
  return framed.substr(1);
}

// Validates and normalises the URL of an S3 service. An error does not quote the URL, because it may contain
// a password.
Result<std::string> parse_endpoint(std::string_view text) {
  while (text.ends_with('/')) text.remove_suffix(1);
  for (const std::string_view scheme : {"https://", "http://"}) {
    if (!equals_ignore_case(text.substr(0, scheme.size()), scheme)) continue;
    const std::string_view rest = text.substr(scheme.size());
    if (is_word_with(rest, "-._:[]/") && rest[0] != '/' && rest[0] != ':')
      return fmt::format("{}{}", scheme, rest);
  }
  return Error{
      "the S3 endpoint must be https://HOST[:PORT] or http://HOST[:PORT], without a user or a query; "
      "correct the option, AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL or the profile's endpoint_url"};
}

// Sets the place's `sts_url`, and returns the host of AWS's own S3, which is empty if `has_own_endpoint`.
Result<std::string> choose_aws_hosts(S3Place& place, const AwsSettings& settings, bool has_own_endpoint) {
  const Result<EndpointVariant> of_sts = endpoint_variant(AwsService::kSts, settings);
  const Result<std::string> sts = of_sts ? aws_host(AwsService::kSts, place.region, *of_sts) : of_sts.error();
  if (!sts) return sts.error();
  place.sts_url = "https://" + *sts;
  const Result<EndpointVariant> of_s3 = endpoint_variant(AwsService::kS3, settings);
  if (!of_s3) return of_s3.error();
  if (!has_own_endpoint) return aws_host(AwsService::kS3, place.region, *of_s3);
  if (of_s3->is_fips || of_s3->is_dual_stack)
    log::warn(
        "the settings for FIPS and dual-stack endpoints have no effect on S3, because an endpoint is given");
  return std::string();
}

// Sets the URLs for a bucket at AWS itself. AWS's certificate covers only one label before "s3", so a bucket
// with dots must be in the path.
void use_aws(S3Place& place, const std::string& host) {
  const bool is_label = is_word_with(place.bucket, "-") && place.bucket == to_lower(place.bucket);
  place.server = is_label ? fmt::format("https://{}.{}", place.bucket, host) : "https://" + host;
  place.bucket_url = is_label ? place.server : place.server + '/' + place.bucket;
}

}  // namespace

std::string S3Place::location(const std::string& name) const {
  std::string text = fmt::format("s3://{}/{}{}", bucket, prefix, name);
  if (text.ends_with('/')) text.pop_back();
  return text;
}

Result<S3Place> find_place(std::string_view path, const S3Options& options, const AwsSettings& settings) {
  S3Place place;
  place.bucket = path.substr(0, path.find('/'));
  // The error does not quote the name, because it may be KEY:SECRET@BUCKET.
  if (!is_word_with(place.bucket, "-._") || !is_alphanumeric_or(place.bucket[0], "")) {
    return Error{
        "expected s3://BUCKET[/PREFIX], with letters, digits, '-' and '.' in BUCKET; credentials and the "
        "endpoint are not part of it"};
  }
  const Result<std::string> prefix =
      parse_prefix(path.substr(std::min(place.bucket.size() + 1, path.size())));
  if (!prefix) return prefix.error();
  place.prefix = *prefix;
  const AwsSection& profile = settings.profile();
  place.ca_file =
      first_given({options.ca_file, settings.variable("AWS_CA_BUNDLE"), profile.get("ca_bundle")});
  place.region = first_given({options.region, settings.variable("AWS_REGION"),
                              settings.variable("AWS_DEFAULT_REGION"), profile.get("region"), "us-east-1"});
  if (!is_word_with(place.region, "-_")) {
    return Error{
        fmt::format("'{}' is not a region; expected a name like eu-west-1", printable(place.region))};
  }
  place.kms_key = options.kms_key;
  if (!place.kms_key.empty() && !is_word_with(place.kms_key, "-_:/"))
    return Error{fmt::format("'{}' is not the id, alias or ARN of a KMS key", printable(place.kms_key))};
  const std::string endpoint = first_given({options.endpoint, settings.endpoint("s3")});
  const Result<std::string> host = choose_aws_hosts(place, settings, !endpoint.empty());
  if (!host) return host.error();
  if (endpoint.empty()) {
    use_aws(place, *host);
    return place;
  }
  const Result<std::string> server = parse_endpoint(endpoint);
  if (!server) return server.error();
  place.server = *server;
  if (options.is_host_style) place.server.insert(place.server.find("://") + 3, place.bucket + '.');
  place.bucket_url = options.is_host_style ? place.server : place.server + '/' + place.bucket;
  return place;
}

std::string encode_url_value(std::string_view text) {
  return percent_encoded(text, "-._~");
}

std::string encode_url_path(std::string_view text) {
  return percent_encoded(text, "-._~/");
}

}  // namespace ringhold::transfer

#include "transfer/storage/s3_replies.h"

#include <fmt/format.h>

#include <pugixml.hpp>

#include "common/base/text.h"

namespace ringhold::transfer {

namespace {

// The maximum length of a server's text that an error message quotes.
constexpr std::size_t kS3QuotedBytesMax = 300;

// The fields of an S3 error reply. All are empty if the body is not an S3 error.
struct S3ErrorBody {
  std::string code;
  std::string message;
  std::string region;
};

S3ErrorBody parse_error_body(const S3Reply& reply) {
  pugi::xml_document document;
  if (!document.load_buffer(reply.body.data(), reply.body.size())) return {};
  const pugi::xml_node error = document.child("Error");
  return {error.child_value("Code"), error.child_value("Message"), error.child_value("Region")};
}

// Returns an empty string if there is no advice for this error.
std::string advice_for(const S3Reply& reply, const S3ErrorBody& error_body, const S3Place& place,
                       const std::string& origin) {
  const std::string& code = error_body.code;
  const std::string& region = error_body.region.empty() ? reply.bucket_region : error_body.region;
  if (!region.empty() && region != place.region && reply.status < 500) {
    return fmt::format("the bucket is in the region {0}, not {1}; set AWS_REGION={0}", printable(region),
                       place.region);
  }
  if (code == "PermanentRedirect" || code == "AuthorizationHeaderMalformed" ||
      code == "IllegalLocationConstraintException") {
    return fmt::format("the bucket may be in another region than {}; check AWS_REGION", place.region);
  }
  if (code == "NoSuchBucket")
    return fmt::format("the bucket {} does not exist; create it, or correct its name", place.bucket);
  if (code == "RequestTimeTooSkewed")
    return "the clocks of this machine and the server differ too much; set the clock";
  if (code == "InvalidAccessKeyId") return fmt::format("the access key is unknown; check {}", origin);
  if (code == "SignatureDoesNotMatch")
    return fmt::format("the secret key is probably wrong; check {}", origin);
  if (code == "ExpiredToken" || code == "InvalidToken" || code == "TokenRefreshRequired") {
    return fmt::format("the session token has expired or is wrong; renew {}", origin);
  }
  if (code == "InvalidObjectState")
    return "the object is in an archive storage class; restore it in S3 first";
  if (code == "AccessDenied") {
    return fmt::format(
        "access is denied to the credentials from {}; reading needs s3:ListBucket and s3:GetObject, "
        "and writing also s3:PutObject and s3:DeleteObject",
        origin);
  }
  if (code.empty() && !is_worth_retrying(reply)) return "this is not a reply of S3; check the endpoint";
  return {};
}

}  // namespace

bool is_no_such_key(const S3Reply& reply) {
  return reply.status == 404 && parse_error_body(reply).code == "NoSuchKey";
}

bool is_worth_retrying(const S3Reply& reply) {
  if (!reply.failure.empty()) return reply.is_failure_temporary;
  if (reply.status == 408 || reply.status == 429 || (reply.status >= 500 && reply.status != 501)) return true;
  if (reply.status != 400 && reply.status != 409) return false;
  const std::string code = parse_error_body(reply).code;
  return code == "RequestTimeout" || code == "OperationAborted" || code == "BadDigest" ||
         code == "IncompleteBody";
}

std::string describe_failure(const S3Reply& reply, const S3Place& place, const S3Credentials& credentials) {
  if (reply.lacks_credentials) return reply.failure;
  if (!reply.failure.empty()) return fmt::format("{}: {}", place.server, reply.failure);
  const S3ErrorBody error_body = parse_error_body(reply);
  std::string answer = fmt::format("{} answered with status {}", place.server, reply.status);
  if (!error_body.code.empty()) {
    const std::string words = error_body.code + (error_body.message.empty() ? "" : ": ") + error_body.message;
    answer += ", " + printable(without_credentials(words, credentials), kS3QuotedBytesMax);
  }
  const std::string advice = advice_for(reply, error_body, place, credentials.origin);
  return advice.empty() ? answer : fmt::format("{} ({})", advice, answer);
}

// The parser is strict, because an incomplete listing would make objects seem to be missing.
Result<S3Page> parse_page(const std::string& xml, const std::string& prefix) {
  pugi::xml_document document;
  const bool is_xml = document.load_buffer(xml.data(), xml.size());
  const pugi::xml_node result = document.child("ListBucketResult");
  const std::string_view truncated = result.child_value("IsTruncated");
  if (!is_xml || (truncated != "true" && truncated != "false"))
    return Error{"the reply is not a listing of S3"};
  S3Page page;
  if (truncated == "true") {
    page.next_token = result.child_value("NextContinuationToken");
    if (page.next_token.empty())
      return Error{"the listing is incomplete; the server must support ListObjectsV2"};
  }
  for (const pugi::xml_node entry : result.children()) {
    const bool is_folder = std::string_view(entry.name()) == "CommonPrefixes";
    if (!is_folder && std::string_view(entry.name()) != "Contents") continue;
    std::string_view name = entry.child_value(is_folder ? "Prefix" : "Key");
    if (!name.starts_with(prefix))
      return Error{fmt::format("the listing has '{}', which was not asked for", printable(name))};
    name.remove_prefix(prefix.size());
    const std::size_t slash = name.find('/');
    name = name.substr(0, slash);
    // Skip the empty object with the folder's own name, which web consoles create.
    if (!name.empty())
      (is_folder || slash != std::string_view::npos ? page.folders : page.objects).emplace_back(name);
  }
  return page;
}

}  // namespace ringhold::transfer

#include "transfer/storage/credential_keeper.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <pugixml.hpp>
#include <utility>

#include "common/base/text.h"
#include "common/base/text_file.h"
#include "transfer/base/times.h"
#include "transfer/storage/command_output.h"
#include "transfer/storage/s3_place.h"
#include "transfer/storage/s3_replies.h"

namespace ringhold::transfer {

namespace {

// Sets a flag for its lifetime, so that the flag is cleared even if the task is cancelled.
class ScopedFlag {
 public:
  explicit ScopedFlag(bool& flag) : flag_(flag) { flag_ = true; }
  ~ScopedFlag() { flag_ = false; }
  ScopedFlag(const ScopedFlag&) = delete;
  ScopedFlag& operator=(const ScopedFlag&) = delete;

 private:
  bool& flag_;
};

// Builds credentials from a provider's reply. All providers use the same field names. `field` returns "" for
// a missing field.
Result<S3Credentials> credentials_of(const std::function<std::string(const char*)>& field) {
  S3Credentials found{field("AccessKeyId"), field("SecretAccessKey"), field("SessionToken")};
  if (found.token.empty()) found.token = field("Token");
  if (found.key_id.empty() || found.secret.empty())
    return Error{"the answer lacks AccessKeyId or SecretAccessKey"};
  const std::string expiration = field("Expiration");
  const Result<UnixMs> time = expiration.empty() ? UnixMs{0} : parse_time(expiration, 0);
  if (!time) return Error{"the answer's Expiration is not a time"};
  found.expires_at = *time;
  return found;
}

Result<S3Credentials> credentials_in_json(const std::string& text) {
  const nlohmann::json json = nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false);
  if (!json.is_object()) return Error{"the answer is not a JSON object"};
  return credentials_of([&json](const char* name) {
    const auto found = json.find(name);
    return found != json.end() && found->is_string() ? found->get<std::string>() : std::string();
  });
}

Result<S3Credentials> credentials_in_xml(const std::string& xml, const std::string& action) {
  pugi::xml_document document;
  if (!document.load_buffer(xml.data(), xml.size())) return Error{"the answer is not XML"};
  const pugi::xml_node found =
      document.child((action + "Response").c_str()).child((action + "Result").c_str()).child("Credentials");
  return credentials_of([&found](const char* name) { return found.child_value(name); });
}

// Validates fetched credentials, and adds `origin` to the credentials or to the error.
Result<S3Credentials> with_origin(Result<S3Credentials> fetched, const std::string& origin) {
  if (!fetched)
    return Error{fmt::format("cannot get credentials from {}: {}", origin, fetched.error().message)};
  fetched->origin = origin;
  if (const Result<void> usable = check_credentials(*fetched); !usable) return usable.error();
  return fetched;
}

}  // namespace

CredentialKeeper::CredentialKeeper(Tasks& tasks, S3Thread& thread, Options options)
    : tasks_(tasks), thread_(thread), options_(std::move(options)) {
  if (!options_.source.needs_fetching()) credentials_ = options_.source.keys;
}

bool CredentialKeeper::is_valid() const {
  return !credentials_.key_id.empty() &&
         (credentials_.expires_at == 0 || tasks_.wall_ms() < credentials_.expires_at);
}

// While a renewal is running or failing, the old credentials are used until they expire.
Result<S3Credentials> CredentialKeeper::current() {
  tasks_.wait([this] { return !is_fetching_ || is_valid(); });
  if (options_.source.needs_fetching() && !is_fetching_ && tasks_.now() >= fetch_due_at_) fetch();
  if (last_fetch_error_ && !is_valid()) return *last_fetch_error_;
  return credentials_;
}

bool CredentialKeeper::replace(const S3Credentials& refused) {
  tasks_.wait([this] { return !is_fetching_; });
  if (credentials_ != refused) return true;
  // Read the credentials again, because another program may have renewed their file.
  if (Result<CredentialSource> found = options_.find_again()) options_.source = std::move(*found);
  if (!options_.source.needs_fetching()) credentials_ = options_.source.keys;
  if (options_.source.needs_fetching() && tasks_.now() >= fetch_allowed_at_) fetch();
  return credentials_ != refused;
}

void CredentialKeeper::fetch() {
  const ScopedFlag fetching(is_fetching_);
  is_failure_temporary_ = false;
  // Another program may have renewed the keys with which a role is assumed.
  if (!options_.source.assumed.empty()) {
    if (Result<CredentialSource> found = options_.find_again()) options_.source = std::move(*found);
  }
  Result<S3Credentials> fetched = with_origin(fetch_source_credentials(), options_.source.keys.origin);
  for (const AssumedRole& role : options_.source.assumed) {
    if (fetched) fetched = with_origin(assume(role, *fetched), "the role " + printable(role.arn, 200));
  }
  fetch_due_at_ = fetch_allowed_at_ = tasks_.now() + options_.pause;
  last_fetch_error_ = fetched ? std::nullopt : std::optional(fetched.error());
  if (!fetched) return;
  credentials_ = std::move(*fetched);
  const std::chrono::milliseconds life(credentials_.expires_at - tasks_.wall_ms());
  const auto lead = std::min<std::chrono::milliseconds>(life / 2, limits::kCredentialRenewalLead);
  fetch_due_at_ =
      credentials_.expires_at == 0 ? MonoTime::max() : std::max(fetch_due_at_, tasks_.now() + life - lead);
}

Result<S3Credentials> CredentialKeeper::fetch_source_credentials() {
  if (!options_.source.role) return options_.source.keys;
  const S3Role& role = *options_.source.role;
  if (role.kind == S3Role::Kind::kWebIdentity) return ask_sts(role);
  return role.kind == S3Role::Kind::kContainer ? ask_container(role) : ask_process(role);
}

Result<std::string> CredentialKeeper::read_token(const S3Role& role) const {
  Result<std::string> token =
      role.token_file.empty() ? role.token
                              : tasks_.world().disk.read_file(role.token_file, limits::kCredentialBytesMax);
  if (!token) return token;
  Result<TextFile> file = read_text(*token);
  if (!file) return Error{"the token cannot be read: " + file.error().message};
  *token = std::move(file->text);
  token->resize(token->find_last_not_of(" \t\r\n") + 1);
  if (!check_credentials({.token = *token}))
    return Error{"the token has a character that is not printable ASCII"};
  return token;
}

// Performs the request, and returns the body of a successful reply. Errors never quote the credentials in
// `hidden`.
Result<std::string> CredentialKeeper::ask(S3Request request, const S3Credentials& hidden) {
  const std::string url = request.url;
  request.reply_bytes_max = limits::kCredentialBytesMax;
  S3Reply reply = thread_.perform(std::move(request));
  if (reply.status == 200) return std::move(reply.body);
  pugi::xml_document document;
  document.load_buffer(reply.body.data(), reply.body.size());
  const pugi::xml_node error = document.child("ErrorResponse").child("Error");
  const std::string code = error.child_value("Code");
  is_failure_temporary_ = is_worth_retrying(reply) || code == "Throttling" || code == "IDPCommunicationError";
  if (!reply.failure.empty()) return Error{fmt::format("{}: {}", url, reply.failure)};
  const std::string words = code.empty() ? "" : fmt::format(", {}: {}", code, error.child_value("Message"));
  return Error{fmt::format("{} answered with status {}{}", url, reply.status,
                           printable(without_credentials(words, hidden), 300))};
}

S3Request CredentialKeeper::sts_request(const std::string& address, std::string form) const {
  S3Request request = options_.blank_request;
  request.method = S3Method::kPost;
  request.service = "sts";
  request.url = address.empty() ? options_.sts_url : address;
  request.headers["content-type"] = "application/x-www-form-urlencoded";
  request.body = std::make_shared<const std::string>(std::move(form));
  return request;
}

Result<S3Credentials> CredentialKeeper::ask_sts(const S3Role& role) {
  const Result<std::string> token = read_token(role);
  if (!token) return token.error();
  std::string form = fmt::format(
      "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn={}&RoleSessionName={}&WebIdentityToken={}",
      encode_url_value(role.arn), encode_url_value(role.session), encode_url_value(*token));
  const Result<std::string> xml = ask(sts_request(role.address, std::move(form)), {.token = *token});
  return xml ? credentials_in_xml(*xml, "AssumeRoleWithWebIdentity") : xml.error();
}

Result<S3Credentials> CredentialKeeper::assume(const AssumedRole& role, const S3Credentials& source) {
  std::string form = fmt::format("Action=AssumeRole&Version=2011-06-15&RoleArn={}&RoleSessionName={}",
                                 encode_url_value(role.arn), encode_url_value(role.session));
  if (!role.external_id.empty()) form += "&ExternalId=" + encode_url_value(role.external_id);
  if (!role.duration_seconds.empty()) form += "&DurationSeconds=" + encode_url_value(role.duration_seconds);
  S3Request request = sts_request(role.address, std::move(form));
  const std::size_t scheme_end = request.url.find("://");
  if (scheme_end == std::string::npos)
    return Error{"the endpoint of STS must begin with https:// or http://"};
  // The signature needs a path.
  if (request.url.find('/', scheme_end + 3) == std::string::npos) request.url += '/';
  request.credentials = source;
  request.time = tasks_.wall_ms();
  const Result<std::string> xml = ask(std::move(request), source);
  return xml ? credentials_in_xml(*xml, "AssumeRole") : xml.error();
}

Result<S3Credentials> CredentialKeeper::ask_container(const S3Role& role) {
  const Result<std::string> token = read_token(role);
  if (!token) return token.error();
  S3Request request = options_.blank_request;
  request.url = role.address;
  request.avoids_proxy = role.address.starts_with("http:");
  if (!token->empty()) request.headers["authorization"] = *token;
  const Result<std::string> json = ask(std::move(request), {.token = *token});
  return json ? credentials_in_json(*json) : json.error();
}

Result<S3Credentials> CredentialKeeper::ask_process(const S3Role& role) {
  const Result<std::string> json =
      output_of_command(tasks_, role.address, limits::kCredentialBytesMax, limits::kCredentialProcessTime);
  return json ? credentials_in_json(*json) : Error{"it " + json.error().message};
}

}  // namespace ringhold::transfer

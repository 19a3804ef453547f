#include "transfer/storage/s3_credentials.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/log.h"
#include "common/base/text.h"

namespace ringhold::transfer {

namespace {

// The maximum length of a chain of source_profile settings. Real chains have two or three roles, so a longer
// chain is treated as a loop.
constexpr std::size_t kAssumedRolesMax = 8;

// As in AWS's own libraries, plain HTTP is allowed only for this machine and for the addresses of ECS and
// EKS.
bool is_allowed_credentials_url(std::string_view url) {
  constexpr std::string_view kPlain = "http://";
  if (!url.starts_with(kPlain)) return url.starts_with("https://");
  url.remove_prefix(kPlain.size());
  const std::string_view server = url.substr(0, url.find('/'));
  const std::string_view host =
      server.substr(0, server.starts_with('[') ? server.find(']') + 1 : server.find(':'));
  const bool is_loopback =
      host == "localhost" || host == "[::1]" ||
      (host.starts_with("127.") && host.find_first_not_of("0123456789.") == std::string_view::npos);
  return server.find('@') == std::string_view::npos &&
         (is_loopback || host == "169.254.170.2" || host == "169.254.170.23" || host == "[fd00:ec2::23]");
}

bool has_any_setting(const AwsSection& profile, std::initializer_list<const char*> names) {
  return std::any_of(names.begin(), names.end(),
                     [&](const char* name) { return !profile.get(name).empty(); });
}

Error profile_error(const AwsSection& profile, std::string_view what) {
  return {fmt::format("{}: [{}] {}", profile.path, printable(profile.name), what)};
}

class CredentialSearch {
 public:
  explicit CredentialSearch(const AwsSettings& settings) : settings_(settings) {}

  Result<CredentialSource> run(bool is_file_given) const {
    const AwsSection& profile = settings_.profile();
    const bool has_role = !profile.get("role_arn").empty();
    if (is_file_given || (has_role && profile.get("credential_source") == "Environment"))
      return of_profile(profile, 0);
    if (auto found = of_variables()) {
      if (has_role)
        log::warn("the role_arn of the AWS profile [{}] is not used: the AWS_* variables give credentials",
                  profile.name);
      return std::move(*found);
    }
    // If the user has named a profile or configured credentials in it, do not fall back to the container's
    // role.
    const bool means_profile = !value("AWS_PROFILE").empty() || settings_.unreadable() ||
                               has_any_setting(profile, {"aws_access_key_id", "aws_secret_access_key",
                                                         "credential_process", "role_arn", "sso_role_name"});
    auto found = means_profile ? std::nullopt : of_container();
    return found ? std::move(*found) : of_profile(profile, 0);
  }

 private:
  // The credentials from one source, or nullopt if that source is not configured.
  using ConfiguredSource = std::optional<Result<CredentialSource>>;

  std::string value(const char* name) const { return settings_.variable(name); }

  static std::string session_or_default(const std::string& name) { return name.empty() ? "ringhold" : name; }

  ConfiguredSource of_variables() const {
    const std::string key_id = value("AWS_ACCESS_KEY_ID");
    const std::string secret = value("AWS_SECRET_ACCESS_KEY");
    if (key_id.empty() != secret.empty())
      return Error{"only one of AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY is set; set both, or neither"};
    if (!key_id.empty())
      return with_keys(
          {key_id, secret, value("AWS_SESSION_TOKEN"), "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"});
    const std::string token_file = value("AWS_WEB_IDENTITY_TOKEN_FILE");
    if (token_file.empty()) return std::nullopt;
    if (value("AWS_ROLE_ARN").empty())
      return Error{"AWS_WEB_IDENTITY_TOKEN_FILE needs AWS_ROLE_ARN; set both, or neither"};
    return web_identity(token_file, value("AWS_ROLE_ARN"), value("AWS_ROLE_SESSION_NAME"));
  }

  static Result<CredentialSource> with_keys(S3Credentials keys) {
    if (const Result<void> usable = check_credentials(keys); !usable) return usable.error();
    return CredentialSource{std::move(keys)};
  }

  CredentialSource web_identity(std::string token_file, const std::string& arn,
                                const std::string& session) const {
    return {{.origin = "the role " + printable(arn, 200)},
            S3Role{.kind = S3Role::Kind::kWebIdentity,
                   .address = settings_.endpoint("sts"),
                   .token_file = std::move(token_file),
                   .arn = arn,
                   .session = session_or_default(session)}};
  }

  ConfiguredSource of_container() const {
    const std::string relative = value("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
    std::string url =
        relative.empty() ? value("AWS_CONTAINER_CREDENTIALS_FULL_URI") : "http://169.254.170.2" + relative;
    if (url.empty()) return std::nullopt;
    if (!is_allowed_credentials_url(url)) {
      return Error{
          "the container's endpoint for credentials must use https://, or be on this machine or at the "
          "address "
          "of ECS or EKS; check the AWS_CONTAINER_CREDENTIALS_* variables"};
    }
    return CredentialSource{{.origin = "the container's role"},
                            S3Role{.kind = S3Role::Kind::kContainer,
                                   .address = std::move(url),
                                   .token_file = value("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"),
                                   .token = value("AWS_CONTAINER_AUTHORIZATION_TOKEN")}};
  }

  // Returns the credentials that a profile configures. `depth` is the number of roles that will be assumed
  // with these credentials. As in botocore, the keys of a source profile take precedence over its role.
  Result<CredentialSource> of_profile(const AwsSection& profile, std::size_t depth) const {
    const std::string arn = profile.get("role_arn");
    if (arn.empty() || (depth > 0 && !profile.get("aws_access_key_id").empty())) return without_role(profile);
    if (const std::string token_file = profile.get("web_identity_token_file"); !token_file.empty())
      return web_identity(token_file, arn, profile.get("role_session_name"));
    if (!profile.get("mfa_serial").empty())
      return profile_error(profile,
                           "has mfa_serial, but Ringhold cannot ask for a code; use a credential_process");
    if (depth == kAssumedRolesMax)
      return profile_error(
          profile, fmt::format("is in a loop of source_profile, or a chain of more than {} roles", depth));
    Result<CredentialSource> source = source_of_role(profile, depth);
    if (!source) return source;
    source->assumed.push_back({.address = settings_.endpoint("sts"),
                               .arn = arn,
                               .session = session_or_default(profile.get("role_session_name")),
                               .external_id = profile.get("external_id"),
                               .duration_seconds = profile.get("duration_seconds")});
    return source;
  }

  Result<CredentialSource> source_of_role(const AwsSection& profile, std::size_t depth) const {
    const std::string name = profile.get("source_profile");
    if (const std::string kind = profile.get("credential_source"); !kind.empty()) {
      if (!name.empty())
        return profile_error(profile, "has both source_profile and credential_source; remove one");
      ConfiguredSource found = kind == "Environment"    ? of_variables()
                               : kind == "EcsContainer" ? of_container()
                                                        : ConfiguredSource();
      if (found) return std::move(*found);
      return profile_error(profile,
                           "has a credential_source that gives nothing; use Environment or EcsContainer, and "
                           "set its variables");
    }
    if (name.empty() || name == profile.name) return without_role(profile);
    const Result<AwsSection> source = settings_.find_profile(name);
    return source ? of_profile(*source, depth + 1) : source.error();
  }

  Result<CredentialSource> without_role(const AwsSection& profile) const {
    const std::string origin = fmt::format("[{}] in {}", profile.name, profile.path);
    const S3Credentials keys{profile.get("aws_access_key_id"), profile.get("aws_secret_access_key"),
                             profile.get("aws_session_token"), origin};
    if (!keys.key_id.empty() && !keys.secret.empty()) return with_keys(keys);
    const auto command = profile.settings.find("credential_process");
    if (command == profile.settings.end()) return no_credentials_error(profile);
    return CredentialSource{{.origin = "the credential_process of " + origin},
                            S3Role{.kind = S3Role::Kind::kProcess, .address = command->second}};
  }

  Error no_credentials_error(const AwsSection& profile) const {
    if (const auto& why = settings_.unreadable())
      return {"cannot read the credentials for S3: " + why->message};
    if (!profile.path.empty()) {
      return profile_error(profile,
                           "needs both aws_access_key_id and aws_secret_access_key, role_arn and "
                           "source_profile, or a credential_process. For single sign-on, let that be "
                           "`aws configure export-credentials --profile OTHER`");
    }
    if (const std::string path = settings_.first_path(); !path.empty())
      return {fmt::format("{}: there is no section [{}]; add it, or set AWS_PROFILE", path,
                          printable(profile.name))};
    return {
        "there are no credentials for S3; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, write "
        "~/.aws/credentials, or give the pod or task a role (that of an EC2 instance is not used)"};
  }

  const AwsSettings& settings_;
};

}  // namespace

Result<CredentialSource> find_credentials(const std::string& file, const Variables& variables, Disk& disk) {
  const Result<AwsSettings> settings = AwsSettings::read(file, variables, disk);
  return settings ? CredentialSearch(*settings).run(!file.empty()) : settings.error();
}

Result<void> check_credentials(const S3Credentials& credentials) {
  const auto is_odd = [](char c) { return c < ' ' || c > '~'; };
  for (const std::string* value : {&credentials.key_id, &credentials.secret, &credentials.token}) {
    if (std::any_of(value->begin(), value->end(), is_odd)) {
      return Error{fmt::format(
          "the credentials from {} contain a character that is not printable ASCII; copy them again",
          credentials.origin)};
    }
  }
  return {};
}

std::string without_credentials(std::string text, const S3Credentials& credentials) {
  constexpr std::string_view kHidden = "***";
  for (const std::string* value : {&credentials.token, &credentials.secret, &credentials.key_id}) {
    if (value->empty()) continue;
    for (std::size_t at = text.find(*value); at != std::string::npos;
         at = text.find(*value, at + kHidden.size())) {
      text.replace(at, value->size(), kHidden);
    }
  }
  return text;
}

}  // namespace ringhold::transfer

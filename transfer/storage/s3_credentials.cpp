#include "transfer/storage/s3_credentials.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "common/base/limits.h"
#include "common/base/text.h"
#include "common/base/text_file.h"

namespace ringhold::transfer {

namespace {

// Room for hundreds of profiles with session tokens.
constexpr std::size_t kCredentialsFileBytesMax = limits::kMiB;

std::string_view without_blanks(std::string_view text) {
  constexpr std::string_view kBlanks = " \t\r\n";
  text.remove_prefix(std::min(text.find_first_not_of(kBlanks), text.size()));
  return text.substr(0, text.find_last_not_of(kBlanks) + 1);
}

// People add quotes and comments. A secret may contain '#' or ';', but hardly after a blank.
std::string credential_in(std::string_view value) {
  for (const char* comment : {" #", "\t#", " ;", "\t;"}) value = value.substr(0, value.find(comment));
  value = without_blanks(value);
  const bool is_quoted =
      value.size() >= 2 && value.front() == value.back() && (value[0] == '"' || value[0] == '\'');
  return std::string(is_quoted ? value.substr(1, value.size() - 2) : value);
}

// By their names in lower case, as they stand in the file.
using ProfileSettings = std::map<std::string, std::string>;

// Nullopt if the text has no such section.
Result<std::optional<ProfileSettings>> parse_profile(std::string_view text, const std::string& profile) {
  ProfileSettings settings;
  bool is_listed = false;
  bool is_inside = false;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::size_t end = std::min(text.find('\n'), text.size() - 1) + 1;
    const std::string_view line = without_blanks(text.substr(0, end));
    text.remove_prefix(end);
    if (line.empty() || line[0] == '#' || line[0] == ';') continue;
    if (const std::size_t close = line.find(']'); line[0] == '[' && close != std::string_view::npos) {
      const std::string_view section = without_blanks(line.substr(1, close - 1));
      is_inside = section == profile || section == "profile " + profile;
      is_listed = is_listed || is_inside;
      continue;
    }
    const std::size_t sign = line.find_first_of("=:");
    if (line[0] == '[' || (is_inside && sign == std::string_view::npos)) {
      return error_at(number, "expected [PROFILE] or NAME = VALUE");
    }
    if (is_inside)
      settings[to_lower(without_blanks(line.substr(0, sign)))] = without_blanks(line.substr(sign + 1));
  }
  return is_listed ? std::optional(std::move(settings)) : std::nullopt;
}

// Plain HTTP is only for this machine, and for the addresses of ECS and EKS, as in AWS's own libraries.
bool may_hand_out_credentials(std::string_view url) {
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

class CredentialSearch {
 public:
  CredentialSearch(const Variables& variables, Disk& disk) : variables_(variables), disk_(disk) {}

  Result<CredentialSource> run(const std::string& file) {
    if (!file.empty()) {
      auto found = in_files({file});
      return found ? std::move(*found) : lack_;
    }
    const std::string key_id = value("AWS_ACCESS_KEY_ID");
    const std::string secret = value("AWS_SECRET_ACCESS_KEY");
    if (key_id.empty() != secret.empty())
      return Error{"only one of AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY is set; set both, or neither"};
    if (!key_id.empty())
      return with_keys(
          {key_id, secret, value("AWS_SESSION_TOKEN"), "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"});
    if (const std::string token_file = value("AWS_WEB_IDENTITY_TOKEN_FILE"); !token_file.empty()) {
      if (value("AWS_ROLE_ARN").empty())
        return Error{"AWS_WEB_IDENTITY_TOKEN_FILE needs AWS_ROLE_ARN; set both, or neither"};
      return web_identity(token_file, value("AWS_ROLE_ARN"), value("AWS_ROLE_SESSION_NAME"));
    }
    if (auto found = in_files(
            {path_of("AWS_SHARED_CREDENTIALS_FILE", "credentials"), path_of("AWS_CONFIG_FILE", "config")}))
      return std::move(*found);
    // Whoever names a profile does not mean the container's role.
    return value("AWS_PROFILE").empty() ? of_container() : lack_;
  }

 private:
  std::string value(const char* name) const { return std::string(without_blanks(variables_(name))); }

  // Empty if the variable is not set, and ~/.aws has no such file.
  std::string path_of(const char* variable, const char* usual_name) const {
    const std::string home = variables_("HOME");
    std::string path = variables_(variable);
    if (path.starts_with("~/") && !home.empty()) path.replace(0, 1, home);
    const std::string usual = fmt::format("{}/.aws/{}", home, usual_name);
    return path.empty() && !home.empty() && disk_.file_exists(usual) ? usual : path;
  }

  static Result<CredentialSource> with_keys(S3Credentials keys) {
    if (const Result<void> usable = check_credentials(keys); !usable) return usable.error();
    return CredentialSource{std::move(keys)};
  }

  CredentialSource web_identity(std::string token_file, const std::string& arn,
                                const std::string& session) const {
    const std::string sts = value("AWS_ENDPOINT_URL_STS");
    return {{.origin = "the role " + printable(arn, 200)},
            S3Role{.kind = S3Role::Kind::kWebIdentity,
                   .address = sts.empty() ? value("AWS_ENDPOINT_URL") : sts,
                   .token_file = std::move(token_file),
                   .arn = arn,
                   .session = session.empty() ? "ringhold" : session}};
  }

  Result<CredentialSource> of_container() const {
    const std::string relative = value("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
    std::string url =
        relative.empty() ? value("AWS_CONTAINER_CREDENTIALS_FULL_URI") : "http://169.254.170.2" + relative;
    if (url.empty()) return lack_;
    if (!may_hand_out_credentials(url)) {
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

  // Nullopt if they say nothing about the profile's credentials; lack_ then says why.
  std::optional<Result<CredentialSource>> in_files(std::initializer_list<std::string> paths) {
    const std::string profile = value("AWS_PROFILE").empty() ? "default" : value("AWS_PROFILE");
    for (const std::string& path : paths) {
      if (path.empty()) continue;
      const Result<std::string> bytes = disk_.read_file(path, kCredentialsFileBytesMax);
      if (!bytes) return Error{fmt::format("cannot read the credentials for S3: {}", bytes.error().message)};
      const Result<TextFile> file = read_text(*bytes);
      auto settings = file ? parse_profile(file->text, profile) : file.error();
      if (!settings) return Error{fmt::format("{}: {}", path, settings.error().message)};
      if (!*settings) {
        lack_ = Error{fmt::format("{}: there is no section [{}]; add it, or set AWS_PROFILE", path, profile)};
      } else if (auto found = in_profile(**settings, profile, path)) {
        return found;
      }
    }
    return std::nullopt;
  }

  std::optional<Result<CredentialSource>> in_profile(ProfileSettings& settings, const std::string& profile,
                                                     const std::string& path) {
    const auto setting = [&settings](const char* name) { return credential_in(settings[name]); };
    const std::string origin = fmt::format("[{}] in {}", profile, path);
    const S3Credentials keys{setting("aws_access_key_id"), setting("aws_secret_access_key"),
                             setting("aws_session_token"), origin};
    if (!keys.key_id.empty() && !keys.secret.empty()) return with_keys(keys);
    if (!setting("web_identity_token_file").empty() && !setting("role_arn").empty())
      return web_identity(setting("web_identity_token_file"), setting("role_arn"),
                          setting("role_session_name"));
    if (const std::string& command = settings["credential_process"]; !command.empty()) {
      return CredentialSource{{.origin = "the credential_process of " + origin},
                              S3Role{.kind = S3Role::Kind::kProcess, .address = command}};
    }
    lack_ = Error{fmt::format(
        "{}: [{}] needs both aws_access_key_id and aws_secret_access_key, or a credential_process. For "
        "single "
        "sign-on or source_profile, let that be `aws configure export-credentials --profile OTHER`",
        path, profile)};
    // Credentials from elsewhere would be those of somebody else.
    const bool names_some =
        !(keys.key_id + keys.secret + setting("role_arn") + setting("sso_role_name")).empty();
    if (names_some) return lack_;
    return std::nullopt;
  }

  const Variables& variables_;
  Disk& disk_;
  Error lack_{
      "there are no credentials for S3; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, write "
      "~/.aws/credentials, or give the pod or task a role (that of an EC2 instance is not used)"};
};

}  // namespace

Result<CredentialSource> find_credentials(const std::string& file, const Variables& variables, Disk& disk) {
  return CredentialSearch(variables, disk).run(file);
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

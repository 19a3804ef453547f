#include "transfer/storage/s3_credentials.h"

#include <fmt/core.h>

#include <algorithm>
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

// They go into HTTP headers.
Result<S3Credentials> checked_credentials(S3Credentials found) {
  const auto is_odd = [](char c) { return c < ' ' || c > '~'; };
  for (const std::string* value : {&found.key_id, &found.secret, &found.token}) {
    if (std::any_of(value->begin(), value->end(), is_odd)) {
      return Error{fmt::format(
          "the credentials from {} contain a character that is not printable ASCII; copy them again",
          found.origin)};
    }
  }
  return found;
}

Result<S3Credentials> parse_profile(std::string_view text, const std::string& profile) {
  S3Credentials found;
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
    if (!is_inside) continue;
    const std::string name = to_lower(without_blanks(line.substr(0, sign)));
    if (name == "aws_access_key_id") found.key_id = credential_in(line.substr(sign + 1));
    if (name == "aws_secret_access_key") found.secret = credential_in(line.substr(sign + 1));
    if (name == "aws_session_token") found.token = credential_in(line.substr(sign + 1));
  }
  if (!is_listed) return Error{fmt::format("there is no section [{}]; add it, or set AWS_PROFILE", profile)};
  if (found.key_id.empty() || found.secret.empty()) {
    return Error{
        fmt::format("[{}] needs both aws_access_key_id and aws_secret_access_key; roles, single sign-on "
                    "and credential_process are not supported",
                    profile)};
  }
  return found;
}

Result<S3Credentials> read_profile(const std::string& path, const Variables& variables, Disk& disk) {
  const Result<std::string> bytes = disk.read_file(path, kCredentialsFileBytesMax);
  if (!bytes) return Error{fmt::format("cannot read the credentials for S3: {}", bytes.error().message)};
  std::string profile = variables("AWS_PROFILE");
  if (profile.empty()) profile = "default";
  const Result<TextFile> file = read_text(*bytes);
  Result<S3Credentials> found = file ? parse_profile(file->text, profile) : file.error();
  if (!found) return Error{fmt::format("{}: {}", path, found.error().message)};
  found->origin = fmt::format("[{}] in {}", profile, path);
  return checked_credentials(std::move(*found));
}

}  // namespace

Result<S3Credentials> find_credentials(const std::string& file, const Variables& variables, Disk& disk) {
  if (!file.empty()) return read_profile(file, variables, disk);
  const auto value = [&](const char* name) { return std::string(without_blanks(variables(name))); };
  S3Credentials given{value("AWS_ACCESS_KEY_ID"), value("AWS_SECRET_ACCESS_KEY"), value("AWS_SESSION_TOKEN"),
                      "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"};
  if (given.key_id.empty() != given.secret.empty()) {
    return Error{"only one of AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY is set; set both, or neither"};
  }
  if (!given.key_id.empty()) return checked_credentials(std::move(given));
  const std::string home = variables("HOME");
  if (std::string shared = variables("AWS_SHARED_CREDENTIALS_FILE"); !shared.empty()) {
    if (shared.starts_with("~/") && !home.empty()) shared.replace(0, 1, home);
    return read_profile(shared, variables, disk);
  }
  const std::string usual = home + "/.aws/credentials";
  if (!home.empty() && disk.file_exists(usual)) return read_profile(usual, variables, disk);
  return Error{
      "there are no credentials for S3; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or write "
      "~/.aws/credentials (the role of an instance or a pod is not used)"};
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

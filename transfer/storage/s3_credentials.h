// Finds the source of the credentials for S3: the AWS_* variables, a file, or a role. This code contacts no
// service, and uses only sources that the environment names. Errors never quote a credential or a line of a
// file.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/ids.h"
#include "common/base/result.h"
#include "common/reactor/disk.h"
#include "transfer/storage/aws_settings.h"

namespace ringhold::transfer {

struct S3Credentials {
  std::string key_id;
  std::string secret;
  std::string token;      // The session token. Only temporary credentials have one.
  std::string origin;     // For messages: the variable, or the profile and its file.
  UnixMs expires_at = 0;  // 0 if the expiry time is unknown.
  bool operator==(const S3Credentials&) const = default;
};

// A provider of temporary credentials.
struct S3Role {
  enum class Kind : std::uint8_t { kWebIdentity, kContainer, kProcess };
  Kind kind = Kind::kWebIdentity;
  // A URL, or the command line for kProcess. If empty, the STS of the bucket's region is used.
  std::string address;
  std::string token_file;  // This file is read for each request, because another program renews it.
  std::string token;       // Used if there is no `token_file`.
  std::string arn;         // `arn` and `session` are used only for kWebIdentity.
  std::string session;
};

// The role that a profile's role_arn names. STS exchanges other credentials for the credentials of this role.
struct AssumedRole {
  std::string address;  // If empty, the STS of the bucket's region is used.
  std::string arn;
  std::string session;
  std::string external_id;
  std::string duration_seconds;
};

struct CredentialSource {
  S3Credentials keys;  // If `role` is set, only `keys.origin` is set.
  std::optional<S3Role> role;
  // The roles to assume in order, starting with the credentials of `keys` or `role`.
  std::vector<AssumedRole> assumed;

  bool needs_fetching() const { return role || !assumed.empty(); }
};

// Returns the first of these sources that is configured:
// - `file`
// - AWS_ACCESS_KEY_ID
// - AWS_WEB_IDENTITY_TOKEN_FILE
// - the profile in the shared credentials file or in the config file
// - AWS_CONTAINER_CREDENTIALS_RELATIVE_URI or AWS_CONTAINER_CREDENTIALS_FULL_URI
Result<CredentialSource> find_credentials(const std::string& file, const Variables& variables, Disk& disk);

// Returns an error if the credentials contain characters that are invalid in HTTP headers.
Result<void> check_credentials(const S3Credentials& credentials);

// Masks any occurrence of the credentials in `text`, which is a server's reply.
std::string without_credentials(std::string text, const S3Credentials& credentials);

}  // namespace ringhold::transfer

// Finds where the credentials for S3 come from: the AWS_* variables, a file, or a role. It asks no service,
// and finds none that the environment does not name. Errors never quote a credential, or a line of the file.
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
  std::string token;      // only of temporary credentials
  std::string origin;     // for messages: the variable, or the profile and its file
  UnixMs expires_at = 0;  // 0: not known
  bool operator==(const S3Credentials&) const = default;
};

// Who hands out temporary credentials.
struct S3Role {
  enum class Kind : std::uint8_t { kWebIdentity, kContainer, kProcess };
  Kind kind = Kind::kWebIdentity;
  std::string address;     // a URL, or the command line of the process. Empty: the STS of the bucket's region
  std::string token_file;  // read for each request, since another program renews it
  std::string token;       // in place of the file
  std::string arn;         // these two for kWebIdentity
  std::string session;
};

// A profile's role_arn: STS exchanges other credentials for those of this role.
struct AssumedRole {
  std::string address;  // empty: the STS of the bucket's region
  std::string arn;
  std::string session;
  std::string external_id;
  std::string duration_seconds;
};

struct CredentialSource {
  S3Credentials keys;  // with `role`, only their origin
  std::optional<S3Role> role;
  std::vector<AssumedRole> assumed;  // in turn, beginning with the credentials of `keys` or `role`

  bool needs_fetching() const { return role || !assumed.empty(); }
};

// The first that is given counts: `file`, AWS_ACCESS_KEY_ID, AWS_WEB_IDENTITY_TOKEN_FILE, the profile in the
// shared credentials file or in the config file, AWS_CONTAINER_CREDENTIALS_RELATIVE_URI or _FULL_URI.
Result<CredentialSource> find_credentials(const std::string& file, const Variables& variables, Disk& disk);

// An error if they cannot go into HTTP headers.
Result<void> check_credentials(const S3Credentials& credentials);

// Replaces the credentials in a text from a server.
std::string without_credentials(std::string text, const S3Credentials& credentials);

}  // namespace ringhold::transfer

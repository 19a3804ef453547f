// Finds the credentials for S3: in the AWS_* variables, or in a file. No metadata service is asked, and no
// program is run. Errors never quote a credential, or a line of the file.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "common/base/result.h"
#include "common/reactor/disk.h"

namespace ringhold::transfer {

// The value of an environment variable; empty if it is not set.
using Variables = std::function<std::string(const char* name)>;

struct S3Credentials {
  std::string key_id;
  std::string secret;
  std::string token;   // only of temporary credentials
  std::string origin;  // for messages: the variable, or the profile and its file
  bool operator==(const S3Credentials&) const = default;
};

// The first that is given counts: `file`, AWS_ACCESS_KEY_ID, AWS_SHARED_CREDENTIALS_FILE, ~/.aws/credentials.
Result<S3Credentials> find_credentials(const std::string& file, const Variables& variables, Disk& disk);

// Replaces the credentials in a text from a server.
std::string without_credentials(std::string text, const S3Credentials& credentials);

}  // namespace ringhold::transfer

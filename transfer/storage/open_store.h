// Opens the ObjectStore that a command line names.
#pragma once

#include <memory>
#include <string>

#include "transfer/base/tasks.h"
#include "transfer/storage/object_store.h"

namespace ringhold::transfer {

// The S3 options of the command line. An empty field is taken from the AWS_* variables, or else from the
// profile.
struct S3Options {
  std::string endpoint;  // https://HOST[:PORT] of a service other than AWS.
  std::string region;
  std::string credentials_file;  // A file in the format of ~/.aws/credentials.
  std::string ca_file;
  bool is_host_style = false;  // If true, the bucket's name is part of the host name instead of the path.
  std::string kms_key;         // The key for SSE-KMS. If empty, the bucket's default applies.
};

// `location` is s3://BUCKET[/PREFIX] or a directory. This does not access the store yet.
Result<std::unique_ptr<ObjectStore>> open_store(Tasks& tasks, const std::string& location,
                                                const S3Options& options);

}  // namespace ringhold::transfer

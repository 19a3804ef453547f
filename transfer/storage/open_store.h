// Opens the ObjectStore that a command line names.
#pragma once

#include <memory>
#include <string>

#include "transfer/base/tasks.h"
#include "transfer/storage/object_store.h"

namespace ringhold::transfer {

// What is empty here comes from the AWS_* variables, or else from the profile.
struct S3Options {
  std::string endpoint;  // https://HOST[:PORT] of another service than AWS
  std::string region;
  std::string credentials_file;  // as ~/.aws/credentials
  std::string ca_file;
  bool is_host_style = false;  // the bucket goes before the endpoint's host, not into the path
  std::string kms_key;         // for SSE-KMS; empty: as the bucket says
};

// `location`: s3://BUCKET[/PREFIX], or a directory. It touches nothing yet.
Result<std::unique_ptr<ObjectStore>> open_store(Tasks& tasks, const std::string& location,
                                                const S3Options& options);

}  // namespace ringhold::transfer

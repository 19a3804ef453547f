// S3Place: the address of a prefix in a bucket, derived from its s3:// name, the options and the AWS
// settings.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "transfer/storage/open_store.h"
#include "transfer/storage/s3_credentials.h"

namespace ringhold::transfer {

struct S3Place {
  std::string bucket;
  std::string prefix;  // Either empty, or ends with '/'.
  std::string region;
  std::string server;                         // The scheme, host and port, for messages.
  std::string bucket_url;                     // Has no trailing '/'.
  std::string ca_file;                        // If empty, the system's CAs are used.
  std::shared_ptr<const std::string> ca_pem;  // See S3Request::ca_pem.
  std::string kms_key;
  std::string sts_url;  // The URL of AWS's own STS in the bucket's region.

  // Returns s3://BUCKET/PREFIX/NAME, without a trailing '/'.
  std::string location(const std::string& name = {}) const;
};

// Returns the address of the bucket and prefix in `path`, which is the part of the name after s3://.
Result<S3Place> find_place(std::string_view path, const S3Options& options, const AwsSettings& settings);

// Percent-encodes everything except letters, digits and "-._~", as Signature Version 4 prescribes.
// encode_url_path() also keeps slashes.
std::string encode_url_value(std::string_view text);
std::string encode_url_path(std::string_view text);

}  // namespace ringhold::transfer

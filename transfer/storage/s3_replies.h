// Parses the replies of S3: errors, and the pages of a listing.
#pragma once

#include <string>
#include <vector>

#include "transfer/storage/s3_place.h"
#include "transfer/storage/s3_transfer.h"

namespace ringhold::transfer {

// True only for S3's error code NoSuchKey. A plain 404 may also refer to the bucket, or come from another web
// server.
bool is_no_such_key(const S3Reply& reply);
// True if the same request may succeed later.
bool is_worth_retrying(const S3Reply& reply);
// Explains why the request has failed, and what to do. The text contains no credentials.
std::string describe_failure(const S3Reply& reply, const S3Place& place, const S3Credentials& credentials);

struct S3Page {
  std::vector<std::string> objects;  // The names, without the prefix.
  std::vector<std::string> folders;  // The names, without the prefix and the trailing '/'.
  std::string next_token;            // Empty on the last page.
};

// Parses the reply to a ListObjectsV2 request with this prefix and the delimiter '/'.
Result<S3Page> parse_page(const std::string& xml, const std::string& prefix);

}  // namespace ringhold::transfer

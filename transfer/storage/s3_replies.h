// Reads what S3 answers: errors, and the pages of a listing.
#pragma once

#include <string>
#include <vector>

#include "transfer/storage/s3_place.h"
#include "transfer/storage/s3_transfer.h"

namespace ringhold::transfer {

// Only S3's own word counts: a 404 may also be about the bucket, or come from a web server.
bool says_no_such_key(const S3Reply& reply);
// Whether the same request may succeed later.
bool is_worth_retrying(const S3Reply& reply);
// Why the request failed, and what to do. It contains no credentials.
std::string describe_failure(const S3Reply& reply, const S3Place& place, const S3Credentials& credentials);

struct S3Page {
  std::vector<std::string> objects;  // without the prefix
  std::vector<std::string> folders;  // without the prefix and the final '/'
  std::string next_token;            // empty on the last page
};

// A reply to ListObjectsV2 with that prefix and the delimiter '/'.
Result<S3Page> parse_page(const std::string& xml, const std::string& prefix);

}  // namespace ringhold::transfer

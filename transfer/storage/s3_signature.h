// Signs a request with AWS Signature Version 4. libcurl could do the signing, but some of its releases sign a
// '+' in a query incorrectly.
#pragma once

#include <map>
#include <string>

#include "transfer/storage/s3_transfer.h"

namespace ringhold::transfer {

// Adds the `host` and `x-amz-*` headers to `headers`, and then an `authorization` header that signs all of
// them.
void sign_request(const S3Request& request, const S3Credentials& credentials, HttpHeaders& headers);

}  // namespace ringhold::transfer

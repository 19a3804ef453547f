// Signs a request by AWS Signature Version 4. Pure. libcurl could do that, but some of its releases sign a
// '+' in a query wrongly.
#pragma once

#include <map>
#include <string>

#include "transfer/storage/s3_transfer.h"

namespace ringhold::transfer {

// Adds the headers host, authorization and those of AWS to `headers`, and signs all of them.
void sign_request(const S3Request& request, const S3Credentials& credentials, HttpHeaders& headers);

}  // namespace ringhold::transfer

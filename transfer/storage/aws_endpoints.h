// The host names of AWS's own S3 and STS. They follow the partitions and endpoint rules of AWS's SDKs.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "common/base/result.h"
#include "transfer/storage/aws_settings.h"

namespace ringhold::transfer {

enum class AwsService : std::uint8_t { kS3, kSts };

// The kind of endpoint that AWS_USE_FIPS_ENDPOINT, AWS_USE_DUALSTACK_ENDPOINT or the profile selects.
struct EndpointVariant {
  bool is_fips = false;
  bool is_dual_stack = false;
};

// Returns an error if a setting is neither true nor false.
Result<EndpointVariant> endpoint_variant(AwsService service, const AwsSettings& settings);

// Returns a host name such as "s3.eu-west-1.amazonaws.com", or an error if the region has no such endpoint.
Result<std::string> aws_host(AwsService service, std::string_view region, EndpointVariant variant);

}  // namespace ringhold::transfer

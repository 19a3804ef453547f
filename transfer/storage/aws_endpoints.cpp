#include "transfer/storage/aws_endpoints.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "common/base/text.h"

namespace ringhold::transfer {

namespace {

struct AwsPartition {
  std::string_view region_prefix;
  std::string_view domain;
  std::string_view dual_stack_domain;  // Only STS uses this domain.
};

// The first matching row is used.
constexpr std::array<AwsPartition, 7> kAwsPartitions = {{
    {"cn-", "amazonaws.com.cn", "api.amazonwebservices.com.cn"},
    {"eusc-", "amazonaws.eu", "api.amazonwebservices.eu"},
    {"us-iso-", "c2s.ic.gov", "api.aws.ic.gov"},
    {"us-isob-", "sc2s.sgov.gov", "api.aws.scloud"},
    {"eu-isoe-", "cloud.adc-e.uk", "api.cloud-aws.adc-e.uk"},
    {"us-isof-", "csp.hci.ic.gov", "api.aws.hci.ic.gov"},
    {"", "amazonaws.com", "api.aws"},
}};

// Reads a setting that is true or false. The variable AWS_<SETTING> overrides the profile's `setting`.
Result<bool> read_aws_switch(const AwsSettings& settings, const std::string& setting, AwsService service) {
  std::string name = "AWS_" + to_upper(setting);
  std::string value = settings.variable(name.c_str());
  // The setting in a profile's section `s3` is older than the general one, and overrides it.
  if (const std::string of_s3 = settings.profile().get("s3." + setting);
      !of_s3.empty() && service == AwsService::kS3 && setting == "use_dualstack_endpoint") {
    name = "the profile's s3." + setting;
    value = of_s3;
  } else if (value.empty()) {
    name = "the profile's " + setting;
    value = settings.profile().get(setting);
  }
  if (equals_ignore_case(value, "true")) return true;
  if (value.empty() || equals_ignore_case(value, "false")) return false;
  return Error{fmt::format("{} must be true or false", name)};
}

}  // namespace

Result<EndpointVariant> endpoint_variant(AwsService service, const AwsSettings& settings) {
  const Result<bool> is_fips = read_aws_switch(settings, "use_fips_endpoint", service);
  if (!is_fips) return is_fips.error();
  const Result<bool> is_dual_stack = read_aws_switch(settings, "use_dualstack_endpoint", service);
  if (!is_dual_stack) return is_dual_stack.error();
  return EndpointVariant{.is_fips = *is_fips, .is_dual_stack = *is_dual_stack};
}

Result<std::string> aws_host(AwsService service, std::string_view region, EndpointVariant variant) {
  const AwsPartition& partition = *std::ranges::find_if(
      kAwsPartitions, [region](const AwsPartition& one) { return region.starts_with(one.region_prefix); });
  if (service == AwsService::kSts) {
    // In GovCloud, the usual IPv4 endpoint of STS is the FIPS endpoint.
    const bool says_fips = variant.is_fips && (variant.is_dual_stack || !region.starts_with("us-gov-"));
    return fmt::format("sts{}.{}.{}", says_fips ? "-fips" : "", region,
                       variant.is_dual_stack ? partition.dual_stack_domain : partition.domain);
  }
  if (variant.is_fips && region.starts_with("cn-")) {
    return Error{fmt::format(
        "S3 has no FIPS endpoint in {}; unset AWS_USE_FIPS_ENDPOINT and the profile's use_fips_endpoint",
        region)};
  }
  return fmt::format("s3{}{}.{}.{}", variant.is_fips ? "-fips" : "",
                     variant.is_dual_stack ? ".dualstack" : "", region, partition.domain);
}

}  // namespace ringhold::transfer

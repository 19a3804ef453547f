// An ObjectStore under a prefix in an S3 bucket. It must be destroyed before its loop.
#pragma once

#include <chrono>
#include <memory>
#include <string_view>

#include "transfer/storage/open_store.h"
#include "transfer/storage/s3_credentials.h"

namespace ringhold::limits {

// The limits of a listing, which is held in memory as a whole. A page usually has 1000 names.
inline constexpr std::size_t kS3ListNamesMax = 4'000'000;
inline constexpr std::size_t kS3ListPagesMax = 40'000;

}  // namespace ringhold::limits

namespace ringhold::transfer {

struct S3Timing {
  // How long a request is retried after its first failure. This is longer than the restart of a server or a
  // load balancer.
  std::chrono::milliseconds retry_time = std::chrono::seconds(60);
  // The pause between attempts doubles from `pause_min` to `pause_max`. Random jitter shortens it by up to
  // half.
  std::chrono::milliseconds pause_min{100};
  std::chrono::milliseconds pause_max = std::chrono::seconds(5);
  // An attempt ends if it takes this long to connect, or makes no progress for this long.
  std::chrono::seconds stall_timeout{20};
};

// `path` is the part of the name after s3://. This finds the source of the credentials, but sends no request.
Result<std::unique_ptr<ObjectStore>> make_s3_store(Tasks& tasks, std::string_view path,
                                                   const S3Options& options, const Variables& variables,
                                                   const S3Timing& timing = {});

}  // namespace ringhold::transfer

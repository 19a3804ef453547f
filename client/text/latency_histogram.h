// LatencyHistogram: counts durations in buckets. It gives percentiles within 1.6%, and uses a fixed amount of
// memory.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>

namespace ringhold::client {

class LatencyHistogram {
 public:
  using Duration = std::chrono::nanoseconds;

  void add(Duration duration);
  std::uint64_t count() const { return count_; }
  Duration min() const { return min_; }
  Duration max() const { return max_; }
  Duration average() const;
  // Returns the smallest duration that the fraction `part` (0 to 1) of all samples do not exceed, or 0 if
  // there are no samples.
  Duration percentile(double part) const;

 private:
  // Each power of two has 64 buckets. Below 64 ns, each nanosecond has its own bucket.
  static constexpr unsigned kSubBucketBits = 6;
  static constexpr std::size_t kBuckets = (64 - kSubBucketBits + 1) << kSubBucketBits;
  static std::size_t bucket_of(std::uint64_t ns);
  static std::uint64_t highest_value_in_bucket(std::size_t bucket);

  std::array<std::uint64_t, kBuckets> buckets_{};
  std::uint64_t count_ = 0;
  Duration min_{0};
  Duration max_{0};
  double sum_ns_ = 0;
};

}  // namespace ringhold::client

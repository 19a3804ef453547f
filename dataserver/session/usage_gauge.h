// UsageGauge samples the CPU time and the memory of a data server once a second.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <utility>

#include "common/process/process_probe.h"
#include "common/reactor/clock.h"
#include "common/status/server_usage.h"

namespace ringhold {

class UsageGauge {
 public:
  // Must be called every limits::kHousekeepingInterval.
  void sample(const ProcessProbe& probe, std::uint64_t memory_limit_bytes, MonoTime now) {
    const std::chrono::duration<double> elapsed = now - sampled_at_;
    if (usage_ && elapsed < std::chrono::seconds(1)) return;
    const ProcessUsage process = probe.usage();
    if (process.resident_bytes == 0) return;
    const double cpu_seconds = process.cpu_system_seconds + process.cpu_user_seconds;
    const double cores =
        usage_ && cpu_seconds > cpu_seconds_ ? (cpu_seconds - cpu_seconds_) / elapsed.count() : 0;
    usage_ = {static_cast<std::uint64_t>(cores * 1000), process.resident_bytes, memory_limit_bytes,
              process.system_memory_bytes};
    cpu_seconds_ = cpu_seconds;
    sampled_at_ = now;
  }
  // Adds a large key that a transaction has recently copied. Must be called after sample(), which resets the
  // value.
  void set_copied(CopiedKey key) {
    if (usage_) usage_->copied = std::move(key);
  }
  // Adds a script that often locks all keys. Must be called after sample(), which resets the value.
  void set_locking_script(std::string name) {
    if (usage_) usage_->locking_script = std::move(name);
  }
  // Adds the reason why the last backup failed. Must be called after sample(), which resets the value.
  void set_backup_failure(const std::string& why) {
    constexpr std::size_t kBytesMax = 500;  // The text is sent in every pong.
    if (usage_) usage_->backup_failure = why.substr(0, kBytesMax);
  }
  // Returns nullopt if the probe has no measurements, as in the simulator.
  const std::optional<ServerUsage>& usage() const { return usage_; }

 private:
  std::optional<ServerUsage> usage_;
  // The total CPU time of the process at the last sample.
  double cpu_seconds_ = 0;
  MonoTime sampled_at_{};
};

}  // namespace ringhold

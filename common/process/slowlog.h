// Slowlog: the latest slow commands, for SLOWLOG. It keeps the same parts of a command as Redis's slowlog.c.
//
// One per loop, owned by the data server or by a proxy's worker. A proxy merges copies of its workers'
// entries.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/limits.h"
#include "common/command/command_table.h"
#include "common/process/client_state.h"

namespace ringhold {

struct SlowlogEntry {
  std::uint64_t id = 0;  // unique in the process, ascending per loop; never reset
  UnixMs logged_at = 0;
  std::int64_t usec = 0;
  // At most limits::kSlowlogArgumentsMax, each with at most limits::kSlowlogArgumentBytesMax and a note about
  // omitted bytes.
  std::vector<std::string> args;
  std::string client_address;
  std::string client_name;
  TenantId tenant = kNoTenant;
};

class Slowlog {
 public:
  // Worker number `first_id` of `stride` workers, so that the ids of all of them are distinct.
  explicit Slowlog(std::uint64_t first_id = 0, std::uint64_t stride = 1)
      : next_id_(first_id), stride_(stride) {}

  // Called on the hot path. A negative threshold disables the log; with 0, every command is slow.
  bool is_slow(std::int64_t usec) const { return threshold_us_ >= 0 && usec >= threshold_us_; }
  // Whether is_slow() is false of everything that takes less.
  bool ignores_less_than(std::chrono::microseconds time) const {
    return threshold_us_ < 0 || threshold_us_ >= time.count();
  }
  // Keeps the command, unless its row is flagged kSkipSlowlog. Whatever may be a password in AUTH, HELLO or
  // CONFIG SET is not kept. Call it when is_slow(usec).
  void record(const CommandRow& row, std::span<const std::string_view> args, std::int64_t usec, UnixMs now,
              const ClientState& client);

  // Says which names are parameters of CONFIG SET here. None of these is a secret; others may be.
  using ParameterTest = std::function<bool(std::string_view)>;
  void set_parameter_test(ParameterTest is_parameter) { is_parameter_ = std::move(is_parameter); }

  // Newest first.
  const std::deque<SlowlogEntry>& entries() const { return entries_; }
  // Only the entries of that tenant, if one is given.
  void reset(std::optional<TenantId> tenant = {}) {
    std::erase_if(entries_,
                  [tenant](const SlowlogEntry& entry) { return !tenant || entry.tenant == tenant; });
  }

  std::int64_t threshold_us() const { return threshold_us_; }  // slowlog-log-slower-than
  void set_threshold_us(std::int64_t value) { threshold_us_ = value; }
  std::size_t length_max() const { return length_max_; }  // slowlog-max-len
  // At most limits::kSlowlogEntriesMax.
  void set_length_max(std::size_t value);

 private:
  std::uint64_t next_id_;
  std::uint64_t stride_;
  std::int64_t threshold_us_ = limits::kSlowlogThresholdUsDefault;
  std::size_t length_max_ = limits::kSlowlogEntriesDefault;
  std::deque<SlowlogEntry> entries_;
  ParameterTest is_parameter_ = [](std::string_view /*name*/) { return false; };
};

// Merges the entries of two loops into a log of at most `length_max`: newest first; for equal times, the
// greater id first.
std::vector<SlowlogEntry> merge_slowlogs(std::vector<SlowlogEntry> a, std::vector<SlowlogEntry> b,
                                         std::size_t length_max);

// What sessions make of a command (kInternal), as its client has said it.
std::vector<std::string_view> as_said(std::span<const std::string_view> args);

}  // namespace ringhold

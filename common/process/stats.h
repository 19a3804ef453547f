// ServerStats: counts connections, commands, bytes and errors, for INFO and LATENCY.
//
// One per loop, owned by the data server or by a proxy's worker; only that loop writes it. A plain value: a
// proxy copies the figures of its workers and merges the copies with add(). Recording costs a few increments.
// Time is in microseconds, sizes in bytes, unless a name says otherwise.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/latency_histogram.h"
#include "common/base/limits.h"
#include "common/command/command_id.h"
#include "common/reactor/clock.h"

namespace ringhold {

struct CommandRow;

// What INFO commandstats counts.
struct CallCounts {
  std::uint64_t calls = 0;
  std::uint64_t rejected_calls = 0;
  std::uint64_t failed_calls = 0;

  bool any() const { return calls != 0 || rejected_calls != 0; }
};

struct CommandFigures {
  std::uint64_t calls = 0;
  std::uint64_t rejected_calls = 0;  // refused by the session: arity, role
  std::uint64_t failed_calls = 0;    // of the calls: answered with an error
  LatencyHistogram latency;          // of the calls
  std::uint64_t refused_calls = 0;   // of the failed calls: their shard has not executed them
  CallCounts in_scripts;             // not among the above

  void add(const CommandFigures& other);
  // As Redis counts: with the calls of scripts, and with each refusal as a rejected call.
  CallCounts as_redis() const;
};

// The upper bound, in µs, of the bucket that holds the given percentile (0..100); 0 where nothing was
// counted.
double latency_percentile(const LatencyBuckets& buckets, double percentile);

// Counters that are also shown as rates.
struct TrafficTotals {
  std::uint64_t commands = 0;
  std::uint64_t input_bytes = 0;
  std::uint64_t output_bytes = 0;
  // The part of these figures that comes from monitoring commands (is_monitoring in
  // common/command/command_traits.h).
  std::uint64_t monitoring_commands = 0;
  std::uint64_t monitoring_input_bytes = 0;
  std::uint64_t monitoring_output_bytes = 0;

  std::uint64_t client_commands() const { return commands - monitoring_commands; }
};

// Per second, over the last limits::kRateSamples samples.
struct TrafficRates {
  double commands = 0;
  double input_bytes = 0;
  double output_bytes = 0;
  double client_commands = 0;  // without monitoring commands
};

// By error word: "ERR", "WRONGTYPE".
using ErrorCounts = std::map<std::string, std::uint64_t, std::less<>>;

class ServerStats {
 public:
  ServerStats() = default;

  // --- hot path ---
  // A command was executed. `reply` is the bytes of its reply (or at least the first line): what starts with
  // '-' counts as failed and by its error word. Precondition: id < kCount.
  void record_call(CommandId id, std::uint64_t usec, std::string_view reply) {
    record_reply(id, reply);
    record_time(id, usec);
  }
  // The two halves of that; with kCount, the second counts for no command.
  void record_time(CommandId id, std::uint64_t usec) {
    if (id != CommandId::kCount) commands_[static_cast<std::size_t>(id)].latency.record(usec);
  }
  void record_reply(CommandId id, std::string_view reply) {
    CommandFigures& figures = commands_[static_cast<std::size_t>(id)];
    ++traffic_.commands;
    ++figures.calls;
    if (!reply.empty() && reply.front() == '-') [[unlikely]]
      record_failure(id, reply.substr(1));
  }
  void record_input(std::size_t bytes) { traffic_.input_bytes += bytes; }
  void record_output(std::size_t bytes) { traffic_.output_bytes += bytes; }

  // --- not so hot ---
  // A request was refused before execution. `row` is null for an unknown command. `error` with or without the
  // leading '-'.
  void record_rejected(const CommandRow* row, std::string_view error);
  // An error reply that belongs to no command (protocol errors). `error` with or without the leading '-'.
  void record_error(std::string_view error);
  // For the calls of scripts, whose errors go to record_error.
  CallCounts& in_scripts(CommandId id) { return commands_[static_cast<std::size_t>(id)].in_scripts; }
  void record_connection() { ++connections_received_; }
  // Counts a monitoring command and its reply, in addition to the functions above.
  void record_monitoring_request(std::size_t bytes) {
    ++traffic_.monitoring_commands;
    traffic_.monitoring_input_bytes += bytes;
  }
  void record_monitoring_reply(std::size_t bytes) { traffic_.monitoring_output_bytes += bytes; }
  // Call it when a connection's last command has become a monitoring command, or is no longer one.
  void record_monitoring_client(bool begins) { monitoring_clients_ += begins ? 1 : -1; }
  // Call every limits::kRateSampleInterval, from a timer: takes a sample for the rates and for the peak of
  // memory. `used_bytes`: what the store uses (0 at a proxy).
  void sample(MonoTime now, std::uint64_t used_bytes);

  // CONFIG RESETSTAT: all counters to zero, as Redis does; the peak of memory and what is open stay.
  void reset();
  // Figures that count nothing but commands.
  static ServerStats of_commands(std::uint64_t total, double per_second) {
    ServerStats stats;
    stats.traffic_.commands = total;
    stats.merged_rates_.commands = per_second;
    return stats;
  }
  // A cheap copy that has only the peak of memory. Nothing may be recorded in it.
  ServerStats peak_only() const { return ServerStats(used_bytes_peak_); }
  // Merges the figures of another loop of the same process: totals and rates add up.
  void add(const ServerStats& other);

  // --- what INFO reads ---
  const CommandFigures& command(CommandId id) const {
    static const CommandFigures none{};
    return commands_.empty() ? none : commands_[static_cast<std::size_t>(id)];
  }
  const TrafficTotals& traffic() const { return traffic_; }
  // The sum of the calls, as Redis counts them.
  std::uint64_t commands_processed() const;
  TrafficRates rates() const;
  std::uint64_t connections_received() const { return connections_received_; }
  // Open connections whose last command was a monitoring command.
  std::int64_t monitoring_clients() const { return monitoring_clients_; }
  std::uint64_t error_replies() const { return error_replies_; }
  // At most limits::kErrorWordsMax words.
  const ErrorCounts& errors() const { return errors_; }
  std::uint64_t unexpected_errors() const { return unexpected_errors_; }
  std::uint64_t used_bytes_peak() const { return used_bytes_peak_; }

 private:
  struct Sample {
    MonoTime at{};
    TrafficTotals totals;
  };
  explicit ServerStats(std::uint64_t peak) : commands_(), used_bytes_peak_(peak) {}
  TrafficRates own_rates() const;
  void record_failure(CommandId id, std::string_view error);

  std::vector<CommandFigures> commands_ = std::vector<CommandFigures>(kCommandCount);
  TrafficTotals traffic_;
  std::uint64_t connections_received_ = 0;
  std::int64_t monitoring_clients_ = 0;
  std::uint64_t error_replies_ = 0;
  ErrorCounts errors_;
  std::uint64_t unexpected_errors_ = 0;  // error replies that are not counted in errors_, because it is full
  std::uint64_t used_bytes_peak_ = 0;
  // The oldest sample is samples_[next_sample_ % kRateSamples] once the ring is full.
  std::array<Sample, limits::kRateSamples> samples_{};
  std::uint64_t next_sample_ = 0;
  TrafficRates merged_rates_;  // the rates of the added loops
};

}  // namespace ringhold

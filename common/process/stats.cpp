#include "common/process/stats.h"

#include <algorithm>
#include <chrono>
#include <numeric>

#include "common/base/linear_search.h"
#include "common/command/command_table.h"

namespace ringhold {
namespace {

void add_to(TrafficTotals& total, const TrafficTotals& more) {
  total.commands += more.commands;
  total.input_bytes += more.input_bytes;
  total.output_bytes += more.output_bytes;
  total.monitoring_commands += more.monitoring_commands;
  total.monitoring_input_bytes += more.monitoring_input_bytes;
  total.monitoring_output_bytes += more.monitoring_output_bytes;
}

void add_to(TrafficRates& total, const TrafficRates& more) {
  total.client_commands += more.client_commands;
  total.commands += more.commands;
  total.input_bytes += more.input_bytes;
  total.output_bytes += more.output_bytes;
}

// "WRONGTYPE Operation against ..." → "WRONGTYPE". As Redis, "ERR" where no word ends early enough.
// Scripts choose their errors, and the word becomes a name in INFO and a label: so it must be a plain one.
std::string_view error_word(std::string_view error) {
  if (error.starts_with('-')) error.remove_prefix(1);
  const std::size_t space = error.find(' ');
  if (space == std::string_view::npos || space == 0 || space > limits::kErrorWordBytesMax) return "ERR";
  const std::string_view word = error.substr(0, space);
  const auto is_plain = [](char c) {
    return (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_' ||
           c == '-' || c == '.';
  };
  return std::all_of(word.begin(), word.end(), is_plain) ? word : "ERR";
}

// The words of scripts must not crowd out those that alerts and dashboards look for.
bool has_room_for(std::string_view word, std::size_t counted_words) {
  constexpr std::string_view kOwnWords[] = {
      "BUSY",  "BUSYGROUP",    "BUSYKEY",   "CLUSTERDOWN", "CROSSSLOT", "ERR",      "EXECABORT", "INVALIDOBJ",
      "MOVED", "NOAUTH",       "NOGROUP",   "NOPERM",      "NOPROTO",   "NOSCRIPT", "NOTBUSY",   "NOTREADY",
      "OOM",   "PRECONDITION", "UNCERTAIN", "UNKILLABLE",  "WRONGPASS", "WRONGTYPE"};
  return counted_words < limits::kErrorWordsMax || contains(kOwnWords, word);
}

// Whether the error says that the command was turned away, rather than that it went wrong.
bool is_refusal(const CommandRow& row, std::string_view error) {
  constexpr std::string_view kWords[] = {"BUSY",  "CLUSTERDOWN", "CROSSSLOT", "LOADING",
                                         "MOVED", "NOPERM",      "READONLY",  "TRYAGAIN"};
  const std::string_view word = error_word(error);
  if (word == "OOM") return !is_script(row) && !runs_scripts(row);  // else it is that of one of its calls
  return error.starts_with("EXECABORT Transaction discarded because of: ") || contains(kWords, word);
}

}  // namespace

void CommandFigures::add(const CommandFigures& other) {
  calls += other.calls;
  rejected_calls += other.rejected_calls;
  failed_calls += other.failed_calls;
  latency.add(other.latency);
  refused_calls += other.refused_calls;
  in_scripts.calls += other.in_scripts.calls;
  in_scripts.rejected_calls += other.in_scripts.rejected_calls;
  in_scripts.failed_calls += other.in_scripts.failed_calls;
}

CallCounts CommandFigures::as_redis() const {
  return {calls - refused_calls + in_scripts.calls,
          rejected_calls + refused_calls + in_scripts.rejected_calls,
          failed_calls - refused_calls + in_scripts.failed_calls};
}

double latency_percentile(const LatencyBuckets& buckets, double percentile) {
  const std::uint64_t total = std::accumulate(buckets.begin(), buckets.end(), std::uint64_t{0});
  if (total == 0) return 0;
  const double wanted = static_cast<double>(total) * percentile / 100;
  std::uint64_t counted = 0;
  std::size_t bucket = 0;
  for (; bucket + 1 < buckets.size(); ++bucket) {
    counted += buckets[bucket];
    if (static_cast<double>(counted) >= wanted && counted != 0) break;
  }
  return static_cast<double>(std::uint64_t{1} << bucket);
}

void ServerStats::record_rejected(const CommandRow* row, std::string_view error) {
  if (row != nullptr) ++commands_[static_cast<std::size_t>(row->id)].rejected_calls;
  record_error(error);
}

void ServerStats::record_failure(CommandId id, std::string_view error) {
  CommandFigures& figures = commands_[static_cast<std::size_t>(id)];
  ++figures.failed_calls;
  if (is_refusal(command_row(id), error)) ++figures.refused_calls;
  record_error(error);
}

std::uint64_t ServerStats::commands_processed() const {
  std::uint64_t total = traffic_.commands;
  for (const CommandFigures& figures : commands_) total = total + figures.as_redis().calls - figures.calls;
  return total;
}

void ServerStats::record_error(std::string_view error) {
  ++error_replies_;
  const std::string_view word = error_word(error);
  const auto found = errors_.find(word);
  if (found != errors_.end()) {
    ++found->second;
  } else if (has_room_for(word, errors_.size())) {
    errors_.emplace(word, 1);
  } else {
    ++unexpected_errors_;
  }
}

void ServerStats::sample(MonoTime now, std::uint64_t used_bytes) {
  samples_[next_sample_ % samples_.size()] = {now, traffic_};
  ++next_sample_;
  used_bytes_peak_ = std::max(used_bytes_peak_, used_bytes);
}

TrafficRates ServerStats::own_rates() const {
  if (next_sample_ < 2) return {};
  const Sample& newest = samples_[(next_sample_ - 1) % samples_.size()];
  const Sample& oldest =
      next_sample_ < samples_.size() ? samples_[0] : samples_[next_sample_ % samples_.size()];
  const double seconds = std::chrono::duration<double>(newest.at - oldest.at).count();
  if (seconds <= 0) return {};
  const auto rate = [seconds](std::uint64_t from, std::uint64_t to) {
    return static_cast<double>(to - from) / seconds;
  };
  return {rate(oldest.totals.commands, newest.totals.commands),
          rate(oldest.totals.input_bytes, newest.totals.input_bytes),
          rate(oldest.totals.output_bytes, newest.totals.output_bytes),
          rate(oldest.totals.client_commands(), newest.totals.client_commands())};
}

TrafficRates ServerStats::rates() const {
  TrafficRates total = own_rates();
  add_to(total, merged_rates_);
  return total;
}

void ServerStats::reset() {
  const std::uint64_t peak = used_bytes_peak_;
  const std::int64_t monitoring = monitoring_clients_;
  *this = ServerStats{};
  used_bytes_peak_ = peak;
  monitoring_clients_ = monitoring;
}

void ServerStats::add(const ServerStats& other) {
  if (commands_.empty()) commands_.resize(other.commands_.size());
  for (std::size_t i = 0; i < other.commands_.size(); ++i) {
    const CommandFigures& figures = other.commands_[i];
    if (figures.as_redis().any()) commands_[i].add(figures);
  }
  add_to(traffic_, other.traffic_);
  add_to(merged_rates_, other.rates());
  connections_received_ += other.connections_received_;
  monitoring_clients_ += other.monitoring_clients_;
  error_replies_ += other.error_replies_;
  unexpected_errors_ += other.unexpected_errors_;
  used_bytes_peak_ += other.used_bytes_peak_;
  for (const auto& [word, count] : other.errors_) {
    const auto found = errors_.find(word);
    if (found != errors_.end() || has_room_for(word, errors_.size())) {
      errors_[word] += count;
    } else {
      unexpected_errors_ += count;
    }
  }
}

}  // namespace ringhold

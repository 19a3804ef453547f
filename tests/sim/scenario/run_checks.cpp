#include "tests/sim/scenario/run_checks.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <vector>

#include "tests/sim/check/key_history.h"
#include "tests/sim/check/locks.h"

namespace ringhold::sim {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr auto kDeadline = milliseconds(2000);  // the proxies' default
constexpr auto kSlow = milliseconds(1500);

RunVerdict check_histories(const RunEvidence& run) {
  RunVerdict verdict;
  std::map<std::string, std::vector<Operation>> by_key;
  for (const Operation& op : run.log.operations) by_key[op.key].push_back(op);
  for (const auto& [key, operations] : by_key) {
    // A replica's keys outlive it, and slots move with their keys.
    const auto disturbances = run.plan.replicas > 0 || run.plan.moves_slots ? std::vector<Disturbance>()
                                                                            : run.ownership.disturbances(key);
    for (CheckResult check :
         {check_key_history(operations, disturbances), check_origin_of_values(operations)}) {
      if (check.verdict == Verdict::kUndecided) ++verdict.undecided_keys;
      if (check.verdict != Verdict::kViolated) continue;
      for (const Disturbance& d : disturbances) {
        check.explanation += fmt::format("\n  {:.6f}..{:.6f} {}{}", seconds_of(d.begin), seconds_of(d.end),
                                         d.what, d.leaves_nil ? ", which leaves nil" : "");
      }
      verdict.failure = check.explanation;
      return verdict;
    }
  }
  return verdict;
}

// Whether the process that it was sent to was in trouble. With FaultMix::one_at_a_time only data servers are.
bool met_trouble(const RequestRecord& request, const FaultLog& log) {
  const auto& faults = log.faults();
  return std::any_of(faults.begin(), faults.end(), [&request](const Fault& fault) {
    return fault.concerned.contains(request.front) && fault.begin <= request.returned &&
           (fault.end == MonoTime::max() || fault.end + fault.aftermath >= request.sent);
  });
}

// While a majority of each shard lives, nobody notices anything but a pause, behind a proxy or at a replica
// that lives.
std::string check_no_errors(const RunEvidence& run) {
  for (const RequestRecord& request : run.log.requests) {
    const bool failed =
        request.lost || request.error.starts_with("CLUSTERDOWN") || request.error.starts_with("UNCERTAIN");
    if (request.given_up || request.returned == MonoTime::max() || !failed) continue;
    if (met_trouble(request, run.faults)) continue;
    return fmt::format("{} got an error from {} at {:.6f}, {:.6f} s after it had asked '{}': {}",
                       request.client, request.front, seconds_of(request.returned),
                       seconds_of(request.returned) - seconds_of(request.sent), request.command,
                       request.error);
  }
  return {};
}

// Whatever goes wrong: a client never hears of a disagreement between our own programs.
std::string check_replies_made_sense(const RunLog& log) {
  for (const RequestRecord& request : log.requests) {
    if (request.error.ends_with("please report it"))
      return fmt::format("'{}' was answered '{}'", request.command, request.error);
  }
  return {};
}

std::string check_requests(const RunEvidence& run) {
  if (std::string wrong = check_replies_made_sense(run.log); !wrong.empty()) return wrong;
  if (run.plan.replicas > 0) {
    // A disk may take longer than a client waits.
    const bool may_check = run.plan.faults.one_at_a_time && run.plan.faults.slow_disk == 0;
    return may_check ? check_no_errors(run) : std::string();
  }
  AvailabilityRules rules{{}, kDeadline, kSlow};
  for (const SimServer& server : run.cluster.servers()) rules.servers.insert(server.name);
  return check_availability(run.log, run.faults, run.ownership, rules);
}

// By clocks that are right, most of them; of the others' the ways of messages are not known exactly.
std::string check_lock_times(const RunLog& log) {
  return check_locks(log.locks, {milliseconds(50), seconds(5), seconds(5)});
}

// The servers' own safety nets hide faults from clients, so each catch is a failure.
std::string check_safety_nets(const SimCluster& cluster) {
  for (const SimServer& server : cluster.servers()) {
    const auto now = server.program == nullptr ? DataServer::ReplicaView() : server.program->replica();
    if (server.differences + now.differences > 0)
      return fmt::format("{} found that its keys differ from those of other replicas", server.name);
    if (server.unreadable_snapshots + now.unreadable_snapshots > 0)
      return fmt::format("{} wrote a snapshot that it could not read back", server.name);
  }
  return {};
}

}  // namespace

RunVerdict check_run(const RunEvidence& run) {
  RunVerdict verdict = check_histories(run);
  if (verdict.failure.empty()) verdict.failure = check_requests(run);
  if (verdict.failure.empty()) verdict.failure = check_lock_times(run.log);
  if (verdict.failure.empty()) verdict.failure = check_safety_nets(run.cluster);
  return verdict;
}

}  // namespace ringhold::sim

#include "tests/sim/scenario/availability.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace ringhold::sim {

namespace {

// A slot that changes hands troubles its requests for as long as it takes to be sent again.
constexpr auto kMoveAftermath = std::chrono::milliseconds(200);
// How long a topology may take on a link that delivers a few bytes at a time.
constexpr auto kTopologyDelay = std::chrono::milliseconds(200);

class Checker {
 public:
  Checker(const RunLog& run, const FaultLog& faults, const OwnershipLog& ownership,
          const AvailabilityRules& rules)
      : run_(run), faults_(faults), ownership_(ownership), rules_(rules) {}

  std::string first_failure() const {
    for (const RequestRecord& request : run_.requests) {
      if (request.given_up || request.returned == MonoTime::max()) continue;
      const bool failed = request.lost || !request.error.empty();
      const bool slow = !request.dozed && is_slow(request);
      if (!failed && !slow) continue;
      const bool redirected = request.error.starts_with("MOVED") || request.error.starts_with("CROSSSLOT");
      if (request.cluster_aware && redirected) continue;
      if (!excused(request, !failed) && !was_held_behind_timeouts(request) && !was_behind_hand_over(request))
        return describe(request, failed ? "failed" : "was slow");
    }
    return {};
  }

 private:
  // Each hand-over makes a topology of 32 KB, which goes ahead of the replies on a link.
  // Exempt by docs/databases.md: "so every other command on that database waits for them"
  // The time during which a shard holds the lock on all keys does not count.
  bool is_slow(const RequestRecord& request) const {
    const auto took = request.returned - request.sent;
    return took > rules_.slow &&
           took - ownership_.time_with_all_keys_locked(request.sent, request.returned) >
               rules_.slow + kTopologyDelay * ownership_.topologies_made(request.sent, request.returned);
  }

  // Replies come in order: a slow one may have waited for another one of its connection.
  bool excused(const RequestRecord& request, bool slow) const {
    if (excused(request)) return true;
    return slow && std::any_of(run_.requests.begin(), run_.requests.end(), [&](const RequestRecord& other) {
             return other.connection == request.connection && other.sent <= request.sent &&
                    other.returned >= request.sent && (other.bulky || excused(other));
           });
  }

  // Exempt by docs/databases.md: "the waiting commands are sent where that is possible, and the rest get"
  // It must have had its whole deadline, and a fault must have failed two others of its connection. The
  // second of these ends while it waits, and the first at most two deadlines earlier.
  bool was_held_behind_timeouts(const RequestRecord& request) const {
    if (request.error.find("waited too long behind") == std::string::npos ||
        request.returned - request.sent < rules_.deadline)
      return false;
    const auto timeouts_since = [&](MonoTime since) {
      return std::ranges::count_if(run_.requests, [&](const RequestRecord& other) {
        return other.connection == request.connection && other.id < request.id && other.returned >= since &&
               !other.error.empty() && other.returned - other.sent >= rules_.deadline / 2 && excused(other);
      });
    };
    return timeouts_since(request.sent) >= 1 && timeouts_since(request.sent - 2 * rules_.deadline) >= 2;
  }

  // Exempt by docs/databases.md: "later commands of that connection for the same shard may wait with it"
  // It must have had its whole deadline, behind a command whose hand-over a fault has held up.
  bool was_behind_hand_over(const RequestRecord& request) const {
    if (!request.error.starts_with("CLUSTERDOWN") || request.returned - request.sent < rules_.deadline)
      return false;
    return std::ranges::any_of(run_.requests, [&](const RequestRecord& other) {
      return other.connection == request.connection && other.id < request.id &&
             other.returned >= request.sent && other.error.find("still moving") != std::string::npos &&
             excused(other);
    });
  }

  bool excused(const RequestRecord& request) const {
    const std::set<std::string> needed = needs(request);
    // A data server that knows no topology says so: some proxy has to find it first.
    for (const std::string& name : needed) {
      if (ownership_.was_ignorant(name, request.sent - kMoveAftermath, request.returned)) return true;
    }
    const auto overlaps = [&](MonoTime begin, MonoTime end, std::chrono::microseconds aftermath) {
      return begin <= request.returned && (end == MonoTime::max() || end + aftermath >= request.sent);
    };
    for (const Fault& fault : faults_.faults()) {
      const bool concerned =
          std::includes(needed.begin(), needed.end(), fault.concerned.begin(), fault.concerned.end());
      if (concerned && overlaps(fault.begin, fault.end, fault.aftermath)) return true;
    }
    for (const std::string& key : request.keys) {
      for (const Disturbance& move : ownership_.disturbances(key)) {
        if (overlaps(move.begin, move.end, kMoveAftermath)) return true;
      }
    }
    return false;
  }

  // Exempt by docs/databases.md: "keys that it has locked on **other** shards get"
  // A command on several keys locks them until all its shards have answered.
  void add_lock_holders(const RequestRecord& request, std::set<std::string>& names) const {
    const bool met_stuck_lock = request.error.contains("has locked the slot");
    for (const RequestRecord& other : run_.requests) {
      // A command that has succeeded leaves no lock behind for long.
      const bool may_hold_locks =
          other.returned >= request.sent - rules_.deadline || (met_stuck_lock && !other.error.empty());
      if (other.sent > request.returned || !may_hold_locks) continue;
      if (other.all_shards && met_stuck_lock) names.insert(rules_.servers.begin(), rules_.servers.end());
      if (other.keys.size() < 2 || std::ranges::find_first_of(other.keys, request.keys) == other.keys.end())
        continue;
      for (const std::string& key : other.keys)
        names.merge(ownership_.believed_owners(key, other.sent - rules_.deadline, other.returned));
    }
  }

  std::set<std::string> needs(const RequestRecord& request) const {
    std::set<std::string> names = {request.client, request.front};
    if (request.all_shards) names.insert(rules_.servers.begin(), rules_.servers.end());
    for (const std::string& key : request.keys)
      names.merge(ownership_.believed_owners(key, request.sent - rules_.deadline, request.returned));
    add_lock_holders(request, names);
    return names;
  }

  std::string describe(const RequestRecord& request, const char* how) const {
    std::string text = fmt::format(
        "a request {} without an excuse: {} connection {} to {}, request #{}, {:.6f}..{:.6f}: {}\n  {}", how,
        request.client, request.connection, request.front, request.id, seconds_of(request.sent),
        seconds_of(request.returned), request.command,
        request.lost ? "connection lost: " + request.error : request.error);
    for (const std::string& key : request.keys) {
      text += fmt::format("\n  key {} may be served by", key);
      for (const std::string& name : ownership_.believed_owners(key, request.sent, request.returned))
        text += " " + name;
    }
    for (const Fault& fault : faults_.faults()) {
      if (fault.begin > request.returned || (fault.end < request.sent - std::chrono::seconds(5))) continue;
      text += fmt::format("\n  fault {:.6f}..{:.6f}: {}", seconds_of(fault.begin),
                          fault.end == MonoTime::max() ? 0 : seconds_of(fault.end), fault.what);
    }
    return text;
  }

  const RunLog& run_;
  const FaultLog& faults_;
  const OwnershipLog& ownership_;
  const AvailabilityRules& rules_;
};

}  // namespace

std::size_t FaultLog::begin(MonoTime now, std::string what, std::set<std::string> concerned,
                            std::chrono::microseconds aftermath) {
  faults_.push_back({now, MonoTime::max(), std::move(what), std::move(concerned), aftermath});
  return faults_.size() - 1;
}

std::string check_availability(const RunLog& run, const FaultLog& faults, const OwnershipLog& ownership,
                               const AvailabilityRules& rules) {
  return Checker(run, faults, ownership, rules).first_failure();
}

}  // namespace ringhold::sim

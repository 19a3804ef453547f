#include "tests/sim/check/locks.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "tests/sim/check/operation.h"

namespace ringhold::sim {

namespace {

std::string describe(const LockTry& one) {
  const std::string end =
      one.returned == MonoTime::max() ? "?" : fmt::format("{:.6f}", seconds_of(one.returned));
  return fmt::format("{:.6f}..{} {} SET {} NX PX {} -> {}", seconds_of(one.sent), end, one.client, one.key,
                     one.time_to_live.count(),
                     one.outcome == LockTry::Outcome::kTaken     ? "OK"
                     : one.outcome == LockTry::Outcome::kRefused ? "nil"
                                                                 : "unknown");
}

// `second` took it when it had been given to `first` for good time: it can have been free by then.
// Exempt by docs/replication.md: "may expire earlier by the difference between the two leaders' clocks"
bool may_follow(const LockTry& first, const LockTry& second, const LockRules& rules) {
  return second.returned >= first.sent + first.time_to_live - rules.early;
}

// While the client of `refused` waited, `other` may have held it.
// Exempt by docs/replication.md: "A key lives at least as long as its time to live says"
bool may_have_held(const LockTry& other, const LockTry& refused, const LockRules& rules) {
  if (other.outcome == LockTry::Outcome::kRefused || other.sent > refused.returned) return false;
  const MonoTime latest =
      other.outcome == LockTry::Outcome::kTaken ? other.returned : other.sent + rules.patience;
  return latest + other.time_to_live + rules.late >= refused.sent;
}

}  // namespace

std::string check_locks(const std::vector<LockTry>& tries, const LockRules& rules) {
  std::map<std::string, std::vector<const LockTry*>> by_key;
  for (const LockTry& one : tries) by_key[one.key].push_back(&one);
  for (const auto& [key, all] : by_key) {
    for (const LockTry* one : all) {
      if (one->outcome == LockTry::Outcome::kRefused &&
          std::none_of(all.begin(), all.end(),
                       [&](const LockTry* other) { return may_have_held(*other, *one, rules); }))
        return "a lock does not become free: " + describe(*one);
      if (one->outcome != LockTry::Outcome::kTaken) continue;
      const auto second = std::find_if(all.begin(), all.end(), [&](const LockTry* other) {
        return other != one && other->outcome == LockTry::Outcome::kTaken &&
               !may_follow(*one, *other, rules) && !may_follow(*other, *one, rules);
      });
      if (second != all.end())
        return fmt::format("a lock has two owners:\n  {}\n  {}", describe(*one), describe(**second));
    }
  }
  return {};
}

}  // namespace ringhold::sim

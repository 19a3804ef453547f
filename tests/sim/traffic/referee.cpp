#include "tests/sim/traffic/referee.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/limits.h"
#include "tests/sim/check/operation.h"

namespace ringhold::sim {

namespace {

// In ticks of the CommitClock. One commit of a client takes up to five: the way to the leader and back, the
// batch that is in flight, the wait of a script for a log at rest, its own batch, and a tick that has begun.
constexpr std::size_t kTicksOfCommit = 5;
// A pipeline takes two commits, and a message after them one more round trip.
constexpr std::size_t kTicksOfErrand = 2 * kTicksOfCommit + 2;
// A hand-over is a few commits in a row, of three shards; then the commands are sent again.
constexpr std::size_t kTicksOfChange = 4 * kTicksOfCommit;
// A change also has waits that go by the clock: the pause before a retry, and that for subscribers.
constexpr auto kTimeOfChange = limits::kListenersReturn + 2 * limits::kRetryPause;
// For this long a change may still be on its way to some process.
constexpr std::chrono::milliseconds kChangeSpreadsFor{500};

}  // namespace

void Referee::begin(Errand& errand) {
  errand.bytes_settled = bytes_settled_;
  bytes_begun_ += errand.bytes;
  ++stats_.errands;
}

void Referee::answered(const Errand& errand, MonoTime now) {
  excuse(errand);
  if (errand.sent < calm_from_) return;
  ++stats_.timed;
  const auto changes =
      changes_.end() - std::lower_bound(changes_.begin(), changes_.end(), errand.sent - kChangeSpreadsFor);
  // Clients share links. A window is refilled when half of it is free.
  const std::size_t windows = 2 * (bytes_begun_ - errand.bytes_settled) / rules_.window_bytes;
  const std::size_t allowed = kTicksOfErrand + errand.barriers * kTicksOfCommit + windows +
                              static_cast<std::size_t>(changes) * kTicksOfChange;
  const std::size_t ticks = clock_.ticks_since(errand.sent + changes * kTimeOfChange);
  if (allowed == kTicksOfErrand) stats_.plain_commits_max = std::max(stats_.plain_commits_max, ticks);
  if (ticks <= allowed) return;
  complain(
      fmt::format("{} has waited for {} commits ({:.3f} s), though nothing has failed; {} are allowed, with "
                  "{} barriers, {} "
                  "windows of large values and {} changes. At {:.6f} it had sent {}",
                  errand.client, ticks, seconds_of(now) - seconds_of(errand.sent), allowed, errand.barriers,
                  windows, changes, seconds_of(errand.sent), errand.what));
}

void Referee::failed(const Errand& errand, const std::string& why) {
  excuse(errand);
  ++stats_.errors;
  const bool is_outage = why.empty() || why.starts_with("CLUSTERDOWN") || why.starts_with("UNCERTAIN");
  const char* promise = !is_outage                                 ? "which no fault explains"
                        : errand.sent >= calm_from_                ? "though nothing has failed"
                        : rules_.is_sheltered && !errand.is_direct ? "though each shard has had a majority"
                                                                   : nullptr;
  if (promise == nullptr) return;
  complain(fmt::format("{} {}, {}. At {:.6f} it had sent {}", errand.client,
                       why.empty() ? "has lost its connection" : "got '" + why + "'", promise,
                       seconds_of(errand.sent), errand.what));
}

}  // namespace ringhold::sim

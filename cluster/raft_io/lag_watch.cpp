#include "cluster/raft_io/lag_watch.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "common/base/limits.h"
#include "common/base/log.h"

namespace ringhold::raft_io {

namespace {
constexpr std::uint64_t kMarksPerBound = 16;
// There are more only for entries that are still in the log.
constexpr std::size_t kMarksKept = 4096;
constexpr std::uint64_t kNearerBy = 4;  // a quarter of what it takes
}  // namespace

void LagWatch::appended(raft::LogIndex last, std::uint64_t bytes) {
  if (total_ == 0 || last <= first_) first_ = last.previous();
  total_ += bytes;
  last_ = last;
  // What another leader had put there has been replaced.
  while (!marks_.empty() && marks_.back().last >= last) marks_.pop_back();
  const std::uint64_t marked = marks_.empty() ? 0 : marks_.back().total;
  if (total_ - marked < bytes_max_ / kMarksPerBound) return;
  marks_.push_back({last, total_});
}

std::uint64_t LagWatch::total_at(raft::LogIndex match) const {
  if (match >= last_) return total_;
  const auto behind = std::upper_bound(marks_.begin(), marks_.end(), match,
                                       [](raft::LogIndex at, const Mark& mark) { return at < mark.last; });
  return behind == marks_.begin() ? 0 : std::prev(behind)->total;
}

std::uint64_t LagWatch::missing(raft::LogIndex match) const {
  if (match >= last_) return 0;
  const auto above = std::upper_bound(marks_.begin(), marks_.end(), match,
                                      [](raft::LogIndex at, const Mark& mark) { return at < mark.last; });
  const Mark end = above == marks_.end() ? Mark{last_, total_} : *above;
  const Mark begin = above == marks_.begin() ? Mark{first_, 0} : *std::prev(above);
  const double entry_bytes =
      static_cast<double>(end.total - begin.total) / static_cast<double>(end.last.value - begin.last.value);
  const double rest = static_cast<double>(end.last.value - match.value) * entry_bytes;
  return std::max<std::uint64_t>(1, total_ - end.total + static_cast<std::uint64_t>(rest));
}

void LagWatch::look(const raft::Core& core, MonoTime now) {
  while (marks_.size() > kMarksKept && marks_[1].last < core.log().first_index()) marks_.pop_front();
  const bool leads = core.is_leader();
  if (leads && !is_far_ && total_ - looked_at_ < bytes_max_ / kMarksPerBound) return;
  looked_at_ = total_;
  is_far_ = false;
  auto before = std::exchange(followers_, {});
  if (!leads) return;
  for (const raft::Member& member : core.membership().members()) {
    const raft::Progress* progress = core.progress(member.id);
    if (progress == nullptr || progress->state != raft::Progress::State::kReplicate) continue;
    const auto known = before.find(member.id);
    Follower follower = known != before.end() ? known->second : Follower{};
    if (known == before.end()) {
      follower.has = total_at(progress->match);
      follower.allowed = total_ - follower.has;
      follower.judged_at = now;
    }
    look_at(member.id, follower, progress->match, now);
    is_far_ = is_far_ || follower.holds_up;
    followers_.emplace(member.id, follower);
  }
}

void LagWatch::look_at(raft::ReplicaId id, Follower& follower, raft::LogIndex match, MonoTime now) const {
  if (follower.holds_up) follower.held_up += now - follower.looked_at;
  follower.looked_at = now;
  const std::uint64_t took = total_at(match) - follower.has;
  follower.match = match;
  follower.has += took;
  follower.took += took;
  follower.allowed = std::max(bytes_max_, follower.allowed - std::min(follower.allowed, took / kNearerBy));
  const std::uint64_t lag = total_ - follower.has;
  if (lag <= bytes_max_ / 2) follower.given_up = false;
  follower.holds_up = lag > follower.allowed && !follower.given_up;
  if (!follower.holds_up || took > 0) follower.stuck_since.reset();
  if (!follower.holds_up) return;
  if (!follower.stuck_since) follower.stuck_since = now;

  bool is_slow = false;
  if (const auto time = now - follower.judged_at; time > limits::kSlowFollowerPatience) {
    is_slow = follower.held_up > time / 2 && follower.took < bytes_max_;
    follower.judged_at = now;
    follower.held_up = {};
    follower.took = 0;
  }
  if (!is_slow && now - *follower.stuck_since <= limits::kStuckFollowerPatience) return;
  log::warn("replica {} cannot keep up and is {} MB behind: writes no longer wait for it", id.value.hex(),
            lag / limits::kMiB);
  follower.given_up = true;
  follower.holds_up = false;
}

std::optional<raft::LogIndex> LagWatch::needed_from() const {
  std::optional<raft::LogIndex> from;
  for (const auto& [id, follower] : followers_) {
    if (follower.given_up || follower.match >= last_) continue;
    from = std::min(from.value_or(follower.match.next()), follower.match.next());
  }
  return from;
}

}  // namespace ringhold::raft_io

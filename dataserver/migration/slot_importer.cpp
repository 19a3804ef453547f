#include "dataserver/migration/slot_importer.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "common/base/bug.h"
#include "common/base/limits.h"
#include "common/resp/error_kinds.h"
#include "dataserver/replica/entry_codec.h"
#include "dataserver/shard/cache_journal.h"
#include "dataserver/shard/formation.h"
#include "dataserver/shard/limits.h"

namespace ringhold {

// With two of three voters the keys are safe, but they become unavailable if either voter fails. So a
// migration waits a short time for all voters before it begins.
bool SlotImporter::has_enough_voters(const Arrival& arrival, const raft::Membership& members,
                                     const Shard& listed) {
  if (members.voters() >= listed.replicas.size() || broken("slots-before-voters")) {
    voter_wait_since_.reset();
    return true;
  }
  if (!has_listed_quorum(members, listed)) return false;
  if (arrival.step != Arrival::Step::kOpen) return true;
  if (!voter_wait_since_) voter_wait_since_ = clock_.turn_time();
  return clock_.turn_time() - *voter_wait_since_ >= limits::kVotersTimeout;
}

std::string SlotImporter::why_not_ready(const Arrival& arrival) {
  const std::string self = shard_.placement().self().text();
  if (shard_.serving_term() == 0) return fmt::format("{} does not lead its shard, or not yet", self);
  const TopologyPtr& topology = shard_.state().moves().topology();
  if (shard_.served_shard().is_none() || topology == nullptr || topology->version < arrival.version)
    return fmt::format("{} has not heard of topology {} yet", self, arrival.version.text());
  const Shard* from = topology->find_shard(arrival.from);
  if (!shard_.identity().keeps_log && from != nullptr && from->is_durable()) {
    return fmt::format(
        "{} is a cache, and cannot take over keys that are kept on disk: start it with --data-dir", self);
  }
  if (shard_.has_lost_directory()) return fmt::format("the data directory of {} was deleted", self);
  if (const CacheJournal* journal = shard_.journal(); journal != nullptr && !journal->failure().empty())
    return fmt::format("{} cannot save the keys that would arrive: {}", self, journal->failure());
  const Shard* own = topology->find_shard(shard_.served_shard());
  const raft::Membership* members = shard_.members();
  if (own != nullptr && members != nullptr && !has_enough_voters(arrival, *members, *own)) {
    return fmt::format("only {} of the {} replicas of shard '{}' can vote yet", members->voters(),
                       own->replicas.size(), own->name);
  }
  if (arrival.step != Arrival::Step::kKeys) return {};
  if (shard_.disk_room() != raft::DiskRoom::kEnough)
    return fmt::format("the disk of the shard of {} is full", self);
  const bool is_full = !shard_.memory().has_room_for(shard_.state().moves().hidden_keys());
  return is_full ? fmt::format("the memory of {} {}", self, kTargetIsFull) : std::string();
}

// Uses the smallest of several differences, because it contains the least network delay.
std::optional<UnixMs> SlotImporter::measure_clock_difference(const Arrival& open) {
  const UnixMs ahead = shard_.clock().fresh() - open.log_time;
  if (std::abs(ahead) <= limits::kSameClockMax.count()) {
    clock_samples_.erase(open.from);
    return 0;
  }
  const auto [found, is_new] = clock_samples_.try_emplace(open.from);
  ClockSamples& samples = found->second;
  if (is_new || samples.attempt != open.attempt) samples = {open.attempt, 0, ahead};
  samples.smallest_difference = std::min(samples.smallest_difference, ahead);
  if (++samples.count < limits::kClockComparisons) return std::nullopt;
  const UnixMs smallest_difference = samples.smallest_difference;
  clock_samples_.erase(found);
  return smallest_difference;
}

void SlotImporter::handle(const EditMessage& request, const Done& done) {
  const ReleaseLevel level = shard_.state().level();
  const auto answer = [done, number = request.request, level](EditStatus status, const std::string& text) {
    done({number, status, text, EditAsk::kArrival, level});
  };
  std::optional<Arrival> arrival = decode_arrival(request.payload);
  if (!arrival) return answer(EditStatus::kRefused, "the request is malformed");
  if (const std::string why = why_not_ready(*arrival); !why.empty())
    return answer(EditStatus::kNotReady, why);
  std::string entry(request.payload);
  if (arrival->step == Arrival::Step::kOpen) {
    const std::optional<UnixMs> ahead = measure_clock_difference(*arrival);
    if (!ahead) return answer(EditStatus::kNotReady, "the clocks of the two shards are being compared");
    if (std::abs(*ahead) > limits::kClockSkewMax.count()) {
      return answer(
          EditStatus::kNotReady,
          fmt::format("the clocks of the two shards are {} ms apart: set them right", std::abs(*ahead)));
    }
    arrival->log_time_here = arrival->log_time + *ahead;
    entry = encode_payload(*arrival);
  }
  Arrival step;
  step.from = arrival->from;
  step.attempt = arrival->attempt;
  step.place = arrival->place;
  shard_.propose(std::move(entry), /*is_barrier=*/false,
                 [&moves = shard_.state().moves(), answer, step](bool is_applied) {
                   if (!is_applied) return answer(EditStatus::kNotReady, "its shard has changed its leader");
                   const bool has_it = moves.has(step);
                   answer(has_it ? EditStatus::kApplied : EditStatus::kRefused,
                          has_it ? "" : "the other shard knows nothing of this attempt");
                 });
}

}  // namespace ringhold

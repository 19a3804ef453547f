#include "dataserver/membership/authority.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <variant>

#include "common/base/bug.h"
#include "common/base/log.h"
#include "dataserver/shard/cache_journal.h"

namespace ringhold {

namespace {

// Explains why this replica cannot create the cluster, although it belongs to the cluster's first shard.
// `listed` has the addresses of that shard's replicas.
std::string why_not_bootstrapped(LocalShard& shard, const std::vector<Address>& listed) {
  const std::string leader = shard.leadership().leader;
  const bool is_listed = std::any_of(listed.begin(), listed.end(),
                                     [&leader](const Address& address) { return address.text() == leader; });
  const std::string self = shard.placement().self().text();
  if (leader.empty() || is_listed) return self + " is not ready to create a cluster; trying again";
  return fmt::format("the leader of {}'s shard is {}, which is not in servers.json: add it", self, leader);
}

void log_difference(const Topology& current, const Topology& next) {
  for (const std::string& line : describe_difference(current.specs(), next.specs())) {
    log::info("topology {}: {}", next.version.text(), line);
  }
}

constexpr const char* kNewLeader = "the authority has changed its leader";

}  // namespace

Authority::Authority(const World& world, LocalShard& shard, DurableShard* durable, Hooks hooks)
    : world_(world),
      shard_(shard),
      durable_(durable),
      topology_(shard.placement().topology()),
      hooks_(std::move(hooks)),
      settle_timer_(world.scheduler.make_timer([this] { decide_next(); })) {}

control::Decider Authority::decider() const {
  const CacheIdentity* cache = shard_.cache_identity();
  return {shard_.identity(), topology_.current(), topology_.remembered(), has_decided_,
          cache != nullptr ? cache->topology() : nullptr};
}

bool Authority::leads_its_log() const {
  return durable_ == nullptr || (durable_->replica() != nullptr && durable_->replica()->leads());
}

bool Authority::may_decide() const {
  return is_of_authority(decider()) && leads_its_log();
}

// The previous authority counts too, because an edit may have removed the shard that made it, or another
// shard may have taken over.
bool Authority::has_made_topology(const TopologyPtr& before) const {
  control::Decider earlier = decider();
  earlier.topology = before;
  return is_of_authority(decider()) || is_of_authority(earlier);
}

void Authority::report_waits(WaitReport& waits) const {
  if (!is_deciding_) return;
  waits.add_ongoing(WaitName("topology"), topology_.version().epoch.value,
                    "the topology after {} is not committed yet, and {} requests wait behind it",
                    topology_.version().text(), queued_edits_.size() + queued_hand_overs_.size());
}

void Authority::handle(const EditMessage& message, const Done& done) {
  const Reply reply = [done, request = message.request, ask = message.ask](EditStatus status,
                                                                           const std::string& text) {
    done({request, status, text, ask, kFirstLevel});
  };
  switch (message.ask) {
    case EditAsk::kEdit:
    case EditAsk::kMovingEdit:
      queued_edits_.push_back({message, std::string(message.servers), reply});
      return decide_next();
    case EditAsk::kUsers:
      if (message.payload.empty()) return done(describe_level(message.request));
      queued_edits_.push_back({message, std::string(message.payload), reply});
      return decide_next();
    case EditAsk::kSettings:
      if (message.payload.empty()) return report_when_stored(message.expected, reply);
      queued_edits_.push_back({message, std::string(message.payload), reply});
      return decide_next();
    case EditAsk::kArrival:
      return reply(EditStatus::kRefused, {});
    case EditAsk::kHandOver:
      if (const auto hand_over = decode_hand_over(message.payload); hand_over) {
        queued_hand_overs_.emplace_back(*hand_over, reply);
        return decide_next();
      }
      return reply(EditStatus::kRefused, "the request is malformed");
  }
}

void Authority::decide_next() {
  while (!is_deciding_ && !queued_edits_.empty()) {
    Edit edit = std::move(queued_edits_.front());
    queued_edits_.pop_front();
    if (edit.message.ask == EditAsk::kUsers) {
      commit_or_answer(control::decide_users(decider(), edit.text), edit.reply);
    } else if (edit.message.ask == EditAsk::kSettings) {
      commit_or_answer(control::decide_settings(decider(), edit.text), edit.reply);
    } else {
      decide_edit(std::move(edit));
    }
  }
  if (is_deciding_ || queued_hand_overs_.empty()) return;
  const std::chrono::microseconds wait = hand_over_delay();
  wait.count() > 0 ? settle_timer_->start(wait) : settle_hand_overs();
}

// --- edits ---

void Authority::decide_edit(Edit edit) {
  edit.message.servers = edit.text;
  const control::Decision decision = decide(decider(), edit.message, world_.rng);
  if (const auto* answer = std::get_if<control::Answer>(&decision))
    return edit.reply(answer->status, answer->message);
  if (const auto* first = std::get_if<control::Found>(&decision))
    return bootstrap(first->topology, edit.reply);
  const Topology& next = std::get<control::Succeed>(decision).next;
  log_difference(*topology_.current(), next);
  commit(next, [this, edit = std::move(edit)](EditStatus status, const std::string& text) {
    if (status != EditStatus::kConflict) return edit.reply(status, text);
    // Try again, because the conflicting change may not have been an edit, but a slot hand-over by an earlier
    // leader.
    queued_edits_.push_front(edit);
  });
}

void Authority::bootstrap(const Topology& topology, const Reply& reply) {
  if (durable_ != nullptr) {
    // The topology is published only once it is in the log. A server that lost it would create a second
    // cluster.
    return hooks_.bootstrap_cluster(
        topology, [this, reply, listed = topology.shards.front().replicas](bool is_created) {
          reply(is_created ? EditStatus::kApplied : EditStatus::kNotAuthority,
                is_created ? std::string() : why_not_bootstrapped(shard_, listed));
        });
  }
  topology_.offer(std::make_shared<const Topology>(topology));
  if (topology_.current() == nullptr) {
    return reply(EditStatus::kNotAuthority, fmt::format("{} has keys that the new cluster would not keep",
                                                        shard_.placement().self().text()));
  }
  has_decided_ = true;
  log::info("created cluster {} with {} shards", topology_.cluster().hex(), topology.shards.size());
  reply(EditStatus::kApplied, {});
}

// --- users and settings ---

void Authority::commit_or_answer(const control::Decision& decision, const Reply& reply) {
  if (const auto* answer = std::get_if<control::Answer>(&decision))
    return reply(answer->status, answer->message);
  commit(std::get<control::Succeed>(decision).next, [reply](EditStatus status, const std::string& text) {
    reply(status == EditStatus::kApplied ? status : EditStatus::kNotReady, text);
  });
}

EditResultMessage Authority::describe_level(std::uint64_t request) const {
  const ReleaseLevel level = shard_.state().level();
  if (level < kOldestPeerLevel)
    return {request, EditStatus::kNotReady, "it does not know the level of its shard yet", EditAsk::kUsers};
  return {request, EditStatus::kApplied, "", EditAsk::kUsers, std::min(level, hooks_.least_peer_level())};
}

// Answers kApplied if the shard keeps the topology through a failover or a restart. The leadership is confirmed
// first, because the sender takes the topology that comes with the authority's answer to be the newest.
void Authority::report_when_stored(TopologyVersion version, const Reply& reply) const {
  const auto answer = [reply](bool is_stored) {
    is_stored ? reply(EditStatus::kApplied, {})
              : reply(EditStatus::kNotReady, "it has not stored the topology");
  };
  if (topology_.version() < version) return answer(false);
  if (durable_ == nullptr) {
    CacheJournal* journal = shard_.journal();
    if (journal == nullptr) return answer(true);
    // A cache goes on serving when its disk fails.
    return journal->when_synced([answer](const Result<void>& /*outcome*/) { answer(true); });
  }
  if (!shard_.leads() || durable_->replica()->topology_version() < version) return answer(false);
  shard_.confirm_reads([this, answer](bool leads) {
    // Deferred, so that a topology that has just been applied is adopted first.
    world_.scheduler.defer([answer, leads] { answer(leads); });
  });
}

// --- slots that have moved ---

// Returns how long the next hand-overs have to wait. Each topology is sent to every process and to many
// clients. The rate limit lets a few topologies settle everything, even if hundreds of shards hand over
// slots.
std::chrono::microseconds Authority::hand_over_delay() const {
  const MonoTime now = world_.clock.turn_time();
  const bool are_few = now - recent_hand_over_times_.front() >= std::chrono::seconds(1);
  return are_few ? std::chrono::microseconds(0) : recent_hand_over_times_.back() + kSettlingPause - now;
}

void Authority::settle_hand_overs() {
  std::vector<HandOver> all;
  all.reserve(queued_hand_overs_.size());
  for (const auto& item : queued_hand_overs_) all.push_back(item.first);
  const auto reply = [asked = std::exchange(queued_hand_overs_, {})](EditStatus status,
                                                                     const std::string& message) {
    // The topology shows the outcome. If no topology was made, the shard asks again.
    const bool is_made = status == EditStatus::kApplied;
    for (const auto& item : asked) item.second(is_made ? status : EditStatus::kNotReady, message);
  };
  if (!may_decide())
    return reply(EditStatus::kNotReady,
                 shard_.placement().self().text() + " is not the leader of the authority");
  const std::optional<Topology> next = ringhold::settle_hand_overs(*topology_.current(), all);
  if (!next) return reply(EditStatus::kApplied, {});  // An earlier topology already records these hand-overs.
  std::rotate(recent_hand_over_times_.begin(), recent_hand_over_times_.begin() + 1,
              recent_hand_over_times_.end());
  recent_hand_over_times_.back() = world_.clock.turn_time();
  commit(*next, reply);
}

// --- the next topology ---

void Authority::commit(const Topology& next, const Reply& reply) {
  if (!leads_its_log()) {
    return reply(EditStatus::kNotAuthority,
                 fmt::format("{} is not the leader of the authority", shard_.placement().self().text()));
  }
  if (durable_ != nullptr) return commit_by_log(next, reply);
  const auto announce = [this, reply, decided = std::make_shared<const Topology>(next)] {
    has_decided_ = true;
    topology_.offer(decided);
    // While the journal was being written, another shard may have taken over as the authority.
    reply(topology_.current() == decided ? EditStatus::kApplied : EditStatus::kConflict, {});
  };
  CacheJournal* journal = shard_.journal();
  if (journal == nullptr || broken("decision-not-journaled")) return announce();
  // The decision must survive a crash, because a shard may delete the keys that it has handed over.
  is_deciding_ = true;
  journal->record_decision(next, [this, announce] {
    is_deciding_ = false;
    announce();
    decide_next();
  });
}

void Authority::commit_by_log(const Topology& next, const Reply& reply) {
  Replica& replica = *durable_->replica();
  // Only Joiner writes a log's first topology, after it has checked that no key is lost by that.
  if (replica.topology_version().is_none())
    return reply(EditStatus::kNotReady, "the authority's shard has not joined the cluster yet");
  const TopologyVersion before = topology_.version();
  // The present topology may not be in the log yet.
  if (replica.topology_version() < before) replica.propose_topology({}, topology_.message().payload, {});
  is_deciding_ = true;
  replica.propose_topology(before, encode_topology(next), [this, reply, before, next] {
    // Check the result in a deferred task, because the server adopts the log's topology in a deferred task
    // that runs first.
    world_.scheduler.defer([this, reply, before, next] {
      is_deciding_ = false;
      // An earlier leader may have had another edit with the same version in flight.
      if (*topology_.current() == next) {
        reply(EditStatus::kApplied, {});
      } else if (topology_.version() == before) {
        reply(EditStatus::kNotAuthority, kNewLeader);
      } else {
        reply(EditStatus::kConflict, "the topology was changed by another edit at the same time");
      }
      decide_next();
    });
  });
}

}  // namespace ringhold

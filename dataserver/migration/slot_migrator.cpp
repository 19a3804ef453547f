#include "dataserver/migration/slot_migrator.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "cluster/upstream/leader_client.h"
#include "common/base/bug.h"
#include "common/base/log.h"
#include "common/resp/error_kinds.h"
#include "dataserver/backup/value_items.h"
#include "dataserver/migration/limits.h"

namespace ringhold {

using control::MoveFacts;
using control::MoveStep;

namespace {

// The reason for a missing answer is reported only after this time.
constexpr std::chrono::seconds kSlowAnswer{1};
// Other shards normally get a new topology from a proxy. In case there is no proxy, this server sends it
// after this delay.
constexpr std::chrono::milliseconds kTopologyPushDelay{10};
// All shards begin a migration at the same moment. Under load, their TLS handshakes are spread over this
// time.
constexpr std::chrono::milliseconds kHandshakeSpread{800};

constexpr std::string_view kWaitsForArchive =
    "leaves when `ringhold backup --follow` has the end of its log; `ringhold backup DEST --abort` ends that "
    "wait";

std::uint64_t bytes_of_unit(const Store& store, std::uint32_t unit) {
  std::uint64_t bytes = 0;
  for_each_slot_of(unit, [&](Slot slot) { bytes += store.slot_bytes(slot); });
  return bytes;
}

}  // namespace

SlotMigrator::SlotMigrator(const World& world, LocalShard& shard, Authority& authority, const LoadGauge& load)
    : world_(world),
      shard_(shard),
      placement_(shard.placement()),
      moves_(shard.state().moves()),
      authority_(authority),
      load_(load),
      brake_(world.scheduler, shard, [this] { return attempt_.shipment->bytes_left(); }),
      topology_timer_(world.scheduler.make_timer([this] {
        for (const auto& [id, leader] : leader_clients_) leader->show_topology();
      })),
      pause_timer_(world.scheduler.make_timer([this] {
        is_paused_ = false;
        reconcile();
      })) {}
SlotMigrator::~SlotMigrator() = default;

// --- state ---

MoveFacts SlotMigrator::facts() const {
  MoveFacts facts;
  facts.shard = shard_.served_shard();
  facts.term = shard_.serving_term();
  if (facts.shard.is_none() || facts.term == 0) return facts;
  facts.topology = moves_.topology().get();
  if (const auto& fence = moves_.fence(); fence)
    facts.fence = MoveFacts::Fence{fence->attempt, fence->number};
  if (broken("fence-not-logged") && placement_.closed().any() && mover_.set() != nullptr)
    facts.fence = MoveFacts::Fence{mover_.set()->attempt, mover_.set()->number};
  facts.archive_waits = must_stay_for_archive();
  facts.pinned = shard_.state().loader().pinned() | shard_.locks().stuck_slots();
  facts.bytes_of = [this](std::uint32_t unit) { return bytes_of_unit(shard_.store(), unit); };
  // This check is expensive, and is needed only to decide whether to freeze the slots or to keep copying.
  const bool is_needed = attempt_.shipment != nullptr && !is_in_step_ && !is_paused_ && !facts.fence;
  facts.is_little_left = is_needed && attempt_.shipment->is_nearly_done();
  if (facts.topology == nullptr) return facts;
  const Shard& authority = *facts.topology->find_shard(facts.topology->authority);
  const auto leader = leader_clients_.find(authority.id);
  facts.authority_answers =
      authority.id == facts.shard || (leader != leader_clients_.end() && leader->second->has_leader());
  return facts;
}

bool SlotMigrator::has_handed_over_all_slots() const {
  if (shard_.serving_term() == 0 || moves_.topology() == nullptr || moves_.fence() || moves_.served().any())
    return false;
  const Shard* own = moves_.topology()->find_shard(shard_.served_shard());
  return own != nullptr && own->leaves;
}

// An archiver can only find a shard that is in the topology. So a leaving shard stays until continuous
// backups have the end of its log.
bool SlotMigrator::must_stay_for_archive() const {
  if (!has_handed_over_all_slots()) return false;
  const auto stored = shard_.state().claims().stored_by_continuous_backups(shard_.clock().fresh());
  return stored && (!emptied_at_index_ || *stored < *emptied_at_index_);
}

std::string SlotMigrator::why_waiting() const {
  if (must_stay_for_archive())
    return fmt::format("shard '{}' {}", placement_.ownership().shard(), kWaitsForArchive);
  const ShardLoader& loader = shard_.state().loader();
  const Topology* topology = moves_.topology().get();
  if (loader.restricts() && mover_.set() == nullptr && topology != nullptr && !topology->wanted.empty()) {
    const SlotSet moving = units_wanted_elsewhere(*topology);
    for (const LoadJob& job : loader.jobs()) {
      if (job.is_open() && (job.spec.pinned() & moving).any())
        return fmt::format("`ringhold {}` has not ended; finish it, or give it up with --abort",
                           job.spec.title);
    }
  }
  const auto leader = leader_clients_.find(awaited_shard_);
  const bool is_slow = world_.clock.turn_time() - request_sent_at_ >= kSlowAnswer;
  return leader != leader_clients_.end() && is_slow ? leader->second->why_unanswered() : std::string();
}

void SlotMigrator::report_waits(WaitReport& waits) const {
  if (must_stay_for_archive()) waits.add_ongoing(WaitName("archive"), 0, "this shard {}", kWaitsForArchive);
  const auto leader = leader_clients_.find(awaited_shard_);
  const std::string why = leader != leader_clients_.end() ? leader->second->why_unanswered()
                          : fence_proposed_at_ ? "the fence waits for transactions, or is not committed"
                                               : "the authority's decision is not in this shard's log";
  if (placement_.is_handing_over() && shard_.serving_term() != 0) {
    const MoveAttempt attempt = moves_.fence() ? moves_.fence()->attempt : attempt_.id;
    waits.add_ongoing(WaitName("fence"), attempt.count, "slots that are being handed over are not served: {}",
                      why);
  } else if (leader != leader_clients_.end()) {
    waits.add(WaitName("migration"), request_sent_at_, "slots cannot move: {}", why);
  }
  if (brake_.is_on())
    waits.add_ongoing(WaitName("write-brake"), attempt_.id.count,
                      "writes are slowed down until a migration has caught up with them");
}

// --- steps ---

void SlotMigrator::on_moves_changed() {
  if (!leader_clients_.empty() && !topology_timer_->active()) topology_timer_->start(kTopologyPushDelay);
  world_.scheduler.defer(guard_.wrap([this] { reconcile(); }));
}

// A link to the authority confirms the topology, because the authority sends its topology on every new link.
bool SlotMigrator::is_topology_confirmed() const {
  if (!needs_topology_confirmation_) return true;
  if (!shard_.leads()) return shard_.follows() && !shard_.leadership().leader.empty();
  const TopologyPtr& topology = moves_.topology();
  const Shard* authority = topology == nullptr ? nullptr : topology->find_shard(topology->authority);
  if (authority == nullptr || authority->id == shard_.served_shard()) return true;
  const auto leader = leader_clients_.find(authority->id);
  return leader != leader_clients_.end() && leader->second->has_leader();
}

void SlotMigrator::confirm_topology() {
  if (is_topology_confirmed_) return;
  const MonoTime now = world_.clock.turn_time();
  if (shard_.leads() && !first_became_leader_at_) first_became_leader_at_ = now;
  is_topology_confirmed_ = is_topology_confirmed();
  const bool is_over = is_topology_confirmed_ ||
                       (first_became_leader_at_ && now - *first_became_leader_at_ >= limits::kNewsPatience);
  if (is_over) placement_.confirm();
}

void SlotMigrator::tick() {
  confirm_topology();
  is_paused_ = false;
  end_overdue_step();
  reconcile();
}

// If the log entry that freezes the slots is committed after all, it is revoked later, like such an entry
// from an earlier leader.
void SlotMigrator::end_overdue_step() {
  const MonoTime now = world_.clock.turn_time();
  // Time spent in a script does not count. No command could be served then anyway, and the slots are frozen
  // before the next script starts.
  if (fence_proposed_at_ && shard_.work().is_busy()) fence_proposed_at_ = now;
  const std::size_t bytes = attempt_.shipment == nullptr ? 0 : attempt_.shipment->last_step_bytes();
  const std::chrono::milliseconds transfer(bytes * 1000 / limits::kTransferBytesPerSecondMin);
  const bool is_target_late = !awaited_shard_.is_none() && !awaits_authority_ &&
                              now - request_sent_at_ >= limits::kFencePatience + transfer;
  if (is_target_late) brake_.stop();
  std::string why;
  if (fence_proposed_at_ && now - *fence_proposed_at_ >= limits::kFencePatience &&
      !broken("fence-left-waiting")) {
    why = "its replicas have not stored the fence in time";
  } else if (is_target_late && (placement_.is_handing_over() || is_target_full_of_deleted_keys())) {
    why = leader_clients_.at(awaited_shard_)->why_unanswered();
    leader_clients_.erase(awaited_shard_);
  } else {
    return;
  }
  log::warn("migration aborted; this shard serves the slots again: {}", why);
  mover_.on_refused();
  end_step();
}

std::uint64_t SlotMigrator::bytes_of_moving_slots() const {
  std::uint64_t bytes = 0;
  for_each_unit(mover_.set()->slots,
                [&](std::uint32_t unit) { bytes += bytes_of_unit(shard_.store(), unit); });
  return bytes;
}

// A full target also refuses the messages that would delete keys there. Only restarting the migration makes
// it drop those keys.
bool SlotMigrator::is_target_full_of_deleted_keys() const {
  const auto leader = leader_clients_.find(awaited_shard_);
  return mover_.set() != nullptr && leader != leader_clients_.end() &&
         kind_of_error(leader->second->why_unanswered()) == ErrorKind::kTargetFull &&
         bytes_of_moving_slots() < attempt_.peak_bytes - attempt_.peak_bytes / 16;
}

void SlotMigrator::reconcile() {
  emptied_at_index_ = has_handed_over_all_slots()
                          ? std::optional(emptied_at_index_.value_or(shard_.applied()))
                          : std::nullopt;
  MoveFacts now = facts();
  if (!mover_.is_current(now) || !now.authority_answers) brake_.stop();
  // The topology must be in the log first, because the log's topology decides what is handed over.
  if (now.topology != nullptr && now.topology->version != placement_.topology().version()) return;
  if (is_request_obsolete(now)) {
    // Start the migration again, because the last keys may or may not have arrived.
    if (!awaits_authority_) mover_.on_refused();
    leader_clients_.erase(awaited_shard_);
    end_step();
    now = facts();
  }
  if (is_in_step_ || is_paused_) return;
  const MoveStep step = mover_.next(now);
  sync_leader_clients();
  if (mover_.set() == nullptr || mover_.set()->attempt != attempt_.id) {
    brake_.stop();
    attempt_ = {};
    placement_.close_slots({});
  }
  // While an abandoned log entry for freezing slots is still uncommitted, a new entry would be stuck too.
  if (is_fence_pending_) return;
  if (step == MoveStep::kCopy) throttle_writes_if_behind(now);
  if (step != MoveStep::kNone) carry_out(step);
}

// Throttles writes if needed. The data that is sent while the slots are frozen must be small, no matter how
// fast clients write.
void SlotMigrator::throttle_writes_if_behind(const MoveFacts& now) {
  if (now.fence || !now.authority_answers || !attempt_.scan_finished_at) return;
  const bool is_late = world_.clock.turn_time() - *attempt_.scan_finished_at >= limits::kMovePatience &&
                       !attempt_.shipment->keys().is_sending_large_value();
  if (is_late || attempt_.shipment->rounds() >= limits::kMoveRoundsMax) brake_.start();
}

bool SlotMigrator::is_request_obsolete(const MoveFacts& now) const {
  if (awaited_shard_.is_none() || now.topology == nullptr) return !awaited_shard_.is_none();
  const auto leader = leader_clients_.find(awaited_shard_);
  const Shard* shard = now.topology->find_shard(awaited_shard_);
  if (shard == nullptr || (leader != leader_clients_.end() && !leader->second->matches(*shard))) return true;
  if (awaits_authority_) return now.topology->find_shard(now.topology->authority)->id != awaited_shard_;
  return !mover_.is_current(now);
}

void SlotMigrator::end_step() {
  is_in_step_ = false;
  ++step_generation_;
  awaited_shard_ = {};
  fence_proposed_at_.reset();
}

// Keeps a LeaderClient for the authority and for the current target. The client for an earlier target is kept
// until that shard has the topology.
void SlotMigrator::sync_leader_clients() {
  const Topology* topology = moves_.topology().get();
  // Followers also know that slots are being handed over, but they send no requests.
  const bool is_needed = mover_.set() != nullptr ||
                         (placement_.is_handing_over() && shard_.serving_term() != 0) ||
                         !is_topology_confirmed_ || has_handed_over_all_slots();
  const auto is_wanted = [&](const Id128& id, const LeaderClient& leader) {
    const Shard* shard = !is_needed || topology == nullptr ? nullptr : topology->find_shard(id);
    return shard != nullptr && leader.matches(*shard) &&
           (shard->name == topology->authority || (mover_.set() != nullptr && mover_.set()->to == id));
  };
  std::erase_if(leader_clients_, [&](const auto& item) {
    const Shard* shard = topology == nullptr ? nullptr : topology->find_shard(item.first);
    const bool is_informed =
        shard == nullptr || !item.second->matches(*shard) || item.second->has_shown_topology();
    return !is_wanted(item.first, *item.second) && is_informed;
  });
  if (!is_needed || topology == nullptr) return;
  const Shard* target = mover_.set() == nullptr ? nullptr : topology->find_shard(mover_.set()->to);
  // Do not delay the handshakes while commands are waiting for the answer.
  const bool may_spread = load_.is_high() && !placement_.is_handing_over() && is_topology_confirmed_;
  const auto spread = may_spread ? kHandshakeSpread : std::chrono::milliseconds(0);
  for (const Shard* shard : {topology->find_shard(topology->authority), target}) {
    if (shard == nullptr || shard->id == shard_.served_shard() || leader_clients_.contains(shard->id))
      continue;
    leader_clients_.emplace(shard->id,
                            std::make_unique<LeaderClient>(world_, placement_.topology(), *shard, spread));
  }
}

void SlotMigrator::carry_out(MoveStep step) {
  is_in_step_ = true;
  ++step_generation_;
  switch (step) {
    case MoveStep::kOpen:
      return begin_attempt();
    case MoveStep::kCopy:
    case MoveStep::kEnd:
      return send_next_message();
    case MoveStep::kFence:
      return freeze_slots();
    case MoveStep::kCommit:
    case MoveStep::kTakeBack:
    case MoveStep::kLeave:
      return request_hand_over(step);
    case MoveStep::kNone:
      return;
  }
}

void SlotMigrator::begin_attempt() {
  const control::MoveSet& set = *mover_.set();
  const Shard& to = *placement_.topology().current()->find_shard(set.to);
  log::info("{} slots move to shard '{}'", set.slots.count(), to.name);
  attempt_ = {.id = set.attempt};
  send(MoveStep::kOpen, [this, set](Arrival& open) {
    open.number = set.number;
    open.slots = set.slots;
    for_each_unit(set.slots, [&](std::uint32_t unit) {
      open.seeds.push_back(shard_.store().seed(first_slot_of(unit)));
    });
    return encode_payload(open);
  });
}

void SlotMigrator::send_next_message() {
  if (!can_hold(attempt_.target_level, needs_of(shard_.store())) && !attempt_.shipment->keys().is_done()) {
    give_up_attempt("the other shard cannot hold all kinds of values of this one yet: upgrade its servers");
    return end_step();
  }
  attempt_.peak_bytes = std::max(attempt_.peak_bytes, bytes_of_moving_slots());
  Shipment::Step step = attempt_.shipment->next(placement_.is_handing_over());
  if (attempt_.shipment->keys().has_scanned_all() && !attempt_.scan_finished_at)
    attempt_.scan_finished_at = world_.clock.turn_time();
  leader_clients_.at(mover_.set()->to)->send_scripts(std::move(step.scripts));
  const MoveStep kind = step.is_last ? MoveStep::kEnd : MoveStep::kCopy;
  // The data is held by shared_ptr because the function is copied. The function is called for each try to
  // send the data.
  send(kind, [this, shared = std::make_shared<const Shipment::Step>(std::move(step))](Arrival& arrival) {
    shared->put_into(arrival);
    if (shared->is_last && !broken("hand-over-without-time"))
      arrival.archive_time = std::max(arrival.log_time, shard_.archive_time());
    return encode_payload(arrival);
  });
}

void SlotMigrator::send(MoveStep step, const std::function<std::string(Arrival&)>& encode) {
  const control::MoveSet& set = *mover_.set();
  const Topology& topology = *moves_.topology();
  Arrival common;
  common.from = shard_.served_shard();
  common.version = topology.version;
  common.attempt = set.attempt;
  common.place = attempt_.next_sequence++;
  const auto payload = [this, encode, common] {
    Arrival arrival = common;
    arrival.log_time = shard_.clock().fresh();
    return encode(arrival);
  };
  ask(*topology.find_shard(set.to), EditAsk::kArrival, payload,
      [this, step](const EditResultMessage& result) {
        result.status == EditStatus::kApplied ? on_accepted(step, result.level)
                                              : give_up_attempt(result.message);
        end_step();
        reconcile();
      });
}

void SlotMigrator::on_accepted(MoveStep step, ReleaseLevel target_level) {
  if (target_level < kOldestPeerLevel)
    return give_up_attempt(fmt::format("the other shard {}", kLogIsTooOld));
  mover_.on_taken(step);
  attempt_.target_level = target_level;
  if (step == MoveStep::kOpen)
    attempt_.shipment = std::make_unique<Shipment>(shard_, mover_.set()->slots, target_level);
  if (step != MoveStep::kCopy) return;
  attempt_.shipment->on_accepted(world_.clock.turn_time() - request_sent_at_);
  pause_for_clients();
}

void SlotMigrator::give_up_attempt(std::string_view why) {
  log::warn("migration refused; this shard will try again: {}", why);
  mover_.on_refused();
  brake_.stop();
  is_paused_ = true;
}

// Pauses so that clients get two thirds of the time. This also holds at the target, which may import from
// several shards at once. The pause delays no command, because the slots are still being served.
void SlotMigrator::pause_for_clients() {
  const std::uint64_t commands = load_.client_commands();
  const bool has_clients = std::exchange(previous_client_command_count_, commands) != commands;
  if (!has_clients || placement_.is_handing_over() || brake_.is_on() ||
      attempt_.shipment->keys().is_behind_edits())
    return;
  const auto took = world_.clock.turn_time() - request_sent_at_;
  const auto pause = 2 * static_cast<std::int64_t>(mover_.set()->givers) * took;
  if (attempt_.scan_finished_at && !can_catch_up(took + pause)) return;
  is_paused_ = true;
  pause_timer_->start(pause);
}

// Changed keys have to be sent faster than clients change them, and well within limits::kMovePatience.
bool SlotMigrator::can_catch_up(std::chrono::microseconds per_piece) const {
  const auto pieces = static_cast<std::int64_t>(attempt_.shipment->keys().pieces_to_catch_up().value_or(0));
  const MonoTime done_at = world_.clock.turn_time() + pieces * per_piece;
  return pieces > 0 &&
         done_at - *attempt_.scan_finished_at <= std::chrono::milliseconds(limits::kMovePatience) * 3 / 4;
}

void SlotMigrator::freeze_slots() {
  const control::MoveSet& set = *mover_.set();
  placement_.close_slots(set.slots);
  brake_.stop();
  fence_proposed_at_ = world_.clock.turn_time();
  is_fence_pending_ = true;
  const auto resume = guard_.wrap([this, step = step_generation_](bool is_applied) {
    is_fence_pending_ = false;
    if (step != step_generation_) return reconcile();
    if (!is_applied) mover_.on_refused();
    end_step();
    reconcile();
  });
  if (broken("fence-not-logged")) return world_.scheduler.defer([resume] { resume(true); });
  const Fence fence{set.attempt, set.number, set.slots};
  // No new transaction can lock these slots now. Transactions that hold locks on them finish first, so locks
  // never have to move.
  shard_.locks().when_clear(guard_.wrap([this, fence, resume, step = step_generation_] {
    step == step_generation_ ? shard_.propose(encode_payload(fence), /*is_barrier=*/true, resume)
                             : resume(false);
  }));
}

void SlotMigrator::request_hand_over(MoveStep step) {
  const Topology& topology = *moves_.topology();
  HandOver hand_over;
  hand_over.from = shard_.served_shard();
  if (step == MoveStep::kCommit) {
    hand_over.number = mover_.set()->number;
    hand_over.to = mover_.set()->to;
    hand_over.slots = mover_.set()->slots;
    hand_over.stays =
        shard_.is_durable() &&
        shard_.state().claims().stored_by_continuous_backups(shard_.clock().fresh()).has_value();
  } else if (step == MoveStep::kLeave) {
    hand_over.number = topology.find_shard(hand_over.from)->settled;
  } else {
    hand_over.number = moves_.fence()->number;
  }
  // The authority sends its topology before the answer, so the outcome is soon in the log.
  ask(
      *topology.find_shard(topology.authority), EditAsk::kHandOver,
      [hand_over] { return encode_hand_over(hand_over); },
      [this](const EditResultMessage& /*result*/) {
        end_step();
        reconcile();
      });
}

void SlotMigrator::ask(const Shard& shard, EditAsk ask, const std::function<std::string()>& payload,
                       std::function<void(const EditResultMessage&)> then) {
  awaited_shard_ = shard.id;
  request_sent_at_ = world_.clock.turn_time();
  awaits_authority_ = ask == EditAsk::kHandOver;
  const auto on_answer = [this, then = std::move(then), step = step_generation_,
                          life = guard_.watch()](const EditResultMessage& result) {
    if (!life.expired() && step == step_generation_) then(result);
  };
  const TopologyVersion version = moves_.topology()->version;
  if (shard.id != shard_.served_shard())
    return leader_clients_.at(shard.id)->ask({ask, version, payload}, on_answer);
  // This shard is the authority.
  EditMessage message;
  message.expected = version;
  message.ask = ask;
  const std::string encoded = payload();
  message.payload = encoded;
  authority_.handle(message, guard_.wrap([this, on_answer](const EditResultMessage& result) {
    world_.scheduler.defer([on_answer, result] { on_answer(result); });
  }));
}

}  // namespace ringhold

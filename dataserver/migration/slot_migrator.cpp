#include "dataserver/migration/slot_migrator.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "common/base/bug.h"
#include "common/base/limits.h"
#include "common/base/log.h"
#include "dataserver/migration/leader_client.h"
#include "dataserver/node.h"

namespace ringhold {

using control::MoveFacts;
using control::MoveStep;

namespace {

// Before that, nobody has to know what the answer waits for.
constexpr std::chrono::seconds kSlowAnswer{1};
// The others hear of a new topology from a proxy. If there is none, this server tells them after this time.
constexpr std::chrono::milliseconds kProxiesTell{10};
// All shards begin a move at the same moment. Under load, their TLS handshakes are spread over this time.
constexpr std::chrono::milliseconds kLinesSpread{800};

}  // namespace

SlotMigrator::SlotMigrator(Node& node)
    : node_(node),
      tell_(node.world.scheduler.make_timer([this] {
        for (const auto& [id, line] : lines_) line->show_topology();
      })),
      rest_(node.world.scheduler.make_timer([this] {
        is_resting_ = false;
        pursue();
      })) {}
SlotMigrator::~SlotMigrator() = default;

// --- what is so ---

MoveFacts SlotMigrator::facts() const {
  MoveFacts facts;
  const SlotMoves* moves = node_.moves();
  facts.shard = node_.served_shard();
  facts.term = term();
  if (moves == nullptr || facts.shard.is_none() || facts.term == 0) return facts;
  facts.topology = moves->topology().get();
  if (const auto& fence = moves->fence(); fence)
    facts.fence = MoveFacts::Fence{fence->attempt, fence->number};
  if (broken(Bug::kFenceNotLogged) && closed_.any() && core_.set() != nullptr)
    facts.fence = MoveFacts::Fence{core_.set()->attempt, core_.set()->number};
  facts.bytes_of = [this](std::uint32_t unit) {
    std::uint64_t bytes = 0;
    for_each_slot_of(unit, [&](Slot slot) { bytes += node_.store.slot_bytes(slot); });
    return bytes;
  };
  if (copy_ != nullptr) {
    const bool is_late = walked_at_ && node_.world.clock.turn_time() - *walked_at_ >= limits::kMovePatience &&
                         !copy_->is_within_value();
    facts.left = copy_->is_done()                     ? MoveFacts::Left::kNothing
                 : copy_->is_nearly_done() || is_late ? MoveFacts::Left::kLittle
                                                      : MoveFacts::Left::kMuch;
  }
  if (facts.topology == nullptr) return facts;
  const Shard& authority = *facts.topology->find_shard(facts.topology->authority);
  const auto line = lines_.find(authority.id);
  facts.authority_answers =
      authority.id == facts.shard || (line != lines_.end() && line->second->has_leader());
  return facts;
}

// A cache leads in all its life, and its next life begins later.
std::uint64_t SlotMigrator::term() const {
  if (!node_.is_durable()) return static_cast<std::uint64_t>(node_.facts.started_wall_ms);
  const bool leads = node_.replica_leads() && node_.replica->leads_with_all();
  return leads ? node_.replica->core()->term().value : 0;
}

bool SlotMigrator::is_handing_over() const {
  return is_any_closed_ || (node_.moves() != nullptr && node_.moves()->fence());
}

std::string SlotMigrator::why_waiting() const {
  const auto line = lines_.find(asked_);
  const bool is_slow = node_.world.clock.turn_time() - asked_since_ >= kSlowAnswer;
  return line != lines_.end() && is_slow ? line->second->why_silent() : std::string();
}

// --- what is done ---

void SlotMigrator::on_change() {
  if (!lines_.empty() && !tell_->active()) tell_->start(kProxiesTell);
  node_.world.scheduler.defer(guard_.wrap([this] { pursue(); }));
}

// The shard that decides shows its topology to everybody who comes.
bool SlotMigrator::has_heard() const {
  if (!node_.is_durable()) return true;
  if (!node_.replica_leads()) return node_.follows() && !node_.leadership().leader.empty();
  const TopologyPtr& topology = node_.moves()->topology();
  const Shard* authority = topology == nullptr ? nullptr : topology->find_shard(topology->authority);
  if (authority == nullptr || authority->id == node_.served_shard()) return true;
  const auto line = lines_.find(authority->id);
  return line != lines_.end() && line->second->has_leader();
}

void SlotMigrator::look_for_news() {
  if (has_heard_) return;
  const MonoTime now = node_.world.clock.turn_time();
  if (node_.replica_leads() && !led_since_) led_since_ = now;
  has_heard_ = has_heard();
  const bool is_over = has_heard_ || (led_since_ && now - *led_since_ >= limits::kNewsPatience);
  if (is_over && std::exchange(awaits_news_, false)) node_.note_room();
}

void SlotMigrator::tick() {
  look_for_news();
  is_resting_ = false;
  const bool asks_target = !asked_.is_none() && !asks_authority_;
  if (asks_target && is_handing_over() &&
      node_.world.clock.turn_time() - asked_since_ >= limits::kFencePatience) {
    log::warn("slots that were to move are served here again: {}", lines_.at(asked_)->why_silent());
    core_.on_refused();
    lines_.erase(asked_);
    end_step();
  }
  pursue();
}

void SlotMigrator::pursue() {
  const MoveFacts now = facts();
  // The log has to know the topology first: what is handed over is judged by that.
  if (now.topology != nullptr && now.topology->version != node_.topology.version()) return;
  if (is_moot(now)) {
    // Nobody knows whether the last keys have arrived.
    if (!asks_authority_) core_.on_refused();
    lines_.erase(asked_);
    end_step();
  }
  if (is_busy_ || is_resting_) return;
  const MoveStep step = core_.next(now);
  sync_lines();
  if (core_.set() == nullptr || core_.set()->attempt != copied_) {
    copy_.reset();
    set_closed({});
  }
  if (step != MoveStep::kNone) carry_out(step);
}

bool SlotMigrator::is_moot(const MoveFacts& now) const {
  if (asked_.is_none() || now.topology == nullptr) return !asked_.is_none();
  const auto line = lines_.find(asked_);
  const Shard* shard = now.topology->find_shard(asked_);
  if (shard == nullptr || (line != lines_.end() && !line->second->leads_to(*shard))) return true;
  if (asks_authority_) return now.topology->find_shard(now.topology->authority)->id != asked_;
  return !core_.is_current(now);
}

void SlotMigrator::end_step() {
  is_busy_ = false;
  ++steps_;
  asked_ = {};
}

// To the shard that decides, and to the one that gets slots now. One that has got some must still hear of it.
void SlotMigrator::sync_lines() {
  const Topology* topology = node_.moves() == nullptr ? nullptr : node_.moves()->topology().get();
  // Followers see the fence, too, but have nothing to ask.
  const bool is_needed = core_.set() != nullptr || (is_handing_over() && term() != 0) || !has_heard_;
  const auto is_wanted = [&](const Id128& id, const LeaderClient& line) {
    const Shard* shard = !is_needed || topology == nullptr ? nullptr : topology->find_shard(id);
    return shard != nullptr && line.leads_to(*shard) &&
           (shard->name == topology->authority || (core_.set() != nullptr && core_.set()->to == id));
  };
  std::erase_if(lines_, [&](const auto& item) {
    const Shard* shard = topology == nullptr ? nullptr : topology->find_shard(item.first);
    const bool is_told =
        shard == nullptr || !item.second->leads_to(*shard) || item.second->has_shown_topology();
    return !is_wanted(item.first, *item.second) && is_told;
  });
  if (!is_needed || topology == nullptr) return;
  const Shard* target = core_.set() == nullptr ? nullptr : topology->find_shard(core_.set()->to);
  // Not while commands wait for the answer.
  const bool may_spread = node_.is_under_load && !is_handing_over() && has_heard_;
  const auto spread = may_spread ? kLinesSpread : std::chrono::milliseconds(0);
  for (const Shard* shard : {topology->find_shard(topology->authority), target}) {
    if (shard == nullptr || shard->id == node_.served_shard() || lines_.contains(shard->id)) continue;
    lines_.emplace(shard->id, std::make_unique<LeaderClient>(node_.world, node_.topology, *shard, spread));
  }
}

void SlotMigrator::carry_out(MoveStep step) {
  is_busy_ = true;
  ++steps_;
  const control::MoveSet* set = core_.set();
  switch (step) {
    case MoveStep::kOpen: {
      const Shard& to = *node_.topology.current()->find_shard(set->to);
      log::info("{} slots move to shard '{}'", set->slots.count(), to.name);
      copied_ = set->attempt;
      next_place_ = 0;
      walked_at_.reset();
      copy_ = std::make_unique<SlotCopy>(node_.store, set->slots);
      return send(step, [this, set = *set](Arrival& open) {
        open.number = set.number;
        open.slots = set.slots;
        for_each_unit(set.slots, [&](std::uint32_t unit) {
          open.seeds.push_back(node_.store.seed(first_slot_of(unit)));
        });
        return encode_payload(open);
      });
    }
    case MoveStep::kCopy: {
      SlotCopy::Piece piece = copy_->next(node_.log_time());
      if (copy_->is_walked() && !walked_at_) walked_at_ = node_.world.clock.turn_time();
      return send_keys(std::move(piece), is_handing_over() && copy_->is_done());
    }
    case MoveStep::kFence:
      return fence();
    case MoveStep::kEnd:
      return send_keys({}, /*is_last=*/true);
    case MoveStep::kCommit:
    case MoveStep::kTakeBack:
      return settle(step);
    case MoveStep::kNone:
      return;
  }
}

void SlotMigrator::send_keys(SlotCopy::Piece piece, bool is_last) {
  if (is_last) lines_.at(core_.set()->to)->send_scripts(node_.scripts.texts(limits::kMoveScriptBytesMax));
  send(is_last ? MoveStep::kEnd : MoveStep::kCopy, [this, piece = std::move(piece), is_last](Arrival& keys) {
    ByteBuffer replies;
    ByteBuffer functions;
    if (is_last) {
      WireWriter writer(replies);
      node_.replica != nullptr ? node_.replica->write_replies(writer) : node_.cache_records.write(writer);
      WireWriter functions_writer(functions);
      if (!node_.functions().all().empty()) node_.functions().write(functions_writer);
    }
    keys.step = is_last ? Arrival::Step::kEnd : Arrival::Step::kKeys;
    keys.replies = replies.view();
    keys.functions = functions.view();
    piece.put_into(keys);
    return encode_payload(keys);
  });
}

void SlotMigrator::send(MoveStep step, const std::function<std::string(Arrival&)>& say) {
  const control::MoveSet& set = *core_.set();
  const Topology& topology = *node_.moves()->topology();
  Arrival common;
  common.from = node_.served_shard();
  common.version = topology.version;
  common.attempt = set.attempt;
  common.place = next_place_++;
  const auto payload = [this, say, common] {
    Arrival arrival = common;
    arrival.log_time = node_.fresh_log_time();
    return say(arrival);
  };
  ask(*topology.find_shard(set.to), EditAsk::kArrival, payload,
      [this, step](const EditResultMessage& result) {
        if (result.status == EditStatus::kApplied) {
          core_.on_taken(step);
          if (step == MoveStep::kOpen && copy_ != nullptr) copy_->set_target_level(result.level);
          if (step == MoveStep::kCopy) rest_for_clients();
        } else {
          log::warn("slots that were to move are offered again: {}", result.message);
          core_.on_refused();
          is_resting_ = true;
        }
        end_step();
        pursue();
      });
}

// Where clients are served, they have two thirds of the time, also of the shard that gets the slots, which
// others may send theirs. Nobody waits for slots that are served.
void SlotMigrator::rest_for_clients() {
  const std::uint64_t commands = node_.stats.traffic().client_commands();
  const bool has_clients = std::exchange(commands_seen_, commands) != commands;
  if (!has_clients || is_handing_over() || copy_ == nullptr || copy_->is_behind_edits()) return;
  const auto took = node_.world.clock.turn_time() - asked_since_;
  const auto rest = 2 * static_cast<std::int64_t>(core_.set()->givers) * took;
  if (walked_at_ && !catches_up(took + rest)) return;
  is_resting_ = true;
  rest_->start(rest);
}

// What clients keep changing has to be sent faster than it changes, and well within limits::kMovePatience.
bool SlotMigrator::catches_up(std::chrono::microseconds per_piece) const {
  const auto pieces = static_cast<std::int64_t>(copy_->pieces_to_catch_up().value_or(0));
  const MonoTime done_at = node_.world.clock.turn_time() + pieces * per_piece;
  return pieces > 0 && done_at - *walked_at_ <= std::chrono::milliseconds(limits::kMovePatience) * 3 / 4;
}

void SlotMigrator::fence() {
  const control::MoveSet& set = *core_.set();
  set_closed(set.slots);
  const auto go_on = guard_.wrap([this, step = steps_](bool /*is_applied*/) {
    if (step != steps_) return;
    end_step();
    pursue();
  });
  if (broken(Bug::kFenceNotLogged)) return node_.world.scheduler.defer([go_on] { go_on(true); });
  const Fence fence{set.attempt, set.number, set.slots};
  node_.log_move(encode_payload(fence), /*is_behind=*/true, go_on);
}

void SlotMigrator::settle(MoveStep step) {
  const Topology& topology = *node_.moves()->topology();
  HandOver hand_over;
  hand_over.from = node_.served_shard();
  if (step == MoveStep::kCommit) {
    hand_over.number = core_.set()->number;
    hand_over.to = core_.set()->to;
    hand_over.slots = core_.set()->slots;
  } else {
    hand_over.number = node_.moves()->fence()->number;
  }
  // It has shown its topology before it answers. What comes of that stands in the log soon.
  ask(
      *topology.find_shard(topology.authority), EditAsk::kHandOver,
      [hand_over] { return encode_hand_over(hand_over); },
      [this](const EditResultMessage& /*result*/) {
        end_step();
        pursue();
      });
}

void SlotMigrator::ask(const Shard& shard, EditAsk ask, const std::function<std::string()>& payload,
                       std::function<void(const EditResultMessage&)> then) {
  asked_ = shard.id;
  asked_since_ = node_.world.clock.turn_time();
  asks_authority_ = ask == EditAsk::kHandOver;
  const auto take = [this, then = std::move(then), step = steps_,
                     life = guard_.watch()](const EditResultMessage& result) {
    if (!life.expired() && step == steps_) then(result);
  };
  const TopologyVersion version = node_.moves()->topology()->version;
  if (shard.id != node_.served_shard()) return lines_.at(shard.id)->ask({ask, version, payload}, take);
  // This shard decides itself.
  EditMessage message;
  message.expected = version;
  message.ask = ask;
  const std::string said = payload();
  message.payload = said;
  node_.authority.take(message, guard_.wrap([this, take](const EditResultMessage& result) {
    node_.world.scheduler.defer([take, result] { take(result); });
  }));
}

void SlotMigrator::set_closed(const SlotSet& slots) {
  if (std::exchange(closed_, slots) == slots) return;
  is_any_closed_ = slots.any();
  node_.update_ownership();
}

}  // namespace ringhold

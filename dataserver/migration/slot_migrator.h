// SlotMigrator: hands over the slots of this server's shard that are wanted elsewhere, with their keys. It
// carries out what control::Mover says; a shard's leader alone has something to do.
//
// Part of a Node, on its loop.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "cluster/control/mover.h"
#include "cluster/peer/messages.h"
#include "cluster/topology/topology.h"
#include "common/base/guard.h"
#include "common/reactor/scheduler.h"
#include "dataserver/migration/slot_copy.h"
#include "dataserver/replica/entry_codec.h"

namespace ringhold {

struct Node;
class LeaderClient;

class SlotMigrator {
 public:
  explicit SlotMigrator(Node& node);
  ~SlotMigrator();

  // The topology, the log or the leadership has changed.
  void on_change();
  // Every limits::kHousekeepingInterval.
  void tick();

  // Slots for which this server takes no commands any more, because a fence for them is on its way into the
  // log.
  const SlotSet& closed() const { return closed_; }
  // Slots are being handed over at this moment: a command on all keys has to wait.
  bool is_handing_over() const;
  // Since its start, this server has not heard yet what its cluster has become: perhaps its slots were given
  // to others. A command on keys waits, but for no longer than limits::kNewsPatience.
  bool awaits_news() const { return awaits_news_; }
  // Why nothing moves, in words; empty: it does, or there is nothing to move.
  std::string why_waiting() const;

 private:
  control::MoveFacts facts() const;
  std::uint64_t term() const;
  void pursue();
  void carry_out(control::MoveStep step);
  // With all that has to go along at the end, if this is the last piece.
  void send_keys(SlotCopy::Piece piece, bool is_last);
  // `say` adds to what all steps have in common.
  void send(control::MoveStep step, const std::function<std::string(Arrival&)>& say);
  void rest_for_clients();
  // Whether changed keys are left, and can be sent in time at this pace. Precondition: walked_at_
  bool catches_up(std::chrono::microseconds per_piece) const;
  void fence();
  void settle(control::MoveStep step);
  // To the leader of that shard. `then` hears the answer, unless the line is dropped before.
  void ask(const Shard& shard, EditAsk ask, const std::function<std::string()>& payload,
           std::function<void(const EditResultMessage&)> then);
  void sync_lines();
  void look_for_news();
  bool has_heard() const;
  // Nobody will answer any more, or it does not matter.
  bool is_moot(const control::MoveFacts& now) const;
  void end_step();
  void set_closed(const SlotSet& slots);

  Node& node_;
  control::Mover core_;
  std::unique_ptr<SlotCopy> copy_;     // of core_.set()
  MoveAttempt copied_;                 // by that attempt
  std::uint64_t next_place_ = 0;       // of its steps
  std::optional<MonoTime> walked_at_;  // when every key had been sent once
  SlotSet closed_;
  bool is_any_closed_ = false;
  bool is_busy_ = false;     // with a step
  std::uint64_t steps_ = 0;  // begun so far: what an earlier one still brings does not count
  Id128 asked_;              // the shard that the step's question is for; none: no question
  MonoTime asked_since_{};
  bool asks_authority_ = false;
  std::unique_ptr<Timer> tell_;  // shows the others a new topology
  bool is_resting_ = false;      // until the next tick, or rest_
  std::unique_ptr<Timer> rest_;
  std::uint64_t commands_seen_ = 0;
  std::map<Id128, std::unique_ptr<LeaderClient>> lines_;
  bool has_heard_ = false;
  bool awaits_news_ = true;
  std::optional<MonoTime> led_since_;  // for the first time
  Guard guard_;
};

}  // namespace ringhold

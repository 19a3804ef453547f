// SlotMigrator: hands over the slots of this server's shard that are wanted elsewhere, with their keys. The
// shard's leader carries out the steps that control::Mover chooses; followers do nothing.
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
  const SlotSet& closed() const { return fenced_; }
  // Slots are being handed over at this moment: a command on all keys has to wait.
  bool is_handing_over() const;
  // Why the migration is stuck; empty if it is not, or there is none.
  std::string why_waiting() const;

 private:
  control::MoveFacts facts() const;
  std::uint64_t term() const;
  void reconcile();
  void carry_out(control::MoveStep step);
  // The last piece also carries the scripts, functions and kept replies.
  void send_keys(SlotCopy::Piece piece, bool is_last);
  // `encode` adds to the fields that all steps have in common.
  void send(control::MoveStep step, const std::function<std::string(Arrival&)>& encode);
  void pause_for_clients();
  // Whether changed keys are left, and can be sent in time at this pace. Precondition: walked_at_
  bool catches_up(std::chrono::microseconds per_piece) const;
  void fence();
  void request_hand_over(control::MoveStep step);
  // Asks that shard's leader. `then` gets the answer, unless the step ends before.
  void ask(const Shard& shard, EditAsk ask, const std::function<std::string()>& payload,
           std::function<void(const EditResultMessage&)> then);
  void sync_leader_clients();
  void confirm_topology();
  bool is_topology_confirmed() const;
  // Whether the request in flight will get no answer, or needs none any more.
  bool is_request_obsolete(const control::MoveFacts& now) const;
  void end_step();
  void set_fenced(const SlotSet& slots);

  Node& node_;
  control::Mover mover_;
  std::unique_ptr<SlotCopy> copy_;     // of mover_.set()
  MoveAttempt copied_;                 // the attempt that copy_ belongs to
  std::uint64_t next_place_ = 0;       // the number of that attempt's next step
  std::optional<MonoTime> walked_at_;  // when every key had been sent once
  SlotSet fenced_;
  bool is_any_fenced_ = false;
  bool is_in_step_ = false;
  std::uint64_t steps_ = 0;  // begun or ended so far; late answers to earlier steps are ignored
  Id128 asked_;              // the shard that the step's question is for; none: no question
  MonoTime asked_since_{};
  bool asks_authority_ = false;
  std::unique_ptr<Timer> topology_timer_;  // sends a new topology to the other shards
  bool is_paused_ = false;                 // until the next tick, or pause_timer_
  std::unique_ptr<Timer> pause_timer_;
  std::uint64_t commands_seen_ = 0;
  std::map<Id128, std::unique_ptr<LeaderClient>> leaders_;
  bool is_confirmed_ = false;
  std::optional<MonoTime> led_since_;  // for the first time
  Guard guard_;
};

}  // namespace ringhold

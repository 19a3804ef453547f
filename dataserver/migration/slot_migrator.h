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
#include "common/base/guard.h"
#include "common/reactor/wait_report.h"
#include "dataserver/membership/authority.h"
#include "dataserver/migration/shipment.h"
#include "dataserver/migration/write_brake.h"
#include "dataserver/shard/load_gauge.h"

namespace ringhold {

class LeaderClient;

class SlotMigrator final : public ShardObserver {
 public:
  SlotMigrator(const World& world, LocalShard& shard, Authority& authority, const LoadGauge& load);
  ~SlotMigrator() override;

  void on_election() override { on_moves_changed(); }
  void on_topology_changed() override { on_moves_changed(); }
  void on_moves_changed() override;
  // Every limits::kHousekeepingInterval.
  void tick();
  bool sends_keys() const { return attempt_.shipment != nullptr; }
  // Why the migration is stuck; empty if it is not, or there is none.
  std::string why_waiting() const;
  // Those of the target, too: its answers say why it is not ready.
  void report_waits(WaitReport& waits) const;

 private:
  control::MoveFacts facts() const;
  // Whether this server leads a shard that has left but for its place in the topology.
  bool is_emptied() const;
  bool archive_waits() const;
  void brake_if_behind(const control::MoveFacts& now);
  void reconcile();
  void carry_out(control::MoveStep step);
  void open();
  void send_more();
  // `encode` adds to the fields that all steps have in common.
  void send(control::MoveStep step, const std::function<std::string(Arrival&)>& encode);
  void on_taken(control::MoveStep step, ReleaseLevel target_level);
  // Clients wait no longer for a fence or a target that takes too long.
  void end_overdue_step();
  std::uint64_t bytes_of_set() const;
  bool is_target_full_of_deleted_keys() const;
  void give_up_attempt(std::string_view why);
  void pause_for_clients();
  // Whether changed keys are left, and can be sent in time at this pace. Precondition: all were
  // sent once.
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

  World world_;
  LocalShard& shard_;
  Placement& placement_;
  const SlotMoves& moves_;
  Authority& authority_;
  const LoadGauge& load_;
  control::Mover mover_;
  // The attempt of mover_.set(), from its first step on.
  struct Attempt {
    MoveAttempt id;
    std::uint64_t next_place = 0;        // the number of its next step
    std::unique_ptr<Shipment> shipment;  // null until the target has answered
    ReleaseLevel target_level = kFirstLevel;
    std::optional<MonoTime> walked_at;  // when every key had been sent once
    std::uint64_t peak_bytes = 0;       // the most that its slots held when a step was sent
  };
  Attempt attempt_;
  WriteBrake brake_;
  std::optional<MonoTime> fencing_since_;  // the fence is on its way into the log
  bool is_fence_pending_ = false;          // likewise, also if it was given up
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
  const bool needs_confirmation_ = !placement_.is_confirmed();
  bool is_confirmed_ = false;                // unlike Placement::is_confirmed, never by a timeout
  std::optional<std::uint64_t> emptied_at_;  // the last entry when is_emptied() was first seen
  std::optional<MonoTime> led_since_;        // for the first time
  Guard guard_;
};

}  // namespace ringhold

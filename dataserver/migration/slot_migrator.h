// SlotMigrator hands over those slots of this server's shard that should belong to another shard, together
// with their keys. The shard's leader carries out the actions that control::Mover chooses. Followers do
// nothing. The log entry that freezes the slots for their hand-over is called the fence.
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
  // Call this every limits::kHousekeepingInterval.
  void tick();
  bool sends_keys() const { return attempt_.shipment != nullptr; }
  // Returns why the migration is stuck, or an empty string if no migration is stuck.
  std::string why_waiting() const;
  // Also reports what the target is waiting for, which is known from its answers.
  void report_waits(WaitReport& waits) const;

 private:
  control::MoveFacts facts() const;
  // Returns true if this server leads a leaving shard that has handed over all its slots, but is still in the
  // topology.
  bool is_emptied() const;
  bool must_stay_for_archive() const;
  void brake_if_behind(const control::MoveFacts& now);
  void reconcile();
  void carry_out(control::MoveStep step);
  void begin_attempt();
  void send_more();
  // Sends a message to the target shard. `encode` gets an Arrival with the fields that all these messages
  // have in common. It adds the rest and returns the encoding.
  void send(control::MoveStep step, const std::function<std::string(Arrival&)>& encode);
  void on_accepted(control::MoveStep step, ReleaseLevel target_level);
  // Aborts the migration if freezing the slots or the target's answer takes too long, so that clients do not
  // have to keep waiting.
  void end_overdue_step();
  std::uint64_t bytes_of_moving_slots() const;
  bool is_target_full_of_deleted_keys() const;
  void give_up_attempt(std::string_view why);
  void pause_for_clients();
  // Returns true if changed keys are left, and can be sent in time at this pace. Precondition: every key has
  // been sent once.
  bool can_catch_up(std::chrono::microseconds per_piece) const;
  void freeze_slots();
  void request_hand_over(control::MoveStep step);
  // Sends a request to the leader of `shard`. `then` gets the answer, unless end_step() has been called by
  // then.
  void ask(const Shard& shard, EditAsk ask, const std::function<std::string()>& payload,
           std::function<void(const EditResultMessage&)> then);
  void sync_leader_clients();
  void confirm_topology();
  bool is_topology_confirmed() const;
  // Returns true if the request in flight will never be answered, or its answer is no longer needed.
  bool is_request_obsolete(const control::MoveFacts& now) const;
  void end_step();

  World world_;
  LocalShard& shard_;
  Placement& placement_;
  const SlotMoves& moves_;
  Authority& authority_;
  const LoadGauge& load_;
  control::Mover mover_;
  // The state of the current attempt to migrate the slots of mover_.set().
  struct Attempt {
    MoveAttempt id;
    std::uint64_t next_sequence = 0;     // The sequence number of the next message to the target.
    std::unique_ptr<Shipment> shipment;  // Null until the target has answered.
    ReleaseLevel target_level = kFirstLevel;
    std::optional<MonoTime> scan_finished_at;  // When every key had been sent once.
    std::uint64_t peak_bytes = 0;  // The largest size in bytes that the moving slots have had so far.
  };
  Attempt attempt_;
  WriteBrake brake_;
  // Set while the log entry that freezes the slots is waiting for its commit.
  std::optional<MonoTime> fence_proposed_at_;
  // True while the log entry that freezes the slots is uncommitted, even if the migration has been aborted.
  bool is_fence_pending_ = false;
  bool is_in_step_ = false;
  // Incremented when a control::MoveStep begins or ends, so that late answers can be ignored.
  std::uint64_t step_generation_ = 0;
  Id128 asked_shard_;  // The shard whose answer is awaited, or none if no request is in flight.
  MonoTime asked_since_{};
  bool asks_authority_ = false;
  std::unique_ptr<Timer> topology_timer_;  // Sends a new topology to the other shards.
  // True while the migration pauses, until the next tick or until `pause_timer_` fires.
  bool is_paused_ = false;
  std::unique_ptr<Timer> pause_timer_;
  std::uint64_t commands_seen_ = 0;
  std::map<Id128, std::unique_ptr<LeaderClient>> leader_clients_;
  const bool needs_confirmation_ = !placement_.is_confirmed();
  // True once the authority has confirmed the topology. Unlike Placement::is_confirmed(), this is never set
  // by a timeout.
  bool is_confirmed_ = false;
  // The index of the last applied log entry when is_emptied() first returned true.
  std::optional<std::uint64_t> emptied_at_index_;
  std::optional<MonoTime> led_since_;  // When this server first became the leader.
  Guard guard_;
};

}  // namespace ringhold

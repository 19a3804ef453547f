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
  // Returns true if a migration has begun to send keys, and has not ended.
  bool sends_keys() const { return attempt_.shipment != nullptr; }
  // Returns why the migration is stuck, or an empty string if no migration is stuck.
  std::string why_waiting() const;
  // Also reports what the target is waiting for, which is known from its answers.
  void report_waits(WaitReport& waits) const;

 private:
  // Returns the current state of the shard, from which control::Mover chooses the next action.
  control::MoveFacts facts() const;
  // Returns true if this server leads a shard that is being removed and has handed over all its slots, but
  // the topology still lists the shard.
  bool has_handed_over_all_slots() const;
  // Returns true if the shard may not leave the cluster yet, because a continuous backup lacks the end of its
  // log.
  bool must_stay_for_archive() const;
  void throttle_writes_if_behind(const control::MoveFacts& now);
  // Starts the action that control::Mover chooses, unless an action is in progress or the migration is
  // pausing.
  void reconcile();
  void carry_out(control::MoveStep step);
  void begin_attempt();
  // Sends the next message with keys and other data to the target shard.
  void send_next_message();
  // Sends a message to the target shard. `encode` gets an Arrival with the fields that all these messages
  // have in common. It adds the rest and returns the encoding.
  void send(control::MoveStep step, const std::function<std::string(Arrival&)>& encode);
  void on_accepted(control::MoveStep step, ReleaseLevel target_level);
  // Aborts the migration if freezing the slots or the target's answer takes too long, so that clients do not
  // have to keep waiting.
  void end_overdue_step();
  std::uint64_t bytes_of_moving_slots() const;
  // Returns true if the target's memory is full, and the moving slots have shrunk since the target got their
  // keys.
  bool is_target_full_of_deleted_keys() const;
  void give_up_attempt(std::string_view why);
  // Pauses the migration briefly if clients are sending commands, so that the clients get most of the time.
  void pause_for_clients();
  // Returns true if the migration can afford a pause: it has changed keys left to send, and would send them
  // in time even if each message took `per_piece`. Precondition: every key has been sent once.
  bool can_catch_up(std::chrono::microseconds per_piece) const;
  void freeze_slots();
  // Asks the authority to record that the slots have moved, that they stay here, or that this shard leaves.
  void request_hand_over(control::MoveStep step);
  // Sends a request to the leader of `shard`, and passes the answer to `then`. The answer is dropped if
  // end_step() has been called in the meantime.
  void ask(const Shard& shard, EditAsk ask, const std::function<std::string()>& payload,
           std::function<void(const EditResultMessage&)> then);
  // Opens links to the leaders of the target shard and the authority, and closes links that are no longer
  // needed.
  void sync_leader_clients();
  // Confirms the topology that this server started with, once is_topology_confirmed() is true or takes too
  // long.
  void confirm_topology();
  // Returns true if this server knows that its topology is not outdated.
  bool is_topology_confirmed() const;
  // Returns true if the request in flight will never be answered, or its answer is no longer needed.
  bool is_request_obsolete(const control::MoveFacts& now) const;
  // Ends the current action of control::Mover. Later answers to that action are ignored.
  void end_step();

  World world_;
  LocalShard& shard_;
  Placement& placement_;
  const SlotMoves& moves_;
  Authority& authority_;
  const LoadGauge& load_;
  // Chooses the slots that move next, and the next action.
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
  // True while an action that control::Mover has chosen is in progress.
  bool is_in_step_ = false;
  // Incremented when a control::MoveStep begins or ends, so that late answers can be ignored.
  std::uint64_t step_generation_ = 0;
  Id128 awaited_shard_;            // The shard whose answer is awaited, or none if no request is in flight.
  MonoTime request_sent_at_{};     // When the request in flight was sent.
  bool awaits_authority_ = false;  // True if the request in flight goes to the authority.
  std::unique_ptr<Timer> topology_timer_;  // Sends a new topology to the other shards.
  // True while the migration pauses, until the next tick or until `pause_timer_` fires.
  bool is_paused_ = false;
  std::unique_ptr<Timer> pause_timer_;
  // The value of LoadGauge::client_commands() at the last call of pause_for_clients().
  std::uint64_t previous_client_command_count_ = 0;
  // The links to the leaders of other shards, keyed by shard id.
  std::map<Id128, std::unique_ptr<LeaderClient>> leader_clients_;
  // True if this server has started with a topology that may be outdated.
  const bool needs_topology_confirmation_ = !placement_.is_confirmed();
  // True once the authority has confirmed the topology. Unlike Placement::is_confirmed(), this is never set
  // by a timeout.
  bool is_topology_confirmed_ = false;
  // The index of the last applied log entry when has_handed_over_all_slots() first returned true.
  std::optional<std::uint64_t> emptied_at_index_;
  std::optional<MonoTime> first_became_leader_at_;  // When this server first became the leader.
  Guard guard_;
};

}  // namespace ringhold

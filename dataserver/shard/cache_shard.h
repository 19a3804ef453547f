// CacheShard is a shard without a log. It has one server, which applies every command immediately.
#pragma once

#include "dataserver/shard/cache_backups.h"
#include "dataserver/shard/cache_identity.h"
#include "dataserver/shard/clock_steps.h"
#include "dataserver/shard/local_shard.h"
#include "dataserver/store/keyspace/earlier_deadlines.h"

namespace ringhold {

class CacheShard final : public LocalShard {
 public:
  CacheShard(const World& world, const DataServerOptions& options);

  CacheBackups* backups() override { return backups_.get(); }
  const CacheIdentity* cache_identity() const override { return &identity_; }
  // See CacheIdentity::on_change.
  void on_identity_changed(std::function<void()> callback) { identity_.on_change = std::move(callback); }
  CacheJournal* journal() override { return backups_ != nullptr ? &backups_->journal() : nullptr; }

  bool leads() const override { return !placement_.is_misplaced(); }
  bool follows() const override;
  LeaderMessage leadership() const override {
    return leads() ? LeaderMessage{} : LeaderMessage{1, "", {}, placement_.trouble()};
  }
  // A cache has no Raft term. Its start time serves as the term, because it grows with each restart.
  std::uint64_t serving_term() const override { return static_cast<std::uint64_t>(started_at_); }
  control::Self identity() const override { return {placement_.self(), false, {}, {}, identity_.shard()}; }
  Id128 served_shard() const override;

  std::unique_ptr<ReplySource> execute(const Call& call, ReplyWriter& reply, const Caller& caller) override;
  void submit(const ReplicaCommand& command, const Call* call, ReplicaClient& client,
              std::uint64_t tag) override;
  void propose(std::string payload, bool is_barrier, const ProposalDone& done) override;
  bool is_paused() const override { return work_.is_busy(); }

  bool stalls(const CommandRow& row, Database /*database*/) override {
    return (is_disk_behind() && row.is_write()) || (memory_.is_overdrawn() && row.has(kDenyOom));
  }
  bool may_stall() override { return is_disk_behind() || memory_.is_overdrawn(); }
  std::string_view why_stalled() override {
    if (is_disk_behind()) return "the disk is too slow for the backup that is being written";
    return memory_.is_overdrawn() ? "keys are being evicted" : "";
  }
  bool has_caught_up() override { return !may_stall() && !placement_.is_handing_over(); }
  bool evict() override;

  void adopt_topology(const TopologyPtr& before) override;
  // If the wall clock has been set back, moves the cache's time and the keys' expiry times to match. The
  // change waits until no operation that depends on the time is in progress. Must be called at startup and
  // every limits::kHousekeepingInterval. `sends_keys` is true while slots are being copied to another shard.
  void follow_clock(bool sends_keys);

 private:
  // Reads the wall clock, and returns the correction that the cache's time now needs, if any.
  std::optional<TimeStep> read_clock();
  // Returns true if writes must wait, because the disk is too slow for the backup that is being written.
  bool is_disk_behind() { return backups_ != nullptr && backups_->writes_must_wait(); }

  const UnixMs started_at_;
  // Decides when the cache's time follows a wall clock that was set back.
  ClockSteps clock_steps_;
  // The expiry times that were set before the wall clock last jumped ahead. They are needed if the jump is
  // undone.
  std::optional<EarlierDeadlines> deadlines_before_jump_;
  CacheIdentity identity_{options_, state_, placement_};
  std::unique_ptr<CacheBackups> backups_;  // Null if the server runs with --no-backup.
};

}  // namespace ringhold

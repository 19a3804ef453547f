// DurableShard is a shard with a replicated log. It owns the Replica, which is created once the Joiner has
// found out to which shard this server belongs. Only code that needs Raft uses this class instead of
// LocalShard.
#pragma once

#include "dataserver/replica/logged_eviction.h"
#include "dataserver/shard/formation.h"
#include "dataserver/shard/local_shard.h"

namespace ringhold {

class DurableShard final : public LocalShard {
 public:
  DurableShard(const World& world, const DataServerOptions& options);
  ~DurableShard() override;

  // Returns the replica, or null before open_replica() has been called.
  Replica* replica() const { return replica_.get(); }
  raft_io::ReplicaNotes& notes() { return notes_; }
  // Sets this replica's id. Must be called once the id has been written to disk.
  void set_replica_id(const Id128& id) { replica_id_ = id; }
  // Creates and starts the replica. If the replica founds a new shard, `founders` are the shard's first
  // members.
  void open_replica(const std::string& directory, const raft_io::Identity& identity,
                    const raft::Membership& founders, std::function<void(Result<void>)> done);
  void close_replica();
  // Set to true while this shard commits the first topology of a cluster. Commands wait meanwhile, because
  // they would follow the topology in the log, and their slots may belong to other shards by then.
  void set_creates_cluster(bool creates);
  // Reports that the replica has stopped.
  void fail(const std::string& why);
  std::uint64_t applied() const override { return core() != nullptr ? core()->applied().value : 0; }

  ShardBackups* backups() override;
  UnixMs archive_time() const override { return replica_ != nullptr ? replica_->state().archive_time() : 0; }

  bool leads() const override {
    return replica_ != nullptr && replica_->leads() && !placement_.is_misplaced();
  }
  bool leads_in(std::uint64_t term) const override { return leads() && term == core()->term().value; }
  bool may_be_deposed(MonoTime fresh_now) const override {
    return core() == nullptr || core()->may_be_deposed(fresh_now);
  }
  bool follows() const override {
    return placement_.is_misplaced() || (core() != nullptr && !replica_->leads());
  }
  LeaderMessage leadership() const override;
  std::uint64_t serving_term() const override {
    return leads() && replica_->leads_with_all() ? core()->term().value : 0;
  }
  control::Self identity() const override { return {placement_.self(), true, replica_id_, served_shard()}; }
  Id128 served_shard() const override { return replica_ != nullptr ? replica_->identity().shard : Id128{}; }
  const raft::Membership* members() const override {
    return core() != nullptr ? &core()->membership() : &no_members_;
  }
  bool lacks_voters() override {
    if (!formation_.is_complete()) update_formation();
    return formation_.lacks_voters();
  }
  raft::DiskRoom disk_room() const override {
    return replica_ != nullptr ? replica_->disk_room() : raft::DiskRoom::kEnough;
  }
  ReleaseLevel log_level() const override { return state_.level(); }

  std::unique_ptr<ReplySource> execute(const Call& call, ReplyWriter& reply, const Caller& caller) override;
  bool needs_log(const Call& call) override;
  bool is_running_ahead() const override { return replica_ != nullptr && replica_->is_running_ahead(); }
  void submit(const ReplicaCommand& command, const Call* call, ReplicaClient& client,
              std::uint64_t tag) override;
  void forget(const ReplicaClient& client) override {
    if (replica_ != nullptr) replica_->forget(client);
  }
  void propose(std::string payload, bool is_barrier, const ProposalDone& done) override;
  std::uint64_t noloop_client() const override { return replica_ != nullptr ? replica_->noloop_client() : 0; }
  bool deduplicates() const override { return true; }

  bool follows_write(std::uint64_t sender, std::optional<Slot> slot) const override {
    // If the whole database is here, a client's commands keep their order across its slots.
    const bool has_database =
        placement_.ownership().count() == kSlotCount || (slot && database_of(*slot).is_whole());
    return replica_ != nullptr && replica_->reads_by_log(sender, slot, has_database);
  }
  bool may_read(MonoTime fresh_now) const override { return !leads() || replica_->may_read(fresh_now); }
  void confirm_reads(const std::function<void(bool)>& done) override { replica_->confirm_reads(done); }
  bool is_current(MonoTime fresh_now) const override {
    return replica_ != nullptr && replica_->is_current(fresh_now) && !placement_.is_misplaced();
  }
  raft::LogIndex log_end() const override { return core()->log().last().index; }
  std::uint64_t copies_of(raft::LogIndex index) const override;
  std::uint64_t batch_ahead() const override { return replica_ != nullptr ? replica_->batch_ahead() : 0; }
  bool has_batch_ahead(std::uint64_t batch) const override {
    return replica_ != nullptr && replica_->state().has_batch_ahead(batch);
  }

  bool stalls(const CommandRow& row, Database database) override;
  bool may_stall() override;
  std::string_view why_stalled() override;
  bool has_caught_up() override;
  bool evict() override;
  bool is_evicting(const NamedKey& key) const override {
    return (replica_ != nullptr && replica_->is_evicting()) || eviction_.is_evicting(key);
  }

 private:
  bool follows_write_to_keys(const Call& call) const;
  class Owner;

  const raft::Core* core() const { return replica_ != nullptr ? replica_->core() : nullptr; }
  // Returns true if this server is the leader, but does not know yet which slots it serves.
  bool awaits_slots() const;
  bool must_wait_for_eviction() const;
  // Checks whether this new shard has enough voters to accept writes.
  void update_formation();

  Id128 replica_id_;
  raft_io::ReplicaNotes notes_;
  // True while this shard commits the first topology of a cluster.
  bool creates_cluster_ = false;
  // The empty list that members() returns until the replica has started.
  const raft::Membership no_members_{};
  // Evicts keys by submitting their deletion to the log.
  LoggedEviction eviction_{store_};
  // Holds back the writes of a new shard until it has enough voters. The timeout is shorter than --deadline,
  // so that a waiting write is refused before it times out with an uncertain outcome.
  Formation formation_{world_, options_.deadline * 3 / 4, [this] {
                         update_formation();
                         if (!formation_.holds_writes()) observers_.notify(&ShardObserver::on_capacity);
                       }};
  // Receives the replica's callbacks, and passes them on to the shard's observers.
  std::unique_ptr<Owner> owner_;
  std::unique_ptr<Replica> replica_;
};

}  // namespace ringhold

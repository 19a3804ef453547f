// StepSender: takes a step of a transaction to the leader of a shard, which may be this server, and brings
// its answer back. Steps wait for nothing but their own shard.
#pragma once

#include <map>
#include <memory>

#include "cluster/upstream/router.h"
#include "cluster/upstream/sender.h"
#include "common/base/guard.h"
#include "dataserver/transactions/participant.h"

namespace ringhold {

// Why a step has not had its effect, in words for people.
std::string_view step_error(const StepAnswer& answer);

class StepSender final : private ReplySink {
 public:
  StepSender(const World& world, LocalShard& shard, Router& router, Participant& participant,
             ShardWatch& watch)
      : world_(world), shard_(shard), router_(router), participant_(participant), watch_(watch) {}

  // `answered` may be empty. Precondition: there is a topology.
  void send(const Id128& shard, StepKind kind, std::string_view body, StepAnswered answered);
  // Gives up an attempt's lock. If that fails, its shard asks for it later.
  void abort(const Id128& shard, const Id128& attempt, StepAnswered answered = nullptr);
  // The shard, or if that has left the cluster, the owner of a slot that it had. A shard leaves only after
  // its locks and outcomes, so that one rightly knows of none.
  Id128 present_shard(const Id128& shard, Slot slot) const;
  bool has_busy_shard() const { return router_.has_busy_shard(); }
  // The shard's name, for people.
  std::string name_of(const Id128& shard) const;
  // The words for a client whose transaction has waited for the shard in vain.
  std::string why_not_locked(const Id128& shard) const;
  // Calls `task` after a pause, which grows with the time since `failing_since`.
  void retry_later(std::function<void()> task, MonoTime failing_since = MonoTime::max());

 private:
  void on_reply(std::uint64_t tag, const TypedReply& reply, std::string_view arguments) override;
  void log_failure(const Id128& shard, const StepAnswer& answer);
  void run_due_retries();

  World world_;
  LocalShard& shard_;
  Router& router_;
  Participant& participant_;
  ShardWatch& watch_;
  std::map<std::uint64_t, StepAnswered> sent_;
  std::uint64_t next_tag_ = 0;
  std::multimap<MonoTime, std::function<void()>> retries_;
  MonoTime may_warn_at_{};
  // These two are made when they are first needed.
  std::unique_ptr<Timer> retry_timer_;
  std::unique_ptr<Sender> sender_;
  Guard guard_;
};

}  // namespace ringhold

// LockedShards reads from the shards on behalf of a transaction that has locked all keys, while its commands run on
// copies. Each call sleeps until the shards have answered, so it must be made within LongWork.
//
// It is shared by a GroupAttempt and that work, which may outlive the attempt.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/ids.h"
#include "common/base/result.h"
#include "dataserver/replica/transaction_steps.h"
#include "dataserver/store/store.h"
#include "dataserver/transactions/clock_offset.h"
#include "dataserver/transactions/group_plan.h"
#include "dataserver/transactions/transaction_home.h"

namespace ringhold {

class LockedShards {
 public:
  // The error of a call whose shard has not answered, or has lost the lock. The transaction can try again.
  static constexpr std::string_view kInterrupted =
      "CLUSTERDOWN a shard has not sent its keys; the command was not executed";

  // `interrupted` is called before a call returns kInterrupted.
  LockedShards(TransactionHome& home, const Id128& attempt, const GroupPlan& plan,
               std::span<const LockGrant> grants, std::function<void()> interrupted);

  // Loads copies of the keys into `store`. `keys` has a list for each shard of the plan.
  Result<void> fetch(std::vector<std::vector<std::string>> keys, Store& store);
  // Returns each shard's reply to a read of all its keys, in RESP2.
  Result<std::vector<std::string>> ask_all(std::span<const std::string_view> args);
  // Returns how long these calls have taken so far.
  MonoTime::duration time_of_calls() const;
  // Makes the present call and all later ones fail.
  void cancel();

 private:
  struct Source {
    Id128 shard;
    std::uint64_t token = 0;
    UnixMs lock_time = 0;
    std::uint64_t next_page = 0;
  };
  // By the index of the shard in the plan.
  using Requests = std::map<std::size_t, CopyStep>;
  using Answers = std::map<std::size_t, StepAnswer>;

  CopyStep request_to(std::size_t share) const {
    return {attempt_, sources_[share].token, sources_[share].next_page};
  }
  // Adds its lifetime to time_of_calls().
  class TimedCall;

  Result<Answers> exchange(const Requests& requests);
  void send(std::size_t share, const CopyStep& step);

  TransactionHome& home_;
  Clock& clock_;
  const Id128 attempt_;
  std::vector<Source> sources_;
  std::function<void()> on_interrupted_;
  Answers answers_;
  std::size_t fetched_bytes_ = 0;
  MonoTime::duration time_of_ended_calls_{};
  std::optional<MonoTime> call_began_at_;
  bool is_waiting_ = false;
  bool is_cancelled_ = false;
  Guard guard_;
};

}  // namespace ringhold

#include "dataserver/transactions/locked_shards.h"

#include <utility>

#include "cluster/peer/messages.h"
#include "dataserver/backup/key_pieces.h"
#include "dataserver/backup/restorer.h"
#include "dataserver/transactions/decision.h"

namespace ringhold {

LockedShards::LockedShards(TransactionHome& home, const Id128& attempt, const GroupPlan& plan,
                           std::span<const LockGrant> grants, std::function<void()> interrupted)
    : home_(home), clock_(home.world.clock), attempt_(attempt), on_interrupted_(std::move(interrupted)) {
  for (std::size_t share = 0; share < grants.size(); ++share)
    sources_.push_back(
        {plan.shares[share].shard, grants[share].token, grants[share].lock_time, grants[share].pages_sent});
}

class LockedShards::TimedCall {
 public:
  explicit TimedCall(LockedShards& shards) : shards_(shards) { shards.call_began_at_ = shards.clock_.now(); }
  ~TimedCall() {
    shards_.time_of_ended_calls_ = shards_.time_of_calls();
    shards_.call_began_at_.reset();
  }
  TimedCall(const TimedCall&) = delete;
  TimedCall& operator=(const TimedCall&) = delete;

 private:
  LockedShards& shards_;
};

MonoTime::duration LockedShards::time_of_calls() const {
  return time_of_ended_calls_ + (call_began_at_ ? clock_.now() - *call_began_at_ : MonoTime::duration());
}

void LockedShards::cancel() {
  is_cancelled_ = true;
  if (is_waiting_) home_.shard.work().wake();
}

// The request leaves after the work has gone to sleep, so that the router never runs on the stack of a script.
void LockedShards::send(std::size_t share, const CopyStep& step) {
  const auto answered = guard_.wrap([this, share](StepAnswer answer) {
    answers_[share] = std::move(answer);
    if (is_waiting_) home_.shard.work().wake();
  });
  home_.world.scheduler.defer(guard_.wrap([this, share, body = encode_step(step), answered] {
    if (!is_cancelled_) home_.steps.send(sources_[share].shard, StepKind::kCopy, body, answered);
  }));
}

// This server's own shard is read directly, because it answers no request while the work is paused.
Result<LockedShards::Answers> LockedShards::exchange(const Requests& requests) {
  LongWork& work = home_.shard.work();
  if (work.is_slice_over()) work.pause();
  for (auto next = requests.begin(); next != requests.end() && !is_cancelled_; ++next) {
    const auto& [share, step] = *next;
    sources_[share].shard == home_.shard.served_shard() ? void(answers_[share] = home_.steps.copy_own(step))
                                                        : send(share, step);
  }
  is_waiting_ = true;
  while (answers_.size() < requests.size() && !is_cancelled_) work.sleep();
  is_waiting_ = false;
  if (is_cancelled_) return Error{std::string(kInterrupted)};
  for (const auto& [share, answer] : answers_) {
    if (answer.verdict == StepVerdict::kDone || answer.verdict == StepVerdict::kTaken) continue;
    is_cancelled_ = true;
    if (answer.failure == StepFailure::kAnswerTooLarge || answer.failure == StepFailure::kPermanent)
      return Error{answer.text};
    on_interrupted_();
    return Error{std::string(kInterrupted)};
  }
  return std::exchange(answers_, {});
}

Result<void> LockedShards::fetch(std::vector<std::vector<std::string>> keys, Store& store) {
  Requests requests;
  for (std::size_t share = 0; share < keys.size(); ++share) {
    if (!keys[share].empty()) (requests[share] = request_to(share)).keys = std::move(keys[share]);
  }
  if (requests.empty()) return {};
  const TimedCall timed(*this);
  std::vector<BackupRecord> partial_values(sources_.size());
  while (!requests.empty()) {
    const Result<Answers> answers = exchange(std::exchange(requests, {}));
    if (!answers) return answers.error();
    for (const auto& [share, answer] : *answers) {
      ++sources_[share].next_page;
      if (answer.verdict == StepVerdict::kTaken) requests[share] = request_to(share);
      fetched_bytes_ += answer.copies.size();
      if (fetched_bytes_ > home_.max.copy_bytes)
        return Error{too_many_copies_error({}, home_.max.copy_bytes)};
      Restorer restorer(store, sources_[share].lock_time);
      for (WireReader in(answer.copies); in.left() > 0;) {
        if (const Result<void> unpacked = unpack_piece(in, restorer, partial_values[share]); !unpacked)
          return Error{unreadable_copies_error(unpacked.error())};
      }
    }
  }
  return {};
}

Result<std::vector<std::string>> LockedShards::ask_all(std::span<const std::string_view> args) {
  Requests requests;
  for (std::size_t share = 0; share < sources_.size(); ++share)
    (requests[share] = request_to(share)).read = encoded_arguments(args).view();
  const TimedCall timed(*this);
  Result<Answers> answers = exchange(requests);
  if (!answers) return answers.error();
  std::vector<std::string> replies;
  for (auto& [share, answer] : *answers)
    replies.push_back(answer.probe_replies.empty() ? "" : std::move(answer.probe_replies.front()));
  return replies;
}

}  // namespace ringhold

#include "dataserver/transactions/group_decision.h"

#include <algorithm>

#include "common/base/text.h"
#include "common/session/outcome.h"
#include "dataserver/backup/key_pieces.h"
#include "dataserver/replica/group_part.h"
#include "dataserver/replica/transaction_limits.h"
#include "dataserver/transactions/reply_shape.h"

namespace ringhold {

GroupDecision::GroupDecision(std::shared_ptr<const GroupPlan> plan, std::vector<LockGrant> grants,
                             std::size_t bytes_max)
    : plan_(std::move(plan)),
      grants_(std::move(grants)),
      members_(plan_->members.size()),
      shard_totals_(grants_.size()),
      bytes_max_(bytes_max) {
  set_common_time(grants_);
  for (std::size_t member = 1; member < members_.size(); ++member) {
    if (plan_->plan_of(member).depends_on_locked_state()) last_dependent_member_ = member;
  }
}

void GroupDecision::decide(const CopyRun::Environment& environment, const Clock& clock) {
  const std::vector<bool> watches_expired_key = find_expired_watches();
  for (std::size_t member = 0; member < members_.size() && !is_full(); ++member) {
    const TransactionPlan& plan = plan_->plan_of(member);
    if (members_[member].fate == Fate::kAbsent || written_keys_.conflicts_with(plan)) continue;
    if (watches_expired_key[member]) {
      accept_with_nil(member);
      continue;
    }
    if (plan.runs_at_home() && !may_run_on_copies(environment, clock)) continue;
    if (plan.runs_at_home() && !load_error_.empty()) {
      members_[member] = {Fate::kRefused, load_error_};
    } else {
      decide_member(member, environment);
    }
  }
  drop_copies(environment.scratch);
}

// The transaction that exceeds the size limit is still accepted, so that its work is not wasted.
bool GroupDecision::is_full() const {
  return accepted_bytes_ >= bytes_max_ ||
         std::ranges::any_of(shard_totals_,
                             [this](const ShardTotals& total) { return total.growth_bytes >= bytes_max_; });
}

// --- WATCH ---

// A shard compares the watched keys at the time of its own lock, but the transaction may run at a later time.
std::vector<bool> GroupDecision::find_expired_watches() const {
  std::vector<bool> has_expired(members_.size());
  for (std::size_t share = 0; share < grants_.size(); ++share) {
    const std::vector<UnixMs>& expiries = grants_[share].watched_expiries;
    const std::vector<std::size_t>& watchers = plan_->shares[share].watchers;
    for (std::size_t key = 0; key < std::min(expiries.size(), watchers.size()); ++key) {
      if (has_passed(expiries[key], grants_[share].run_time())) has_expired[watchers[key]] = true;
    }
  }
  return has_expired;
}

void GroupDecision::accept_with_nil(std::size_t member) {
  const GroupPlan::Member& planned = plan_->members[member];
  TransactionDecision decision;
  add_text_to_shape(decision.reply_shape, timeout_reply(planned.command->resp));
  decision.work.resize(planned.shares.size());
  decision.needs.resize(planned.shares.size());
  accept_member(member, std::move(decision), std::vector<std::uint64_t>(planned.shares.size()));
}

// --- copies ---

bool GroupDecision::may_run_on_copies(const CopyRun::Environment& environment, const Clock& clock) {
  if (copy_run_deadline_) return clock.now() < *copy_run_deadline_;
  for (const LockGrant& grant : grants_) {
    if (const Result<void> loaded = unpack_keys(grant.copies, environment.scratch, grant.lock_time); !loaded)
      load_error_ = unreadable_copies_error(loaded.error());
  }
  copy_run_deadline_ = clock.now() + limits::kGroupRunTime;
  return true;
}

void GroupDecision::drop_copies(Store& scratch) {
  for (LockGrant& grant : grants_) std::string().swap(grant.copies);
  // If this object loaded no copies, leave the store alone, because another transaction's paused script may
  // be using it.
  if (!copy_run_deadline_) return;
  if (plan_->plan_of(0).locks_all_keys()) scratch.flush();
  for (const GroupPlan::Share& share : plan_->shares) {
    for (const std::string& key : share.copied.all()) scratch.drop_slot(slot_of(key));
  }
  while (scratch.free_slice(limits::free_slice_entries)) {
  }
}

void GroupDecision::stop_running_member(Fate fate, std::string_view error) {
  if (running_copies_ == nullptr) return;
  members_[running_member_] = {fate, std::string(error)};
  running_copies_->fail(error);
  copy_run_deadline_ = MonoTime::min();
}

// --- one transaction ---

void GroupDecision::decide_member(std::size_t member, const CopyRun::Environment& environment) {
  const GroupPlan::Member& planned = plan_->members[member];
  const TransactionPlan& plan = planned.command->plan;
  const auto probe_replies = find_probe_replies(member);
  const auto reply_bytes = estimate_replies(member);
  if (!probe_replies || !reply_bytes) return;
  std::vector<const LockGrant*> grants(planned.shares.size());
  for (std::size_t own = 0; own < grants.size(); ++own) grants[own] = &grants_[planned.shares[own]];
  running_member_ = member;
  Result<TransactionDecision> decision =
      decide_transaction(plan, grants, *probe_replies, planned.command->resp, environment, running_copies_);
  if (decision && fits_in_group(member, *decision))
    return accept_member(member, std::move(*decision), *reply_bytes);
  // An earlier error, for example from SCRIPT KILL, takes precedence over the error of stop_running_member().
  if (!decision && decision.error().message != members_[member].error)
    members_[member] = {Fate::kRefused, decision.error().message};
  // Writes to the key copies cannot be undone, so no later transaction may use the copies.
  if (plan.has_copies()) copy_run_deadline_ = MonoTime::min();
}

std::optional<std::vector<std::string_view>> GroupDecision::find_probe_replies(std::size_t member) const {
  const TransactionPlan& plan = plan_->plan_of(member);
  std::vector<std::string_view> replies;
  const auto add_reply = [&](std::size_t own, std::string_view probe) {
    const std::size_t share = plan_->members[member].shares[own];
    const std::size_t position = plan_->shares[share].probes.position_of(probe);
    // The reply may be missing, because a shard skips the remaining reads once their replies have become
    // large.
    if (position >= grants_[share].probe_replies.size()) return false;
    replies.emplace_back(grants_[share].probe_replies[position]);
    return true;
  };
  const std::vector<std::string>& checks = plan_->members[member].command->part_checks;
  for (std::size_t own = 0; own < checks.size(); ++own) {
    if (!checks[own].empty() && !add_reply(own, checks[own])) return std::nullopt;
  }
  for (const std::string_view key : plan.pop ? plan.pop->keys : CommandArguments()) {
    if (!add_reply(plan.share_of(key), plan.probe_of_pop(key))) return std::nullopt;
    if (!written_keys_.has(key)) continue;
    // A key of the wrong type may have been emptied by an earlier pop.
    const std::optional<std::int64_t> length =
        parse_int64(replies.back().substr(1, replies.back().size() - 3));
    if (!length) return std::nullopt;
    if (written_keys_.is_drained(key, *length)) replies.back() = ":0\r\n";
  }
  if (!plan.move) return replies;
  for (const ElementMove::Probe& probe : plan.move->probes(written_keys_.taken_before(*plan.move))) {
    if (!add_reply(plan.share_of(probe.key), probe.encoded)) return std::nullopt;
  }
  // A target of the wrong type is an error only if the source exists, and an earlier transaction may have
  // created or deleted the source.
  if (replies[1].starts_with('-') && written_keys_.has(plan.move->source)) return std::nullopt;
  return replies;
}

// Estimates the size of the transaction's reply from each of its shards. The first transaction at a shard may
// have a reply of any size.
std::optional<std::vector<std::uint64_t>> GroupDecision::estimate_replies(std::size_t member) const {
  const GroupPlan::Member& planned = plan_->members[member];
  std::vector<std::uint64_t> bytes(planned.shares.size());
  for (const GroupPlan::ReturnedKey& key : planned.returned) {
    const std::vector<MeasuredKey>& sizes = grants_[planned.shares[key.share]].sizes;
    const MeasuredKey size = key.position < sizes.size() ? sizes[key.position] : MeasuredKey();
    bytes[key.share] += key.elements == 0
                            ? size.bytes
                            : std::min<std::uint64_t>(size.bytes, key.elements * size.element_bytes);
  }
  for (std::size_t own = 0; own < bytes.size(); ++own) {
    const std::size_t share = planned.shares[own];
    if (shard_totals_[share].command_bytes > 0 && bytes[own] > limits::kSmallReplyBytes &&
        shard_totals_[share].reply_bytes + bytes[own] > grants_[share].reply_room_bytes)
      return std::nullopt;
  }
  return bytes;
}

// Returns true if the transaction stays within the limits when it is added to those already accepted.
// decide_transaction() has already checked the transaction on its own.
bool GroupDecision::fits_in_group(std::size_t member, const TransactionDecision& decision) const {
  if (accepted_members_.empty()) return true;
  for (std::size_t own = 0; own < decision.work.size(); ++own) {
    const std::size_t share = plan_->members[member].shares[own];
    ShareNeeds needs = decision.needs[own];
    needs.bytes += shard_totals_[share].growth_bytes;
    const std::size_t command_bytes = shard_totals_[share].command_bytes + decision.work[own].size();
    if (!check_part(*plan_->plan_of(member).row, needs, command_bytes, grants_[share])) return false;
  }
  return accepted_bytes_ + decision.bytes() <= limits::ordinary_command_bytes_max + limits::kMiB;
}

void GroupDecision::accept_member(std::size_t member, TransactionDecision decision,
                                  std::span<const std::uint64_t> reply_bytes) {
  for (std::size_t own = 0; own < decision.work.size(); ++own) {
    ShardTotals& total = shard_totals_[plan_->members[member].shares[own]];
    if (!decision.work[own].empty()) total.command_bytes += kVarintBytesMax + decision.work[own].size();
    total.growth_bytes += decision.needs[own].bytes;
    total.reply_bytes += reply_bytes[own];
  }
  if (const TransactionPlan& plan = plan_->plan_of(member); decision.popped_key && plan.pop) {
    written_keys_.add_pop(*decision.popped_key, plan.pop->count);
  } else if (member < last_dependent_member_ && decision.has_work()) {
    written_keys_.add(plan);
  }
  if (member + 1 < members_.size()) grow_measured_keys(member, decision);
  accepted_bytes_ += decision.bytes();
  accepted_members_.push_back(member);
  members_[member] = {Fate::kAccepted, {}, std::move(decision)};
}

void GroupDecision::grow_measured_keys(std::size_t member, const TransactionDecision& decision) {
  const TransactionPlan& plan = plan_->plan_of(member);
  const auto size_of = [&](std::string_view key) {
    const std::size_t share = plan_->members[member].shares[plan.share_of(key)];
    const std::size_t position = plan_->shares[share].measured.position_of(key);
    return position < grants_[share].sizes.size() ? &grants_[share].sizes[position] : nullptr;
  };
  for (const std::string_view key : plan.written_keys(/*on_copies=*/true)) {
    MeasuredKey* size = size_of(key);
    if (size == nullptr) continue;
    // The growth of the copies is only known per shard, so assume that each key received all of it.
    size->bytes += decision.needs[plan.share_of(key)].bytes;
    size->element_bytes = std::max(size->element_bytes, decision.needs[plan.share_of(key)].bytes);
  }
  for (const TransactionPlan::Command& command : plan.commands) {
    if (command.row->is_read_only() || is_script(*command.row)) continue;
    std::uint64_t argument_bytes = 0;
    for (std::size_t i = 2; i < command.args.size(); ++i) argument_bytes += command.args[i].size();
    const CommandId id = command.row->id;
    for (const std::string_view key : command.keys) {
      MeasuredKey* const measured = size_of(key);
      if (measured == nullptr) continue;
      const ShareNeeds& needs = decision.needs[plan.share_of(key)];
      const std::uint64_t added = command.runs_at_home ? 0 : argument_bytes;
      MeasuredKey& size = *measured;
      size.bytes += added;
      // A string counts as one element. A command with an offset may add far more bytes than its arguments
      // have.
      if (id == CommandId::kSetrange || command.row->group == CommandGroup::kBitmap)
        size.element_bytes = size.bytes = std::max(size.bytes, needs.largest_extra_bytes);
      size.element_bytes = id == CommandId::kAppend ? size.bytes : std::max(size.element_bytes, added);
    }
  }
}

// --- the COMMIT ---

std::uint64_t GroupDecision::bytes_to_reserve(std::size_t share) const {
  return shard_totals_[share].growth_bytes > grants_[share].reserved_bytes ? shard_totals_[share].growth_bytes
                                                                           : 0;
}

CommitStep GroupDecision::take_commit() {
  std::vector<std::size_t> locked;  // The indexes of the shards that have granted their lock.
  for (std::size_t share = 0; share < grants_.size(); ++share) {
    if (grants_[share].verdict == StepVerdict::kDone) locked.push_back(share);
  }
  CommitStep step;
  for (const std::size_t member : accepted_members_) {
    TransactionDecision& decision = members_[member].decision;
    TransactionOutcome::Member& logged = step.outcome.members.emplace_back();
    logged.reply_shape = std::move(decision.reply_shape);
    if (!decision.has_work()) {
      logged.reply_shape = *fill_shape(logged.reply_shape, {});
      continue;
    }
    for (std::size_t own = 0; own < decision.work.size(); ++own) {
      const auto part = std::ranges::find(locked, plan_->members[member].shares[own]);
      logged.shares.push_back({static_cast<std::size_t>(part - locked.begin()), !decision.work[own].empty()});
    }
  }
  if (std::ranges::all_of(shard_totals_, [](const ShardTotals& total) { return total.command_bytes == 0; }))
    return step;
  for (const std::size_t share : locked) {
    step.not_before = std::max(step.not_before, grants_[share].archive_time);
    step.outcome.parts.push_back(take_part(share));
  }
  return step;
}

TransactionOutcome::Part GroupDecision::take_part(std::size_t share) {
  const GroupPlan::Share& planned = plan_->shares[share];
  std::vector<std::string> parts;
  for (const std::size_t member : planned.members) {
    if (members_[member].fate != Fate::kAccepted) continue;
    const std::vector<std::size_t>& shares = plan_->members[member].shares;
    const auto own = static_cast<std::size_t>(std::ranges::find(shares, share) - shares.begin());
    std::string& work = members_[member].decision.work[own];
    if (!work.empty()) parts.push_back(std::move(work));
  }
  // A restore from the archive matches these commands with their lock by the first locked slot.
  const LockGrant& grant = grants_[share];
  const auto first = std::find_if(planned.slots.begin(), planned.slots.end() - 1, [&grant](Slot slot) {
    return !std::ranges::binary_search(grant.missing, slot);
  });
  return {planned.shard, *first, grant.token, join_parts(std::move(parts))};
}

}  // namespace ringhold

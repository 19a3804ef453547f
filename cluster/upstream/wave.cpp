#include "cluster/upstream/wave.h"

#include <algorithm>
#include <utility>

#include "cluster/upstream/client_pipeline.h"
#include "cluster/upstream/may_publish.h"
#include "cluster/upstream/router.h"
#include "common/base/bug.h"

namespace ringhold {

namespace {

bool is_plain_on_keys(const UpstreamRequest& request) {
  return ringhold::is_plain_on_keys(*request.row) && request.shard.empty();
}

// Whether an earlier attempt may have been executed under a number that the router has given.
bool is_in_doubt(const UpstreamRequest& request) {
  return request.stamps != nullptr && request.may_have_run;
}

}  // namespace

void Wave::SlotMask::add(Slot slot) {
  bits_[slot.value % kSlotCount] = true;
  has_any_ = true;
}

void Wave::SlotMask::add(const UpstreamRequest& request) {
  if (request.slots().empty()) has_any_ = has_all_ = true;
  for (const Slot slot : request.slots()) add(slot);
}

bool Wave::SlotMask::meets(const UpstreamRequest& request) const {
  if (!has_any_) return false;
  const std::span<const Slot> slots = request.slots();
  return has_all_ || slots.empty() || std::any_of(slots.begin(), slots.end(), [this](Slot slot) {
           return bits_[slot.value % kSlotCount];
         });
}

Wave::Wave(ClientPipeline& pipeline, Router& router, std::vector<UpstreamRequest*> ready, bool follows_chain)
    : pipeline_(pipeline),
      router_(router),
      ready_(std::move(ready)),
      is_kept_(ready_.size()),
      follows_chain_(follows_chain) {
  if (!pipeline_.is_ordered_) return;
  for (const UpstreamRequest* request = pipeline_.first_; request != nullptr; request = request->next) {
    if (request->is_in_flight()) record_in_flight(*request);
  }
  if (router_.retries_writes() && !follows_chain_) choose_kept_reads();
}

void Wave::record_in_flight(const UpstreamRequest& request) {
  if (request.has_writes()) oldest_write_ = std::min(oldest_write_, request.order);
  if (!router_.retries_writes() || !request.has_reads() || request.chain != StampSharing::kNone) return;
  if (!request.is_run()) return unkept_reads_.add(request);
  for (const RunCommand& command : request.run.commands()) {
    if (!command.is_answered && command.row->is_read_only()) unkept_reads_.add(command.slot);
  }
}

void Wave::choose_kept_reads() {
  for (UpstreamRequest* request : ready_) {
    if (!request->may_have_run && request->stamps != nullptr) Router::forget_stamp(*request);
  }
  // A read of several slots may have to join the chain for one of them, and would then wait for the unkept
  // reads of the others.
  if (mark_kept_reads(/*keeps_wide_reads=*/false)) mark_kept_reads(/*keeps_wide_reads=*/true);
}

// A read is kept if a write or a kept read of its slot comes behind it. But no new chain begins in front of a
// command that is sent again with its stamp: that command could not join it, and its deadline is running.
bool Wave::mark_kept_reads(bool keeps_wide_reads) {
  SlotMask later;
  bool keeps_any = false;
  for (std::size_t index = ready_.size(); index-- > 0 && !is_in_doubt(*ready_[index]);) {
    const UpstreamRequest& request = *ready_[index];
    if (request.row->is_read_only()) {
      is_kept_[index] = (later.meets(request) || (keeps_wide_reads && request.many_slots)) &&
                        may_be_chained(request) && !broken(Bug::kWriteOvertakesRead);
      if (!is_kept_[index]) continue;
      keeps_any = true;
    }
    if (is_plain_on_keys(request)) later.add(request);
  }
  return keeps_any;
}

bool Wave::may_be_chained(const UpstreamRequest& request) const {
  if (!is_plain_on_keys(request) || (request.is_stamped() && request.stamps == nullptr)) return false;
  // An OutcomeCheck sends its command outside any wave.
  if (is_in_doubt(request)) return !router_.has_several_owners(request);
  return !request.row->is_read_only() || router_.keeps_reads(request);
}

// The messages of one client keep their order, also those of its scripts and transactions.
bool Wave::may_pass_messages(const UpstreamRequest& request) const {
  return is_plain_on_keys(request) && !may_publish(request, router_.scripts());
}

Wave::Step Wave::judge(UpstreamRequest& request, bool is_kept) const {
  if (!pipeline_.is_ordered_) return Step::kSend;
  if (pipeline_.must_keep_place(request)) {
    request.is_queued = true;
    return Step::kStop;
  }
  const bool awaits_write =
      follows_writes(*request.row) && oldest_write_ < request.order && !broken(Bug::kMessageOvertakesWrite);
  if (request.is_message()) return awaits_write || has_message_aside_ ? Step::kSetAside : Step::kSend;
  if (awaits_write || follows_chain_ || (has_message_aside_ && !may_pass_messages(request)))
    return Step::kStop;
  const bool is_read = request.row->is_read_only();
  // A chain may break, and then its later commands are sent again. So all later writes join it, and the reads
  // of its slots: else these would overtake them.
  const bool is_chained =
      is_read ? is_kept || is_in_doubt(request) || chained_slots_.meets(request) : has_chain();
  // If an unkept read is sent again, it must not be newer than a write or a kept read behind it.
  if ((!is_read || is_chained) && unkept_reads_.meets(request) && !broken(Bug::kWriteOvertakesRead))
    return Step::kStop;
  if (!is_chained) return Step::kSend;
  const bool fits = !has_chain() || (may_be_chained(request) && chained_ < pipeline_.chain_commands_max_);
  return fits ? Step::kSendInChain : Step::kStop;
}

void Wave::send() {
  for (std::size_t index = 0; index < ready_.size(); ++index) {
    UpstreamRequest& request = *ready_[index];
    const Step step = has_ended_ ? Step::kStop : judge(request, is_kept_[index]);
    if (step == Step::kSend || step == Step::kSendInChain) {
      send_one(request, step == Step::kSendInChain);
      has_ended_ = has_ended_ || pipeline_.outcome_checks_ > 0;
      continue;
    }
    (step == Step::kSetAside ? has_message_aside_ : has_ended_) = true;
    hold(request);
  }
}

// The request may be gone afterwards.
void Wave::send_one(UpstreamRequest& request, bool is_chained) {
  if (pipeline_.fail_if_forbidden(request)) return;
  const bool is_read = request.row->is_read_only();
  if (request.row->is_write() && !broken(Bug::kMessagePassesHeldWrite))
    oldest_write_ = std::min(oldest_write_, request.order);
  has_sent_keys_ = has_sent_keys_ || !request.is_message();
  request.joins_chain = is_chained;
  if (is_chained) {
    ++chained_;
    if (is_read) ++kept_reads_;
    chained_slots_.add(request);
  } else {
    request.chain = StampSharing::kNone;
    if (is_read && router_.retries_writes()) unkept_reads_.add(request);
    if (request.is_queued && pipeline_.move_into_run(request)) return;
  }
  router_.leave_queue(request);
  router_.route(request);
}

// The time of a command that was never sent begins when it is.
void Wave::hold(UpstreamRequest& request) {
  request.is_queued = request.is_queued || request.retries == 0;
  --pipeline_.outstanding_;
  pipeline_.hold(request);
}

bool Wave::link(UpstreamRequest& request, ShardUpstream& upstream) {
  const auto end = std::find_if(chain_ends_.begin(), chain_ends_.end(),
                                [&upstream](const ChainEnd& one) { return one.upstream == &upstream; });
  const bool is_first = end == chain_ends_.end();
  if (is_first && !request.row->is_read_only()) {
    request.chain = StampSharing::kNone;  // nothing in front of it can break at this shard
    return true;
  }
  if (!is_first) {
    // The kept reply of a command proves that all before it were kept only if it has always been chained.
    const bool may_follow = !request.is_stamped() || request.chain == StampSharing::kChained;
    const Stamp stamp = request.is_stamped() ? request.stamp : upstream.upcoming_stamp();
    if (!may_follow || stamp.session != end->session || stamp.sequence != end->sequence + 1) {
      has_ended_ = true;
      hold(request);
      return false;
    }
  }
  if (!request.is_stamped()) upstream.give_stamp(request);
  request.chain = is_first ? StampSharing::kChainHead : StampSharing::kChained;
  request.may_begin_run = false;
  (is_first ? chain_ends_.emplace_back() : *end) = {&upstream, request.stamp.session, request.stamp.sequence};
  return true;
}

}  // namespace ringhold

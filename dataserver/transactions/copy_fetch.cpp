#include "dataserver/transactions/copy_fetch.h"

#include "dataserver/backup/key_pieces.h"
#include "dataserver/backup/restorer.h"
#include "dataserver/transactions/decision.h"

namespace ringhold {

// A shard with no keys to send gets a COPY request too, which tells it that the lock will be held for a long
// time.
void CopyFetch::begin(const Id128& attempt, std::vector<LockGrant> grants, CopyPlan copies) {
  attempt_ = attempt;
  grants_ = std::move(grants);
  transfer_ = copies.transfer;
  pages_.resize(grants_.size());
  for (std::size_t share = 0; share < grants_.size(); ++share) {
    LockGrant& grant = grants_[share];
    if (grant.verdict != StepVerdict::kDone) continue;
    CopyPlan::Share& own = copies.shares[share];
    grant.freed_bytes = own.freed_bytes;
    ++unfinished_shard_count_;
    request_page(share, {attempt_, grant.token, 0, std::move(own.keys), std::move(own.replaced)});
  }
}

void CopyFetch::request_page(std::size_t share, const CopyStep& step) {
  home_.steps.send(plan_.shares[share].shard, StepKind::kCopy, encode_step(step),
                   guard_.wrap([this, share](StepAnswer answer) { on_page(share, std::move(answer)); }));
}

// This server answers its own requests within the same event-loop turn. So the next page is requested in a
// later turn, which lets other work run in between.
void CopyFetch::on_page(std::size_t share, StepAnswer answer) {
  if (answer.verdict != StepVerdict::kDone && answer.verdict != StepVerdict::kTaken)
    return std::exchange(hooks_, {}).failed(share, answer);
  pages_[share].bytes += answer.copies.size();
  pages_[share].packed.push_back(std::move(answer.copies));
  ++grants_[share].pages_sent;
  if (const Result<void> fits = check_value_fits_target(); !fits)
    return std::exchange(hooks_, {}).refused(fits.error().message);
  if (answer.verdict == StepVerdict::kTaken) {
    home_.world.scheduler.post(guard_.wrap([this, share] {
      request_page(share, {attempt_, grants_[share].token, pages_[share].packed.size()});
    }));
  } else if (--unfinished_shard_count_ == 0) {
    unpack_for_time_slice();
  }
}

Result<void> CopyFetch::check_value_fits_target() const {
  if (!transfer_) return {};
  const std::size_t bytes = pages_[transfer_->from].bytes;
  if (bytes > plan_.plan_of(0).outcome_bytes_max()) return Error{too_many_writes_error(plan_.plan_of(0))};
  return check_part(*plan_.plan_of(0).row, {}, bytes, grants_[transfer_->to]);
}

void CopyFetch::unpack_for_time_slice() {
  const MonoTime until = home_.world.clock.tick() + limits::kCopySliceTime;
  for (std::size_t share = 0; share < pages_.size(); ++share) {
    while (!pages_[share].packed.empty()) {
      if (const Result<void> unpacked = unpack_next_piece(share); !unpacked)
        return std::exchange(hooks_, {}).refused(unreadable_copies_error(unpacked.error()));
      if (home_.world.clock.tick() >= until)
        return home_.world.scheduler.post(guard_.wrap([this] { unpack_for_time_slice(); }));
    }
  }
  std::exchange(hooks_, {}).loaded(std::move(grants_));
}

Result<void> CopyFetch::unpack_next_piece(std::size_t share) {
  std::deque<std::string>& packed = pages_[share].packed;
  if (page_offset_ == packed.front().size()) {
    packed.pop_front();
    page_offset_ = 0;
    return {};
  }
  WireReader in(std::string_view(packed.front()).substr(page_offset_));
  Restorer restorer(store_, grants_[share].lock_time);
  Result<void> unpacked = unpack_piece(in, restorer, partial_value_);
  page_offset_ = packed.front().size() - in.left();
  return unpacked;
}

}  // namespace ringhold

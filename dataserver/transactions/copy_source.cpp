#include "dataserver/transactions/copy_source.h"

#include "dataserver/replica/transaction_limits.h"

namespace ringhold {
namespace {

KeyPiece stand_in_for(const Entry& entry) {
  // This item is valid as a set member, a hash field, a value and a score.
  const ScoreItem item = score_item(0);
  EntriesEncoder encoder;
  encoder.begin_record({entry.type(), entry.deadline()}, entry.key());
  encoder.item(item.view());
  if (type_row(entry.type()).has_pairs) encoder.item(item.view());
  encoder.end_record();
  return {encoder.take_entries(), {}};
}

}  // namespace

bool has_stand_in(const Entry& entry) {
  return entry.type() != ValueType::kStream && entry.type() != ValueType::kJson &&
         !entry.has_field_deadlines();
}

void CopySource::copy(CopyStep step, StepAnswered answered) {
  shard_.work().when_idle(guard_.wrap([this, step = std::move(step), answered = std::move(answered)] {
    step_log_.answer_later(answered, answer_to(step));
  }));
}

void CopySource::drop_ended() {
  std::erase_if(open_copies_, [this](const auto& one) { return lock_of(one.second.request) == nullptr; });
}

const SlotLock* CopySource::lock_of(const CopyStep& step) const {
  const SlotLocks::Locks& locks = shard_.state().locks().locks();
  const auto held = locks.find(step.attempt);
  const bool is_held = shard_.serving_term() != 0 && held != locks.end() && held->second->token == step.token;
  return is_held ? held->second.get() : nullptr;
}

// A new leader cannot continue a copy that its predecessor started, so it answers kLost.
StepAnswer CopySource::answer_to(const CopyStep& step) {
  const SlotLock* lock = lock_of(step);
  if (lock == nullptr || (step.page > 0 && !open_copies_.contains(step.token))) return {StepVerdict::kLost};
  OpenCopy& open = open_copies_[step.token];
  if (open.pages_sent == 0) {
    open.request = step;
    shard_.locks().begin_long_work(step.attempt);
  }
  if (!step.read.empty())
    return {.verdict = StepVerdict::kDone,
            .probe_replies = {reader_.run_probe(step.read, RespVersion::k2, {.lock_time = lock->time})}};
  if (step.page == open.pages_sent) {
    if (!open.has_more()) open.request = step;
    open.last_page = pack_page(open, lock->time);
    ++open.pages_sent;
  }
  if (step.page + 1 != open.pages_sent) return {StepVerdict::kLost};
  return {.verdict = open.has_more() ? StepVerdict::kTaken : StepVerdict::kDone, .copies = open.last_page};
}

std::string CopySource::pack_page(OpenCopy& open, UnixMs lock_time) {
  const MonoTime until = clock_.tick() + limits::kCopySliceTime;
  ByteBuffer page;
  while (open.has_more() && page.size() < limits::copy_page_bytes &&
         (page.empty() || clock_.tick() < until)) {
    if (!open.request.replaced.empty()) {
      if (const Entry* entry = pop_key_and_find_entry(open.request.replaced, lock_time))
        append_piece(page, stand_in_for(*entry));
    } else if (open.packer.is_full() || open.request.keys.empty()) {
      append_piece(page, open.packer.take());
    } else if (const Entry* entry = pop_key_and_find_entry(open.request.keys, lock_time)) {
      open.packer.add(*entry, {}, lock_time);
    }
  }
  return std::string(page.view());
}

const Entry* CopySource::pop_key_and_find_entry(std::vector<std::string>& keys, UnixMs lock_time) {
  const Place place = shard_.store().find(shard_.store().hash(keys.back(), {}), lock_time, Use::kWrite);
  keys.pop_back();
  return place ? place.entry : nullptr;
}

}  // namespace ringhold

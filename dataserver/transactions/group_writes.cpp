#include "dataserver/transactions/group_writes.h"

#include <algorithm>
#include <utility>

#include "common/base/bug.h"

namespace ringhold {

unsigned GroupWrites::change_of_source(const ElementMove& move) {
  if (move.from == ElementMove::From::kSet) return kSetChanged;
  return move.from == ElementMove::From::kFront ? kFrontPopped : kBackPopped;
}

void GroupWrites::add(const TransactionPlan& plan) {
  if (const std::optional<ElementMove>& move = plan.move) {
    const bool is_set = move->from == ElementMove::From::kSet;
    written_keys_[move->source].changes |= change_of_source(*move);
    ++written_keys_[move->source].taken;
    written_keys_[move->target].changes |= is_set ? kSetChanged : kPushed;
    if (!is_set) return;
    moved_set_elements_.emplace(move->source, move->element);
    moved_set_elements_.emplace(move->target, move->element);
    return;
  }
  for (const std::string_view key : plan.written_keys(/*on_copies=*/true))
    written_keys_[key].changes |= kOnCopy;
  for (const std::string_view key : plan.written_keys(/*on_copies=*/false))
    written_keys_[key].changes |= kByShardCommand;
}

void GroupWrites::add_pop(std::string_view key, std::int64_t count) {
  written_keys_[key].changes |= kPopped;
  written_keys_[key].taken += static_cast<std::size_t>(std::min<std::int64_t>(count, UINT32_MAX));
}

bool GroupWrites::is_drained(std::string_view key, std::int64_t length) const {
  const auto found = written_keys_.find(key);
  return found != written_keys_.end() && std::cmp_greater_equal(found->second.taken, length);
}

bool GroupWrites::is_changed(std::string_view key, unsigned harmless) const {
  const auto found = written_keys_.find(key);
  return found != written_keys_.end() && (found->second.changes & ~harmless) != 0;
}

// A transaction that watches a key which an earlier transaction writes is deferred. It cannot simply be
// answered with nil, because the earlier write may change nothing.
bool GroupWrites::conflicts_with(const TransactionPlan& plan) const {
  if (plan.move) return conflicts_with(*plan.move);
  if (plan.pop)
    return std::ranges::any_of(plan.pop->keys,
                               [this](std::string_view key) { return is_changed(key, kPopped); });
  for (const TransactionPlan::Share& share : plan.shares) {
    for (const std::string& key : share.copied) {
      if (is_changed(key, kOnCopy) && !broken("copy-behind-part")) return true;
    }
    for (std::size_t i = 0; i < share.watched.size(); i += 2) {
      if (has(share.watched[i]) && !broken("watch-behind-write")) return true;
    }
  }
  return false;
}

// For the target, only the type matters. Earlier moves of the same type do not change that type.
bool GroupWrites::conflicts_with(const ElementMove& move) const {
  if (is_changed(move.source, change_of_source(move))) return true;
  if (move.from != ElementMove::From::kSet)
    return is_changed(move.target, kFrontPopped | kBackPopped | kPushed);
  return is_changed(move.target, kSetChanged) || moved_set_elements_.contains({move.source, move.element});
}

std::size_t GroupWrites::taken_before(const ElementMove& move) const {
  const auto found = written_keys_.find(move.source);
  return found == written_keys_.end() || broken("moves-share-element") ? 0 : found->second.taken;
}

}  // namespace ringhold

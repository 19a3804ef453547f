#include "dataserver/replica/command_outcomes.h"

#include "common/base/limits.h"

namespace ringhold {

namespace {
// The maximum number of outcomes for which the buffer keeps its capacity between two calls of report_pending_outcomes().
constexpr std::size_t kOutcomeCapacityKept = 16384;
constexpr std::size_t kLargeTextBytes = 64 * limits::kKiB;
}  // namespace

void CommandOutcomes::end(PendingCommand& pending, CommandEnd end, std::string_view text,
                          const Stamp& stamp) {
  if (pending.counted) {
    pending.is_read ? unfinished_writes_.end_read(pending.sender, *pending.counted)
                    : unfinished_writes_.end(pending.sender, *pending.counted);
  }
  pending.counted.reset();
  ReplicaClient* client = std::exchange(pending.client, nullptr);
  if (client == nullptr) return;
  pending_outcomes_.push_back({client, pending.tag, end, texts_.size(), text.size()});
  if (text.size() < kLargeTextBytes) {
    texts_.append(text);
  } else {
    large_texts_bytes_ += large_texts_.emplace_back(text).size();
  }
  if (end == CommandEnd::kMoved) moved_stamps_.push_back(stamp);
  if (std::exchange(is_report_scheduled_, true)) return;
  world_.scheduler.defer(guard_.wrap([this] { report_pending_outcomes(); }));
}

// Reports all pending outcomes to their clients. Clients may submit more commands, or be destroyed, during
// these callbacks.
void CommandOutcomes::report_pending_outcomes() {
  report_hooks_.before();
  is_report_scheduled_ = false;
  outcomes_being_reported_.swap(pending_outcomes_);
  ByteBuffer texts = std::exchange(texts_, {});
  const Guard::Watch life = guard_.watch();
  for (std::size_t i = 0; i < outcomes_being_reported_.size(); ++i) {
    const Outcome& end = outcomes_being_reported_[i];
    Stamp stamp;
    if (end.end == CommandEnd::kMoved) {
      stamp = moved_stamps_.front();
      moved_stamps_.pop_front();
    }
    if (end.text_bytes >= kLargeTextBytes) {
      const std::string text = std::move(large_texts_.front());
      large_texts_.pop_front();
      large_texts_bytes_ -= text.size();
      if (end.client != nullptr) end.client->on_end(end.tag, end.end, text, stamp);
    } else if (end.client != nullptr) {
      end.client->on_end(end.tag, end.end, texts.view().substr(end.text_at, end.text_bytes), stamp);
    }
    if (life.expired()) return;
  }
  // Keep the buffers for the next call, because allocating them costs more than everything else here.
  outcomes_being_reported_.clear();
  if (outcomes_being_reported_.capacity() > kOutcomeCapacityKept)
    outcomes_being_reported_ = std::vector<Outcome>();
  texts.clear();
  if (texts_.empty() && texts.capacity() <= limits::entry_payload_bytes) texts_ = std::move(texts);
  report_hooks_.after();
}

void CommandOutcomes::forget(const ReplicaClient& client) {
  for (std::vector<Outcome>* ends : {&pending_outcomes_, &outcomes_being_reported_}) {
    for (Outcome& end : *ends) {
      if (end.client == &client) end.client = nullptr;
    }
  }
}

}  // namespace ringhold

#include "dataserver/replica/command_outcomes.h"

#include "common/base/limits.h"

namespace ringhold {

namespace {
// The memory for this many outcomes is kept from one round to the next.
constexpr std::size_t kEndsKept = 16384;
constexpr std::size_t kLargeTextBytes = 64 * limits::kKiB;
}  // namespace

void CommandOutcomes::end(PendingCommand& pending, CommandEnd end, std::string_view text,
                          const Stamp& stamp) {
  if (pending.counted) writes_.end(pending.sender, *pending.counted);
  pending.counted.reset();
  ReplicaClient* client = std::exchange(pending.client, nullptr);
  if (client == nullptr) return;
  ends_.push_back({client, pending.tag, end, texts_.size(), text.size()});
  if (text.size() < kLargeTextBytes) {
    texts_.append(text);
  } else {
    large_bytes_ += large_texts_.emplace_back(text).size();
  }
  if (end == CommandEnd::kMoved) moved_.push_back(stamp);
  if (std::exchange(reports_soon_, true)) return;
  world_.scheduler.defer(guard_.wrap([this] { report(); }));
}

// Clients may submit more commands, or be destroyed, during these callbacks.
void CommandOutcomes::report() {
  rounds_.before();
  reports_soon_ = false;
  reporting_.swap(ends_);
  ByteBuffer texts = std::exchange(texts_, {});
  const Guard::Watch life = guard_.watch();
  for (std::size_t i = 0; i < reporting_.size(); ++i) {
    const End& end = reporting_[i];
    Stamp stamp;
    if (end.end == CommandEnd::kMoved) {
      stamp = moved_.front();
      moved_.pop_front();
    }
    if (end.text_bytes >= kLargeTextBytes) {
      const std::string text = std::move(large_texts_.front());
      large_texts_.pop_front();
      large_bytes_ -= text.size();
      if (end.client != nullptr) end.client->on_end(end.tag, end.end, text, stamp);
    } else if (end.client != nullptr) {
      end.client->on_end(end.tag, end.end, texts.view().substr(end.text_at, end.text_bytes), stamp);
    }
    if (life.expired()) return;
  }
  // Keep the buffers for the next round, because allocating them costs more than everything else here.
  reporting_.clear();
  if (reporting_.capacity() > kEndsKept) reporting_ = std::vector<End>();
  texts.clear();
  if (texts_.empty() && texts.capacity() <= limits::entry_payload_bytes) texts_ = std::move(texts);
  rounds_.after();
}

void CommandOutcomes::forget(const ReplicaClient& client) {
  for (std::vector<End>* ends : {&ends_, &reporting_}) {
    for (End& end : *ends) {
      if (end.client == &client) end.client = nullptr;
    }
  }
}

}  // namespace ringhold

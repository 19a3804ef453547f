#include "tests/sim/world/event_queue.h"

#include <algorithm>
#include <utility>

namespace ringhold::sim {

void EventQueue::push(MonoTime time, const SimLoop* loop, std::function<void()> run) {
  const std::uint64_t sequence = next_sequence_++;
  if (free_.empty()) {
    free_.push_back(static_cast<std::uint32_t>(events_.size()));
    events_.emplace_back();
  }
  const std::uint32_t place = free_.back();
  free_.pop_back();
  events_[place] = {time, sequence, loop, std::move(run)};
  heap_.push_back({time, sequence, place});
  std::push_heap(heap_.begin(), heap_.end(), IsLater{});
}

Event EventQueue::pop() {
  std::pop_heap(heap_.begin(), heap_.end(), IsLater{});
  const std::uint32_t place = heap_.back().event;
  heap_.pop_back();
  free_.push_back(place);
  return std::exchange(events_[place], {});
}

void EventQueue::drop_of(const SimLoop* loop) {
  // Destroying a task may destroy a stream, which may ask for events: so take them out first.
  std::vector<Event> dropped;
  std::erase_if(heap_, [&](const Due& due) {
    if (events_[due.event].loop != loop) return false;
    dropped.push_back(std::exchange(events_[due.event], {}));
    free_.push_back(due.event);
    return true;
  });
  std::make_heap(heap_.begin(), heap_.end(), IsLater{});
}

void EventQueue::clear() {
  while (!heap_.empty()) {
    heap_.clear();
    free_.clear();
    const std::vector<Event> dropped = std::exchange(events_, {});
  }
}

}  // namespace ringhold::sim

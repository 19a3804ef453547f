#include "dataserver/store/types/stream/stream_producers.h"

namespace ringhold {

// Estimates the memory of one remembered entry. It counts one node in each of the four containers, as if
// every entry had its own producer.
std::size_t StreamProducers::bytes_of(const Names& names) {
  constexpr std::size_t kNodesBytes = 368;
  return kNodesBytes + 2 * names.first.size() + names.second.size();
}

std::size_t StreamProducers::recount_bytes() const {
  std::size_t bytes = 0;
  for (const auto& [names, kept] : ids_) bytes += bytes_of(names);
  return bytes;
}

std::optional<StreamId> StreamProducers::find(std::string_view producer, std::string_view name) const {
  const auto found = ids_.find({producer, name});
  return found == ids_.end() ? std::nullopt : std::optional(found->second.id);
}

std::size_t StreamProducers::count_of(std::string_view producer) const {
  const auto found = counts_by_producer_.find(producer);
  return found == counts_by_producer_.end() ? 0 : found->second;
}

ProducedEntry StreamProducers::oldest_of(std::string_view producer) const {
  const auto& [own, id, name] = *by_producer_.lower_bound({producer, StreamId(), std::string_view()});
  return {own, name, id};
}

std::pair<std::size_t, std::size_t> StreamProducers::count_remembered(UnixMs now) const {
  std::pair counts(counts_by_producer_.size(), size());
  std::map<std::string_view, std::size_t> over;
  for (const auto& [id, names] : by_age_) {
    if (!marks.is_over(id, now)) break;
    --counts.second;
    if (++over[names.first] == count_of(names.first)) --counts.first;
  }
  return counts;
}

void StreamProducers::for_each(const std::function<void(const ProducedEntry&)>& visit) const {
  for (const auto& [producer, id, name] : by_producer_) visit({producer, name, id});
}

bool StreamProducers::add(CountedHeap& heap, const ProducedEntry& entry) {
  const auto [place, is_new] = ids_.try_emplace({entry.producer, entry.name});
  if (!is_new) return false;
  // Extracting the node keeps its address, so its key can be changed to point into the node's own bytes.
  auto node = ids_.extract(place);
  node.mapped() = {entry.id, std::string(entry.producer).append(entry.name)};
  const std::string_view bytes = node.mapped().bytes;
  const Names names =
      node.key() = {bytes.substr(0, entry.producer.size()), bytes.substr(entry.producer.size())};
  ids_.insert(std::move(node));
  by_age_.emplace(entry.id, names);
  by_producer_.emplace(names.first, entry.id, names.second);
  ++counts_by_producer_[std::string(names.first)];
  heap.enter(bytes_of(names));
  return true;
}

bool StreamProducers::remove(CountedHeap& heap, std::string_view producer, std::string_view name) {
  const auto found = ids_.find({producer, name});
  if (found == ids_.end()) return false;
  const auto& [names, kept] = *found;
  heap.leave(bytes_of(names));
  by_age_.erase({kept.id, names});
  by_producer_.erase({names.first, kept.id, names.second});
  if (const auto count = counts_by_producer_.find(producer); --count->second == 0)
    counts_by_producer_.erase(count);
  ids_.erase(found);
  return true;
}

bool StreamProducers::free_some(CountedHeap& heap, std::size_t& steps) {
  for (; steps > 0 && !ids_.empty(); --steps) remove(heap, oldest().producer, oldest().name);
  return ids_.empty();
}

}  // namespace ringhold

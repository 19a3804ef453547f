// The compaction of streams (see Relocator). A node of a standard container is moved by inserting a new node.
#include "dataserver/store/memory/relocator.h"
#include "dataserver/store/types/stream/stream_value.h"

namespace ringhold {

namespace {

template <typename Map>
typename Map::iterator relocate_node(Relocator& relocator, Map& map, typename Map::iterator node) {
  if (!relocator.selects_apart(&*node, sizeof(*node))) return node;
  const auto old = map.extract(node);
  return map.emplace(old.key(), std::move(old.mapped())).first;
}

}  // namespace

bool ItemsById::compact(Relocator& relocator) {
  return relocator.compact(list_);
}

bool StreamGroup::compact(Relocator& relocator) {
  std::optional<std::string>& name = relocator.cursor().inner;
  if (!name && !pending_.compact(relocator)) return false;
  bool is_first = true;
  for (auto at = consumers_.lower_bound(name.value_or("")); at != consumers_.end(); ++at) {
    name = at->first;
    if (!std::exchange(is_first, false) && relocator.is_spent()) return false;
    at = relocate_node(relocator, consumers_, at);
    by_number_.at(at->second.number) = at;
    relocate_node(relocator, by_number_, by_number_.find(at->second.number));
    if (!at->second.pending.compact(relocator)) return false;
  }
  name.reset();
  return true;
}

bool StreamProducers::compact(Relocator& relocator) {
  std::string& producer = relocator.cursor().outer;
  std::optional<std::string>& name = relocator.cursor().inner;
  bool is_first = true;
  for (auto next = ids_.lower_bound({producer, name.value_or("")}); next != ids_.end();) {
    const auto& node = *next++;
    producer = node.first.first;
    const ProducedEntry entry{producer, name.emplace(node.first.second), node.second.id};
    if (!std::exchange(is_first, false) && relocator.is_spent()) return false;
    if (!relocator.selects_apart(&node, sizeof(node))) continue;
    remove(relocator.heap(), entry.producer, entry.name);
    add(relocator.heap(), entry);
  }
  return true;
}

bool StreamValue::compact_groups(Relocator& relocator) {
  std::string& name = relocator.cursor().outer;
  bool is_first = true;
  for (auto at = groups_.lower_bound(name); at != groups_.end(); ++at) {
    name = at->first;
    if (!std::exchange(is_first, false) && relocator.is_spent()) return false;
    at = relocate_node(relocator, groups_, at);
    if (relocator.selects_apart(at->second.get(), sizeof(StreamGroup)))
      at->second = std::make_unique<StreamGroup>(std::move(*at->second));
    if (!at->second->compact(relocator)) return false;
  }
  return true;
}

Collection* StreamValue::relocate(Relocator& relocator) {
  return relocator.move_object(this);
}

bool StreamValue::compact(Relocator& relocator) {
  const GrowthCount growth(relocator.heap(), bytes_);
  if (relocator.selects_apart(producers_.get(), sizeof(StreamProducers)))
    producers_ = std::make_unique<StreamProducers>(std::move(*producers_));
  return relocator.part([&] { return entries_.compact(relocator); }) &&
         relocator.part([&] { return compact_groups(relocator); }) &&
         (producers_ == nullptr || producers_->compact(relocator));
}

}  // namespace ringhold

// The part of SpreadWait that watches several keys of one shard with a single request (OfferMode::kShard).
// The events of that request put the keys into the same states as separate requests would.
#include <algorithm>
#include <utility>

#include "cluster/upstream/limits.h"
#include "cluster/upstream/router.h"
#include "cluster/upstream/spread_wait.h"
#include "common/base/text.h"
#include "common/command/wait_time.h"
#include "common/resp/memory_errors.h"

namespace ringhold {

// The keys after a key with an element do not matter, unless the pop from that key finds nothing.
void SpreadWait::watch_unasked_keys() {
  using ShardKeys = std::pair<const ShardUpstream*, std::vector<std::size_t>>;
  const bool may_share =
      blocks() && row_.group != CommandGroup::kStream && arguments_.size() <= limits::kShardOfferBytesMax;
  std::vector<ShardKeys> shards;
  for (std::size_t index = 0; index < keys_.size() && keys_[index].state != State::kOffered; ++index) {
    if (keys_[index].state != State::kUnasked) continue;
    const ShardUpstream* upstream = router_.upstream_of(slot_of(per_key_commands_.key(index)));
    if (!may_share || keys_[index].needs_own_offer || upstream == nullptr) {
      watch_key(index);
      continue;
    }
    auto shard = std::ranges::find(shards, upstream, &ShardKeys::first);
    if (shard == shards.end()) shard = shards.insert(shard, {upstream, {}});
    shard->second.push_back(index);
  }
  for (ShardKeys& shard : shards)
    shard.second.size() == 1 ? watch_key(shard.second.front()) : watch_keys_of_shard(std::move(shard.second));
}

// The shard needs only the keys and their type, so the simplest pop is sent in place of the client's command.
void SpreadWait::watch_keys_of_shard(std::vector<std::size_t> indexes) {
  const std::uint64_t tag = first_multi_key_tag() + shard_offers_sent_++;
  const std::size_t first = indexes.front();
  const CommandId pop = row_.group == CommandGroup::kList ? CommandId::kBlpop : CommandId::kBzpopmin;
  std::vector<std::string_view> args = {command_row(pop).name};
  for (const std::size_t index : indexes) {
    args.push_back(per_key_commands_.key(index));
    mark_asked(keys_[index], tag);
  }
  args.emplace_back("0");
  shard_offers_[tag].indexes = std::move(indexes);
  send_offer(first, OfferMode::kShard, std::move(args), tag);
}

// After a change of leader the request is resent unchanged, so its events may refer to keys that it no longer
// covers.
void SpreadWait::on_shard_event(std::uint64_t tag, std::string_view event, std::string_view text) {
  ShardOffer& offer = shard_offers_.at(tag);
  if (offer.is_over) return;
  offer.has_answered = true;
  const std::size_t at = parse_uint64(text).value_or(SIZE_MAX);
  if (at >= offer.indexes.size() + (event == kKeyIsEmpty ? 1 : 0))
    return release_keys(tag, /*need_own_offers=*/true);
  if (event == kKeyIsLeftOut) return release_key(keys_[offer.indexes[at]], tag, /*needs_own_offer=*/true);
  for (const std::size_t index : std::span(offer.indexes).first(at)) {
    if (keys_[index].shard_offer != tag) continue;
    keys_[index].state = State::kEmpty;
    keys_[index].was_checked = true;
  }
  if (event == kKeyIsEmpty) return;
  KeyWait& key = keys_[offer.indexes[at]];
  if (key.shard_offer != tag) return release_keys(tag, /*need_own_offers=*/false);
  has_late_element_ = has_late_element_ || (key.state == State::kEmpty && event == kKeyIsOffered);
  key.state = State::kOffered;
  key.was_checked = offer.is_over = true;
}

// A nil reply means that one of the keys has moved.
void SpreadWait::on_shard_reply(std::uint64_t tag, const TypedReply& reply) {
  ShardOffer& offer = shard_offers_.at(tag);
  if (offer.is_over) return;
  if (!reply.is_error()) return release_keys(tag, /*need_own_offers=*/false);
  offer.is_over = true;
  // The command ends at this key at the latest, so the later keys need no answer.
  const auto first = std::ranges::find(keys_, tag, &KeyWait::shard_offer);
  if (first != keys_.end()) store_key_reply(*first, reply);
}

void SpreadWait::release_key(KeyWait& key, std::uint64_t tag, bool needs_own_offer) {
  if (key.shard_offer != tag) return;
  key.state = State::kUnasked;
  key.shard_offer = 0;
  key.needs_own_offer = needs_own_offer;
}

void SpreadWait::release_keys(std::uint64_t tag, bool need_own_offers) {
  ShardOffer& offer = shard_offers_.at(tag);
  offer.is_over = true;
  for (const std::size_t index : std::exchange(offer.indexes, {}))
    release_key(keys_[index], tag, need_own_offers);
}

void SpreadWait::end_released_offers() {
  for (auto next = shard_offers_.begin(); next != shard_offers_.end();) {
    const auto offer = next++;
    if (!offer->second.indexes.empty()) continue;
    request_sender_.cancel_wait(offer->first);
    shard_offers_.erase(offer);
  }
}

// Releases the elements that other shards have reserved for this client. A pop nearly always succeeds, so
// this does not wait for its commit. The request to a shard that has not answered stays open, because a new
// request would have to be waited for again.
void SpreadWait::decline_shard_offers() {
  for (const auto& [tag, offer] : shard_offers_) {
    if (offer.has_answered) release_keys(tag, /*need_own_offers=*/false);
  }
  end_released_offers();
}

}  // namespace ringhold

#include "dataserver/session/held_memory.h"

#include <algorithm>

#include "common/base/channel_kind.h"
#include "common/base/glob.h"

namespace ringhold {

std::size_t bytes_to_hold(const CommandRow& row, std::span<const std::string_view> args) {
  // The nodes of the maps that a name stands in, here and in its holder.
  constexpr std::size_t kSubscriptionBytes = 512;
  constexpr std::size_t kWaitBytesPerWord = 384;
  constexpr std::size_t kNameCopies = 4;
  std::size_t bytes = 0;
  std::size_t longest = 0;
  for (const std::string_view argument : args) {
    bytes += kNameCopies * argument.size();
    longest = std::max(longest, argument.size());
  }
  // XREADGROUP has its group in the queue of each stream.
  if (row.id == CommandId::kXreadgroupWait) bytes += args.size() * longest;
  if (!row.has(kPubSub)) return bytes + kWaitBytesPerWord * args.size();
  const bool is_pattern = args[2].starts_with(static_cast<char>(ChannelKind::kPattern));
  return bytes + kSubscriptionBytes + (is_pattern ? Glob::bytes_for(args[1]) : 0);
}

bool HeldMemory::add(Name request, std::uint64_t client, std::size_t bytes) {
  const Name name{request.first, client};
  const auto known = clients_.find(name);
  const std::size_t own = bytes + (known == clients_.end() ? 0 : known->second.bytes);
  while (bytes_ + bytes > bytes_max_) {
    if (by_bytes_.empty() || by_bytes_.rbegin()->first <= own) return false;
    const Name largest = by_bytes_.rbegin()->second;
    const std::set<std::uint64_t> numbers = clients_.at(largest).requests;
    for (const std::uint64_t number : numbers) {
      if (!requests_.contains({largest.first, number})) continue;
      remove({largest.first, number});
      evict_({largest.first, number});
    }
  }
  if (!requests_.try_emplace(request, Request{client, bytes}).second) return true;
  Client& holder = clients_[name];
  holder.requests.insert(request.second);
  set_bytes(name, holder, holder.bytes + bytes);
  return true;
}

void HeldMemory::remove(Name request) {
  const auto removed = requests_.extract(request);
  if (!removed) return;
  const Name name{request.first, removed.mapped().client};
  Client& client = clients_.at(name);
  client.requests.erase(request.second);
  set_bytes(name, client, client.bytes - removed.mapped().bytes);
  if (client.requests.empty()) clients_.erase(name);
}

void HeldMemory::remove_link(std::uint64_t link) {
  for (auto next = requests_.lower_bound({link, 0}); next != requests_.end() && next->first.first == link;)
    remove((next++)->first);
}

void HeldMemory::set_bytes(Name name, Client& client, std::size_t bytes) {
  by_bytes_.erase({client.bytes, name});
  bytes_ = bytes_ - client.bytes + bytes;
  client.bytes = bytes;
  if (bytes > 0) by_bytes_.emplace(bytes, name);
  reserved_.resize(bytes_);
}

}  // namespace ringhold

#include "dataserver/session/held_memory.h"

#include <algorithm>

#include "common/base/channel_kind.h"
#include "common/base/glob.h"

namespace ringhold {

std::size_t bytes_to_hold(const CommandRow& row, std::span<const std::string_view> args) {
  // These constants estimate the map nodes that store a channel or key name, here and in HeldRequests.
  constexpr std::size_t kSubscriptionBytes = 512;
  constexpr std::size_t kWaitBytesPerWord = 384;
  constexpr std::size_t kNameCopies = 4;
  std::size_t bytes = 0;
  std::size_t longest = 0;
  for (const std::string_view argument : args) {
    bytes += kNameCopies * argument.size();
    longest = std::max(longest, argument.size());
  }
  // XREADGROUP stores the name of its group in the wait queue of each stream.
  if (row.id == CommandId::kXreadgroupWait) bytes += args.size() * longest;
  if (!row.has(kPubSub)) return bytes + kWaitBytesPerWord * args.size();
  const bool is_pattern = args[2].starts_with(static_cast<char>(ChannelKind::kPattern));
  return bytes + kSubscriptionBytes + (is_pattern ? Glob::bytes_for(args[1]) : 0);
}

bool HeldMemory::add(ClientKey client, std::uint64_t request, std::size_t bytes) {
  const auto known = clients_.find(client);
  const std::size_t own = bytes + (known == clients_.end() ? 0 : known->second.bytes);
  while (total_bytes_ + bytes > bytes_max_) {
    if (clients_by_bytes_.empty() || clients_by_bytes_.rbegin()->first <= own) return false;
    const ClientKey largest = clients_by_bytes_.rbegin()->second;
    Client evicted = std::move(clients_.extract(largest).mapped());
    set_bytes(largest, evicted, 0);
    for (const auto& entry : evicted.requests) evict_(largest.first, entry.first);
  }
  Client& holder = clients_[client];
  if (holder.requests.emplace(request, bytes).second) set_bytes(client, holder, holder.bytes + bytes);
  return true;
}

void HeldMemory::remove(ClientKey client, std::uint64_t request) {
  const auto found = clients_.find(client);
  if (found == clients_.end()) return;
  Client& holder = found->second;
  if (const auto removed = holder.requests.extract(request))
    set_bytes(client, holder, holder.bytes - removed.mapped());
  if (holder.requests.empty()) clients_.erase(found);
}

void HeldMemory::set_bytes(ClientKey name, Client& client, std::size_t bytes) {
  clients_by_bytes_.erase({client.bytes, name});
  total_bytes_ = total_bytes_ - client.bytes + bytes;
  client.bytes = bytes;
  if (bytes > 0) clients_by_bytes_.emplace(bytes, name);
  reserved_memory_.resize(total_bytes_);
}

}  // namespace ringhold

// HeldMemory: counts the waiting commands and subscriptions that a data server holds, by client, and keeps
// them within their share of --buffer-memory. When that is full, the client that holds most loses all that it
// has there, so no client can use up the room of the others. One per server.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <span>
#include <string_view>
#include <utility>

#include "common/command/command_table.h"
#include "common/reactor/buffer_memory.h"

namespace ringhold {

// An upper bound of what a data server needs to hold this command.
std::size_t bytes_to_hold(const CommandRow& row, std::span<const std::string_view> args);

class HeldMemory {
 public:
  // A client, by the number of its link and its number there.
  using Name = std::pair<std::uint64_t, std::uint64_t>;
  // Ends a request, which does not count any more.
  using Evict = std::function<void(std::uint64_t link, std::uint64_t request)>;

  HeldMemory(BufferMemory& memory, Evict evict)
      : bytes_max_(limits::link_share(memory.limit())), reserved_(memory), evict_(std::move(evict)) {}

  // False if the request must be refused, because its own client would hold most.
  bool add(Name client, std::uint64_t request, std::size_t bytes);
  // Ignores a request that does not count.
  void remove(Name client, std::uint64_t request);

 private:
  struct Client {
    std::size_t bytes = 0;
    std::map<std::uint64_t, std::size_t> requests;  // the bytes of each
  };
  void set_bytes(Name name, Client& client, std::size_t bytes);

  const std::size_t bytes_max_;
  BufferMemory::Reservation reserved_;
  Evict evict_;
  std::map<Name, Client> clients_;
  std::set<std::pair<std::size_t, Name>> by_bytes_;  // the clients
  std::size_t bytes_ = 0;
};

}  // namespace ringhold

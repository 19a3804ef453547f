// HeldMemory counts, for each client, the memory of the blocking commands and subscriptions that a data
// server holds. It keeps the total within a share of --buffer-memory. When the share is full, all requests of
// the client that uses the most memory are evicted, so no client can crowd out the others. Each server has
// one instance.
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

// Returns an upper bound of the memory that a data server needs to hold this command.
std::size_t bytes_to_hold(const CommandRow& row, std::span<const std::string_view> args);

class HeldMemory {
 public:
  // Identifies a client by the id of its link and by its id on that link.
  using ClientKey = std::pair<std::uint64_t, std::uint64_t>;
  // Called to end an evicted request. The request has already been removed from the count.
  using Evict = std::function<void(std::uint64_t link, std::uint64_t request)>;

  HeldMemory(BufferMemory& memory, Evict evict)
      : bytes_max_(limits::link_share(memory.limit())), reserved_memory_(memory), evict_(std::move(evict)) {}

  // Adds a request's memory to its client's total, and evicts larger clients if necessary. Returns false if
  // the request must be refused, because the memory is full and its own client would use the most.
  bool add(ClientKey client, std::uint64_t request, std::size_t bytes);
  // Stops counting a request. Does nothing if the request is not counted.
  void remove(ClientKey client, std::uint64_t request);

 private:
  // The blocking commands and subscriptions of one client, and their total size.
  struct Client {
    std::size_t bytes = 0;
    std::map<std::uint64_t, std::size_t> requests;  // Maps a request's number to its size in bytes.
  };
  void set_bytes(ClientKey name, Client& client, std::size_t bytes);

  const std::size_t bytes_max_;
  BufferMemory::Reservation reserved_memory_;
  // Ends a request that was evicted for lack of memory.
  Evict evict_;
  std::map<ClientKey, Client> clients_;
  std::set<std::pair<std::size_t, ClientKey>>
      clients_by_bytes_;  // The clients, ordered by the memory that they use.
  std::size_t total_bytes_ = 0;
};

}  // namespace ringhold

// ReplicaAcks: clients that wait until followers have everything written so far (WAIT).
//
// Followers report which entries they have durably; this is checked at intervals while a client waits. A
// cache has no followers, so its clients get 0 when their time-out ends.
//
// Owned by the Node; on its loop.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <utility>

#include "cluster/raft/types.h"
#include "common/reactor/world.h"
#include "dataserver/blocking/blocked_clients.h"

namespace ringhold {

struct Node;

class ReplicaAcks {
 public:
  explicit ReplicaAcks(Node& node);

  void add(WaitingClient& client, std::uint64_t tag, std::uint64_t wanted);
  // The client's time-out has ended.
  void end(WaitingClient& client, std::uint64_t tag);
  void forget(const WaitingClient& client);

 private:
  struct Watch {
    raft::LogIndex index;
    std::uint64_t wanted = 0;
    bool is_over = false;
  };
  std::uint64_t copies_of(raft::LogIndex index) const;
  void look();

  Node& node_;
  std::map<std::pair<WaitingClient*, std::uint64_t>, Watch> watches_;
  std::unique_ptr<Timer> timer_;
};

}  // namespace ringhold

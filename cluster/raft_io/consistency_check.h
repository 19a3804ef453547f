// ConsistencyCheck: finds out whether this replica's state differs from those of the others.
//
// It asks the voters for their digests of the entries that it has applied since it last asked. Each replica
// judges only itself, whatever its role:
//
//   a majority of the voters has its digest   ─▶ it goes on to later entries
//   a majority has one other digest           ─▶ outvoted: it is refilled, and asks no more until then
//   a voter differs, and there is no majority ─▶ in dispute: nothing is changed, since either may be right.
//   It
//                                                goes on, and also repeats this question
//
// Owned by the driver, on its loop.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "cluster/raft/core.h"
#include "cluster/raft_io/check_messages.h"
#include "cluster/raft_io/digest_history.h"
#include "common/reactor/world.h"

namespace ringhold::raft_io {

class ConsistencyCheck {
 public:
  // `majority` agrees on a state that contains the entry `last`.
  using Outvoted = std::function<void(std::vector<raft::ReplicaId> majority, raft::LogIndex last)>;
  // The references must outlive it.
  ConsistencyCheck(const World& world, const raft::Core& core, const DigestHistory& history, SendCheck send,
                   Outvoted on_outvoted);

  // Call it when the history has grown.
  void on_applied();
  void take(raft::ReplicaId from, const DigestQuestion& question);
  void take(raft::ReplicaId from, const DigestAnswer& answer);
  // Forgets what was found, because the state is another replica's now.
  void start_over();

  bool differs() const { return is_outvoted_ || dispute_.has_value(); }
  // How often it was outvoted or came into dispute.
  std::uint64_t differences() const { return differences_; }

 private:
  struct Round {
    EntryRange range;
    std::uint64_t own = 0;
    std::map<raft::ReplicaId, DigestAnswer> answers = {};
    int tries = 0;
  };

  void on_timer();
  void begin_round();
  void ask(Round& round);
  void judge_round();
  void judge_dispute();
  // The voters that have this digest.
  std::vector<raft::ReplicaId> holders(const Round& round, std::uint64_t digest) const;
  bool is_confirmed(const Round& round) const;
  bool has_opponent(const Round& round) const;
  // True if a majority has another digest; all rounds have ended then.
  bool yield_if_outvoted(const Round& round);

  const raft::Core& core_;
  const DigestHistory& history_;
  SendCheck send_;
  Outvoted on_outvoted_;
  std::unique_ptr<Timer> timer_;
  raft::LogIndex checked_;  // it has asked about the entries up to here
  std::optional<Round> round_;
  std::optional<Round> dispute_;  // the latest
  bool is_outvoted_ = false;
  std::uint64_t differences_ = 0;
};

}  // namespace ringhold::raft_io

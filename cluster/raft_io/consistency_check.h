// ConsistencyCheck finds out whether this replica's state differs from the states of the other replicas.
//
// It periodically asks the voters for their digests of the entries that this replica has applied since the
// last check. Each replica judges only itself, whatever its role. There are three outcomes:
//
// - A majority of the voters has the same digest as this replica. The check continues with later entries.
// - A majority agrees on a different digest. This replica is outvoted. It is refilled (refill.h), and stops
//   checking until then.
// - Some voter differs, and no digest has a majority. This replica is in dispute. Nothing is changed, because
//   either side may be right. The check continues with later entries, and also repeats the disputed question.
//
// Owned by the Driver, on its event loop.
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
  // Called when the replicas in `majority` agree on a different state that includes the entry `last`.
  using Outvoted = std::function<void(std::vector<raft::ReplicaId> majority, raft::LogIndex last)>;
  // The references must outlive this object.
  ConsistencyCheck(const World& world, const raft::Core& core, const DigestHistory& history, SendCheck send,
                   Outvoted on_outvoted);

  // Call this when an entry has been applied and added to the DigestHistory.
  void on_applied();
  void on_message(raft::ReplicaId from, const DigestQuestion& question);
  void on_message(raft::ReplicaId from, const DigestAnswer& answer);
  // Forgets all findings. Call this when the state has been replaced by another replica's state.
  void start_over();

  bool differs() const { return is_outvoted_ || dispute_.has_value(); }
  // Returns how often this replica's state was found to differ from that of other voters.
  std::uint64_t differences() const { return difference_count_; }

 private:
  struct Round {
    EntryRange range;
    std::uint64_t own_digest = 0;
    std::map<raft::ReplicaId, DigestAnswer> answers = {};
    int tries = 0;
  };

  void on_timer();
  void begin_round();
  void ask_voters(Round& round);
  void judge_round();
  void judge_dispute();
  // Returns the voters that have this digest.
  std::vector<raft::ReplicaId> voters_with_digest(const Round& round, std::uint64_t digest) const;
  bool is_confirmed(const Round& round) const;
  bool has_differing_voter(const Round& round) const;
  // Returns true if a majority has a different digest. In that case, checking stops and `on_outvoted_` is
  // called.
  bool report_if_outvoted(const Round& round);

  const raft::Core& core_;
  const DigestHistory& history_;
  SendCheck send_;
  Outvoted on_outvoted_;
  std::unique_ptr<Timer> check_timer_;
  raft::LogIndex checked_up_to_;  // The other replicas have been asked about the entries up to this index.
  std::optional<Round> round_;
  // The latest comparison in which the digests differed and none had a majority.
  std::optional<Round> dispute_;
  bool is_outvoted_ = false;
  std::uint64_t difference_count_ = 0;
};

}  // namespace ringhold::raft_io

// Authority: decides the next topology, at the leader of the shard that the present one names as its
// authority. Every Node has this object, whether its shard is the authority or not.
//
// A durable shard decides through its log: a new topology is an entry, checked by compare-and-set, and is not
// published before it is committed. So two leaders that do not know of each other cannot make different
// decisions. A leader makes one change at a time, based on the one before: edits first, then all hand-overs
// of slots that were requested meanwhile, together.
//
// The rules are in cluster/control/decision.h.
#pragma once

#include <array>
#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "cluster/control/decision.h"
#include "cluster/peer/messages.h"
#include "common/reactor/clock.h"
#include "common/reactor/scheduler.h"

namespace ringhold {

struct Node;

class Authority {
 public:
  explicit Authority(Node& node);

  // Carries out the request, or refuses it. `done` gets the answer, perhaps at once. After kApplied and
  // kConflict, node.topology is the one that the sender should see.
  using Done = std::function<void(const EditResultMessage&)>;
  void take(const EditMessage& message, const Done& done);
  // Whether this server decides the next topology.
  bool may_decide() const;
  // Whether this server's shard has made the present topology, the one after `before`, and so has to tell all
  // who are connected to it.
  bool has_made_topology(const TopologyPtr& before) const;

 private:
  using Say = std::function<void(EditStatus status, const std::string& message)>;
  struct Edit {
    EditMessage message;  // without its servers
    std::string servers;
    Say say;
  };

  control::Decider decider() const;
  bool leads_its_log() const;
  void decide_next();
  void make_edit(Edit edit);
  void found(const Topology& topology, const Say& say);
  std::chrono::microseconds until_settling() const;
  void settle_hand_overs();
  void make(const Topology& next, const Say& say);
  void make_by_log(const Topology& next, const Say& say);
  void say_whether_settled(TopologyVersion version, const Say& say) const;

  Node& node_;
  std::deque<Edit> edits_;                            // edits that wait for the current change
  std::vector<std::pair<HandOver, Say>> hand_overs_;  // likewise
  std::unique_ptr<Timer> later_;                      // for hand_overs_
  std::array<MonoTime, 4> settled_at_{};  // when the last topologies with hand-overs were made, ascending
  bool is_deciding_ = false;
  bool has_decided_ = false;  // since its start
};

}  // namespace ringhold

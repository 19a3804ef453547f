// Shipment: all that one attempt sends to the shard that takes over slots, cut into steps: keys, kept
// replies, functions and the texts of scripts. Whatever is large goes ahead of the fence.
//
// Owned by the SlotMigrator, from the target's answer to the first step on.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "dataserver/migration/reply_copy.h"
#include "dataserver/migration/slot_copy.h"
#include "dataserver/migration/step_size.h"
#include "dataserver/shard/local_shard.h"

namespace ringhold {

class Shipment {
 public:
  // `target`: the level of the receiver's log.
  Shipment(LocalShard& shard, const SlotSet& slots, ReleaseLevel target);

  struct Step {
    std::vector<std::string> earlier;  // see Arrival
    SlotCopy::Piece keys;
    std::string replies;
    std::string functions;
    bool has_functions_ahead = false;
    bool is_last = false;
    std::vector<ScriptText> scripts;
    // As views into this step.
    void put_into(Arrival& arrival) const;
  };
  // With `is_fenced`, the step that takes the rest is the last one.
  Step next(bool is_fenced);
  // The target has taken the last step after that time.
  void on_taken(std::chrono::microseconds took);
  std::size_t last_step_bytes() const { return last_step_bytes_; }
  // The number of the last steps that have each taken all that was left.
  int rounds() const { return rounds_; }
  // Whether the rest is small enough to go behind a fence, by its limits and by the speed of the way.
  bool is_nearly_done() const;
  // About what is left of changed keys and replies.
  std::size_t bytes_left() const;
  const SlotCopy& keys() const { return keys_; }

 private:
  bool takes_replies_ahead() const;
  // So much of each kind may go behind the fence.
  std::size_t little_bytes(std::size_t limit) const { return std::min(limit, step_size_.quick_bytes()); }
  void take_keys(Step& step, std::size_t pieces);
  void take_functions(Step& step);
  void take_scripts(Step& step);
  bool has_large_functions() const;
  std::vector<ScriptText> unsent_scripts() const;
  bool has_large_scripts() const;

  LocalShard& shard_;
  SlotSet slots_;
  ReleaseLevel target_;
  SlotCopy keys_;
  ReplyCopy replies_;
  std::optional<std::uint64_t> functions_sent_;  // their version
  std::set<std::uint64_t> scripts_sent_;         // their hashes
  bool has_sent_scripts_ = false;
  StepSize step_size_;
  std::size_t last_step_bytes_ = 0;  // about
  int rounds_ = 0;
};

}  // namespace ringhold

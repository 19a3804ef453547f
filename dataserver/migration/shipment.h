// Shipment produces everything that one attempt to migrate slots sends to the target shard: keys, recorded
// replies, functions and script texts. It divides this data into messages, called steps. Anything large is
// sent while the slots are still served, before they are frozen for their hand-over.
//
// The SlotMigrator creates a Shipment when the target has answered its first message.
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
  // `target` is the level of the receiver's log.
  Shipment(LocalShard& shard, const SlotSet& slots, ReleaseLevel target);

  // The contents of one message to the target shard.
  struct Step {
    std::vector<std::string> earlier;  // Encoded pieces of keys that precede `keys`. See Arrival.
    SlotCopy::Piece keys;
    std::string replies;    // The encoded replies that the shard has recorded under stamps.
    std::string functions;  // The encoded function libraries, or empty if this message has none.
    // True if an earlier message has already carried the current function libraries.
    bool has_functions_ahead = false;
    // True if this message completes the data of the migration.
    bool is_last = false;
    std::vector<ScriptText> scripts;
    // Fills `arrival` with views into this object.
    void put_into(Arrival& arrival) const;
  };
  // Returns the next message for the target. `is_fenced` is true once the slots are frozen. In that case, the
  // message that carries everything remaining is marked with `is_last`.
  Step next(bool is_fenced);
  // Called when the target has accepted the previous message. `took` is the time that this needed.
  void on_accepted(std::chrono::microseconds took);
  std::size_t last_step_bytes() const { return last_step_bytes_; }
  // Returns how many messages in a row have each carried all the changes that were unsent at the time. A high
  // number means that clients keep making too many new changes.
  int rounds() const { return rounds_; }
  // Returns true if the remainder is small enough to be sent while the slots are frozen, given the limits and
  // the measured transfer speed.
  bool is_nearly_done() const;
  // Returns the estimated size of the changed keys and replies that are left to send.
  std::size_t bytes_left() const;
  const SlotCopy& keys() const { return key_copy_; }

 private:
  // Returns how many bytes of one kind of data may still be unsent when the slots are frozen for their
  // hand-over.
  std::size_t bytes_allowed_after_fence(std::size_t limit) const {
    return std::min(limit, step_size_.fast_step_bytes());
  }
  void take_keys(Step& step, std::size_t pieces);
  void take_functions(Step& step);
  void take_scripts(Step& step);
  // Returns true if the unsent function libraries are too large to be sent while the slots are frozen.
  bool has_large_functions() const;
  std::vector<ScriptText> unsent_scripts() const;
  // Returns true if the unsent scripts are too large to be sent while the slots are frozen.
  bool has_large_scripts() const;

  LocalShard& shard_;
  SlotSet slots_;
  SlotCopy key_copy_;     // Produces the keys that are left to send.
  ReplyCopy reply_copy_;  // Produces the recorded replies that are left to send.
  std::optional<std::uint64_t> sent_functions_version_;  // The version of the functions that were sent.
  std::set<std::uint64_t> sent_script_hashes_;           // The hashes of the scripts that were sent.
  bool has_sent_scripts_ = false;
  StepSize step_size_;
  std::size_t last_step_bytes_ = 0;  // The estimated size of the last message.
  int rounds_ = 0;                   // See rounds().
};

}  // namespace ringhold

// FlushWatch: makes a record of each flush that a replica executes. A leader may execute one ahead of its
// log, so the records wait here until their entry is applied.
#pragma once

#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "dataserver/replica/flush_record.h"
#include "dataserver/replica/shard_state.h"
#include "dataserver/store/flush_witness.h"

namespace ringhold {

class FlushWatch final : public FlushWitness {
 public:
  // `number` counts the flushes of one entry; `units` are about to be cleared.
  using Before = std::function<void(std::uint32_t number, const SlotSet& units)>;

  FlushWatch(ShardState& state, Before before);
  ~FlushWatch() override;
  FlushWatch(const FlushWatch&) = delete;
  FlushWatch& operator=(const FlushWatch&) = delete;

  bool empty() const { return records_.empty(); }
  // They have no time yet.
  std::vector<FlushRecord> take() { return std::exchange(records_, {}); }
  void clear() { records_.clear(); }

 private:
  void before_flush(DatabaseSet databases) override;

  ShardState& state_;
  Before before_;
  std::vector<FlushRecord> records_;
};

}  // namespace ringhold

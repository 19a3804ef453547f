// FlushWatch creates a FlushRecord for each flush that a replica executes. A leader may execute a flush
// before its commit, so the records wait here until their entry is applied.
#pragma once

#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "dataserver/replica/flush_record.h"
#include "dataserver/replica/shard_state.h"
#include "dataserver/store/keyspace/flush_witness.h"

namespace ringhold {

class FlushWatch final : public FlushWitness, public DeletionWitness {
 public:
  // Called just before the slots and unsharded databases in `units` are cleared. `number` is the index of the
  // flush within its log entry.
  using BeforeFlush = std::function<void(std::uint32_t number, const SlotSet& units)>;

  FlushWatch(ShardState& state, BeforeFlush before);
  ~FlushWatch() override;
  FlushWatch(const FlushWatch&) = delete;
  FlushWatch& operator=(const FlushWatch&) = delete;

  bool empty() const { return records_.empty() && marks_.empty(); }
  // Removes and returns the records. Their time is not set yet.
  std::vector<FlushRecord> take() { return std::exchange(records_, {}); }
  std::vector<FlushMark> take_marks() { return std::exchange(marks_, {}); }
  void clear() {
    records_.clear();
    marks_.clear();
  }

 private:
  void before_flush(DatabaseSet databases) override;
  void before_load(const LoadSpec& spec, DatabaseSet databases) override;
  void before_drop(const TenantTable& before, DatabaseSet databases) override;
  void on_mark(const FlushMark& mark) override { marks_.push_back(mark); }
  // Completes the record with this shard's slots and keys in the record's databases, and stores it.
  void add(FlushRecord record);

  ShardState& state_;
  BeforeFlush on_before_flush_;
  std::vector<FlushRecord> records_;
  // The status changes of earlier flushes, which wait until their log entry is applied.
  std::vector<FlushMark> marks_;
};

}  // namespace ringhold

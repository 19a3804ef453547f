// FlushWatch: makes a record of each flush that a replica executes. A leader may execute one ahead of its
// log, so the records wait here until their entry is applied.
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
  // `number` counts the flushes of one entry; `units` are about to be cleared.
  using Before = std::function<void(std::uint32_t number, const SlotSet& units)>;

  FlushWatch(ShardState& state, Before before);
  ~FlushWatch() override;
  FlushWatch(const FlushWatch&) = delete;
  FlushWatch& operator=(const FlushWatch&) = delete;

  bool empty() const { return records_.empty() && marks_.empty(); }
  // They have no time yet.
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
  // Fills in what this shard has of the record's databases.
  void add(FlushRecord record);

  ShardState& state_;
  Before before_;
  std::vector<FlushRecord> records_;
  std::vector<FlushMark> marks_;
};

}  // namespace ringhold

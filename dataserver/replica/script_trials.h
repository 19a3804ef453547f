// ScriptTrials decides for which scripts a leader prepares a rollback even if that is costly.
//
// A script that uses a key of another shard is rolled back, and runs again across shards. Without a saved state,
// the leader would have to reload all its keys for that. But saving a large value takes time in every batch. So a
// script is "on trial" only until that time has been spent in vain a few times. This is not replicated state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <unordered_map>

namespace ringhold::limits {

// The trial of a script ends when it has caused so many extra costs without using a key of another shard.
inline constexpr std::uint32_t kTrialCostsMax = 32;
// Above this number of scripts with extra costs, all trials begin anew.
inline constexpr std::size_t kTrialScriptsMax = 10'000;

}  // namespace ringhold::limits

namespace ringhold {

// `script` is a hash of the script's text or name.
class ScriptTrials {
 public:
  bool is_on_trial(std::uint64_t script) const {
    const auto found = costs_.find(script);
    return found == costs_.end() || found->second < limits::kTrialCostsMax;
  }
  // Must be called when a large value was saved for the script, or when a batch has ended early for it.
  void count_cost(std::uint64_t script) {
    if (costs_.size() >= limits::kTrialScriptsMax && !costs_.contains(script)) costs_.clear();
    ++costs_[script];
  }
  // Must be called when the script has used a key of another shard. Other proxies may send it here, too.
  void begin_anew(std::uint64_t script) { costs_.erase(script); }

 private:
  std::unordered_map<std::uint64_t, std::uint32_t> costs_;
};

}  // namespace ringhold

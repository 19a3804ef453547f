#include "common/process/key_sample.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

namespace ringhold {

// Marsaglia's xorshift64*. https://doi.org/10.18637/jss.v008.i14
std::uint32_t KeySample::draw(std::uint32_t below) {
  state_ ^= state_ >> 12U;
  state_ ^= state_ << 25U;
  state_ ^= state_ >> 27U;
  return static_cast<std::uint32_t>((state_ * 0x2545f4914f6cdd1dU) >> 32U) % below;
}

void KeySample::record(std::span<const std::string_view> args, std::span<const std::uint32_t> keys,
                       Database database, MonoTime now, TenantId tenant) {
  // A fixed distance would always meet the same key of a client that repeats itself.
  commands_left_ = 1 + draw(2 * limits::kKeySampleEvery - 1);
  const std::string_view key = args[keys[draw(static_cast<std::uint32_t>(keys.size()))]];
  if (uses_.size() < limits::kKeySampleUses) {
    uses_.emplace_back();
    next_ = uses_.size() - 1;
  }
  Use& use = uses_[next_];
  use.key = key.substr(0, limits::kKeySampleKeyBytesMax);
  if (key.size() > limits::kKeySampleKeyBytesMax) use.key += "...";
  use.database = database;
  use.at = now;
  use.tenant = tenant;
  next_ = (next_ + 1) % limits::kKeySampleUses;
}

std::vector<BusyKey> busiest_keys(std::span<const KeySample::Use> uses) {
  std::map<std::pair<Database, std::string_view>, std::size_t> counts;
  for (const KeySample::Use& use : uses) ++counts[{use.database, use.key}];
  std::vector<BusyKey> keys;
  keys.reserve(counts.size());
  for (const auto& [key, count] : counts) keys.push_back({std::string(key.second), key.first, count});
  std::stable_sort(keys.begin(), keys.end(),
                   [](const BusyKey& a, const BusyKey& b) { return a.uses > b.uses; });
  return keys;
}

}  // namespace ringhold

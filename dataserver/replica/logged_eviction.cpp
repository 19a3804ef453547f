#include "dataserver/replica/logged_eviction.h"

#include <optional>
#include <vector>

#include "common/base/limits.h"
#include "common/base/text.h"
#include "dataserver/replica/victim_commands.h"
#include "dataserver/store/memory/evictor.h"

namespace ringhold {

bool LoggedEviction::make_room(Replica& replica, std::uint64_t bytes_max, Evictable which) {
  if (under_way_ > 0) return true;
  if (store_.live_bytes(which) <= bytes_max) return false;
  std::vector<NamedKey> keys = store_.evictor().pick_victims(
      replica.log_time(), store_.live_bytes(which) - bytes_max, limits::kEvictKeysPerSlice, which);
  // Keys stay while a write to them may be in progress.
  std::erase_if(keys,
                [&](const NamedKey& key) { return replica.writes_to(slot_of(key.name, key.database)); });
  if (keys.empty()) return false;
  evicted_ = std::set<NamedKey>(keys.begin(), keys.end());
  for (const auto& [database, args] : unlink_commands(keys)) {
    if (!replica.leads()) break;
    const ByteBuffer encoded = encoded_arguments(args);
    ++under_way_;
    replica.submit({{RespVersion::k2, {}, encoded.view(), database}, 0, std::nullopt, /*is_followed=*/false},
                   *this, 0);
  }
  return true;
}

bool LoggedEviction::is_evicting(const NamedKey& key) const {
  return evicted_.contains(key);
}

void LoggedEviction::on_end(std::uint64_t /*tag*/, CommandEnd end, std::string_view text,
                            const Stamp& /*stamp*/) {
  if (--under_way_ == 0) evicted_.clear();
  if (end == CommandEnd::kDone && text.starts_with(':'))
    store_.count_evicted(parse_uint64(text.substr(1, text.find('\r') - 1)).value_or(0));
}

}  // namespace ringhold

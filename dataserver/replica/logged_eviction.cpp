#include "dataserver/replica/logged_eviction.h"

#include <functional>
#include <string>
#include <vector>

#include "common/base/limits.h"
#include "common/base/text.h"

namespace ringhold {

bool LoggedEviction::make_room(Replica& replica, std::uint64_t bytes_max, Evictable which) {
  if (under_way_) return true;
  if (store_.live_bytes(which) <= bytes_max) return false;
  const std::vector<NamedKey> keys = store_.pick_victims(
      replica.log_time(), store_.live_bytes(which) - bytes_max, limits::kEvictKeysPerSlice, which);
  // Those of one database; others have their turn next.
  Database database;
  std::vector<std::string_view> args = {"unlink"};
  for (const NamedKey& key : keys) {
    // A write to the key is in progress.
    if (replica.writes_to(slot_of(key.name, key.database))) continue;
    if (args.size() == 1) database = key.database;
    if (key.database == database) args.emplace_back(key.name);
  }
  if (args.size() == 1) return false;
  const ByteBuffer encoded = encoded_arguments(args);
  under_way_ = true;
  database_ = database;
  evicted_ = std::set<std::string, std::less<>>(args.begin() + 1, args.end());
  replica.submit({{RespVersion::k2, {}, encoded.view(), database}, 0, std::nullopt, /*is_followed=*/false},
                 *this, 0);
  return true;
}

bool LoggedEviction::is_evicting(const NamedKey& key) const {
  return key.database == database_ && evicted_.contains(key.name);
}

void LoggedEviction::on_end(std::uint64_t /*tag*/, CommandEnd end, std::string_view text,
                            const Stamp& /*stamp*/) {
  under_way_ = false;
  evicted_.clear();
  if (end == CommandEnd::kDone && text.starts_with(':'))
    store_.count_evicted(parse_uint64(text.substr(1, text.find('\r') - 1)).value_or(0));
}

}  // namespace ringhold

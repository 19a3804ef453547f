// RecentTakes remembers the last elements that a leader has popped for each blocked client (a "take"), for
// limits::kTurnKnownFor. It serves two purposes:
//
// - If the elements are put back, they return to their original order, and the key regains its expiry time.
// - A cache, which has no log, can repeat a reply that was lost when a link broke.
//
// This state is not replicated. A new leader puts elements back at the end of the list that they came from,
// and sets no expiry.
//
// Owned by BlockedClients.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "common/base/stamp.h"
#include "common/reactor/world.h"
#include "dataserver/store/store.h"

namespace ringhold {

class RecentTakes {
 public:
  // Expiry times, keyed by the hash of the key's name because names may be long.
  using Expiries = std::vector<std::pair<std::size_t, UnixMs>>;
  static std::size_t hash_of(std::string_view key) { return std::hash<std::string_view>()(key); }

  explicit RecentTakes(const World& world);

  // Returns the next sequence number for a blocked client's pop. If the elements of several pops are put
  // back, these numbers restore their original order.
  std::uint64_t next_number() { return ++last_number_; }
  // Records a pop, replacing the previous pop with the same session id in its stamp. `expiries` has the
  // expiry times of those of the client's keys that have one. `reply` is empty if the log keeps the reply.
  void add(const Stamp& stamp, std::uint64_t number, Expiries expiries, std::string_view reply);
  // Returns the reply that was passed to add(), or nullopt if there was none. The result is empty if there
  // was no room to keep the reply.
  std::optional<std::string_view> reply_to(const Stamp& stamp) const;
  // If the script call in `args` puts back the elements of a known pop, returns the arguments to append to
  // the call. Otherwise returns no arguments. See put_back_script.h.
  std::vector<std::string> extra_put_back_arguments(std::span<const std::string_view> args,
                                                    Database database);

 private:
  // A key, and the side of the key from which elements were popped.
  using KeySide = std::pair<NamedKey, std::string>;
  // One pop for a blocked client.
  struct Take {
    Stamp stamp;
    std::uint64_t number = 0;  // The pop's sequence number, from next_number().
    MonoTime at{};             // When the pop was recorded.
    Expiries expiries;
    // The reply, if this object stores it. An empty string means that there was no room for the reply.
    std::optional<std::string> reply;
    // The list end to which the elements were put back. Set only if they are recorded in `returned_`.
    std::optional<KeySide> returned_to;
    // True if the popped elements have been put back.
    bool is_returned = false;
  };
  struct ReturnedElements {
    std::vector<std::string> elements;
    std::uint64_t after = 0;  // The number of the last pop before the elements were put back.
  };
  using Takes = std::list<Take>;

  // Records in `returned_` that the elements of a pop have been put back.
  void record_put_back(Take& take, const KeySide& end, std::span<const std::string_view> elements);
  void forget(Takes::iterator take);
  void forget_expired_pops();
  // Drops the oldest stored replies, until they use at most half of their memory limit.
  void drop_oldest_replies();

  World world_;
  std::unique_ptr<Timer> expiry_timer_;
  Takes takes_;  // Oldest first.
  // The last pop of each client, keyed by the session id in its stamp.
  std::unordered_map<std::uint64_t, Takes::iterator> pop_by_session_;
  // The elements that have been put back, keyed by list end and then by the number of their pop.
  std::map<KeySide, std::map<std::uint64_t, ReturnedElements>> returned_;
  std::uint64_t last_number_ = 0;
  std::size_t reply_bytes_ = 0;     // The total size of the replies in `takes_`.
  std::size_t returned_bytes_ = 0;  // The total size of the entries in `returned_`.
};

}  // namespace ringhold

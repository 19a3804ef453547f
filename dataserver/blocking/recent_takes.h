// RecentTakes: what a leader remembers of the last elements that it has taken for each blocked client, for
// limits::kTurnKnownFor. It serves two purposes:
//
// - If the elements are put back, their key gets the order and the expiry that it had.
// - A cache, which has no log, repeats a reply that was lost with its link.
//
// It is not replicated. A new leader puts elements back at their end of the list, and sets no expiry.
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
  // By the hashes of the keys' names, which may be long.
  using Expiries = std::vector<std::pair<std::size_t, UnixMs>>;
  static std::size_t hash_of(std::string_view key) { return std::hash<std::string_view>()(key); }

  explicit RecentTakes(const World& world);

  // The number of a wake-up that is being submitted. It gives the order of takes and put-backs.
  std::uint64_t next_number() { return ++last_number_; }
  // Replaces the session's earlier take. `expiries` has those of the client's keys that expire. `reply` is
  // empty if the log keeps it.
  void add(const Stamp& stamp, std::uint64_t number, Expiries expiries, std::string_view reply);
  // Nullopt if no reply was given to add(). It is empty if there has been no room to keep it.
  std::optional<std::string_view> reply_to(const Stamp& stamp) const;
  // The arguments to append to a CALL_SCRIPT; none unless it puts back a known take. See put_back_script.h.
  std::vector<std::string> complete_put_back(std::span<const std::string_view> args, Database database);

 private:
  using End = std::pair<NamedKey, std::string>;  // a key and its side
  struct Take {
    Stamp stamp;
    std::uint64_t number = 0;
    MonoTime at{};
    Expiries expiries;
    std::optional<std::string> reply;
    std::optional<End> returned_to;  // set if it owns an entry of returned_
    bool is_returned = false;
  };
  struct Returned {
    std::vector<std::string> elements;
    std::uint64_t after = 0;  // the last wake-up before their put-back
  };
  using Takes = std::list<Take>;

  void record_return(Take& take, const End& end, std::span<const std::string_view> elements);
  void forget(Takes::iterator take);
  void forget_old();
  void drop_replies();

  World world_;
  std::unique_ptr<Timer> timer_;
  Takes takes_;  // oldest first
  std::unordered_map<std::uint64_t, Takes::iterator> by_session_;
  // The elements that have been put back, by the numbers of their takes.
  std::map<End, std::map<std::uint64_t, Returned>> returned_;
  std::uint64_t last_number_ = 0;
  std::size_t reply_bytes_ = 0;
  std::size_t returned_bytes_ = 0;
};

}  // namespace ringhold

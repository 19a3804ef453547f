// ChangedKeys: which keys have been made or changed lately, and by which command. For WATCH.
//
// Nothing is noted while nobody watches. The first WATCH begins an era, which has a random number; it ends
// no sooner than kWatchTime after the last WATCH, or when the shard gets slots, of whose past it knows
// nothing. A key whose watch state is from another era counts as changed.
//
// Deleting notes nothing: a key that was there and is gone has changed. So the answer does not depend on when
// a key whose time is over is erased. On a replica, all of it is a function of the shard's log.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "common/base/ids.h"
#include "common/wire/codec.h"
#include "dataserver/store/store.h"

namespace ringhold {

class ChangedKeys final : private KeyObserver {
 public:
  explicit ChangedKeys(Store& store) : store_(store) {}
  ~ChangedKeys() override { end(); }
  ChangedKeys(const ChangedKeys&) = delete;
  ChangedKeys& operator=(const ChangedKeys&) = delete;

  // Before each command that may change something, at log time `now`.
  void begin_command(UnixMs now) {
    if (era_ != 0) next_command(now);
  }
  // Somebody wants to know of changes from here on. `random` is the number of an era that begins.
  void watch(std::uint64_t random, UnixMs now);
  // How the key is now, in words without a blank, for is_unchanged().
  std::string state_of(std::string_view key, UnixMs now);
  // False, too, if that is not known any more.
  bool is_unchanged(std::string_view key, std::string_view state, UnixMs now);
  // The era ends.
  void end();

  // A moment in the history of changes. A key's state begins with one.
  struct Moment {
    std::uint64_t era = 0;
    std::uint64_t command = 0;
  };
  Moment moment() const { return {era_, command_}; }
  // Nullopt if the state is malformed.
  static std::optional<Moment> moment_of(std::string_view state);
  // The same state of a key, at another moment.
  static std::string with_moment(std::string_view state, const Moment& moment);

  // There may be several savepoints. roll_back() returns to the newest and removes it, unless the table was
  // emptied since. release_savepoint() removes the oldest, if there is one.
  void set_savepoint() { savepoints_.push_back({moment(), until_, {}}); }
  void release_savepoint() {
    if (!savepoints_.empty()) savepoints_.erase(savepoints_.begin());
  }
  bool can_roll_back() const;
  void roll_back();

  // For snapshots. Nothing need be written if it is idle.
  bool is_idle() const { return era_ == 0; }
  void write(WireWriter& out) const;
  // False if it is not that. Changes are noted again from go_on() on, once the keys are restored.
  bool read(WireReader& in);
  void go_on() {
    if (era_ != 0) store_.observe(*this, kWrites);
  }

 private:
  struct Savepoint {
    Moment moment;
    UnixMs until = 0;
    std::unordered_map<std::uint64_t, std::optional<std::uint64_t>> changed;  // as it was; nullopt: absent
  };

  void on_write(const HashedKey& key) override;
  // If so, changes may be missing; the next command forgets them all.
  bool is_full() const;
  static std::uint64_t id_of(const HashedKey& key) {
    return std::uint64_t{key.slot.value} << HashOrder::kBits | key.order.value;
  }
  void next_command(UnixMs now);
  bool exists(const HashedKey& key, UnixMs now) const;

  Store& store_;
  std::uint64_t era_ = 0;  // 0: nobody watches
  UnixMs until_ = 0;
  std::uint64_t command_ = 0;                                 // counted in this era
  std::uint64_t known_since_ = 0;                             // what was changed by earlier ones is forgotten
  std::unordered_map<std::uint64_t, std::uint64_t> changed_;  // by id_of: the last command
  std::vector<Savepoint> savepoints_;                         // oldest first
};

}  // namespace ringhold

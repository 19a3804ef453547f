// Reading ahead: loads the keys and members that the next commands need before the first one is executed.
//
// A small command spends most of its time waiting for memory: for its slot's table, for the bucket in that,
// for the entry, for a member of its value. Where the next keys are known, these waits can overlap: in a
// client's pipeline, the frames of a proxy, a batch in the log, a command that names many keys or members.
#pragma once

#include <array>
#include <cstddef>
#include <span>
#include <string_view>
#include <utility>

#include "dataserver/store/store.h"

namespace ringhold {

// For a command with these arguments; nearly always the one after the name is a key.
inline ComingKey coming_key(std::span<const std::string_view> args, Database database) {
  const auto at = [args](std::size_t i) { return i < args.size() ? args[i] : std::string_view(); };
  return {at(1), database, {at(2), at(3)}};
}

// For a loop over many keys: step() comes before each of them, and reads the next ones when those it has read
// are used up. `next(ComingKey& key)` gives the keys in the order of the loop, and is false at the end; their
// database is the selected one unless it sets another. Their bytes must outlive this object.
template <typename Next>
class KeysAhead {
 public:
  KeysAhead(Store& store, Next next) : store_(store), next_(std::move(next)) {}
  ~KeysAhead() {
    if (has_read_) store_.read_ahead({});
  }
  KeysAhead(const KeysAhead&) = delete;
  KeysAhead& operator=(const KeysAhead&) = delete;

  void step() {
    if (steps_++ % kKeysAhead == 0) read();
  }

 private:
  void read() {
    ComingKey first{.database = store_.database()};
    ComingKey second = first;
    // One key has nothing to wait together with.
    if (!next_(first) || !next_(second)) return;
    std::array<ComingKey, kKeysAhead> keys{first, second};
    std::size_t count = 2;
    for (; count < keys.size(); ++count) {
      keys[count].database = store_.database();
      if (!next_(keys[count])) break;
    }
    store_.read_ahead(std::span(keys).first(count));
    has_read_ = true;
  }

  Store& store_;
  Next next_;
  std::size_t steps_ = 0;
  bool has_read_ = false;
};

// The keys among a command's arguments: every `step`th.
class ArgumentKeys {
 public:
  explicit ArgumentKeys(std::span<const std::string_view> args, std::size_t step = 1)
      : args_(args), step_(step) {}
  bool operator()(ComingKey& coming) {
    if (at_ >= args_.size()) return false;
    coming.key = args_[at_];
    at_ += step_;
    return true;
  }

 private:
  std::span<const std::string_view> args_;
  std::size_t step_;
  std::size_t at_ = 0;
};

// The same for a loop over many members of one hash, set or sorted set: every `step`th of `names`. The loop
// may change or remove the value.
class MembersAhead {
 public:
  MembersAhead(const Store& store, std::string_view key, std::span<const std::string_view> names,
               std::size_t step = 1)
      : store_(store), key_(key), names_(names), step_(step) {}

  void step() {
    // For fewer, looking up the key once more costs what is gained.
    constexpr std::size_t kMembersMin = 4;
    if (steps_++ % kKeysAhead == 0 && names_.size() > (kMembersMin - 1) * step_) read();
  }

 private:
  void read();

  const Store& store_;
  std::string_view key_;
  std::span<const std::string_view> names_;  // those that were not read yet
  std::size_t step_;
  std::size_t steps_ = 0;
};

}  // namespace ringhold

// PlainStore: the oracle's keys: one store that executes commands, and never moves, restarts or replicates.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "common/resp/reply_parser.h"
#include "common/resp/reply_writer.h"
#include "dataserver/store/store.h"
#include "tests/sim/everything/call.h"

namespace ringhold::sim {

// What a key holds, in a form that two stores can compare.
struct KeyContent {
  std::uint64_t hash = 0;  // of its type and items, without the times in a stream's groups; 0: it is absent
  UnixMs deadline = kNoDeadline;
  bool operator==(const KeyContent&) const = default;
};
using KeyContents = std::map<NamedKey, KeyContent>;
KeyContents key_contents(const Store& store, UnixMs now);

class PlainStore {
 public:
  struct Setting {
    UnixMs now = 0;
    RespVersion resp = RespVersion::k2;
    bool in_script = false;
  };

  explicit PlainStore(std::uint64_t value_bytes_max = limits::kValueBytesMax);

  ReplyValue execute(const Words& words, Database database, const Setting& setting);
  // Whether a command that may wait would do so. It has no effect.
  bool would_wait(const Call& call, UnixMs now);
  KeyContent content_of(const NamedKey& key, UnixMs now) const;
  KeyContents contents(UnixMs now) const { return key_contents(store_, now); }
  UnixMs deadline_of(const NamedKey& key) const;
  // Those of its fields count, too.
  UnixMs first_deadline_of(const NamedKey& key) const;
  const Store& store() const { return store_; }

 private:
  Store store_;
};

}  // namespace ringhold::sim

// KeyStates: reads what the source and the cluster have under some keys, in a form that can be compared. For
// code in a task.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "transfer/load/target.h"
#include "transfer/redis/key_reader.h"

namespace ringhold::transfer {

// A key whose deadline is over counts as absent.
struct KeyState {
  bool exists = false;
  std::uint64_t digest = 0;  // ValueDigest
  UnixMs deadline = kNoDeadline;
  std::optional<Misfit> misfit;  // of the source's; it has no digest then
  std::string change = {};       // of the source's: what an import changes in this document
};

struct StatePair {
  KeyState source;
  KeyState target;
};

class KeyStates {
 public:
  using Keys = KeyReader::Keys;

  // `readers`: by master. The references must outlive it.
  KeyStates(Cluster& cluster, const RedisSource& source, std::vector<KeyReader> readers, Target target);

  std::vector<KeyReader>& readers() { return readers_; }
  Result<std::vector<StatePair>> read(SourceDatabase from, Database to, const Keys& keys);
  // Those of the keys that the source does not have.
  Result<Keys> absent_at_source(SourceDatabase database, const Keys& keys);
  bool are_equal(const KeyState& a, const KeyState& b) const;
  // The source's error if it has refused to print a document; else empty.
  const std::string& print_refusal() const { return print_refusal_; }

 private:
  // The last has the keys of slots that no master has.
  std::vector<Keys> by_master(const Keys& keys) const;
  Result<void> read_source(SourceDatabase from, Database to, const Keys& keys,
                           std::vector<StatePair>& states);
  // False if a key is not at the shard that the layout names.
  Result<bool> read_target(Database database, const Keys& keys, std::vector<StatePair>& states);
  void use_target(Target target);

  Cluster& cluster_;
  const RedisSource& source_;
  std::vector<KeyReader> readers_;
  std::string print_refusal_;
  Target target_;
  std::vector<ShardLink> links_;  // by shard
};

}  // namespace ringhold::transfer

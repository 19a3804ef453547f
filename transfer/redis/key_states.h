// KeyStates: reads the state of keys from both the source and the cluster, in a comparable form. It may be
// used only from a task.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "transfer/load/target.h"
#include "transfer/redis/key_reader.h"

namespace ringhold::transfer {

// The state of a key on one side. An expired key counts as absent.
struct KeyState {
  bool exists = false;
  std::uint64_t digest = 0;  // See ValueDigest.
  UnixMs deadline = kNoDeadline;
  std::optional<IncompatibilityKind> incompatibility;  // Set if Ringhold cannot hold the source's key.
  std::string change = {};  // For a JSON document of the source, describes what an import would change in it.
};

struct StatePair {
  KeyState source;
  KeyState target;
};

class KeyStates {
 public:
  using Keys = KeyReader::Keys;

  // `readers` has one reader for each master. The referenced objects must outlive the KeyStates.
  KeyStates(Cluster& cluster, const RedisSource& source, std::vector<KeyReader> readers, Target target);

  std::vector<KeyReader>& readers() { return readers_; }
  Result<std::vector<StatePair>> read(SourceDatabase from, Database to, const Keys& keys);
  // Returns the subset of `keys` that the source does not have.
  Result<Keys> absent_at_source(SourceDatabase database, const Keys& keys);
  bool are_equal(const KeyState& a, const KeyState& b) const;
  // Returns the source's error if it has refused JSON.GET, and otherwise an empty string.
  const std::string& json_get_error() const { return json_get_error_; }

 private:
  // Groups `keys` by master. An extra last group has the keys whose slots no master owns.
  std::vector<Keys> by_master(const Keys& keys) const;
  Result<void> read_source(SourceDatabase from, Database to, const Keys& keys,
                           std::vector<StatePair>& states);
  // Reads the keys' states from the cluster. Returns false if a key has migrated away from the shard that was
  // expected to have it.
  Result<bool> read_target(Database database, const Keys& keys, std::vector<StatePair>& states);
  void use_target(Target target);

  Cluster& cluster_;
  const RedisSource& source_;
  std::vector<KeyReader> readers_;
  std::string json_get_error_;
  Target target_;
  std::vector<ShardLink> links_;  // One link for each shard.
};

}  // namespace ringhold::transfer

// KeyEncoder: turns records into the commands that create their keys in a Redis. Pure.
//
// A value travels as a RESTORE payload of Redis 7.0, which every later Redis and Valkey loads. What that
// encoding lacks follows as ordinary commands: expiry times of fields, JSON documents, and the entries of a
// stream that has no portable encoding.
#pragma once

#include <cstddef>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "transfer/cluster/resp_connection.h"
#include "transfer/export/limits.h"
#include "transfer/files/exported_value.h"

namespace ringhold::transfer {

// The key that marks a Redis as incomplete while an export writes to it.
inline constexpr std::string_view kExportMarker = "ringhold:unfinished-export";

// What a Redis can hold.
struct RedisAbilities {
  bool has_field_deadlines = false;
  bool has_documents = false;
  std::size_t argument_bytes_max = limits::kRedisArgumentBytesMax;
  std::size_t request_bytes_max = limits::kRedisRequestBytesMax;  // of one transaction
};

// Commands in RESP.
class CommandList {
 public:
  void add(Words words);
  void add(std::initializer_list<std::string_view> words) { add(Words(words.begin(), words.size())); }
  void append(CommandList more);

  std::string_view bytes() const { return bytes_; }
  std::size_t largest_argument() const { return largest_argument_; }
  // For errors: the name of each command, and the beginning of its first argument.
  const std::vector<std::string>& labels() const { return labels_; }

 private:
  std::string bytes_;
  std::size_t largest_argument_ = 0;
  std::vector<std::string> labels_;
};

struct EncodedKey {
  CommandList commands;               // they expect that the key does not exist
  std::optional<MisfitCause> misfit;  // if it is set, the commands must not be sent
  bool may_expire = false;
  bool has_losses = false;  // see ExportedStream
};

class KeyEncoder {
 public:
  // With `drops_field_deadlines`, fields that are due at `now` are left out, and the others never expire.
  KeyEncoder(const RedisAbilities& abilities, UnixMs now, bool drops_field_deadlines)
      : abilities_(abilities), now_(now), drops_field_deadlines_(drops_field_deadlines) {}

  // Returns the key if this record completes it, unless its value is an empty collection.
  Result<std::optional<EncodedKey>> take(const Record& record);
  Result<void> check_all_whole() const { return values_.check_all_whole(); }

 private:
  std::optional<MisfitCause> misfit_of(const Record& record, bool has_field_deadlines,
                                       const CommandList& commands) const;

  RedisAbilities abilities_;
  UnixMs now_;
  bool drops_field_deadlines_;
  ExportedValues values_;
};

}  // namespace ringhold::transfer

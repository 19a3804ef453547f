// KeyEncoder: turns records into the commands that create their keys in a Redis. It does no I/O.
//
// A value is sent as a RESTORE payload of Redis 7.0, which every later Redis and Valkey can load. Ordinary
// commands send the data that this encoding cannot hold: expiry times of hash fields, JSON documents, and the
// entries of a stream that has no portable encoding.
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

// The features and size limits of the Redis that an export writes to.
struct RedisAbilities {
  bool has_field_deadlines = false;
  bool has_documents = false;
  std::size_t argument_bytes_max = limits::kRedisArgumentBytesMax;
  std::size_t request_bytes_max = limits::kRedisRequestBytesMax;  // The maximum size of one transaction.
};

// A sequence of commands, encoded in RESP.
class CommandList {
 public:
  void add(Words words);
  void add(std::initializer_list<std::string_view> words) { add(Words(words.begin(), words.size())); }
  void append(CommandList more);

  std::string_view bytes() const { return bytes_; }
  std::size_t largest_argument() const { return largest_argument_; }
  // Returns one label for each command, for use in error messages. A label is the command's name and the
  // beginning of its first argument.
  const std::vector<std::string>& labels() const { return labels_; }

 private:
  std::string bytes_;
  std::size_t largest_argument_ = 0;
  std::vector<std::string> labels_;
};

struct EncodedKey {
  CommandList commands;  // The commands that create the key. They assume that the key does not exist.
  // Set if the server cannot hold the key. The commands must not be sent then.
  std::optional<Incompatibility> incompatibility;
  bool may_expire = false;
  // True if the key is a stream that loses information in the export. See ExportedStream::finish().
  bool has_losses = false;
};

class KeyEncoder {
 public:
  // If `drops_field_deadlines` is true, hash fields that have expired at `now` are left out, and the other
  // fields never expire.
  KeyEncoder(const RedisAbilities& abilities, UnixMs now, bool drops_field_deadlines)
      : abilities_(abilities), now_(now), drops_field_deadlines_(drops_field_deadlines) {}

  // Adds a record, which is a key or a piece of a large key. Returns the encoded key if this record is its
  // last piece, unless the value is an empty collection.
  Result<std::optional<EncodedKey>> take(const Record& record);
  Result<void> check_all_complete() const { return values_.check_all_complete(); }

 private:
  std::optional<Incompatibility> incompatibility_of(const Record& record, bool has_field_deadlines,
                                                    const CommandList& commands) const;

  RedisAbilities abilities_;
  UnixMs now_;
  bool drops_field_deadlines_;
  ExportedValues values_;
};

}  // namespace ringhold::transfer

// KeyEncoder: turns records into the commands that create their keys in a Redis. It does no I/O.
//
// A value is sent as a RESTORE payload of Redis 7.0, which every later Redis and Valkey can load, or of Redis 8.8
// if it is a stream that needs that. Ordinary commands send the data that this encoding cannot hold: expiry times of hash fields, JSON documents, and the
// entries of a stream that has no portable encoding.
#pragma once

#include <cstddef>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "transfer/cluster/resp_connection.h"
#include "transfer/export/redis_abilities.h"
#include "transfer/files/exported_value.h"

namespace ringhold::transfer {

// The key that marks a Redis as incomplete while an export writes to it.
inline constexpr std::string_view kExportMarker = "ringhold:unfinished-export";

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
  std::optional<Misfit> misfit;
  bool has_deadlines = false;  // True if the key or one of its fields has an expiry time.
  // The time at which the key or its last field expires, by the cluster's clock, or kNoDeadline.
  UnixMs end = kNoDeadline;
  std::uint64_t memory_bytes = 0;  // An estimate of the memory that the key takes in the server.
  // True if the key is a stream that loses information in the export. See ExportedStream::finish().
  bool has_losses = false;
};

class KeyEncoder {
 public:
  struct Options {
    RedisAbilities abilities;
    UnixMs now = 0;
    // If true, hash fields that have expired at `now` are left out, and the other fields never expire.
    bool drops_field_deadlines = false;
    UnixMs deadline_shift = 0;  // How far the server's clock is ahead of the cluster's.
  };
  explicit KeyEncoder(const Options& options)
      : options_(options), values_(options.abilities.newest_stream_form) {}

  // Adds a record, which is a key or a piece of a large key. Returns the encoded key if this record is its
  // last piece, unless the value is an empty collection.
  Result<std::optional<EncodedKey>> take(const Record& record);
  Result<void> check_all_complete() const { return values_.check_all_complete(); }

 private:
  std::optional<Misfit> misfit_of(const Record& record, bool has_field_deadlines,
                                  const CommandList& commands) const;

  Options options_;
  ExportedValues values_;
  std::uint64_t unreported_memory_bytes_ = 0;  // The estimate for the records since the last complete key.
};

}  // namespace ringhold::transfer

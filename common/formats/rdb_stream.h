// A stream in RDB encoding: nodes of entries, followed by the last ID and the consumer groups.
//
// Rebuilding a stream requires the last ID first, so a stream is read into memory as a whole. Its nodes stay
// compressed if the input stored them that way.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/formats/rdb_forms.h"
#include "common/formats/rdb_input.h"

namespace ringhold::rdb {

// The memory that one stream may use while it is read. Without a limit, a damaged count could pull a whole
// file into memory.
inline constinit limits::Knob stream_bytes_max = 4096 * limits::kMiB;
// The maximum number of names and values in one entry. Each takes about 100 bytes while the entry is read,
// but as few as 2 bytes in a node.
inline constexpr std::uint64_t kEntryFieldsMax = 1024 * limits::kKiB;

struct EntryId {
  std::uint64_t ms = 0;
  std::uint64_t number = 0;
  auto operator<=>(const EntryId&) const = default;
};

// The flags of an entry in its node.
inline constexpr std::int64_t kEntryIsDeleted = 1;
inline constexpr std::int64_t kEntryHasNodeNames = 2;

struct Consumer {
  std::string name;
  std::int64_t seen_at = 0;
  // The time at which it last got a new pending entry, or -1 if it never has. Form::kStream3 and later forms have it.
  std::optional<std::int64_t> active_at = std::nullopt;
};

struct Pending {
  static constexpr std::size_t kReleased = SIZE_MAX - 1;

  EntryId id;
  // An index into the group's consumers, or kReleased if XNACK has taken the entry from its consumer.
  std::size_t consumer = 0;
  // The time of the last delivery. For an entry that XNACK has released, the value only gives the order of
  // release.
  std::int64_t delivered_at = 0;
  std::uint64_t deliveries = 0;

  bool is_released() const { return consumer == kReleased; }
};

struct Group {
  std::string name;
  EntryId last;
  // The number of entries that the group has read, up to `last`, or -1 if the number is unknown.
  std::int64_t entries_read = -1;
  std::vector<Consumer> consumers = {};
  std::vector<Pending> pending = {};  // Sorted by ID.

  // Assigns all released entries to a consumer with an empty name, for readers that do not support released
  // entries. Dropping the entries would mean that they are never delivered again. Returns true if there were
  // any.
  bool assign_released_to_unnamed_consumer();
};

// The record that XADD with IDMP keeps to recognise a duplicate.
struct Produced {
  std::string producer;
  std::string name;
  EntryId id;
};
// A stream's settings and records for idempotent producers (XADD IDMP).
struct Producers {
  // The time for which a producer's records are kept.
  std::uint64_t seconds = 100;
  std::uint64_t entries_per_producer_max = 100;
  std::uint64_t added = 0;
  std::uint64_t duplicates = 0;
  // The entries of one producer are adjacent, and no pair of producer and name occurs twice.
  std::vector<Produced> entries = {};
};

// Everything in a stream except its entries.
struct StreamState {
  EntryId last;
  EntryId max_deleted;
  std::uint64_t added = 0;
  std::vector<Group> groups;  // Sorted by name.
  std::optional<Producers> producers = {};

  // Returns the oldest form that can hold this state.
  Form form() const;
};

// Says which information in the input was lost, because a StreamState cannot hold it.
struct StreamLosses {
  // True if the stated length differs from the number of entries. Redis loads such streams.
  bool wrong_length = false;
};

struct StreamNode {
  EntryId base;  // The IDs of the node's entries are relative to this ID.
  StoredText listpack;
};

// `fields` holds alternating names and values, and is valid only during the call. Returning false stops the
// iteration.
using VisitEntry = std::function<bool(const EntryId& id, std::span<const std::string_view> fields)>;

// A stream that was read without an error is consistent: IDs ascend up to the last ID, names are unique, and
// each pending entry has one consumer or is released.
struct Stream : StreamState {
  std::vector<StreamNode> nodes;
  StreamLosses losses;
  // True if the stream exceeds stream_bytes_max. Its nodes have then been dropped.
  bool is_too_large = false;

  // Returns false if `visit` stopped the iteration.
  bool visit_entries(const VisitEntry& visit) const;
};

// Precondition: `form` is one of the stream forms.
Stream read_stream(Input& in, Form form);

}  // namespace ringhold::rdb

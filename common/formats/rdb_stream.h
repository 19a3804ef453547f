// A stream as RDB has it: nodes of entries, and behind them the last ID and the consumer groups.
//
// Whoever rebuilds a stream needs the last ID first, so a stream is read as a whole. Its nodes stay as small
// as the input had them.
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

// What is held of one stream. Without a limit, a damaged count would draw a whole file into memory.
inline constinit limits::Knob kStreamBytesMax = 4096 * limits::kMiB;
// Names and values of one entry. Each takes about 100 bytes while the entry is read, and as few as 2 in a
// node.
inline constexpr std::uint64_t kEntryFieldsMax = 1024 * limits::kKiB;

struct EntryId {
  std::uint64_t ms = 0;
  std::uint64_t number = 0;
  // NOLINTNEXTLINE(modernize-use-nullptr): a false alarm of clang-tidy 14 on defaulted <=>
  auto operator<=>(const EntryId&) const = default;
};

// The flags of an entry in its node.
inline constexpr std::int64_t kEntryIsDeleted = 1;
inline constexpr std::int64_t kEntryHasNodeNames = 2;

struct Consumer {
  std::string name;
  std::int64_t seen_at = 0;
};

struct Pending {
  static constexpr std::size_t kReleased = SIZE_MAX - 1;

  EntryId id;
  std::size_t consumer = 0;       // an index into the group's consumers, or kReleased
  std::int64_t delivered_at = 0;  // of released entries it only says which came first
  std::uint64_t deliveries = 0;

  bool is_released() const { return consumer == kReleased; }
};

struct Group {
  std::string name;
  EntryId last;
  std::int64_t read = -1;  // entries up to there; -1: not known
  std::vector<Consumer> consumers = {};
  std::vector<Pending> pending = {};  // by ID

  // For a reader that knows no released entries: they go to a consumer with the empty name, since nobody
  // would get them again if they were dropped. Returns whether there were any.
  bool give_released_to_nameless();
};

// What XADD with IDMP has left.
struct Produced {
  std::string producer;
  std::string name;
  EntryId id;
};
struct Producers {
  std::uint64_t seconds = 100;
  std::uint64_t each_max = 100;
  std::uint64_t added = 0;
  std::uint64_t duplicates = 0;
  std::vector<Produced> entries = {};  // those of one producer are together, and no names come twice
};

// All of a stream but its entries.
struct StreamState {
  EntryId last;
  EntryId max_deleted;
  std::uint64_t added = 0;
  std::vector<Group> groups;  // by name
  std::optional<Producers> producers = {};

  // The oldest that holds all of it.
  Form form() const;
};

// What the input had, and a StreamState cannot hold.
struct StreamLosses {
  bool active_times = false;
  bool wrong_length = false;  // Redis loads a stream whose length is not the number of its entries
};

struct StreamNode {
  EntryId base;  // the IDs of its entries are relative to this one
  StoredText listpack;
};

// `fields` has names and values in turn, and is valid during the call. False stops the walk.
using VisitEntry = std::function<bool(const EntryId& id, std::span<const std::string_view> fields)>;

// Once it has been read without a mistake, it is consistent: IDs ascend up to the last one, names are unique,
// and each pending entry has one consumer or is released.
struct Stream : StreamState {
  std::vector<StreamNode> nodes;
  StreamLosses losses;
  bool is_too_large = false;  // for kStreamBytesMax; then nodes are missing

  // False if it was stopped.
  bool visit_entries(const VisitEntry& visit) const;
};

// Precondition: the form is one of a stream.
Stream read_stream(Input& in, Form form);

}  // namespace ringhold::rdb

// The arguments of XADD, XTRIM, XREAD and XREADGROUP, and the IDs of entries.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "common/command/effects.h"
#include "common/types/stream_id.h"

namespace ringhold {

// Parses TIME or TIME-NUMBER; `number` is the default of the second part. Nullopt if it is not an ID.
std::optional<StreamId> parse_stream_id(std::string_view text, std::uint64_t number = 0);

// What the removal of a stream's entry does about the groups.
enum class GroupReferences : std::uint8_t {
  kKeep,     // KEEPREF: the entry goes, and stays pending
  kDelete,   // DELREF: the entry goes, and is pending in no group any more
  kRespect,  // ACKED: the entry goes only if every group has read and acknowledged it
};
std::optional<GroupReferences> group_references_named(std::string_view word);

// --- XADD, XTRIM ---

struct StreamTrim {
  std::optional<std::uint64_t> length;  // MAXLEN
  std::optional<StreamId> first;        // MINID
  bool is_about = false;                // ~
  std::optional<std::uint64_t> limit;   // of entries that go; 0: none
  std::optional<GroupReferences> references;
  std::span<const std::string_view> threshold;  // the words from MAXLEN or MINID to its value

  bool is_given() const { return length || first; }
};

struct WantedId {
  std::optional<std::uint64_t> ms;      // none: the time
  std::optional<std::uint64_t> number;  // none: the next one
};

// IDMP producer name, or IDMPAUTO producer, which has no name.
struct Idempotence {
  std::string_view producer;
  std::string_view name;
};
// The name that IDMPAUTO gives an entry: a hash of its fields, whatever their order. It stands in backups.
std::string automatic_name(std::span<const std::string_view> fields);

struct StreamAdd {
  StreamTrim trim;
  // The rest is XADD's.
  bool makes_stream = true;
  std::optional<Idempotence> idempotence;
  WantedId id;
  std::span<const std::string_view> fields;
};

// `is_replicated` skips the checks of how options combine. In what Redis sends to its replicas, IDMP comes
// with an explicit ID, and LIMIT without `~`.
Result<StreamAdd> parse_stream_add(std::span<const std::string_view> args, bool is_add, ReleaseLevel level,
                                   bool is_replicated = false);

// --- XREAD, XREADGROUP ---

// The ID with which XREAD asks for a stream's last entry.
inline constexpr std::string_view kLastEntryId = "+";

// [GROUP group consumer] [COUNT count] [BLOCK milliseconds] [CLAIM min-idle-time] [NOACK]
//   STREAMS key [key ...] id [id ...]
struct StreamRead {
  std::optional<std::string_view> group;
  std::string_view consumer;
  std::size_t limit = 0;  // 0: none
  std::optional<std::chrono::milliseconds> block;
  std::optional<std::int64_t> claims_idle_ms;
  bool acknowledges = false;  // at once: NOACK
  std::span<const std::string_view> keys;
  std::span<const std::string_view> ids;  // as many
};

// kAny takes the options of both commands, and needs none.
enum class ReadingAs : std::uint8_t { kAlone, kConsumer, kAny };
Result<StreamRead> parse_stream_read(std::span<const std::string_view> args, ReadingAs reader);
std::string no_group_to_read_error(std::string_view key, std::string_view group);

void effects_of_stream_add(const CommandRow& row, std::span<const std::string_view> args, Effects& effects);
void effects_of_stream_read(const CommandRow& row, std::span<const std::string_view> args, Effects& effects);

}  // namespace ringhold

#include "transfer/redis/position.h"

#include <utility>

#include "common/base/bug.h"
#include "common/wire/codec.h"

namespace ringhold::transfer {

namespace {

constexpr std::uint8_t kSourceNoteVersion = 1;
constexpr unsigned kHasSkippedKeys = 1;
constexpr unsigned kHasStaleKeys = 2;
constexpr unsigned kHasHugeIntegers = 4;

void write_node_address(WireWriter& out, const Address& address) {
  out.bytes(address.host);
  out.varint(address.port);
}

Address read_node_address(WireReader& in) {
  std::string host(in.bytes());
  return {std::move(host), static_cast<std::uint16_t>(in.varint())};
}

void write_slot_ranges(WireWriter& out, const SlotSet& slots) {
  std::vector<std::pair<std::uint32_t, std::uint32_t>> ranges;
  for_each_unit(slots, [&ranges](std::uint32_t slot) {
    if (ranges.empty() || ranges.back().first + ranges.back().second != slot) ranges.emplace_back(slot, 0);
    ++ranges.back().second;
  });
  out.varint(ranges.size());
  for (const auto& [first, count] : ranges) {
    out.varint(first);
    out.varint(count);
  }
}

SlotSet read_slot_ranges(WireReader& in) {
  SlotSet slots;
  for (std::uint64_t ranges = in.varint(); ranges > 0 && in.ok(); --ranges) {
    std::uint64_t slot = in.varint();
    for (std::uint64_t count = in.varint(); count > 0 && slot < kSlotCount; --count) slots.set(slot++);
  }
  return slots;
}

}  // namespace

std::string encode_position(const ShardPosition& position) {
  ByteBuffer bytes;
  WireWriter out(bytes);
  for (const MasterPosition& master : position) {
    out.u64(master.copy);
    out.bytes(master.mark.id);
    out.varint(master.mark.offset);
    out.varint(master.database);
    out.u8(static_cast<std::uint8_t>((master.has_skipped_keys ? kHasSkippedKeys : 0U) |
                                     (master.has_stale_keys ? kHasStaleKeys : 0U) |
                                     (master.has_huge_integers ? kHasHugeIntegers : 0U)));
    write_node_address(out, master.address);
  }
  return std::string(bytes.view());
}

ShardPosition decode_position(std::string_view bytes, std::size_t masters) {
  WireReader in(bytes);
  ShardPosition position(masters);
  for (MasterPosition& master : position) {
    master.copy = in.u64();
    master.mark.id = in.bytes();
    master.mark.offset = in.varint();
    master.database = static_cast<SourceDatabase>(in.varint());
    const unsigned flags = in.u8();
    master.has_skipped_keys = (flags & kHasSkippedKeys) != 0;
    master.has_stale_keys = (flags & kHasStaleKeys) != 0;
    master.has_huge_integers = (flags & kHasHugeIntegers) != 0;
    master.address = read_node_address(in);
  }
  return in.done() ? position : ShardPosition(masters);
}

std::string encode_source_note(const SourceShape& shape) {
  ByteBuffer bytes;
  WireWriter out(bytes);
  out.u8(kSourceNoteVersion);
  out.u8(shape.is_cluster ? 1 : 0);
  out.varint(shape.masters.size());
  for (const RedisMaster& master : shape.masters) {
    write_node_address(out, master.address);
    write_slot_ranges(out, master.slots);
  }
  out.varint(shape.nodes.size());
  for (const Address& node : shape.nodes) write_node_address(out, node);
  return std::string(bytes.view());
}

std::optional<SourceShape> decode_source_note(std::string_view bytes) {
  WireReader in(bytes);
  if (in.u8() != kSourceNoteVersion) return std::nullopt;
  SourceShape shape{.is_cluster = in.u8() != 0};
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left)
    shape.masters.push_back({read_node_address(in), read_slot_ranges(in)});
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left)
    shape.nodes.push_back(read_node_address(in));
  return in.done() && !shape.masters.empty() ? std::optional(std::move(shape)) : std::nullopt;
}

// All shards that loaded the same full copy share one replication history, because a new replication id is
// adopted only from a master that has everything that any shard has. The id of the most advanced shard is
// therefore also valid for earlier offsets.
std::optional<Resumption> find_resumption(const std::vector<ShardPosition>& shards, std::size_t master) {
  if (shards.empty()) return std::nullopt;
  const MasterPosition* least = &shards.front()[master];
  const MasterPosition* most = least;
  for (const ShardPosition& shard : shards) {
    const MasterPosition& position = shard[master];
    if (position.copy == 0 || position.copy != least->copy || position.has_skipped_keys ||
        position.has_stale_keys)
      return std::nullopt;
    if (position.mark.offset < least->mark.offset) least = &position;
    if (position.mark.offset > most->mark.offset) most = &position;
  }
  Resumption resumption{*least, most->mark.offset};
  resumption.from.mark.id = most->mark.id;
  if (broken("select-lost-on-resume")) resumption.from.database = 0;
  return resumption;
}

}  // namespace ringhold::transfer

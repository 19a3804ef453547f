#include "dataserver/replica/entry_digest.h"

#include <algorithm>
#include <array>
#include <vector>

#include "cluster/peer/messages.h"
#include "common/base/checksum.h"
#include "common/base/limits.h"
#include "common/command/command_table.h"
#include "common/command/envelopes.h"
#include "dataserver/backup/value_items.h"
#include "dataserver/replica/entry_codec.h"
#include "dataserver/store/types/hash/field_deadlines.h"
#include "dataserver/store/types/packed.h"
#include "dataserver/store/types/set/set_members.h"
#include "dataserver/store/types/stream/stream_value.h"
#include "dataserver/store/types/zset/zset_view.h"

namespace ringhold {

namespace {

// Mixes a number into a digest, using the finalizer of SplitMix64.
std::uint64_t digest_mix(std::uint64_t digest, std::uint64_t number) {
  std::uint64_t bits = (digest ^ number) + 0x9E3779B97F4A7C15U;
  bits = (bits ^ (bits >> 30U)) * 0xBF58476D1CE4E5B9U;
  bits = (bits ^ (bits >> 27U)) * 0x94D049BB133111EBU;
  return bits ^ (bits >> 31U);
}

// For a long text, only both ends and one piece that `seed` selects are hashed.
std::uint64_t digest_of_text(std::string_view text, std::uint64_t seed) {
  constexpr std::size_t kPiece = limits::kDigestEndBytes;
  if (text.size() <= 3 * kPiece) return checksum(text, seed);
  std::uint64_t digest = digest_mix(seed, text.size());
  const std::size_t last = text.size() - kPiece;
  for (const std::size_t at : {std::size_t{0}, static_cast<std::size_t>(digest % last), last})
    digest = checksum(text.substr(at, kPiece), digest);
  return digest;
}

std::uint64_t digest_of_stream(const StreamValue& stream, std::uint64_t seed) {
  std::uint64_t digest = seed;
  const auto add = [&digest](const StreamId& id, std::uint64_t count) {
    digest = digest_mix(digest_mix(digest_mix(digest, id.ms), id.number), count);
  };
  add(stream.marks.last, stream.size());
  add(stream.first_id(), stream.groups().size());
  ByteBuffer scratch;
  if (stream.size() > 0)
    digest =
        digest_of_text(stream.schemas().plain(stream.entries().at(stream.size() - 1).rest, scratch), digest);
  std::size_t groups = 0;
  for (const auto& [name, group] : stream.groups()) {
    if (++groups > limits::kDigestItemsAlways) break;
    add(group->last, group->pending().size());
  }
  return digest;
}

// `count` is the number of elements as clients see it. The digest ignores the order of the items, except in a
// list, because the order of other types depends on the encoding.
std::uint64_t digest_of_items(const Entry& entry, std::size_t count, std::uint64_t seed, UnixMs now = 0) {
  const std::uint64_t digest = digest_mix(seed, count);
  if (count == 0 || count > limits::kDigestItemsMax || digest % count >= limits::kDigestItemsAlways)
    return digest;
  struct {
    std::uint64_t sum = 0;
    std::uint64_t before = 0;  // The digest of the previous item.
    std::size_t place = 0;
  } seen;
  const ValueType type = entry.type();
  visit_items(
      entry,
      [&seen, type, seed](std::string_view item) {
        const bool is_second = type_row(type).has_pairs && seen.place % 2 == 1;
        const ScoreItem zero = score_item(0);
        // Hash the score -0 as 0, because the two scores are equal.
        if (is_second && type == ValueType::kZset && item == score_item(-0.0).view()) item = zero.view();
        seen.before = digest_of_text(item, is_second || type == ValueType::kList ? seen.before ^ seed : seed);
        seen.sum += seen.before;
        ++seen.place;
      },
      now);
  return digest_mix(digest, seen.sum);
}

std::uint64_t digest_of_key(const Entry& entry, std::uint64_t seed, UnixMs now) {
  seed = digest_mix(digest_of_text(entry.key(), seed), static_cast<std::uint64_t>(entry.type()));
  seed = digest_mix(seed, static_cast<std::uint64_t>(entry.deadline()));
  const auto count = [&entry](std::size_t packed_items_each) {
    return entry.is_packed() ? Packed(entry.packed()).count() / packed_items_each
                             : entry.collection()->size();
  };
  IntText scratch;
  switch (entry.type()) {
    case ValueType::kString:
      return digest_of_text(entry.text(scratch), seed);
    case ValueType::kList:
      return digest_of_items(entry, count(1), seed);
    case ValueType::kHash:
      return digest_of_items(
          entry, count(2) - (entry.has_field_deadlines() ? FieldDeadlines(entry).count_due(now) : 0), seed,
          now);
    case ValueType::kSet:
      return digest_of_items(entry, SetMembers(entry, /*seed=*/0).size(), seed);
    case ValueType::kZset:
      return digest_of_items(entry, ZsetView(entry).size(), seed);
    case ValueType::kStream:
      return digest_of_stream(static_cast<const StreamValue&>(*entry.collection()), seed);
    case ValueType::kJson:
      return digest_of_text(entry.packed(), seed);
  }
  return seed;
}

class BatchDigest {
 public:
  BatchDigest(const Store& store, UnixMs now, std::uint64_t seed)
      : store_(store), now_(now), seed_(seed), digest_(digest_mix(seed, store.lasting_keys())) {}

  std::uint64_t value() const { return digest_; }

  void add_command(const BatchCommand& command) {
    if (keys_left_ == 0 || !decode_arguments(command.arguments, args_)) return;
    const CommandRow* row = find_command(args_).row;
    if (row == nullptr || row->id != CommandId::kScriptWrites) return add_keys(row, args_, command.database);
    Envelope written(*row, args_);
    for (Envelope::Args args; keys_left_ > 0 && written.next(args);)
      add_keys(find_command(args).row, args, command.database);
  }

  // Adds the first key after a random position in a random slot. Over time, this finds differences in keys
  // that no write touches.
  void add_other_key() {
    const std::uint32_t slots = end_slot({store_.tenants().databases_in_use()});
    const auto slot = static_cast<std::uint32_t>(digest_mix(seed_, 1) % slots);
    bool is_found = false;
    const auto add = [this, &is_found](const Entry& entry) {
      if (entry.is_due(now_)) return;
      is_found = true;
      digest_ += digest_of_key(entry, seed_, now_);
    };
    for (ScanPosition at{slot, digest_mix(seed_, 2) & ScanPosition::kHashMax}; !is_found && at.slot == slot;)
      at = store_.scan(at, 1, add, slot + 1);
  }

 private:
  void add_keys(const CommandRow* row, Envelope::Args args, Database database) {
    if (row == nullptr || row->is_read_only()) return;
    const bool has_keys = row->routing == Routing::kKeys || row->routing == Routing::kSplit;
    if (!has_keys || !key_positions(*row, args, positions_)) return;
    positions_.resize(std::min(positions_.size(), keys_left_));
    keys_left_ -= positions_.size();
    for (const std::uint32_t at : positions_) {
      const Slot slot = slot_of(args[at], database);
      const Entry* entry = store_.peek({args[at], slot, HashOrder::of(args[at], store_.seed(slot))});
      if (entry != nullptr && !entry->is_due(now_)) digest_ += digest_of_key(*entry, seed_, now_);
    }
  }

  const Store& store_;
  UnixMs now_;
  std::uint64_t seed_;
  std::uint64_t digest_;
  std::size_t keys_left_ = limits::kDigestKeysMax;
  std::vector<std::string_view> args_;
  std::vector<std::uint32_t> positions_;
};

}  // namespace

std::uint64_t digest_after_batch(std::string_view payload, const Store& store, UnixMs now, UnixMs before) {
  BatchReader batch(payload);
  BatchDigest digest(store, now, batch.head().seed);
  // Choose a random byte of the batch, and sample the commands just before it. If too few commands precede
  // that byte, sample the first commands of the batch.
  const char* const end = payload.data() + batch.head().seed % payload.size();
  std::array<BatchCommand, limits::kDigestCommandsMax> sample;
  const std::size_t pause_ms = std::min(static_cast<std::size_t>(now - before), sample.size());
  const std::size_t wanted = std::min((pause_ms + 1) * limits::kDigestCommandsPerMs, sample.size());
  std::size_t count = 0;
  for (BatchCommand command; batch.next(command);) {
    sample[count++ % sample.size()] = command;
    if (count >= wanted && command.arguments.data() >= end) break;
  }
  for (std::size_t i = count - std::min(count, wanted); i < count; ++i)
    digest.add_command(sample[i % sample.size()]);
  digest.add_other_key();
  return digest.value();
}

}  // namespace ringhold

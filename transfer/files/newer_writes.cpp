#include "transfer/files/newer_writes.h"

#include <algorithm>
#include <optional>
#include <variant>
#include <vector>

#include "common/base/text.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/stream_arguments.h"
#include "dataserver/store/streams.h"
#include "dataserver/store/strings.h"

namespace ringhold::transfer {

namespace {

// --- streams ---

// What becomes of an entry that a group has not read, or has not acknowledged.
enum class References : std::uint8_t {
  kKeep,    // it is deleted, and stays pending
  kDelete,  // it is deleted, and no longer pending
  kAcked,   // it stays
};

std::optional<References> parse_references(std::string_view word) {
  if (equals_ignore_case(word, "keepref")) return References::kKeep;
  if (equals_ignore_case(word, "delref")) return References::kDelete;
  return equals_ignore_case(word, "acked") ? std::optional(References::kAcked) : std::nullopt;
}

// XDELEX, or XACKDEL if it has a group.
struct EntryDeletion {
  std::optional<std::string_view> group;
  References references = References::kKeep;
  std::vector<StreamId> ids;
};

// XTRIM, or XADD if it has fields.
struct StreamTrim {
  References references = References::kKeep;
  std::optional<std::uint64_t> length_max;
  std::optional<StreamId> id_min;
  StreamId added;
  CommandWords fields;
};

std::optional<EntryDeletion> parse_entry_deletion(CommandWords words, bool has_group) {
  EntryDeletion deletion;
  if (has_group) deletion.group = words[2];
  for (std::size_t at = has_group ? 3 : 2; at < words.size(); ++at) {
    if (const auto references = parse_references(words[at])) {
      deletion.references = *references;
      continue;
    }
    if (!equals_ignore_case(words[at++], "ids") || at == words.size()) return std::nullopt;
    const std::uint64_t count = parse_uint64(words[at]).value_or(words.size());
    if (count >= words.size() - at) return std::nullopt;
    for (const std::string_view text : words.subspan(at + 1, count)) {
      const auto id = parse_stream_id(text);
      if (!id) return std::nullopt;
      deletion.ids.push_back(*id);
    }
    at += count;
  }
  return deletion;
}

std::optional<StreamTrim> parse_stream_trim(CommandWords words, bool adds) {
  StreamTrim trim;
  std::size_t at = 2;
  for (; at < words.size(); ++at) {
    const auto is = [word = words[at]](std::string_view name) { return equals_ignore_case(word, name); };
    if (const auto references = parse_references(words[at])) {
      trim.references = *references;
    } else if (is("maxlen") || is("minid")) {
      at += at + 1 < words.size() && words[at + 1] == "=" ? 2U : 1U;
      if (at >= words.size()) return std::nullopt;
      if (is("maxlen")) trim.length_max = parse_uint64(words[at]);
      if (is("minid")) trim.id_min = parse_stream_id(words[at]);
    } else if (is("limit") || is("idmpauto") || is("idmp")) {
      at += is("idmp") ? 2U : 1U;
    } else if (!is("nomkstream")) {
      break;
    }
  }
  if (trim.references == References::kKeep || (!trim.length_max && !trim.id_min)) return std::nullopt;
  if (!adds) return at == words.size() ? std::optional(trim) : std::nullopt;
  const auto id = at + 2 < words.size() ? parse_stream_id(words[at]) : std::nullopt;
  if (!id || (words.size() - at) % 2 == 0) return std::nullopt;
  trim.added = *id;
  trim.fields = words.subspan(at + 1);
  return trim;
}

bool is_unread_by_some(const StreamValue& stream, const StreamId& id) {
  const auto& groups = stream.groups();
  return std::any_of(groups.begin(), groups.end(),
                     [&id](const auto& group) { return group.second->last < id; });
}

// Whether the entry was there, and is gone.
bool remove_stream_entry(CountedHeap& heap, StreamValue& stream, const StreamId& id, References references) {
  if (references == References::kAcked && is_unread_by_some(stream, id)) return false;
  for (const auto& [name, group] : stream.groups()) {
    if (references == References::kAcked && group->find_pending(id)) return false;
    if (references == References::kDelete) group->remove_pending(heap, id);
  }
  return stream.remove(heap, id);
}

void delete_entries(const EntryDeletion& deletion, CountedHeap& heap, StreamValue& stream) {
  StreamGroup* const group = deletion.group ? stream.group(*deletion.group) : nullptr;
  for (const StreamId& id : deletion.ids) {
    if (deletion.group && (group == nullptr || !group->remove_pending(heap, id))) continue;
    if (remove_stream_entry(heap, stream, id, deletion.references))
      stream.marks.max_deleted = std::max(stream.marks.max_deleted, id);
  }
}

void trim_entries(const StreamTrim& trim, CountedHeap& heap, StreamValue& stream) {
  for (std::size_t index = 0; index < stream.size();) {
    const StreamId id = stream.entries().at(index).id;
    if (trim.length_max ? stream.size() <= *trim.length_max : id >= trim.id_min) return;
    if (trim.references == References::kAcked && is_unread_by_some(stream, id)) return;
    if (!remove_stream_entry(heap, stream, id, trim.references)) ++index;
  }
}

Result<void> run_parsed(const EntryDeletion& deletion, CommandWords words, Store& store, UnixMs now) {
  streams::Stream stream(store, words[1], now, Use::kWrite);
  if (stream.is_wrong_type()) return Error{std::string(errors::kWrongType)};
  if (stream.exists())
    stream.edit([&](CountedHeap& heap, StreamValue& value) { delete_entries(deletion, heap, value); });
  return {};
}

Result<void> run_parsed(const StreamTrim& trim, CommandWords words, Store& store, UnixMs now) {
  streams::Stream stream(store, words[1], now, Use::kWrite);
  if (stream.is_wrong_type()) return Error{std::string(errors::kWrongType)};
  if (!trim.fields.empty()) {
    if (trim.added <= (stream.exists() ? stream.value().marks.last : StreamId()))
      return Error{"ERR The ID specified in XADD is equal or smaller than the target stream top item"};
    if (!stream.exists()) stream.create();
    stream.add(trim.added, trim.fields);
  }
  if (stream.exists())
    stream.edit([&](CountedHeap& heap, StreamValue& value) { trim_entries(trim, heap, value); });
  return {};
}

// --- BITOP ---

enum class BitChoice : std::uint8_t { kDiff, kDiff1, kAndOr, kOne };

std::optional<BitChoice> parse_bit_choice(std::string_view word) {
  if (equals_ignore_case(word, "diff")) return BitChoice::kDiff;
  if (equals_ignore_case(word, "diff1")) return BitChoice::kDiff1;
  if (equals_ignore_case(word, "andor")) return BitChoice::kAndOr;
  return equals_ignore_case(word, "one") ? std::optional(BitChoice::kOne) : std::nullopt;
}

// One byte of the result, from that of each source.
char choose_bits(BitChoice choice, const std::vector<std::string_view>& sources, std::size_t at) {
  const auto byte = [at](std::string_view source) { return at < source.size() ? source[at] & 0xFF : 0; };
  const int first = byte(sources.front());
  int others = 0;
  int repeated = 0;
  for (std::size_t i = 1; i < sources.size(); ++i) {
    repeated |= (first | others) & byte(sources[i]);
    others |= byte(sources[i]);
  }
  switch (choice) {
    case BitChoice::kDiff:
      return static_cast<char>(first & ~others);
    case BitChoice::kDiff1:
      return static_cast<char>(~first & others);
    case BitChoice::kAndOr:
      return static_cast<char>(first & others);
    case BitChoice::kOne:
      break;
  }
  return static_cast<char>((first | others) & ~repeated);
}

Result<void> run_parsed(BitChoice choice, CommandWords words, Store& store, UnixMs now) {
  std::vector<IntText> scratch(words.size());
  std::vector<std::string_view> sources;
  std::size_t size = 0;
  for (std::size_t i = 3; i < words.size(); ++i) {
    const Entry* const entry = store.peek(store.hash(words[i]));
    if (entry != nullptr && entry->type() != ValueType::kString)
      return Error{std::string(errors::kWrongType)};
    sources.push_back(entry != nullptr ? entry->text(scratch[i]) : std::string_view());
    size = std::max(size, sources.back().size());
  }
  std::string result(size, '\0');
  for (std::size_t at = 0; at < size; ++at) result[at] = choose_bits(choice, sources, at);
  const HashedKey key = store.hash(words[2]);
  if (const Place old = store.find(key, now, Use::kWrite)) store.erase(key, old);
  if (size > 0) strings::append(store, words[2], result, now);
  return {};
}

using NewerWrite = std::variant<EntryDeletion, StreamTrim, BitChoice>;

std::optional<NewerWrite> parse_newer_write(CommandWords words) {
  const auto is = [words](std::string_view name) { return equals_ignore_case(words[0], name); };
  if (words.size() < 4) return std::nullopt;
  if (is("xdelex") || is("xackdel")) return parse_entry_deletion(words, /*has_group=*/is("xackdel"));
  if (is("xadd") || is("xtrim")) return parse_stream_trim(words, /*adds=*/is("xadd"));
  if (is("bitop")) return parse_bit_choice(words[1]);
  return std::nullopt;
}

}  // namespace

bool is_newer_write(CommandWords words) {
  return parse_newer_write(words).has_value();
}

Result<void> run_newer_write(CommandWords words, Store& store, UnixMs now) {
  const std::optional<NewerWrite> write = parse_newer_write(words);
  INVARIANT(write.has_value());
  return std::visit([&](const auto& parsed) { return run_parsed(parsed, words, store, now); }, *write);
}

}  // namespace ringhold::transfer

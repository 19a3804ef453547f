#include "dataserver/store/types/string/bitmaps.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <string>
#include <utility>
#include <vector>

#include "common/base/check.h"
#include "common/base/copy_bytes.h"
#include "common/base/large_bytes.h"
#include "common/base/limits.h"
#include "dataserver/store/types/string/vector_loops.h"

namespace ringhold::bitmaps {

namespace {

using Word = std::uint64_t;
constexpr std::size_t kWordBytes = sizeof(Word);

unsigned char byte_at(std::string_view bytes, std::size_t index) {
  return static_cast<unsigned char>(bytes[index]);
}

Word load(const char* at) {
  Word word = 0;
  std::memcpy(&word, at, kWordBytes);
  return word;
}

// The bits of the range's first byte, and of its last one, that are in it.
constexpr unsigned char head_mask(std::uint64_t first) {
  return static_cast<unsigned char>(0xFFU >> (first & 7U));
}
constexpr unsigned char tail_mask(std::uint64_t last) {
  return static_cast<unsigned char>(0xFFU << (7U - (last & 7U)));
}

// The first byte that is not `skipped` in all its bits, or the end.
std::size_t first_other_byte(std::string_view bytes, unsigned char skipped) {
  const Word skipped_word = skipped == 0 ? 0 : ~Word{0};
  constexpr std::size_t kBlockBytes = 16 * kWordBytes;
  std::size_t at = 0;
  for (; at + kBlockBytes <= bytes.size(); at += kBlockBytes) {
    Word others = 0;
    for (std::size_t i = 0; i < kBlockBytes; i += kWordBytes)
      others |= load(bytes.data() + at + i) ^ skipped_word;
    if (others != 0) break;
  }
  while (at + kWordBytes <= bytes.size() && load(bytes.data() + at) == skipped_word) at += kWordBytes;
  while (at < bytes.size() && byte_at(bytes, at) == skipped) ++at;
  return at;
}

template <typename Combine>
void combine_words(char* into, const char* from, std::size_t size, Combine&& combine) {
  std::size_t at = 0;
  for (; at + kWordBytes <= size; at += kWordBytes) {
    const Word word = combine(load(into + at), load(from + at));
    std::memcpy(into + at, &word, kWordBytes);
  }
  for (; at < size; ++at) {
    into[at] = static_cast<char>(
        combine(static_cast<unsigned char>(into[at]), static_cast<unsigned char>(from[at])));
  }
}

void combine_one(char* into, Operation operation, std::string_view source) {
  switch (operation) {
    case Operation::kAnd:
    case Operation::kAndOr:
      return combine_words(into, source.data(), source.size(), [](Word a, Word b) { return a & b; });
    case Operation::kOr:
      return combine_words(into, source.data(), source.size(), [](Word a, Word b) { return a | b; });
    case Operation::kXor:
    case Operation::kOne:
      return combine_words(into, source.data(), source.size(), [](Word a, Word b) { return a ^ b; });
    case Operation::kNot:
      return combine_words(into, source.data(), source.size(), [](Word, Word b) { return ~b; });
    case Operation::kDiff:
      return combine_words(into, source.data(), source.size(), [](Word a, Word b) { return ~a & b; });
    case Operation::kDiff1:
      return combine_words(into, source.data(), source.size(), [](Word a, Word b) { return a & ~b; });
  }
}

void combine_first_with_others(char* into, Operation operation, std::span<const std::string_view> sources) {
  const std::size_t end = operation == Operation::kDiff1 ? std::string_view::npos : sources[0].size();
  for (const std::string_view other : sources.subspan(1))
    combine_one(into, Operation::kOr, other.substr(0, end));
  combine_one(into, operation, sources[0]);
}

// It works block by block, so that the bits which were seen twice need little memory.
void combine_single_bits(char* into, std::span<const std::string_view> sources) {
  constexpr std::size_t kBlockBytes = 4096;
  std::vector<std::string_view> rests(sources.begin(), sources.end());
  for (std::size_t at = 0; !rests.empty(); at += kBlockBytes) {
    std::array<char, kBlockBytes> repeated{};
    std::size_t size = 0;
    for (std::string_view& rest : rests) {
      const std::string_view block = rest.substr(0, kBlockBytes);
      for (std::size_t i = 0; i < block.size(); ++i)
        repeated[i] = static_cast<char>(repeated[i] | (into[at + i] & block[i]));
      combine_one(into + at, Operation::kOne, block);
      size = std::max(size, block.size());
      rest.remove_prefix(block.size());
    }
    combine_one(into + at, Operation::kDiff1, {repeated.data(), size});
    std::erase(rests, std::string_view());
  }
}

std::size_t longest(std::span<const std::string_view> sources) {
  std::size_t size = 0;
  for (const std::string_view source : sources) size = std::max(size, source.size());
  return size;
}

std::size_t shortest(std::span<const std::string_view> sources) {
  std::size_t size = sources[0].size();
  for (const std::string_view source : sources) size = std::min(size, source.size());
  return size;
}

}  // namespace

// --- bytes ---

bool bit_at(std::string_view bytes, std::uint64_t offset) {
  const std::uint64_t index = offset / 8;
  return index < bytes.size() && (byte_at(bytes, index) >> (7U - (offset & 7U)) & 1U) != 0;
}

std::uint64_t count_ones(std::string_view bytes, const BitRange& range) {
  const std::size_t first = range.first / 8;
  const std::size_t last = range.last / 8;
  const auto outside_head = static_cast<unsigned char>(byte_at(bytes, first) & ~head_mask(range.first));
  const auto outside_tail = static_cast<unsigned char>(byte_at(bytes, last) & ~tail_mask(range.last));
  return fastest_loops().count_ones(bytes.substr(first, last - first + 1)) -
         static_cast<unsigned>(std::popcount(outside_head)) -
         static_cast<unsigned>(std::popcount(outside_tail));
}

std::optional<std::uint64_t> find_bit(std::string_view bytes, bool bit, const BitRange& range) {
  const std::size_t last = range.last / 8;
  // Bits that are looked for are ones here, and those outside the range zeros.
  const auto wanted = [&](std::size_t index) {
    auto byte = static_cast<unsigned char>(bit ? byte_at(bytes, index) : ~byte_at(bytes, index));
    if (index == range.first / 8) byte &= head_mask(range.first);
    if (index == last) byte &= tail_mask(range.last);
    return byte;
  };
  const auto offset_in = [&wanted](std::size_t index) {
    return std::uint64_t{index} * 8 + static_cast<unsigned>(std::countl_zero(wanted(index)));
  };
  std::size_t at = range.first / 8;
  if (wanted(at) != 0) return offset_in(at);
  if (++at > last) return std::nullopt;
  at += first_other_byte(bytes.substr(at, last - at), bit ? 0x00 : 0xFF);
  if (wanted(at) != 0) return offset_in(at);
  return std::nullopt;
}

void combine(char* into, Operation operation, std::span<const std::string_view> sources) {
  INVARIANT(!sources.empty());
  if (operation == Operation::kNot) return combine_one(into, operation, sources[0]);
  if (operation == Operation::kOne) return combine_single_bits(into, sources);
  if (compares_first_with_others(operation)) return combine_first_with_others(into, operation, sources);
  // Of AND, all is zero behind the end of the shortest source, as it is already.
  const std::size_t end = operation == Operation::kAnd ? shortest(sources) : std::string_view::npos;
  const std::string_view first = sources[0].substr(0, end);
  copy_bytes(into, first);
  for (const std::string_view source : sources.subspan(1)) {
    combine_one(into, operation, source.substr(0, end));
  }
}

// --- strings ---

std::uint64_t string_bytes_max(const Store& store) {
  return std::min<std::uint64_t>(store.options().value_bytes_max, limits::kStringBytesMax);
}

BitResult set_bit(Store& store, std::string_view key, std::uint64_t offset, bool bit, UnixMs now) {
  const HashedKey hashed = store.hash(key);
  Place place = store.find(hashed, now, Use::kWrite);
  if (place && place.entry->type() != ValueType::kString) return {strings::Status::kWrongType};
  const std::size_t index = offset / 8;
  const std::size_t old_size = place ? place.entry->text_size() : 0;
  // No change for those who watch the key; but its encoding is that of a string that was edited, as in Redis.
  if (IntText unused; index < old_size && bit_at(place.entry->text(unused), offset) == bit) {
    if (place.entry->payload() == Payload::kInt) {
      const Store::Unwatched unwatched(store);
      store.resize_string(hashed, place, old_size, {index, 1}, now);
    } else {
      place.entry->mark_grown();
    }
    return {strings::Status::kOk, bit};
  }
  char* at = store.resize_string(hashed, place, std::max(old_size, index + 1), {index, 1}, now);
  const bool before = bit_at({at, 1}, offset & 7U);
  const auto mask = static_cast<unsigned char>(0x80U >> (offset & 7U));
  const auto byte = static_cast<unsigned char>(*at);
  *at = static_cast<char>(bit ? byte | mask : byte & ~mask);
  return {strings::Status::kOk, before};
}

std::size_t set_combined(Store& store, std::string_view key, Operation operation,
                         std::span<const std::string_view> sources, UnixMs now) {
  const std::size_t size = longest(sources);
  const HashedKey hashed = store.hash(key);
  if (size >= limits::kLargeBytesMin) {
    LargeBytes result(size);
    combine(result.data(), operation, sources);
    Place place = store.find(hashed, now, Use::kWrite);
    store.set_large_string(hashed, place, std::move(result), kNoDeadline, now);
    return size;
  }
  std::string result(size, '\0');
  combine(result.data(), operation, sources);
  Place place = store.find(hashed, now, Use::kWrite);
  if (size == 0) {
    if (place) store.erase(hashed, place);
    return size;
  }
  store.set_string(hashed, place, StringValue::raw(result), kNoDeadline, now);
  // As a string that was grown, which Redis's encoding "raw" tells of.
  store.resize_string(hashed, place, size, {}, now);
  return size;
}

}  // namespace ringhold::bitmaps

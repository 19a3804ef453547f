// Entry: one key with its value, in one allocation where the value is small.
//
//   | header, 8 bytes | key | deadline, 8 bytes, if there is one | payload |
//
// The header has what every look-up needs: the time of last use, flags, and the sizes of the key and of an
// inline value. Keys of 255 bytes and more have 8 bytes in front: their size, and the part of their hash that
// does not stand in the table; of shorter ones that is computed where it is needed (see EntryTable). The
// payload is one of:
//
//   kInt     8 bytes: a string that is the decimal text of an int64
//   kInline  the bytes of the value
//   kHeap    a pointer to the bytes, their number, and the size of their allocation: long strings, those that
//            grow, and packed collections that take less memory so, by their size classes
//   kTable   a pointer to a Collection: a list, hash, set or sorted set that has outgrown the packed form
//            (see Packed), a stream, or a string of limits::kLargeBytesMin and more (see LargeString)
//
// Nothing in an entry is aligned beyond its header; fields are read with memcpy. Its size is never stored: it
// follows from the fields (see CountedHeap). Entries are owned by the Store, which keeps them in one
// EntryTable per slot.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>

#include "common/base/ids.h"
#include "common/types/value_type.h"
#include "dataserver/store/keyspace/tag_table.h"
#include "dataserver/store/memory/counted_heap.h"

namespace ringhold {

enum class Payload : std::uint8_t { kInt, kInline, kHeap, kTable };

class Collection;
class LargeString;

// "This key does not expire." Stored deadlines are never negative.
inline constexpr UnixMs kNoDeadline = -1;
constexpr bool has_passed(UnixMs deadline, UnixMs now) {
  return deadline != kNoDeadline && deadline <= now;
}
constexpr UnixMs earlier_deadline(UnixMs one, UnixMs other) {
  return one == kNoDeadline || (other != kNoDeadline && other < one) ? other : one;
}

// The top 44 bits of a key's hash: entries of a slot are ordered by it. Its first bits, the tag, stand in the
// table's bucket.
struct HashOrder {
  static constexpr unsigned kBits = 44;
  static constexpr unsigned kRestBits = kBits - TagTable::kTagBits;
  std::uint64_t value = 0;

  static HashOrder of(std::string_view key, std::uint64_t seed);
  std::uint64_t tag() const { return value >> kRestBits; }
  std::uint32_t rest() const {
    return static_cast<std::uint32_t>(value & ((std::uint64_t{1} << kRestBits) - 1));
  }
  auto operator<=>(const HashOrder&) const = default;
};

// Room for the text of an int64.
struct IntText {
  char bytes[24];
};

// A string value on its way into or out of the store: bytes, which are somebody else's, or the integer whose
// exact text they are. It has two words, so that it is returned in registers.
class StringValue {
 public:
  StringValue() = default;  // the empty string
  // As SET stores it: text that is exactly an int64 becomes one.
  static StringValue encode(std::string_view bytes) {
    // Most text is told from a number by its first character.
    const bool maybe_integer = !bytes.empty() && bytes[0] <= '9';
    return maybe_integer ? encode_number(bytes) : raw(bytes);
  }
  static StringValue raw(std::string_view bytes) {
    return {bytes.data() != nullptr ? bytes.data() : "", static_cast<std::int64_t>(bytes.size())};
  }
  static StringValue number(std::int64_t value) { return {nullptr, value}; }

  bool is_integer() const { return data_ == nullptr; }
  std::int64_t integer() const { return word_; }  // precondition: is_integer()
  // An integer has none.
  std::string_view bytes() const { return {data_, is_integer() ? 0 : static_cast<std::size_t>(word_)}; }
  // An integer is written into `scratch`.
  std::string_view text(IntText& scratch) const {
    return is_integer() ? integer_text(word_, scratch) : bytes();
  }
  // Both values must be encoded, so that no text is both an integer and raw.
  bool operator==(const StringValue& other) const {
    return word_ == other.word_ && is_integer() == other.is_integer() && bytes() == other.bytes();
  }

 private:
  StringValue(const char* data, std::int64_t word) : data_(data), word_(word) {}
  [[gnu::noinline]] static StringValue encode_number(std::string_view bytes);
  static std::string_view integer_text(std::int64_t value, IntText& scratch);

  const char* data_ = "";  // null: an integer
  std::int64_t word_ = 0;  // the integer, or the number of bytes
};

class Entry {
 public:
  Entry(const Entry&) = delete;
  Entry& operator=(const Entry&) = delete;

  // What an entry is made of, but for its value.
  struct Head {
    std::string_view key;
    HashOrder order;
    UnixMs deadline = kNoDeadline;
    std::uint32_t last_used = 0;
  };
  static Entry* create_string(CountedHeap& heap, const Head& head, const StringValue& value);
  static Entry* create_large_string(CountedHeap& heap, const Head& head, LargeString* value);
  // With a packed payload of `size` bytes, which the caller fills.
  static Entry* create_packed(CountedHeap& heap, const Head& head, ValueType type, std::size_t size);
  // An entry with a copy of the value (COPY), or with the value itself, which ends `from` (RENAME).
  // `seed` is that of the copy's slot.
  static Entry* copy(CountedHeap& heap, const Head& head, const Entry& from, std::uint64_t seed);
  static Entry* take(CountedHeap& heap, const Head& head, Entry* from);
  // Whether the value may be taken as it is into a slot with this seed.
  bool fits_seed(std::uint64_t seed) const;
  // However much hangs off it.
  static void destroy(CountedHeap& heap, Entry* entry);
  // Frees what hangs off it, about `steps` items of a collection at most; true once the entry itself may go.
  static bool destroy_some(CountedHeap& heap, Entry* entry, std::size_t& steps);

  std::string_view key() const {
    if (has_long_key()) [[unlikely]]
      return {base() + kLongKeyAt, long_key().size};
    return {base() + kHeaderBytes, key_size_};
  }
  // HashOrder::rest() of a long key is kept: computing it would take too long.
  bool has_long_key() const { return key_size_ == kLongKey; }
  std::uint32_t long_key_rest() const { return long_key().hash_rest; }  // precondition: has_long_key()

  ValueType type() const { return static_cast<ValueType>((flags_ >> kTypeShift) & 7U); }
  Payload payload() const { return static_cast<Payload>((flags_ >> kPayloadShift) & 3U); }
  bool has_deadline() const { return (flags_ & kDeadlineFlag) != 0; }
  // kNoDeadline if there is none.
  UnixMs deadline() const {
    UnixMs deadline = kNoDeadline;
    if (has_deadline()) std::memcpy(&deadline, base() + key_end(), sizeof(deadline));
    return deadline;
  }
  // Whether it is a hash in the form that has a deadline, or none, for each field (field_deadlines.h). It
  // keeps that form for good, so the answer does not depend on when due fields are removed.
  bool has_field_deadlines() const { return was_grown() && type() == ValueType::kHash; }
  // When the key is gone: at its own deadline, or with its last field. kNoDeadline if it lasts.
  UnixMs ends_at() const { return has_field_deadlines() ? end_of_hash() : deadline(); }
  // False if neither the key nor a field is due. Most keys need one test of their flags.
  bool may_be_due(UnixMs now) const {
    return (flags_ & (kDeadlineFlag | kGrownFlag)) != 0 &&
           (has_field_deadlines() || (has_deadline() && deadline() <= now));
  }
  bool is_due(UnixMs now) const { return has_passed(ends_at(), now); }
  // The string was changed in place by APPEND or the like (OBJECT ENCODING says raw, as in Redis).
  bool was_grown() const { return (flags_ & kGrownFlag) != 0; }
  void mark_grown() { flags_ = static_cast<std::uint8_t>(flags_ | kGrownFlag); }

  // For a backup under way: it need not, or shall not, be written any more. See BackupWalk::begin.
  bool marked() const { return (flags_ & kMarkFlag) != 0; }
  void set_marked(bool marked) {
    flags_ = static_cast<std::uint8_t>(marked ? flags_ | kMarkFlag : flags_ & ~kMarkFlag);
  }

  // When a command last used the key, in one of three forms, by the lowest 9 bits:
  //   even       milliseconds modulo 2^32, which go round in 49 days
  //   odd, > 1   the same, good to half a second; bits 1 to 8 are the key's frequency
  //   1          coarse: periods of 65 s, which go round in 17 years; the frequency is 0
  // Store::age_keys gives keys the coarse form before the others go round.
  std::uint32_t last_used() const { return last_used_; }
  static constexpr std::int64_t kDayMs = std::int64_t{24} * 3600 * 1000;
  static constexpr std::int64_t kFineIdleMaxMs = 40 * kDayMs;
  // For how long no command has used it.
  std::int64_t idle_ms(UnixMs now) const;
  std::uint32_t idle_s(UnixMs now) const { return static_cast<std::uint32_t>(idle_ms(now) / 1000); }
  // The key was last used at that time, in the form that fits its age at `now`.
  void set_last_use(UnixMs time, UnixMs now);
  // More than 15 years count as that.
  void set_idle_s(std::int64_t seconds, UnixMs now);
  void touch(UnixMs now) { last_used_ = static_cast<std::uint32_t>(now) & ~kHasFrequency; }
  void touch(UnixMs now, std::uint8_t frequency);
  // Redis's LFU counter: it grows ever more slowly with the key's uses, and falls by one about every minute.
  // It begins above 0, so that a new key has some minutes to be used.
  static constexpr std::uint8_t kFirstFrequency = 5;
  std::uint8_t frequency(UnixMs now) const;

  // The string value; an integer is written into `scratch`.
  std::string_view text(IntText& scratch) const {
    if (payload() == Payload::kInline) return {base() + payload_at(), value_size_};
    return other_text(scratch);
  }
  std::size_t text_size() const;
  std::int64_t integer() const;  // precondition: payload() == Payload::kInt

  // A string in pages of its own.
  bool is_large_string() const { return payload() == Payload::kTable && type() == ValueType::kString; }

  // A list, hash, set, sorted set or document: its packed payload, or what hangs off it.
  bool is_packed() const { return payload() != Payload::kTable && type() != ValueType::kString; }
  std::string_view packed() const {
    if (payload() == Payload::kHeap) return heap_ref().text();
    return {base() + payload_at(), value_size_};
  }
  char* mutable_packed() { return mutable_text(); }
  Collection* collection() const;  // precondition: payload() == Payload::kTable

  // See SlowReader: it must not be destroyed.
  bool is_being_read() const;
  // It is not in the store any more; its readers go on.
  void tell_readers_of_deletion() const;

  // The bytes of its allocations.
  std::size_t bytes() const { return own_bytes() + heap_bytes(); }
  // The part of bytes() that is allocated outside the entry.
  std::size_t heap_bytes() const;

  // Changes. Each returns the entry's new address, which is the old one if its size class did not change.

  // Replaces value and deadline. Neither the old value, a string, nor the new one may be large.
  static Entry* assign_string(CountedHeap& heap, Entry* entry, const StringValue& value, UnixMs deadline);
  static Entry* set_deadline(CountedHeap& heap, Entry* entry, UnixMs deadline);
  // Makes the string value `size` bytes long, new bytes zero; an integer becomes text. A large one does not
  // get shorter. Amortised O(1) per byte.
  static Entry* resize_string(CountedHeap& heap, Entry* entry, std::uint32_t size);
  // Bytes that the caller is about to write to: `count` from `first` on. Precondition: payload() is not kInt.
  char* edit_text(std::size_t first, std::size_t count);
  // In the packed payload, `added` bytes, which the caller fills, take the place of `removed` bytes at `at`.
  struct Splice {
    std::size_t at = 0;
    std::size_t removed = 0;
    std::size_t added = 0;
  };
  static Entry* splice_packed(CountedHeap& heap, Entry* entry, const Splice& splice);
  // `collection` takes the place of the packed payload.
  static Entry* set_collection(CountedHeap& heap, Entry* entry, Collection* collection);
  // Moves the entry and its value: see Relocator.
  static bool compact(Relocator& relocator, Entry*& entry);

 private:
  struct HeapRef {
    char* data;
    std::uint32_t size;
    std::uint32_t capacity;
    std::string_view text() const { return {data, size}; }
  };
  struct LongKey {
    std::uint32_t size;
    std::uint32_t hash_rest;
  };
  static constexpr std::size_t kHeaderBytes = 8;
  static constexpr std::size_t kLongKeyAt = kHeaderBytes + sizeof(LongKey);
  static constexpr std::uint8_t kLongKey = 255;
  static constexpr std::size_t kInlineBytesMax = 0xFFFF;
  static constexpr std::uint32_t kHasFrequency = 1;
  static constexpr unsigned kTypeShift = 0;
  static constexpr unsigned kPayloadShift = 3;
  static_assert(kValueTypes <= 1U << (kPayloadShift - kTypeShift), "the header has no bits for more types");
  static constexpr unsigned kMarkFlag = 1U << 5U;
  static constexpr unsigned kDeadlineFlag = 1U << 6U;
  static constexpr unsigned kGrownFlag = 1U << 7U;  // in a hash: has_field_deadlines()
  // All that decides, with the key, where the fields are.
  struct Shape {
    ValueType type = ValueType::kString;
    Payload payload = Payload::kInline;
    bool deadline = false;
    bool grown = false;
    std::uint16_t value_size = 0;  // of kInline

    std::size_t payload_at(std::size_t key_end) const { return key_end + (deadline ? sizeof(UnixMs) : 0); }
    unsigned flags() const;
    std::size_t payload_bytes() const;
    std::size_t entry_bytes(std::size_t key_end) const {
      return size_class(payload_at(key_end) + payload_bytes());
    }
  };

  Entry() = default;
  char* base() { return reinterpret_cast<char*>(this); }
  const char* base() const { return reinterpret_cast<const char*>(this); }
  LongKey long_key() const {
    LongKey key{};
    std::memcpy(&key, base() + kHeaderBytes, sizeof(key));
    return key;
  }
  static std::size_t key_end_for(std::size_t key_size) {
    return (key_size < kLongKey ? kHeaderBytes : kLongKeyAt) + key_size;
  }
  std::size_t key_end() const {
    if (has_long_key()) [[unlikely]]
      return kLongKeyAt + long_key().size;
    return kHeaderBytes + key_size_;
  }
  std::size_t payload_at() const { return key_end() + (has_deadline() ? sizeof(UnixMs) : 0); }
  std::size_t payload_bytes() const { return shape().payload_bytes(); }
  std::size_t own_bytes() const { return shape().entry_bytes(key_end()); }
  std::string_view other_text(IntText& scratch) const;
  UnixMs end_of_hash() const;
  Shape shape() const;
  HeapRef heap_ref() const {
    HeapRef ref{};
    std::memcpy(&ref, base() + payload_at(), sizeof(ref));
    return ref;
  }
  void put_heap_ref(const HeapRef& ref);
  void put_collection(Collection* collection);
  void put_integer(std::int64_t value);
  char* mutable_text() { return payload() == Payload::kHeap ? heap_ref().data : base() + payload_at(); }
  const LargeString& large_string() const;
  static Entry* resize_large(CountedHeap& heap, Entry* entry, std::uint32_t size);
  static Entry* copy_collection(CountedHeap& heap, const Head& head, const Entry& from, std::uint64_t seed);
  void put_head(const Head& head, const Shape& shape);
  void set_shape(const Shape& shape);
  bool has_shape(const Shape& shape) const {
    return (flags_ & ~kMarkFlag) == shape.flags() && value_size_ == shape.value_size;
  }

  static Shape shape_for(const StringValue& value, UnixMs deadline);
  static Shape packed_shape(ValueType type, std::size_t key_end, UnixMs deadline, std::size_t size);
  static Entry* allocate(CountedHeap& heap, const Head& head, const Shape& shape);
  static Entry* reshape(CountedHeap& heap, Entry* entry, const Shape& shape, UnixMs deadline,
                        std::size_t payload_kept);
  static HeapRef new_buffer(CountedHeap& heap, std::size_t size);
  static Entry* splice_inline(CountedHeap& heap, Entry* entry, const Shape& shape, const Splice& splice);
  static Entry* splice_apart(CountedHeap& heap, Entry* entry, const Shape& shape, std::size_t size,
                             const Splice& splice);
  static HeapRef grown_buffer(CountedHeap& heap, const Entry& entry, std::string_view old_text,
                              std::uint32_t size);

  std::uint32_t last_used_;
  std::uint8_t flags_;
  std::uint8_t key_size_;     // kLongKey: see LongKey
  std::uint16_t value_size_;  // of kInline
};

static_assert(sizeof(Entry) == 8);

}  // namespace ringhold

// HashEditor gives a command write access to one hash. The methods for fields are defined in hashes.cpp, and
// the methods for their expiry times in hash_editor.cpp.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>

#include "dataserver/store/types/hash/hashes.h"

namespace ringhold::hashes {

class HashEditor {
 public:
  HashEditor(Store& store, std::string_view key, UnixMs now, Use use = Use::kWrite)
      : store_(store), place_(store.find(key, now, use, key_)), now_(now) {}
  // Use this constructor if the command touches only the fields in `named`. Other expired fields may remain
  // in the hash, and fields().size() includes them.
  HashEditor(Store& store, std::string_view key, NamedFields named, UnixMs now, Use use = Use::kWrite)
      : store_(store), place_(store.find_lazily(key, now, use, key_, named)), now_(now), is_lazy_(true) {}
  // Opens an existing hash as it is, without removing expired fields.
  HashEditor(Store& store, const HashedKey& key, Place place) : store_(store), key_(key), place_(place) {}

  bool is_other_type() const { return place_ && place_.entry->type() != ValueType::kHash; }
  Fields fields() const { return place_ ? Fields(*place_.entry) : Fields(); }
  // Returns the number of fields, excluding the expired fields that Store::find_lazily has left in place.
  std::size_t size() const {
    return fields().size() - (is_lazy_ && place_ && has_deadlines() ? count_due() : 0);
  }
  Place place() const { return place_; }

  // Both functions set a field, and return true if the field is new. put() keeps the field's expiry time, and
  // replace() removes it.
  bool put(std::string_view field, std::string_view value);
  bool replace(std::string_view field, std::string_view value) {
    const bool is_new = put(field, value);
    if (has_deadlines()) [[unlikely]]
      persist(field);
    return is_new;
  }
  // Calls replace() for each pair of a field and a value. Returns the number of new fields.
  std::size_t replace_all(std::span<const std::string_view> pairs);
  // Returns true if the field existed. Removing the last field deletes the key.
  bool remove(std::string_view field);
  // Converts the hash to a table now if `count` fields will need one, because packing them first would take
  // quadratic time. Precondition: the hash exists.
  void reserve(std::size_t count) {
    if (!is_table() && count > store_.options().encoding.hash_entries) unpack();
  }

  // These three functions require that the field exists.
  UnixMs deadline(std::string_view field) const;
  // Afterwards Entry::has_field_deadlines() is true, even if the deadline is kNoDeadline.
  void set_deadline(std::string_view field, UnixMs deadline);
  [[gnu::noinline]] void persist(std::string_view field);

 private:
  // These three functions require that the hash exists.
  bool is_table() const { return !place_.entry->is_packed(); }
  bool has_deadlines() const { return place_.entry->has_field_deadlines(); }
  MemberCollection& large() const { return *static_cast<MemberCollection*>(place_.entry->collection()); }

  [[gnu::noinline]] std::size_t count_due() const;
  // Returns true if some field has an expiry time. The store counts these hashes.
  bool is_expiring() const;
  void write_deadline(std::string_view field, UnixMs deadline);
  [[gnu::noinline]] bool remove_with_deadline(std::string_view field);
  void unpack();
  bool put_packed(std::string_view field, std::string_view value);
  bool put_in_table(std::string_view field, std::string_view value);
  void append(const StringValue& field, const StringValue& value);
  bool remove_packed(std::string_view field);
  bool remove_from_table(std::string_view field);
  // Appends kNoDeadline to the packed payload `count` times.
  void append_deadlines(std::size_t count);
  static void put_deadline(CountedHeap& heap, MemberCollection& hash, std::string_view field,
                           UnixMs deadline);

  Store& store_;
  HashedKey key_;
  Place place_;
  UnixMs now_ = 0;
  bool is_lazy_ = false;
};

}  // namespace ringhold::hashes

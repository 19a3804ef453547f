#include "dataserver/store/keyspace/keys_ahead.h"

#include <algorithm>

#include "dataserver/store/types/member_collection.h"
#include "dataserver/store/types/zset/sorted_set.h"

namespace ringhold {

namespace {

constexpr std::size_t kCacheLineBytes = 64;
// From there on the processor notices by itself that a value is read in order.
constexpr std::size_t kValueBytesAhead = 4 * kCacheLineBytes;

// Null unless it is a large hash, set or sorted set.
const MemberTable* member_table(const Entry& entry) {
  if (entry.payload() != Payload::kTable) return nullptr;
  if (entry.type() == ValueType::kZset) return &static_cast<const SortedSet*>(entry.collection())->members();
  if (entry.type() != ValueType::kHash && entry.type() != ValueType::kSet) return nullptr;
  return &static_cast<const MemberCollection*>(entry.collection())->members();
}

// Up to kKeysAhead members of any tables.
class MemberPrefetches {
 public:
  void add(const MemberTable& table, std::string_view name) {
    members_[count_++] = {&table, table.hash(name)};
  }
  void run() const {
    const auto members = std::span(members_).first(count_);
    for (const auto& [table, hash] : members) __builtin_prefetch(table->start_of(hash));
    for (const auto& [table, hash] : members) __builtin_prefetch(table->peek(hash));
  }

 private:
  struct Member {
    const MemberTable* table;
    std::uint64_t hash;
  };
  std::array<Member, kKeysAhead> members_;
  std::size_t count_ = 0;
};

void read_value_ahead(const Entry& entry, const ComingKey& coming, MemberPrefetches& members) {
  if (entry.payload() == Payload::kInline || entry.payload() == Payload::kHeap) {
    const std::string_view bytes = entry.packed();
    for (std::size_t at = 0; at < std::min(bytes.size(), kValueBytesAhead); at += kCacheLineBytes)
      __builtin_prefetch(bytes.data() + at);
  } else if (const MemberTable* table = member_table(entry); table != nullptr) {
    // ZADD and ZINCRBY have a score before the member.
    const bool has_score = entry.type() == ValueType::kZset && !coming.rest[1].empty();
    if (const std::string_view name = coming.rest[has_score ? 1 : 0]; !name.empty())
      members.add(*table, name);
  }
}

}  // namespace

// Each loop needs what the one before has requested, and its own requests are under way together.
void Store::read_ahead(std::span<const ComingKey> keys) {
  ahead_.clear();
  if (keys.size() < 2) return;
  std::array<const ComingKey*, kKeysAhead> sources;
  for (const ComingKey& coming : keys) {
    if (coming.key.empty()) continue;
    const HashedKey key = hash_anew(coming.key, coming.database);
    if (!has(key.slot)) continue;
    __builtin_prefetch(&slots_[key.slot.value]);
    sources[ahead_.all().size()] = &coming;
    ahead_.add(key, coming.database);
  }
  const std::span<const HashedKey> hashed = ahead_.all();
  for (const HashedKey& key : hashed) __builtin_prefetch(slots_[key.slot.value].table.start_of(key.order));
  std::array<const Entry*, kKeysAhead> entries;
  for (std::size_t i = 0; i < hashed.size(); ++i) {
    entries[i] = slots_[hashed[i].slot.value].table.peek(hashed[i].order);
    if (entries[i] == nullptr) continue;
    __builtin_prefetch(entries[i]);
    // A small value ends in the next line, or early in the one after it.
    __builtin_prefetch(reinterpret_cast<const char*>(entries[i]) + kCacheLineBytes);
    __builtin_prefetch(reinterpret_cast<const char*>(entries[i]) + kCacheLineBytes + kCacheLineBytes / 4);
  }
  MemberPrefetches members;
  for (std::size_t i = 0; i < hashed.size(); ++i) {
    // The entry's type is looked at last: that waits for it.
    if (entries[i] != nullptr && !sources[i]->rest[0].empty() && entries[i]->type() != ValueType::kString)
      read_value_ahead(*entries[i], *sources[i], members);
  }
  members.run();
}

void MembersAhead::read() {
  const std::span<const std::string_view> names = names_.first(std::min(names_.size(), kKeysAhead * step_));
  names_ = names_.subspan(names.size());
  const Entry* entry = store_.peek(store_.hash(key_));
  const MemberTable* table = entry == nullptr ? nullptr : member_table(*entry);
  if (table == nullptr) return;
  MemberPrefetches members;
  for (std::size_t i = 0; i < names.size(); i += step_) members.add(*table, names[i]);
  members.run();
}

}  // namespace ringhold

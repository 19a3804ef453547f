#include "tests/sim/everything/plain_store.h"

#include <xxhash.h>

#include "common/base/check.h"
#include "common/wire/codec.h"
#include "dataserver/backup/field_items.h"
#include "dataserver/backup/value_items.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/store/types/hash/field_deadlines.h"
#include "tests/sim/raft/state_hash.h"
#include "tests/sim/world/memory_caps.h"

namespace ringhold::sim {

namespace {

// No client of the scenario selects it.
constexpr Database kScratchDatabase{15};

// Of the deadlines of fields, it has which fields have one, and the first if the key has no earlier one.
KeyContent content_of_entry(const Entry& entry, UnixMs now) {
  UnixMs deadline = entry.deadline();
  const ValueTypeRow& type = type_row(entry.type());
  std::uint64_t sum = static_cast<std::uint64_t>(entry.type()) + 1;
  std::uint64_t chain = 0;
  std::uint64_t count = 0;
  visit_items(
      entry,
      [&](std::string_view item) {
        // Times are not compared, and a Redis 7.0 has no active times at all.
        if (entry.type() == ValueType::kStream && item.starts_with('a')) return;
        const std::string timeless = entry.type() == ValueType::kStream ? without_times(item) : std::string();
        if (!timeless.empty()) item = timeless;
        if (entry.has_field_deadlines() && count % 2 == 0) {
          const FieldItem field = decode_field_item(item).value();
          item = field.name;
          chain = field.deadline == kNoDeadline ? 0 : 1;
          deadline = earlier_deadline(deadline, field.deadline);
        }
        chain = XXH3_64bits_withSeed(item.data(), item.size(), chain);
        if (type.is_unordered && (!type.has_pairs || ++count % 2 == 0)) sum += std::exchange(chain, 0);
      },
      now);
  return {sum + chain, deadline};
}

}  // namespace

KeyContents key_contents(const Store& store, UnixMs now) {
  KeyContents contents;
  visit_keys(store, now, [&](Database database, const Entry& entry) {
    contents[{database, std::string(entry.key())}] = content_of_entry(entry, now);
  });
  return contents;
}

PlainStore::PlainStore(std::uint64_t value_bytes_max)
    : store_({.value_bytes_max = value_bytes_max, .memory_limits = &memory_caps}) {
  store_.select(kScratchDatabase);  // makes the tables of whole databases
}

ReplyValue PlainStore::execute(const Words& words, Database database, const Setting& setting) {
  std::vector<std::string_view> args = views_of(words);
  const CommandRow* row = find_command_row(args);
  if (row->is_short_form()) {
    rewrite_short_form(*row, views_of(words), args);
    row = find_command_row(args);
  }
  ByteBuffer bytes;
  ReplyWriter reply(bytes, setting.resp);
  store_.select(database);
  CommandContext context{.args = args,
                         .reply = reply,
                         .store = store_,
                         .now = setting.now,
                         .seed = std::uint64_t{1},
                         .in_script = setting.in_script};
  run_handler(*row, context);
  while (store_.free_slice(limits::free_slice_entries)) {
  }
  return *decode_reply(bytes.view());
}

bool PlainStore::would_wait(const Call& call, UnixMs now) {
  const Words keys = call.keys();
  for (const std::string& key : keys) {
    const HashedKey from = store_.hash(key, call.group.database);
    if (store_.find(from, now, Use::kLook)) store_.copy(from, store_.hash(key, kScratchDatabase), now);
  }
  const bool waits = execute(call.words, kScratchDatabase, {.now = now}).is_null();
  for (const std::string& key : keys) execute({"del", key}, kScratchDatabase, {.now = now});
  return waits;
}

KeyContent PlainStore::content_of(const NamedKey& key, UnixMs now) const {
  const Entry* entry = store_.peek(store_.hash(key.name, key.database));
  return entry == nullptr || entry->is_due(now) ? KeyContent{} : content_of_entry(*entry, now);
}

UnixMs PlainStore::deadline_of(const NamedKey& key) const {
  const Entry* entry = store_.peek(store_.hash(key.name, key.database));
  return entry == nullptr ? kNoDeadline : entry->deadline();
}

UnixMs PlainStore::first_deadline_of(const NamedKey& key) const {
  const Entry* entry = store_.peek(store_.hash(key.name, key.database));
  return entry == nullptr ? kNoDeadline : first_deadline(*entry);
}

}  // namespace ringhold::sim

#include "transfer/export/redis_room.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

#include "common/base/text.h"

namespace ringhold::transfer {

namespace {

// What is known about the memory of some databases.
struct MemorySample {
  bool is_complete() const { return measured_keys >= keys; }
  // Scales the measured keys up to all keys.
  double estimate() const {
    return static_cast<double>(bytes) * static_cast<double>(keys) /
           static_cast<double>(std::max<std::uint64_t>(measured_keys, 1));
  }

  std::uint64_t keys = 0;
  std::uint64_t measured_keys = 0;
  std::uint64_t bytes = 0;
};

// Adds the first keys of a database to the sample, as far as the user may run SCAN and MEMORY USAGE.
void measure_database(RedisTarget& target, Database database, MemorySample& sample) {
  constexpr std::size_t kKeysPerScan = 1000;
  sample.keys += target.database(database).keys;
  std::string cursor = "0";
  for (std::size_t asked = 0; asked < limits::kExportMeasuredKeysMax; asked += kKeysPerScan) {
    CommandList scan;
    target.add_select(database, scan);
    CommandList usages = scan;
    scan.add({"SCAN", cursor, "COUNT", std::to_string(kKeysPerScan)});
    const Result<std::vector<ReplyValue>> found = target.query(scan);
    if (!found || found->back().elements.size() != 2) return;
    cursor = found->back().elements[0].text;
    const std::vector<ReplyValue>& keys = found->back().elements[1].elements;
    for (const ReplyValue& key : keys) usages.add({"MEMORY", "USAGE", key.text});
    const Result<std::vector<ReplyValue>> sizes = target.query(usages);
    if (!sizes) return;
    sample.measured_keys += keys.size();
    for (const ReplyValue& size : *sizes)
      sample.bytes += static_cast<std::uint64_t>(std::max<std::int64_t>(size.integer, 0));
    if (cursor == "0") return;
  }
}

// Returns the memory of all keys, with their tables.
std::uint64_t memory_of_all_keys(const RedisInfo& info) {
  std::uint64_t bytes = info.number("used_memory");
  for (const std::string_view other : {"used_memory_startup", "mem_total_replication_buffers",
                                       "mem_clients_normal", "mem_aof_buffer", "used_memory_scripts"})
    bytes -= std::min(bytes, info.number(other));
  return bytes;
}

// Redis reports only the memory of all databases together, so the shares come from samples of their keys.
std::uint64_t memory_of_databases(RedisTarget& target, DatabaseSet databases) {
  const RedisInfo& info = target.status_at_open().info;
  const std::uint64_t all_bytes = memory_of_all_keys(info);
  const DatabaseSet other_databases = without(target.nonempty_databases(), databases);
  MemorySample others;
  for (const auto& [number, keys] : info.databases()) {
    if (number >= kSelectableDatabases || !target.database(own_database(number)).is_usable)
      others.keys += keys;
  }
  if (others.keys == 0 && !other_databases.any()) return all_bytes;
  MemorySample own;
  databases.for_each([&](Database database) { measure_database(target, database, own); });
  other_databases.for_each([&](Database database) { measure_database(target, database, others); });
  if (own.is_complete() != others.is_complete())
    return own.is_complete() ? own.bytes : all_bytes - std::min(all_bytes, others.bytes);
  const double share = own.bytes > 0 && others.bytes > 0
                           ? own.estimate() / (own.estimate() + others.estimate())
                           : static_cast<double>(own.keys) / static_cast<double>(own.keys + others.keys);
  return static_cast<std::uint64_t>(share * static_cast<double>(all_bytes));
}

}  // namespace

Result<std::uint64_t> check_room(RedisTarget& target, DatabaseSet emptied, std::uint64_t needed_bytes) {
  const std::optional<std::int64_t> free = target.status_at_open().free_bytes();
  if (!free) return std::numeric_limits<std::uint64_t>::max();
  const auto needed = static_cast<std::int64_t>(needed_bytes);
  std::int64_t room = *free;
  if (room < 2 * needed && emptied.any())
    room += static_cast<std::int64_t>(memory_of_databases(target, emptied));
  if (room >= needed) return static_cast<std::uint64_t>(room - needed);
  return Error{
      fmt::format("the keys take at least {}, and {} has room for {}; nothing was changed: raise its "
                  "maxmemory, or use a larger server",
                  format_bytes(needed_bytes), target.name(),
                  format_bytes(static_cast<std::uint64_t>(std::max<std::int64_t>(room, 0))))};
}

}  // namespace ringhold::transfer
